import Crypto
import Foundation
import Runtime
import Security

/// The authority and the password of a cluster, and the certificates that the authority signs.
struct Secrets {
  static let monitorRole = "apus_monitor"
  /// Kubelets take a minute or two to update a mounted secret. No node may show a certificate of a new authority before all trust it.
  private static let spreadSeconds = 300

  private let api: Kubernetes
  private let manifests: Manifests
  private let files: JSON
  private let trust: Trust
  private let authority: Authority
  /// Why no node could start with the superuser's secret.
  let adminFault: String?

  /// - Parameter isNew: whether a missing authority or password may be made.
  init(_ api: Kubernetes, _ manifests: Manifests, isNew: Bool) throws {
    func entries(of suffix: String, orMake make: () throws -> JSON) throws -> JSON {
      let found = try api.get(.secret, "\(manifests.name)-\(suffix)")
      if found != .null { return found.data }
      return try api.send("POST", .secret, "", manifests.object(suffix, isKept: true, ["data": try make()])).data
    }
    self.api = api
    self.manifests = manifests
    let name = "the secret \(manifests.name)-authority"
    files = try entries(of: "authority") {
      guard isNew else { throw OperatorError("\(name) is missing; create it with ca.crt and ca.key") }
      let made = try Authority.create(days: Authority.defaultDays.authority)
      return ["ca.crt": Self.entry(made.certificate.pem), "ca.key": Self.entry(made.key.pem)]
    }
    adminFault = try Self.keepAdminPassword(api, manifests, isNew: isNew)
    let trusted = try Certificate.read(pem: files["ca.crt"].bytes ?? [], from: "ca.crt of \(name)")
    trust = try Trust(trusted, revocations: files["ca.crl"].bytes.map { ($0, "ca.crl of \(name)") })
    authority = try Authority(trusted, key: try Key.read(pem: files["ca.key"].bytes ?? [], from: "ca.key of \(name)"))
  }

  /// The first line of a secret's entry `password`, as a node reads it. Nil where that is empty or not text.
  static func password(in entries: JSON) -> String? {
    let lines = try? SecretFile.lines(of: entries.password.bytes ?? [], from: "password")
    return lines?.first.flatMap { $0.isEmpty ? nil : $0 }
  }

  /// Keeps a copy of the superuser's secret, and restores a deleted secret from it. Only a new cluster gets a new password.
  /// - Returns: why the secret is unusable.
  private static func keepAdminPassword(_ api: Kubernetes, _ manifests: Manifests, isNew: Bool) throws -> String? {
    let name = "\(manifests.name)-admin"
    var secret = try api.get(.secret, name)
    let copy = try api.get(.secret, "\(name)-copy").data
    if secret == .null {
      let entries: JSON =
        isNew ? ["password": entry(Digest.hex((0..<24).map { _ in UInt8.random(in: 0...255) }).utf8)] : copy
      guard entries != .null else { return "the secret \(name) is missing; create it with the entry password" }
      secret = try api.send("POST", .secret, "", manifests.object("admin", isKept: true, ["data": entries]))
    }
    guard password(in: secret.data) != nil else {
      return "the secret \(name) needs a line of text in its entry password"
    }
    if secret.data != copy {
      try api.apply(.secret, manifests.object("admin-copy", isKept: true, ["data": secret.data]))
    }
    return nil
  }

  private static func entry(_ bytes: some Sequence<UInt8>) -> JSON { JSON(Data(bytes).base64EncodedString()) }

  /// The operator's own login, as the superuser.
  func login() throws -> (authorities: [UInt8], identity: [UInt8]) {
    let key = try Key.generate()
    let chain = [try authority.issue(client: "apus", for: key, days: 1)] + authority.chain
    return (files["ca.crt"].bytes ?? [], chain.flatMap(\.pem) + key.pem)
  }

  /// Brings the secrets of the nodes and of the monitor up to date. A running node reads its new files by itself.
  func renew(_ ledger: Ledger, now: Int, log: (String) -> Void) throws {
    let days = ledger.spec.tls.certificateDays
    func renew(
      _ suffix: String, file: String, hosts: [String] = [], more: JSON = [:], sign: (Key) throws -> Certificate
    ) throws {
      let old = try api.get(.secret, "\(manifests.name)-\(suffix)")
      let notes = old.metadata.annotations
      let order = JSON.array(
        [JSON(ledger.id), JSON(days), Self.entry(authority.certificate.pem)] + hosts.map(JSON.string))
      var revision = notes[Manifests.revisionKey]
      var heldUntil = notes["apus.db/held-until"].text.flatMap { Int($0) } ?? 0
      if old != .null, old.data["ca.crt"] != files["ca.crt"] { heldUntil = now + Self.spreadSeconds }
      // Pods read the last rules until they have restarted without them.
      let kept: JSON = [Manifests.hostRulesEntry: old.data[Manifests.hostRulesEntry]]
      var data = kept.merging(more).merging([
        "ca.crt": files["ca.crt"], "ca.crl": files["ca.crl"], "\(file).crt": old.data["\(file).crt"],
        "\(file).key": old.data["\(file).key"],
      ])
      let chain = (try? Certificate.read(pem: data["\(file).crt"].bytes ?? [], from: file)) ?? []
      let isValid = !chain.isEmpty && (try? trust.verify(chain, for: .client)) != nil
      if !isValid
        || now >= heldUntil && (revision.text != order.digest || Int(chain[0].expiry) - now < days * 86_400 / 2)
      {
        log("signing a certificate for \(manifests.name)-\(suffix)")
        let key = try Key.generate()
        let signed = [try sign(key)] + authority.chain
        data = data.merging(["\(file).crt": Self.entry(signed.flatMap(\.pem)), "\(file).key": Self.entry(key.pem)])
        revision = JSON(order.digest)
      }
      guard data != old.data || old.metadata.ownerReferences.elements.isEmpty else { return }
      let metadata: JSON = ["annotations": [Manifests.revisionKey: revision, "apus.db/held-until": "\(heldUntil)"]]
      try api.apply(.secret, manifests.object(suffix, ["metadata": metadata, "data": data]))
    }
    for (node, _) in try api.objects(.secret, of: manifests.name)
    where !ledger.nodes.contains(where: { $0.number == node }) {
      try api.send("DELETE", .secret, "/\(manifests.name)-\(node)")
    }
    for node in ledger.nodes {
      let hosts = [manifests.host(of: node.number)] + manifests.serviceNames + (ledger.spec.tls.names ?? [])
      let settings = Self.entry(JSON.text(of: manifests.settings(of: node, ledger)).utf8)
      let rules = ledger.spec.hostRules.map { Self.entry((NodeSettings.ownHostRule + $0).utf8) } ?? .null
      let more: JSON = ["apus.yaml": settings, Manifests.hostRulesEntry: rules]
      try renew("\(node.number)", file: "node", hosts: hosts, more: more) {
        try authority.issue(
          node: CertifiedNode(cluster: ledger.id, number: UInt32(node.number)), hosts: hosts, for: $0, days: days)
      }
    }
    try renew("monitor", file: "tls") { try authority.issue(client: Self.monitorRole, for: $0, days: days) }
  }
}
