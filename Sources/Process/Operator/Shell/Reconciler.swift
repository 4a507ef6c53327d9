import Foundation

/// Looks after one cluster, in rounds: it observes, decides, stores the ledger, and runs the steps.
final class Reconciler {
  private let manifests: Manifests
  private let api: Kubernetes
  private var meter = LoadMeter()
  private var report = StatusReport()
  private var resource = JSON.null
  /// The config map with the ledger, as it was last read or written.
  private var stored = JSON.null
  private var logged: (before: Set<String>, now: Set<String>) = ([], [])

  /// When the roles and databases were last seen to be as declared.
  private var settled: (spec: ClusterSpec, passwords: [String: String], time: Double)?

  private static let inventoryPauseSeconds = 60.0

  private var name: String { manifests.name }

  init(_ manifests: Manifests) {
    self.manifests = manifests
    api = Kubernetes(server: manifests.options.server, namespace: manifests.namespace)
  }

  /// Returns when the resource is deleted.
  func run() {
    while true {
      logged = (logged.now, [])
      report = StatusReport()
      do {
        resource = try api.get(.cluster, name)
        guard resource.metadata.uid.text == manifests.uid, resource.metadata.deletionTimestamp == .null else { return }
        attempt { try round() }
        try publish()
      } catch {
        log("error: \(error)")
      }
      Thread.sleep(forTimeInterval: manifests.options.intervalSeconds)
    }
  }

  private func round() throws {
    let spec: ClusterSpec = try JSON.read(JSON.text(of: resource.spec))
    stored = try api.get(.configMap, "\(name)-ledger")
    var seen = try Observation(of: name, api)
    let known = try ledger(hasVolumes: !seen.volumes.isEmpty)
    let secrets = try Secrets(api, manifests, isNew: known == nil)
    let nodes = try NodeClient(secrets)
    let page = known.flatMap { status(of: $0, seen, nodes) }
    seen.cluster = page?.view
    seen.now = Date().timeIntervalSince1970
    seen.load = known?.spec.autoscaling.flatMap { load(for: $0, seen, nodes) }
    report.seen = seen
    report.ledger = known

    var demands = try Demands(of: spec, on: page, ledger: known, api, manifests, nodes)
    if demands.fault == nil, spec != known?.spec {
      demands.fault = PodAdmission(api: api, manifests: manifests, spec: spec, seen: seen).fault()
    }
    var ledger = known ?? Ledger(id: manifests.uid.filter(\.isHexDigit), spec: spec)
    report.verdict = Verdict(on: spec, demands, ledger: known, seen: seen)
    if case .refused(let reason) = report.verdict {
      log("refused: \(reason)")
      if known == nil { return }
      demands = try Demands(of: ledger.spec, on: page, ledger: known, api, manifests, nodes)
    } else {
      ledger.accept(spec)
    }
    seen.rejections = PodAdmission(api: api, manifests: manifests, spec: ledger.spec, seen: seen)
      .rejections(of: ledger.nodes, revision: demands.revision)
    if let fault = secrets.adminFault {
      report.errors.append(fault)
      log("error: \(fault)")
      for node in seen.pods.keys { seen.rejections[node] = fault }
    }
    seen.inventory = inventory(for: ledger, demands, seen, nodes)
    let decision = Decision(ledger, demands, seen: seen)
    if seen.inventory != nil {
      settled = decision.areDeclarationsMet ? (ledger.spec, demands.passwords, seen.now) : nil
    }
    ledger = decision.ledger
    report.work = decision.steps.map(\.description) + decision.waits
    try store(ledger)

    attempt { try secrets.renew(ledger, now: Int(seen.now), log: log) }
    let podCount = ledger.nodes.count { [.new, .member].contains($0.state) || seen.templates[$0.number] != nil }
    attempt { try api.apply(.budget, manifests.budget(podCount: podCount)) }
    // Without force, a service of that name stays with the program that it belongs to.
    for service in manifests.services(isOpen: ledger.isOpen, spec) {
      attempt { try api.apply(.service, service, force: false) }
    }
    let runner = StepRunner(api: api, nodes: nodes, manifests: manifests, ledger: ledger, revision: demands.revision)
    for step in decision.steps {
      // A restore, or the move of a distributed table, may take hours.
      if [.open, .applyPlacement].contains(step), !logged.before.contains("\(step)") { try publish() }
      log("\(step)")
      attempt("\(step): ") {
        try runner.run(step)
        ledger.record(step)
      }
      try store(ledger)
    }
  }

