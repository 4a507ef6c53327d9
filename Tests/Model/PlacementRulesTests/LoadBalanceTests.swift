import Keys
import PlacementRules
import TestSupport
import Testing

@Suite("Balance by load")
struct LoadBalanceTests {
  private static let ids = (1...4).map { NodeID($0) }

  /// Four nodes on machines of their own, each as busy as the tablets that it leads.
  private static func balance(_ tablets: [(leader: NodeID, percent: Int)]) -> LoadBalance {
    var balance = LoadBalance(nodes: [:], tablets: [])
    func busy(_ node: NodeID) -> Int { tablets.reduce(0) { $0 + ($1.leader == node ? $1.percent : 0) } }
    for id in ids {
      balance.nodes[id] = LoadBalance.Node(
        place: Place(cloud: "c", region: "r", zone: "z\(id.rawValue)"),
        load: NodeLoad(machine: "\(id)", busyPercent: busy(id), idlePercent: 100))
    }
    for (number, tablet) in tablets.enumerated() {
      var load = TabletLoad()
      (load.busyPercent, load.splitKey) = (tablet.percent, [1])
      load.isOverloaded = busy(tablet.leader) >= LoadBalance.overloadedPercent
      balance.tablets.append(
        .init(id: TabletID(UInt64(number)), leader: tablet.leader, voters: ids, rule: nil, load: load))
    }
    return balance
  }

  @Test("The steps come to an end, and no leader moves twice", arguments: Seed.sample(50))
  func converges(seed: Seed) throws {
    var seed = seed
    var tablets = (0...seed.next() % 6).map { _ in
      (leader: Self.ids[Int(seed.next() % 3)], percent: Int(seed.next() % 100))
    }
    var moved: Set<TabletID> = []
    while let step = Self.balance(tablets).nextStep {
      try #require(tablets.count < 30)
      switch step {
      case .transferLeadership(let part, let node), .gather(let part, let node):
        for tablet in part {
          try #require(moved.insert(tablet).inserted)
          tablets[Int(tablet.rawValue)].leader = node
        }
      case .split(let tablet, _):
        tablets[Int(tablet.rawValue)].percent /= 2
        tablets.append(tablets[Int(tablet.rawValue)])
      }
    }
  }

  @Test("A leader moves where its whole load fits; otherwise its tablet is split")
  func steps() {
    let first = NodeID(1)
    #expect(Self.balance([(first, 79)]).nextStep == nil)
    #expect(Self.balance([(first, 40), (first, 50)]).nextStep == .transferLeadership(of: [TabletID(1)], to: NodeID(2)))
    #expect(Self.balance([(first, 90)]).nextStep == .split(TabletID(0), at: [1]))
  }

  @Test("Load goes only to an idle core of another machine, near the requests and within the rule's preference")
  func needsRoom() throws {
    var overloaded = Self.balance([(NodeID(1), 90)])
    overloaded.tablets[0].load.isRegional = true
    let hindrances: [(inout LoadBalance.Node) -> Void] = [
      { $0.load.machine = "\(NodeID(1))" }, { $0.load.idlePercent = 40 }, { $0.load.busyPercent = 30 },
      { $0.place = Place(cloud: "c", region: "far", zone: "z") },
    ]
    for hinder in hindrances {
      var balance = overloaded
      for id in Self.ids.dropFirst() { hinder(&balance.nodes[id]!) }
      #expect(balance.nextStep == nil)
    }
    let blocks = (1...4).map {
      #"{"cloud": "c", "region": "r", "zone": "z\#($0)", "min_num_replicas": 1, "leader_preference": \#($0)}"#
    }
    overloaded.tablets[0].rule = try PlacementRule(
      json: #"{"num_replicas": 5, "placement_blocks": [\#(blocks.joined(separator: ","))]}"#)
    #expect(overloaded.nextStep == nil)
  }

  // MARK: Joint use

  /// - Parameter statements: the tablets that each kind of statement uses.
  private static func balance(_ tablets: [(leader: NodeID, percent: Int)], using statements: [[Int]]) -> LoadBalance {
    var balance = balance(tablets)
    for user in 0..<1_000 * statements.count {
      for tablet in statements[user % statements.count] {
        balance.tablets[tablet].load.users.add(UInt64(user))
        balance.tablets[tablet].load.requestsPerSecond += 1
      }
    }
    return balance
  }

  private static func tablets(_ numbers: UInt64...) -> [TabletID] { numbers.map { TabletID($0) } }

  @Test(
    "An overloaded node parts its tablets along the line of least joint use, and not where every statement would cross")
  func parts() {
    let led = Array(repeating: (leader: NodeID(1), percent: 22), count: 4)
    #expect(
      Self.balance(led, using: [[0, 2], [1, 3]]).nextStep == .transferLeadership(of: Self.tablets(0, 2), to: NodeID(2)))
    var joined = Self.balance(led, using: [[0, 1, 2, 3]])
    for position in led.indices { joined.tablets[position].load.splitKey = nil }
    #expect(joined.nextStep == nil)
  }

