/// Executes steps.
struct StepRunner {
  let api: Kubernetes
  let nodes: NodeClient
  let manifests: Manifests
  let ledger: Ledger
  let revision: String?

  func run(_ step: Step) throws {
    let name = manifests.name
    let spec = ledger.spec
    switch step {
    case .createVolume(let number):
      try api.send("POST", .claim, "", manifests.claim(of: node(number), size: spec.storage.size))
    case .resizeVolume(let number, let bytes):
      let size = bytes == spec.storage.bytes ? JSON(spec.storage.size) : .number(bytes)
      let patch: JSON = ["spec": ["resources": ["requests": ["storage": size]]]]
      try api.send("PATCH", .claim, "/\(name)-\(number)", patch, as: "merge-patch+json")
    case .deleteVolume(let number): try api.send("DELETE", .claim, "/\(name)-\(number)")
    case .configure(let number):
      try api.apply(.statefulSet, manifests.statefulSet(of: node(number), spec, revision: revision ?? ""))
    case .restart(let number):
      // An eviction shares the budget with the drains of machines.
      let pod = "\(name)-\(number)-0"
      try api.send(
        "POST", .pod, "/\(pod)/eviction",
        ["apiVersion": "policy/v1", "kind": "Eviction", "metadata": ["name": JSON(pod)]])
    case .stop(let number): try api.send("DELETE", .statefulSet, "/\(name)-\(number)")
    case .drain(let number): try nodes.execute("SELECT apus_drain_node(\(number))")
    case .recommission(let number): try nodes.execute("SELECT apus_recommission_node(\(number))")
    case .decommission(let number):
      let statement = "SELECT apus_decommission_node(\(number))"
      if try nodes.execute(statement, allowing: "42704") { return }
      // The catalog does not know the node, which may still be about to join. This uses its number up.
      try nodes.execute("SELECT apus_join_node('\(manifests.host(of: number)):7433', \(number))")
      try nodes.execute(statement)
    case .applyPlacement:
      try nodes.run([
        "placement", "apply", "--no-wait", "--allow-missing",
        try nodes.file("placement", Array((spec.placement ?? "").utf8)),
      ])
    case .open:
      // Clients have no service yet, so only an earlier attempt can have filled the cluster.
      if let restore = spec.restore { try run(["restore"], with: restore, allowing: "is not empty") }
      try nodes.execute("CREATE ROLE \(Secrets.monitorRole) LOGIN IN ROLE pg_monitor", allowing: "42710")
    case .scheduleBackups:
      guard let backups = spec.backups else { return try nodes.run(["backup", "schedule", "--off"]) }
      try run(["backup", "schedule"], with: backups, allowing: "the last attempt has failed")
    case .finalize: try nodes.run(["upgrade", "finalize"])
    case .declare(_, let statement): try nodes.execute(statement)
    }
  }

  private func node(_ number: Int) -> Ledger.Node {
    guard let node = ledger.nodes.first(where: { $0.number == number }) else {
      preconditionFailure("a step names node \(number), which the ledger lacks")
    }
    return node
  }

  private func run(_ command: [String], with order: JSON, allowing harmless: String) throws {
    let flags = [
      "from": "from", "time": "time", "to": "to", "every": "every", "fullEvery": "full-every", "keep": "keep",
    ]
    let options = flags.compactMap { field, flag in order[field].text.map { "--\(flag)=\($0)" } }
    guard let store = try api.secret(namedIn: order) else {
      throw OperatorError("there is no secret \(order.secret.text ?? "")")
    }
    try nodes.run(command + options, store: store, allowing: harmless)
  }
}

extension Kubernetes {
  /// The entries of the secret that a part of a spec names, if it names one. Nil where that secret is missing.
  func secret(namedIn part: JSON?) throws -> JSON? {
    guard let name = part?.secret.text else { return [:] }
    let secret = try get(.secret, name)
    return secret == .null ? nil : secret.data
  }
}