  /// Nil for a new cluster. A new resource takes over the volumes that an earlier one of its name has left.
  private func ledger(hasVolumes: Bool) throws -> Ledger? {
    guard let text = stored.data.ledger.text else {
      if hasVolumes { throw OperatorError("there are volumes, but the config map \(name)-ledger is missing") }
      return nil
    }
    return hasVolumes || stored.data.owner.text == manifests.uid ? try JSON.read(text) as Ledger : nil
  }

  /// Fails where another operator has written the ledger since it was read.
  private func store(_ ledger: Ledger) throws {
    report.ledger = ledger
    let data: JSON = ["ledger": JSON(JSON.text(of: ledger)), "owner": JSON(manifests.uid)]
    guard data != stored.data else { return }
    let object = stored.merging(manifests.object("ledger", isKept: true, ["data": data]))
    stored =
      try stored == .null
      ? api.send("POST", .configMap, "", object) : api.send("PUT", .configMap, "/\(name)-ledger", object)
  }

  /// From a ready node, whose catalog is current. That node then gets the statements.
  private func status(of ledger: Ledger, _ seen: Observation, _ nodes: NodeClient) -> (any StatusPage)? {
    let ready = ledger.nodes.filter { seen.pods[$0.number]?.isReady == true }
    var failure: [String] = []
    for node in ready.filter({ $0.state == .member }) + ready.filter({ $0.state != .member }) {
      nodes.host = manifests.host(of: node.number)
      do {
        _ = try nodes.page("readyz", of: nodes.host)
        return try manifests.options.pages.init(json: try nodes.page("status", of: nodes.host))
      } catch {
        failure = ["\(error)"]
      }
    }
    report.errors += failure
    return nil
  }

  private func load(for scaling: Autoscaling, _ seen: Observation, _ nodes: NodeClient) -> Autoscaling.Load? {
    var pages: [Int: String] = [:]
    for (node, pod) in seen.pods where pod.isReady {
      pages[node] = try? nodes.page("metrics", of: manifests.host(of: node))
    }
    return meter.load(pages: pages, now: seen.now, windowSeconds: min(60, scaling.growAfterSeconds / 4))
  }

  /// Each look leaves a login in the audit log. So roles and databases that were as declared get the next one after a pause.
  private func inventory(for ledger: Ledger, _ demands: Demands, _ seen: Observation, _ nodes: NodeClient)
    -> RolesAndDatabases?
  {
    let spec = ledger.spec
    guard ledger.isOpen, seen.cluster != nil, spec.roles != nil || spec.databases != nil else { return nil }
    if let settled, settled.spec == spec, settled.passwords == demands.passwords,
      seen.now - settled.time < Self.inventoryPauseSeconds
    {
      return nil
    }
    var inventory: RolesAndDatabases?
    attempt("reading the roles and databases: ") { inventory = try RolesAndDatabases(from: nodes) }
    return inventory
  }

  private func publish() throws {
    guard let status = report.update(of: resource, now: Date()) else { return }
    try ClusterOperator.unlessEnding { try api.setStatus(of: name, to: status) }
  }

  /// A failure goes into the status, and holds up no other work.
  private func attempt(_ prefix: String = "", _ work: () throws -> Void) {
    do {
      try work()
    } catch {
      report.errors.append("\(prefix)\(error)")
      log("error: \(prefix)\(error)")
    }
  }

  /// Leaves out what the last round has said.
  private func log(_ text: String) {
    logged.now.insert(text)
    if !logged.before.contains(text) { ClusterOperator.log("\(manifests.namespace)/\(name): \(text)") }
  }
}
