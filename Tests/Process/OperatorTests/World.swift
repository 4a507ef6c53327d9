import Operator
import PlacementRules
import TestSupport
import Testing

/// A model of Kubernetes and a cluster, which checks each step of the operator.
struct World {
  var seed: Seed
  var spec: ClusterSpec
  var ledger: Ledger
  var seen = Observation()
  var rules = ["pg_default": PlacementRule(replicaCount: 3)]
  var members: [Int: ClusterView.Member] = [:]
  var tablets: [Set<Int>] = []
  /// Nodes that are ready, and whose replicas lag.
  var behind: Set<Int> = []
  var decommissioned: Set<Int> = []
  var history: [Step] = []
  var verdict = Verdict.accepted
  var crashes = false
  /// The store gives no volume more than this.
  var volumeBytesMax = Double.infinity
  /// Whether a file system grows only when a new pod mounts it.
  var growsAtMount = false
  /// The version whose pods the API server has come to reject.
  var rejectedVersion: String?
  var keyFingerprint: String?
  var waits: [String] = []
  private var podCount = 0

  init(_ seed: Seed = Seed(1)) throws {
    self.seed = seed
    spec = try JSON.read(
      """
      {"size": 3, "zones": [{"name": "a"}, {"name": "b"}, {"name": "c"}], "storage": {"size": "1Gi"}, "version": "1",
       "tls": {"certificateDays": 365}, "replaceAfterSeconds": 900}
      """)
    ledger = Ledger(id: "", spec: spec)
  }

  var running: Set<Int> { Set(seen.pods.filter(\.value.isReady).keys) }

  mutating func chance(_ percent: Int) -> Bool { Int.random(in: 0..<100, using: &seed) < percent }

  /// - Returns: whether the operator has nothing left to do.
  @discardableResult
  mutating func round() -> Bool {
    advancePods()
    growVolumes()
    moveReplicas()
    seen.now += 10
    seen.cluster = tablets.isEmpty || crashes && chance(10) ? nil : view
    var demands = Demands()
    demands.rules = seen.cluster == nil ? [:] : rules
    verdict = Verdict(on: spec, demands, ledger: ledger, seen: seen)
    if verdict == .accepted { ledger.accept(spec) }
    demands.revision = ledger.spec.version
    demands.keyFingerprint = keyFingerprint
    seen.rejections = ledger.spec.version == rejectedVersion ? seen.templates.mapValues { _ in "too large" } : [:]
    let decision = Decision(ledger, demands, seen: seen)
    waits = decision.waits
    ledger = decision.ledger
    for step in decision.steps where !(crashes && chance(20)) {
      history.append(step)
      guard run(step) else { continue }
      if crashes, chance(20) { break }
      ledger.record(step)
    }
    return decision.steps.isEmpty && decision.waits.isEmpty
  }

  mutating func run(rounds: Int) { for _ in 0..<rounds { round() } }

  mutating func settle() {
    crashes = false
    for _ in 0..<500 where round() { return }
    Issue.record("\(seed): the operator does not come to rest: \(ledger.nodes), \(history.suffix(5))")
  }

  private var view: ClusterView {
    var view = ClusterView()
    view.members = members
    for node in tablets.joined() { view.members[node]?.isEmpty = false }
    view.groups = tablets.map {
      .init(name: "a tablet", voters: $0, current: $0.intersection(running).subtracting(behind))
    }
    return view
  }

  private mutating func advancePods() {
    for node in Set(seen.templates.keys).union(seen.pods.keys).sorted() where chance(60) {
      guard let pod = seen.pods[node], seen.templates[node] != nil else {
        seen.pods[node] = seen.templates[node].flatMap { $0 == rejectedVersion ? nil : .init(revision: $0) }
        podCount += 1
        seen.pods[node]?.uid = "\(podCount)"
        if seen.volumes[node]?.awaitsMountSince != nil { provideVolume(node) }
        continue
      }
      if let volume = seen.volumes[node], volume.state == .unbound, volume.requestedBytes > volumeBytesMax { continue }
      let zone = ledger.nodes.first { $0.number == node }?.zone.name
      guard seen.volumes[node] != nil, pod.revision != "bad", zone != "nowhere", !decommissioned.contains(node) else {
        continue
      }
      if !pod.isReady { behind.insert(node) } else if chance(40) { behind.remove(node) }
      if seen.volumes[node]?.state == .unbound { provideVolume(node) }
      seen.pods[node]?.isReady = true
      members[node] = members[node] ?? .init()
    }
    for (node, member) in members {
      members[node]?.silentSeconds = seen.pods[node]?.isReady == true ? nil : (member.silentSeconds ?? 0) + 10
    }
  }

  private mutating func provideVolume(_ node: Int) {
    guard var volume = seen.volumes[node] else { return }
    volume.state = .bound
    volume.capacityBytes = volume.requestedBytes
    volume.awaitsMountSince = nil
    seen.volumes[node] = volume
  }

  private mutating func growVolumes() {
    for (node, volume) in seen.volumes
    where volume.state == .bound && volume.capacityBytes < volume.requestedBytes
      && volume.requestedBytes <= volumeBytesMax
    {
      let since = volume.awaitsMountSince ?? seen.now
      if growsAtMount { seen.volumes[node]?.awaitsMountSince = since } else { provideVolume(node) }
    }
  }

  private mutating func moveReplicas() {
    if tablets.isEmpty, running.isSuperset(of: Ledger.founders) {
      tablets = Array(repeating: Set(Ledger.founders), count: 4)
    }
    for (index, voters) in tablets.enumerated() where voters.intersection(running).count >= 2 && chance(30) {
      let drained = voters.sorted().first { members[$0]?.isDrained == true }
      let free = running.subtracting(voters).sorted().filter { members[$0]?.isDrained == false }
      guard let from = drained ?? voters.sorted().randomElement(using: &seed), let to = free.randomElement(using: &seed)
      else { continue }
      tablets[index] = voters.subtracting([from]).union([to])
    }
  }

  /// - Returns: whether the step succeeds.
  private mutating func run(_ step: Step) -> Bool {
    let holders = Set(tablets.joined())
    let note: Comment = "\(seed): \(step)"
    switch step {
    case .createVolume(let node):
      #expect(!decommissioned.contains(node), note)
      seen.volumes[node] = .init()
      seen.volumes[node]?.requestedBytes = ledger.spec.storage.bytes
    case .resizeVolume(let node, let bytes):
      #expect(seen.volumes[node].map { $0.state == .bound && bytes > $0.capacityBytes } == true, note)
      seen.volumes[node]?.requestedBytes = bytes
    case .deleteVolume(let node):
      #expect(decommissioned.contains(node) || tablets.isEmpty, note)
      seen.volumes[node] = nil
    case .configure(let node): seen.templates[node] = ledger.spec.version
    case .restart(let node):
      let others = running.subtracting(behind).subtracting([node])
      #expect(
        !running.contains(node) || tablets.allSatisfy { !$0.contains(node) || $0.intersection(others).count >= 2 }, note
      )
      seen.pods[node] = nil
    case .stop(let node):
      #expect(!holders.contains(node), note)
      seen.templates[node] = nil
    case .drain(let node), .recommission(let node):
      members[node]?.isDrained = step == .drain(node)
      return members[node] != nil
    case .decommission(let node):
      if holders.contains(node) { return false }
      members[node] = nil
      decommissioned.insert(node)
    case .finalize: #expect(seen.pods.values.allSatisfy { $0.revision == ledger.spec.finalizedVersion }, note)
    case .applyPlacement, .open, .scheduleBackups, .declare: break
    }
    return true
  }
}
