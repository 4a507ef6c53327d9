import Operator
import PlacementRules
import TestSupport
import Testing

@Suite struct DecisionTests {
  private func cluster(of size: Int, _ seed: Seed = Seed(1)) throws -> World {
    var world = try World(seed)
    world.spec.size = size
    world.settle()
    return world
  }

  @Test(
    "whatever changes and crashes, every step is safe, and the cluster ends as its spec says",
    arguments: Seed.sample(60))
  func converges(seed: Seed) throws {
    var world = try cluster(of: 3, seed)
    world.crashes = true
    world.growsAtMount = world.chance(50)
    for turn in 2..<25 {
      let node = world.running.sorted().randomElement(using: &world.seed) ?? 0
      switch Int.random(in: 0..<9, using: &world.seed) {
      case 0, 1: world.spec.size = Int.random(in: 1...8, using: &world.seed)
      case 2: world.spec.version = world.chance(30) ? "bad" : "\(turn)"
      case 3: world.spec.zones = ["a", "b", "c", "d"].shuffled(using: &world.seed).dropLast().map { .init(name: $0) }
      case 4: world.spec.storage.size = "\(turn)Gi"
      case 5: world.spec.finalizedVersion = world.spec.version
      case 6: world.spec.storage.className = world.chance(50) ? "fast" : nil
      case 7: world.seen.pods[node] = nil
      default:
        guard world.running.isSuperset(of: world.tablets.joined()) else { break }
        world.seen.volumes[node] = nil
        world.seen.pods[node] = nil
      }
      let rounds = Int.random(in: 0..<12, using: &world.seed)
      world.run(rounds: rounds)
    }
    world.spec.size = max(3, world.spec.size)
    world.spec.version = "last"
    world.settle()
    let zones = world.spec.layout(of: world.spec.size).compactMap(\.name)
    #expect(world.ledger.nodes.compactMap(\.zone.name).sorted() == zones.sorted())
    let nodes = Set(world.ledger.nodes.map(\.number))
    #expect(Set(world.members.filter { !$0.value.isDrained }.keys) == nodes && world.members.count == nodes.count)
    #expect(Set(world.seen.volumes.keys) == nodes && Set(world.seen.templates.keys) == nodes)
    #expect(nodes.allSatisfy { world.seen.pods[$0]?.revision == "last" })
    #expect(world.seen.volumes.values.allSatisfy { $0.requestedBytes == world.spec.storage.bytes })
    #expect(world.ledger.finalizedVersion != "last")
  }

  @Test("growth in the middle of a shrink takes the drained nodes back, and later growth takes new numbers")
  func regrowth() throws {
    var world = try cluster(of: 6)
    world.spec.size = 3
    world.round()
    #expect(world.history.suffix(3) == [.drain(4), .drain(5), .drain(6)])
    world.spec.size = 5
    world.settle()
    world.spec.size = 6
    world.settle()
    #expect(world.members.keys.sorted() == [1, 2, 3, 4, 5, 7])
  }

  @Test("an image that does not start takes one pod down, also across an outage, and the old version brings it back")
  func badImage() throws {
    var world = try cluster(of: 5)
    world.spec.version = "bad"
    world.run(rounds: 300)
    for node in world.running { world.seen.pods[node] = nil }
    world.run(rounds: 50)
    #expect(world.running == [2, 3, 4, 5])
    world.spec.version = "1"
    world.settle()
    #expect(world.members.count == 5)
  }

  @Test("growth does not take back a node that an administrator has drained")
  func dismissal() throws {
    var world = try cluster(of: 3)
    world.members[1]?.isDrained = true
    for _ in 0..<100 where world.ledger.nodes[0].state != .leaving { world.round() }
    world.spec.size = 4
    world.settle()
    #expect(world.members.keys.sorted() == [2, 3, 4, 5])
  }

  @Test("a majority on one machine survives nothing")
  func sharedMachine() {
    var view = ClusterView()
    view.groups = [.init(name: "a tablet", voters: [1, 2, 3], current: [1, 2, 3])]
    for node in 1...3 { view.places[node] = Place(cloud: "local", region: "local", zone: "any") }
    #expect(view.survives(on: [1: "a", 2: "b", 3: "c"]) == "node")
    #expect(view.survives(on: [1: "a", 2: "b", 3: "b"]) == nil)
  }

  @Test("a zone without machines can be corrected before the cluster has begun")
  func wrongZone() throws {
    var world = try World()
    world.spec.zones?[2].name = "nowhere"
    world.run(rounds: 20)
    #expect(!world.ledger.isFounded)
    world.spec.zones?[2].name = "c"
    world.settle()
    #expect(world.ledger.isOpen)
  }