  @Test("Half of the many small tablets that are used alone leave in one step, but not within one machine")
  func spreads() {
    var balance = Self.balance(Array(repeating: (NodeID(1), 0), count: 100), using: (0..<100).map { [$0] })
    balance.nodes[NodeID(1)]?.load.busyPercent = 90
    for position in balance.tablets.indices { balance.tablets[position].load.isOverloaded = true }
    guard case .transferLeadership(let moved, _) = balance.nextStep else { return #expect(Bool(false)) }
    #expect(moved.count == 50)
    for id in Self.ids { balance.nodes[id]?.load.machine = "" }
    #expect(balance.nextStep == nil)
  }

  @Test("Tablets that are used together gather at their busiest node, if it has room")
  func gathers() {
    func step(_ percent: Int, using statements: [[Int]]) -> LoadBalance.Step? {
      Self.balance([(NodeID(1), percent), (NodeID(2), percent), (NodeID(3), percent)], using: statements).nextStep
    }
    #expect(step(20, using: [[0, 1], [1], [2]]) == .gather(Self.tablets(0), at: NodeID(2)))
    #expect(step(40, using: [[0, 1], [1], [2]]) == nil)
    #expect(step(20, using: [[0], [1], [2]]) == nil)
  }

  @Test("Shared tablets follow their clients together, but for those that other clients hold")
  func follows() {
    var balance = Self.balance(Array(repeating: (NodeID(1), 5), count: 4), using: [[0, 1], [2]])
    for position in balance.tablets.indices { balance.tablets[position].kind = .shared(TableID(1)) }
    for (position, node) in [(0, 2), (1, 2), (2, 1)] { balance.tablets[position].load.mainOrigin = Self.ids[node - 1] }
    #expect(balance.nextStep == .transferLeadership(of: Self.tablets(0, 1, 3), to: NodeID(2)))
  }
}

extension LoadBalanceTests {
  /// One node leads six tablets of a Redis database, each of which takes so much of its loop.
  private static func leaders(atPercent percent: Int) -> [NodeID] {
    var leaders = [NodeID](repeating: ids[0], count: 6)
    for _ in 0..<10 {
      var balance = balance(leaders.map { ($0, percent) })
      for place in balance.tablets.indices {
        balance.tablets[place].kind = .keys(TableID(7))
        balance.tablets[place].voters = Array(ids.prefix(3))
      }
      guard case .transferLeadership(let tablets, let node)? = balance.nextStep else { return leaders }
      for tablet in tablets { leaders[Int(tablet.rawValue)] = node }
    }
    return []
  }

  @Test("The leaders of a Redis database spread once it is busy")
  func redisDatabase() {
    #expect(Self.leaders(atPercent: 4) == [NodeID](repeating: Self.ids[0], count: 6))
    #expect(Self.leaders(atPercent: 12).sorted() == Self.ids.prefix(3).flatMap { [$0, $0] })
  }
}
