/// What the operator does next: a pure function of the ledger and an observation.
package struct Decision: Sendable {
  /// To be stored before the first step.
  package private(set) var ledger: Ledger
  /// Each is safe even if an earlier one has failed.
  package private(set) var steps: [Step] = []
  /// What else keeps the cluster from being as its spec says.
  package private(set) var waits: [String] = []
  /// The observation has the roles and databases, and they are as the spec says.
  private(set) var areDeclarationsMet = false

  /// A kubelet grows a mounted file system within this time, if the driver can do that.
  private static let onlineGrowthSeconds = 180.0

  private let demands: Demands
  private let seen: Observation
  private var spec: ClusterSpec { ledger.spec }

  package init(_ ledger: Ledger, _ demands: Demands, seen: Observation) {
    self.ledger = ledger
    self.demands = demands
    self.seen = seen
    for node in ledger.nodes where node.state == .new && seen.cluster?.members[node.number] != nil {
      self.ledger.set(node.number, to: .member)
    }
    noteVolumes()
    if !ledger.isFounded {
      chooseFounders()
    } else if let cluster = seen.cluster {
      chooseSize()
      chooseNodes(cluster)
    } else {
      self.ledger.trend = nil
    }
    for node in self.ledger.nodes {
      switch node.state {
      case .new, .member: keep(node)
      case .leaving: retire(node.number)
      case .gone: erase(node.number)
      }
    }
    replacePods()
    if ledger.isFounded, seen.cluster != nil { administer() }
  }

  // MARK: Which nodes there are

  private mutating func chooseFounders() {
    ledger.size = spec.size
    for (number, zone) in zip(Ledger.founders, spec.layout(of: Ledger.founders.count)) {
      let wanted = Ledger.Node(number: number, zone: zone, storageClass: spec.storage.className)
      guard let node = ledger.nodes.first(where: { $0.number == number }) else {
        ledger.nodes.append(wanted)
        continue
      }
      // No cluster begins without this founder, so a wrong zone, class or size has to be mended under the same number.
      let volume = seen.volumes[number]?.state
      if node.state == .new, isBeyondRepair(number) || volume != .bound && node != wanted {
        ledger.set(number, to: .gone)
      }
    }
    ledger.isFounded = ledger.nodes.contains { $0.state == .member }
    waits.append("the cluster is beginning")
  }

  private mutating func chooseSize() {
    var trend = spec.autoscaling == nil ? nil : ledger.trend
    let size =
      spec.autoscaling?.size(after: ledger.size, least: spec.size, load: seen.load, trend: &trend, now: seen.now)
      ?? spec.size
    ledger.trend = trend
    // A client may have made a stricter rule since the spec was accepted.
    ledger.size =
      (size...max(size, ledger.nodes.count)).first { spec.obstacle(to: demands.rules, size: $0) == nil } ?? size
  }

  private mutating func chooseNodes(_ cluster: ClusterView) {
    func rank(_ node: Ledger.Node) -> (Int, Int) {
      (node.state == .new ? 3 : node.state == .leaving ? 2 : cluster.hears(node.number) ? 0 : 1, node.number)
    }
    var surplus = ledger.nodes.sorted { rank($0) < rank($1) }
    var mayDrain = demands.isPlacementApplied
    for zone in spec.layout(of: ledger.size) {
      if let index = surplus.firstIndex(where: { $0.zone == zone && mayStay($0, cluster) }) {
        let node = surplus.remove(at: index)
        if node.state == .leaving { steps.append(.recommission(node.number)) }
        if node.state != .member || !cluster.hears(node.number) { mayDrain = false }
      } else {
        ledger.lastNumber = cluster.members.keys.reduce(ledger.lastNumber, max) + 1
        ledger.nodes.append(Ledger.Node(number: ledger.lastNumber, zone: zone, storageClass: spec.storage.className))
        mayDrain = false
      }
    }
    let obstacle = spec.obstacle(to: demands.rules, size: ledger.size)
    for node in surplus where node.state == .new || node.state == .member {
      if mayDrain && obstacle == nil || cluster.members[node.number] == nil {
        ledger.set(node.number, to: .leaving, isDismissed: cluster.members[node.number]?.isDrained == true)
      } else {
        waits.append("node \(node.number) cannot leave yet: \(obstacle ?? "the nodes that stay are not all there")")
      }
    }
  }

  private func mayStay(_ node: Ledger.Node, _ cluster: ClusterView) -> Bool {
    guard node.state != .gone, node.storageClass == spec.storage.className else { return false }
    guard let member = cluster.members[node.number] else {
      return node.state == .new && !isBeyondRepair(node.number)
    }
    // An administrator's drain asks for a replacement.
    if node.state == .leaving ? node.isDismissed : member.isDrained { return false }
    return hasVolume(node.number) && member.silentSeconds ?? 0 < spec.replaceAfterSeconds
  }

  // MARK: Volumes

  private func hasVolume(_ node: Int) -> Bool { seen.volumes[node].map { $0.state != .lost } ?? false }

  /// Kubernetes cannot change the size of a claim that is not bound.
  private func isBeyondRepair(_ node: Int) -> Bool {
    seen.volumes[node].map { $0.state == .lost || $0.state == .unbound && asksForWithdrawnSize($0) } ?? false
  }

  private func asksForWithdrawnSize(_ volume: Observation.Volume) -> Bool {
    volume.isGrowing && volume.requestedBytes > spec.storage.bytes
      && ledger.withdrawnBytes?.contains(volume.requestedBytes) == true
  }

  private mutating func noteVolumes() {
    let volumes = seen.volumes.values
    if !volumes.contains(where: asksForWithdrawnSize) { ledger.withdrawnBytes = nil }
    let bound = volumes.filter { $0.state == .bound }
    if !bound.isEmpty, bound.allSatisfy({ $0.capacityBytes >= spec.storage.bytes }) {
      ledger.reachedBytes = spec.storage.bytes
    }
    for (index, node) in ledger.nodes.enumerated() {
      guard let volume = seen.volumes[node.number], volume.awaitsMountSince != nil else {
        ledger.nodes[index].resize = nil
        continue
      }
      if node.resize?.bytes != volume.requestedBytes {
        ledger.nodes[index].resize = Ledger.Resize(bytes: volume.requestedBytes, pod: seen.pods[node.number]?.uid)
      }
    }
  }

  private mutating func resize(_ volume: Observation.Volume, of node: Ledger.Node) {
    let number = node.number
    if volume.requestedBytes < spec.storage.bytes {
      steps.append(.resizeVolume(number, bytes: spec.storage.bytes))
    } else if asksForWithdrawnSize(volume) {
      // Kubernetes lowers a request only to a size above the capacity.
      let bytes = spec.storage.bytes > volume.capacityBytes ? spec.storage.bytes : volume.capacityBytes + 0x1p20
      if bytes < volume.requestedBytes { steps.append(.resizeVolume(number, bytes: bytes)) }
    }
    guard volume.isGrowing else { return }
    let detail =
      node.resize.map {
        $0.pod == seen.pods[number]?.uid
          ? "its file system may need a restart of the pod" : "its file system has not grown since the restart"
      }
    waits.append(
      (["the volume of node \(number) is growing"] + [detail, volume.problem].compactMap { $0 }).joined(separator: ": ")
    )
  }

  private func needsRemount(_ node: Ledger.Node) -> Bool {
    guard let pod = node.resize?.pod, let since = seen.volumes[node.number]?.awaitsMountSince else { return false }
    return pod == seen.pods[node.number]?.uid && seen.now - since >= Self.onlineGrowthSeconds
  }

  // MARK: Each node

  private mutating func keep(_ node: Ledger.Node) {
    let number = node.number
    guard let volume = seen.volumes[number], volume.state != .lost else {
      if node.state == .new, seen.volumes[number] == nil { return steps.append(.createVolume(number)) }
      return waits.append("the volume of node \(number) is lost")
    }
    if seen.templates[number] == nil {
      steps.append(.configure(number))
    } else if seen.pods[number]?.isReady != true || node.state == .new {
      // `kubectl get` shows the first one, and other waits follow from this.
      let problem = seen.pods[number] == nil ? seen.rejections[number] : seen.pods[number]?.problem
      waits.insert("node \(number) is not ready" + (problem.map { ": \($0)" } ?? ""), at: 0)
    }
    if volume.state == .bound, node.storageClass == spec.storage.className { resize(volume, of: node) }
  }

  /// A node stops before it is decommissioned, so that it can still finish its clients' statements.
  private mutating func retire(_ node: Int) {
    guard !steps.contains(.recommission(node)) else { return }
    let member = seen.cluster?.members[node]
    if member?.isDrained == false { return steps.append(.drain(node)) }
    guard let cluster = seen.cluster, member?.isEmpty != false || !hasVolume(node) && !cluster.hears(node) else {
      if seen.templates[node] == nil, hasVolume(node) { steps.append(.configure(node)) }
      return waits.append(
        (["node \(node) gives up its replicas"] + (member?.drainWaitsFor ?? [])).joined(separator: ". "))
    }
    if member?.isEmpty == false {
      // Only the catalog knows whether the tablets that were lost with it had rows.
      steps.append(.decommission(node))
    } else if seen.templates[node] != nil {
      steps.append(.stop(node))
    } else if cluster.hears(node) {
      waits.append("node \(node) is stopping")
    } else {
      steps.append(.decommission(node))
    }
  }

  private mutating func erase(_ node: Int) {
    if seen.templates[node] != nil {
      steps.append(.stop(node))
    } else if let volume = seen.volumes[node], !volume.isDeleted {
      steps.append(.deleteVolume(node))
    } else if ledger.isFounded || seen.volumes[node] == nil {
      ledger.nodes.removeAll { $0.number == node }
    }
  }

  // MARK: Upgrades

  private mutating func replacePods() {
    guard let revision = demands.revision else { return }
    let nodes = ledger.nodes.filter {
      $0.state != .gone && hasVolume($0.number) && seen.templates[$0.number] != nil && !steps.contains(.stop($0.number))
    }
    // Without a majority no pod is ready. A revision that has not started anywhere must not reach them all then.
    let isProven = seen.pods.values.contains { $0.revision == revision && ($0.hasStarted || $0.isReady) }
    var trial = nodes.first {
      $0.state == .member && seen.templates[$0.number] == revision && seen.pods[$0.number]?.isReady != true
    }
    var outdated: [Int] = []
    for node in nodes {
      let pod = seen.pods[node.number]
      let isDue = pod?.revision != revision || needsRemount(node)
      if isDue, let pod, let rejection = seen.rejections[node.number] {
        // The pod and its template stay, since nothing could take their place.
        if !pod.isEnding { waits.append("node \(node.number) cannot restart: \(rejection)") }
      } else if isDue, let pod, pod.isReady || seen.cluster?.hears(node.number) == true {
        if node.state != .leaving { outdated.append(node.number) }
      } else if seen.templates[node.number] != revision {
        guard seen.rejections[node.number] == nil, isProven || trial == nil || node.state == .new else { continue }
        if node.state == .member { trial = node }
        steps.append(.configure(node.number))
      } else if let pod, pod.revision != revision, !pod.isEnding {
        // It serves nothing, and the new revision may be the repair.
        steps.append(.restart(node.number))
      }
    }
    let unready = nodes.filter { seen.pods[$0.number]?.isReady != true }.map(\.number)
    if !nodes.isEmpty, unready.isEmpty, nodes.allSatisfy({ seen.pods[$0.number]?.revision == revision }) {
      ledger.keyFingerprint = demands.keyFingerprint
    }
    guard let next = outdated.first(where: unready.contains) ?? outdated.first else { return }
    guard let cluster = seen.cluster, unready.allSatisfy({ $0 == next }), seen.pods[next]?.isEnding == false else {
      return waits.append("the restart of node \(next) waits until all pods are ready")
    }
    if seen.templates[next] != revision {
      steps.append(.configure(next))
    } else if let group = cluster.groups.first(where: { !$0.canSpare(next) }) {
      waits.append("\(group.name) cannot spare node \(next) for a restart")
    } else {
      steps.append(.restart(next))
    }
  }

  // MARK: The cluster as a whole

  private mutating func administer() {
    let isSettled = steps.isEmpty && waits.isEmpty && demands.revision != nil
    let haveAllJoined = !ledger.nodes.contains { $0.state == .new }
    if !demands.isPlacementApplied, haveAllJoined { steps.append(.applyPlacement) }
    guard ledger.isOpen else {
      if demands.isPlacementApplied, haveAllJoined || spec.restore == nil { steps.append(.open) }
      return
    }
    if ledger.backups != demands.backups { steps.append(.scheduleBackups(digest: demands.backups)) }
    if let inventory = seen.inventory {
      let plan = DeclarationPlan(spec, inventory, passwords: demands.passwords, entropy: demands.entropy)
      steps += plan.steps
      waits += plan.waits
      areDeclarationsMet = plan.steps.isEmpty && plan.waits.isEmpty
    }
    if isSettled, spec.finalizedVersion == spec.version, ledger.finalizedVersion != spec.version {
      steps.append(.finalize)
    }
  }
}
