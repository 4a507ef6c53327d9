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

    var demands = try demands(of: spec, page)
    if demands.fault == nil, spec != known?.spec { demands.fault = faultOfPods(in: spec) }
    var ledger = known ?? Ledger(id: manifests.uid.filter(\.isHexDigit), spec: spec)
    report.verdict = Verdict(on: spec, demands, ledger: known, seen: seen)
    if case .refused(let reason) = report.verdict {
      log("refused: \(reason)")
      if known == nil { return }
      demands = try self.demands(of: ledger.spec, page)
    } else {
      ledger.spec = spec
    }
    let decision = Decision(ledger, demands, seen: seen)
    ledger = decision.ledger
    report.work = decision.steps.map(\.description) + decision.waits
    try store(ledger)

    attempt { try secrets.renew(ledger, now: Int(seen.now), log: log) }
    let podCount = ledger.nodes.count { [.new, .member].contains($0.state) || seen.templates[$0.number] != nil }
    attempt { try api.apply(.budget, manifests.budget(podCount: podCount)) }
    // Without force, a service of that name stays with the program that it belongs to.
    for service in manifests.services(isOpen: ledger.isOpen) {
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

  private func demands(of spec: ClusterSpec, _ page: (any StatusPage)?) throws -> Demands {
    var demands = manifests.options.pages.demands(of: spec, on: page)
    if let owned = spec.nodeSettings.keys.sorted().first(where: Manifests.owns) {
      demands.fault = "the setting \(owned) is the operator's"
    }
    let key = try api.secret(namedIn: spec.encryption)?.key ?? .null
    if let secret = spec.encryption?.secret.text, let fault = Demands.fault(ofKey: key.bytes, in: secret) {
      demands.fault = fault
    } else {
      demands.revision = manifests.revision(of: spec, key: key)
    }
    demands.backups = try spec.backups.map { JSON.array([$0, try api.secret(namedIn: $0) ?? .null]).digest }
    return demands
  }

  /// Asks the API server. With a spec whose pods it rejects, the operator could add or replace no node.
  private func faultOfPods(in spec: ClusterSpec) -> String? {
    do {
      for zone in spec.zones ?? [ClusterSpec.Zone(name: nil)] {
        let set = manifests.statefulSet(
          of: Ledger.Node(number: Ledger.founders.lowerBound, zone: zone), spec, revision: "")
        try api.apply(.statefulSet, set, isDryRun: true)
      }
      return nil
    } catch {
      return "the pods did not pass the API server's check: \(error)"
    }
  }

  private func publish() throws {
    let status = report.status(of: resource)
    guard status != resource.status else { return }
    try api.apply(.cluster, ["metadata": ["name": JSON(name)], "status": status], part: "/status")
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