  @Test("a refused spec changes nothing")
  func refusals() throws {
    let changes: [String: (inout ClusterSpec) -> Void] = [
      "the rule of tablespace wide cannot be kept: 5 replicas need as many nodes, and the cluster has 4 nodes": {
        $0.size = 4
      },
      "a volume cannot shrink to 1G": { $0.storage.size = "1G" },
      "only a new cluster can start from a backup": { $0.restore = ["from": "s3://backups"] },
      "the setting host_rules names a file that the pods lack; put the rules into the field hostRules": {
        $0.settings = ["host_rules": "/etc/rules"]
      },
    ]
    for (reason, change) in changes {
      var world = try cluster(of: 5)
      world.rules["wide"] = PlacementRule(replicaCount: 5)
      world.history = []
      world.crashes = true
      world.spec.version = "2"
      change(&world.spec)
      world.run(rounds: 50)
      world.settle()
      #expect(world.verdict == .refused(reason))
      #expect(world.history == [])
    }
  }

  @Test("no pod is evicted, and no template changed, while the API server would reject the next pod")
  func rejectedPod() throws {
    var world = try cluster(of: 3)
    world.history = []
    world.rejectedVersion = "2"
    world.spec.version = "2"
    world.run(rounds: 50)
    #expect(world.history == [])
    #expect(world.waits.first == "node 1 cannot restart: too large")
    world.seen.pods[2] = nil
    world.run(rounds: 50)
    #expect(world.running == [1, 2, 3])
    world.rejectedVersion = nil
    world.settle()
    #expect(world.seen.pods.values.allSatisfy { $0.revision == "2" })

    world.rejectedVersion = "2"
    world.seen.pods[3] = nil
    world.round()
    #expect(world.waits.first == "node 3 is not ready: too large")
  }

  @Test("a new key needs the one that the nodes have started with")
  func changeOfKey() throws {
    let old = Array(String(repeating: "a1", count: 32).utf8)
    let new = Array(String(repeating: "b2", count: 32).utf8)
    var world = try World()
    world.keyFingerprint = Demands.fingerprint(ofKey: old)
    world.settle()
    world.keyFingerprint = Demands.fingerprint(ofKey: new)
    world.spec.version = "2"
    world.round()
    #expect(Demands.fault(ofKeys: [new], in: "s", ledger: world.ledger)?.contains("previous-key") == true)
    #expect(Demands.fault(ofKeys: [new, old + [10]], in: "s", ledger: world.ledger) == nil)
    world.settle()
    #expect(Demands.fault(ofKeys: [new], in: "s", ledger: world.ledger) == nil)
  }

  @Test("a key that no node could read is a fault of the spec")
  func keys() {
    func fault(_ text: String?) -> String? { Demands.fault(ofKey: text.map { Array($0.utf8) }, in: "s") }
    #expect(fault(String(repeating: "a1", count: 32) + "\r\n") == nil)
    #expect(fault("a1b2") == "the key of the secret s has 4 hexadecimal digits, not 64")
    #expect(fault(nil) == "there is no secret s with the entry key")
  }

  @Test("the size follows lasting load, within its bounds and the rules")
  func load() throws {
    var world = try cluster(of: 3)
    world.spec.autoscaling = try JSON.read(
      #"{"maxSize": 7, "requestsPerNode": 100, "runningPerNode": 4, "growAfterSeconds": 60, "shrinkAfterSeconds": 200}"#
    )
    var meter = LoadMeter()
    var total = 0
    func size(after rounds: Int, at rate: Int) -> Int {
      for _ in 0..<rounds {
        total += 5 * rate
        let pages = [
          1: "apus_sql_statements_total{kind=\"select\"} \(total)\n", 2: "apus_kv_commands_total \(total)\n",
        ]
        world.seen.load = meter.load(pages: pages, now: world.seen.now, windowSeconds: 10)
        world.round()
      }
      return world.ledger.size
    }
    #expect(size(after: 5, at: 9000) == 3)
    #expect(size(after: 1, at: 0) == 3)
    #expect(size(after: 7, at: 450) == 5)
    #expect(size(after: 50, at: 390) == 5)
    #expect(size(after: 50, at: 9000) == 7)
    #expect(size(after: 15, at: 0) == 7)
    world.rules["wide"] = PlacementRule(replicaCount: 5)
    #expect(size(after: 50, at: 0) == 5)
    world.rules["wide"] = nil
    #expect(size(after: 50, at: 0) == 3)
  }
}
