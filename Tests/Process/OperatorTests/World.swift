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
    moveReplicas()
    seen.now += 10
    seen.cluster = tablets.isEmpty || crashes && chance(10) ? nil : view
    var demands = Demands()
    demands.rules = seen.cluster == nil ? [:] : rules
    verdict = Verdict(on: spec, demands, ledger: ledger, seen: seen)
    if verdict == .accepted { ledger.spec = spec }
    demands.revision = ledger.spec.version
    let decision = Decision(ledger, demands, seen: seen)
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
        seen.pods[node] = seen.templates[node].map { .init(revision: $0) }
        continue
      }
      let zone = ledger.nodes.first { $0.number == node }?.zone.name
      guard seen.volumes[node] != nil, pod.revision != "bad", zone != "nowhere", !decommissioned.contains(node) else {
        continue
      }
      if !pod.isReady { behind.insert(node) } else if chance(40) { behind.remove(node) }
      seen.volumes[node]?.state = .bound
      seen.pods[node]?.isReady = true
      members[node] = members[node] ?? .init()
    }
    for (node, member) in members {
      members[node]?.silentSeconds = seen.pods[node]?.isReady == true ? nil : (member.silentSeconds ?? 0) + 10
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
      fallthrough
    case .growVolume(let node): seen.volumes[node]?.requestedBytes = ledger.spec.storage.bytes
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
    case .applyPlacement, .open, .scheduleBackups: break
    }
    return true
  }
}
