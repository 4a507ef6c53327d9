import Keys
import Logging
import Operations
import PlacementRules
import Runtime
import Schema
import Tablet

/// Brings replicas to where the rules of their tablets say, and replaces those of nodes that stay away. It runs on every node
/// and works where the catalog's leader is.
///
/// It remembers nothing that matters: each step is decided from the catalog and the tablet's log as they are then, so another
/// leader goes on in the middle of a move.
package actor ReplicaMover {
  nonisolated package let loop: any Loop
  nonisolated package var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }

  package struct Settings: Sendable {
    /// Between two looks at all tablets, in nanoseconds.
    package var intervalNanoseconds: UInt64 = 500_000_000
    /// The same after a look that has changed something: the next step can often follow at once.
    package var busyIntervalNanoseconds: UInt64 = 50_000_000
    /// A node that is silent for this long gets its replicas replaced, in nanoseconds.
    package var nodeDeadAfterNanoseconds: UInt64 = 300_000_000_000
    /// Copies of whole stores that a node sends at a time, and as many that it fetches.
    package var copiesPerNodeMax = 4
    package init() {}
  }

  /// Asks a tablet's leader; nil where none answers.
  package typealias AskLeader = @Sendable (TabletDescriptor, MembershipRequest) async -> Membership?

  private let service: CatalogService
  private let catalog: CatalogBox
  private let settings: Settings
  private let replicationFactor: Int
  private let clock: any Clock
  private let liveNodes: @Sendable () -> Set<NodeID>
  private let ask: AskLeader
  private let logger: Logger
  /// Since when nodes are not heard, as far as this leader of the catalog knows.
  private var silentSince: [NodeID: UInt64] = [:]
  /// What the last look was at, if there was nothing to do: nobody need look at the same again.
  private var atRest: Situation?
  /// What nodes hold, by a version of the catalog: looking at all tablets for each tablet would take too long.
  private var held: (version: UInt64, nodes: [PlacementNode], favored: FavoredLeaders)?
  /// Where `LoadBalancer` wants leaders that are not there yet, and until when.
  private var wishes: [TabletID: (node: NodeID, expiry: UInt64)] = [:]
  private var isCalm = true
  /// Counts what `LoadBalancer` has said: a look that began before has not seen it.
  private var adviceCount = 0 { didSet { atRest = nil } }
  private var catalogVoters: [Place] = []
  private var pace = BalancePace()
  private var status: @Sendable () async -> ClusterStatus? = { nil }
  /// The bytes of tablets as their leaders last reported them, and when they are to be asked for again.
  private var sizes: (bytes: [TabletID: UInt64], expiry: UInt64) = ([:], 0)

  /// What came of a look at a tablet.
  private enum Outcome {
    case rest
    /// A copy or a change is under way, or no replica answered.
    case waiting
    case changed
  }

  private struct Situation: Equatable {
    var catalogVersion: UInt64
    var states: [NodeID: PlacementNode.State]
    var newcomers: [NodeID]
    var catalogVoters: [Place]
  }

  package init(
    service: CatalogService, catalog: CatalogBox, settings: Settings, replicationFactor: Int, clock: any Clock,
    liveNodes: @escaping @Sendable () -> Set<NodeID>, logger: Logger, ask: @escaping AskLeader
  ) {
    loop = service.loop
    self.service = service
    self.catalog = catalog
    self.settings = settings
    self.replicationFactor = replicationFactor
    self.clock = clock
    self.liveNodes = liveNodes
    self.logger = logger
    self.ask = ask
  }

  /// Call once.
  package func start(status: @escaping @Sendable () async -> ClusterStatus?) {
    self.status = status
    scheduleLook(after: settings.intervalNanoseconds)
  }

  /// A wish that cannot be met is forgotten after this time, unless its copy has begun.
  private static let wishNanoseconds: UInt64 = 600_000_000_000

  /// Has a node lead tablets. The node gets the replicas that it lacks.
  func lead(_ tablets: [TabletID], at node: NodeID) {
    let expiry = clock.monotonicNanoseconds() + Self.wishNanoseconds
    for tablet in tablets { wishes[tablet] = (node, expiry) }
    adviceCount += 1
  }

  /// Says whether leaders may move just to even out their counts (`LoadBalance.isCalm`).
  func allowEvening(_ isCalm: Bool) {
    if isCalm, !self.isCalm { adviceCount += 1 }
    self.isCalm = isCalm
  }

  private func scheduleLook(after delay: UInt64) {
    loop.schedule(after: delay) { [weak self] in
      guard let self else { return }
      self.loop.spawn {
        let hasChanged = await self.look()
        let usual = self.loop.delay(every: self.settings.intervalNanoseconds)
        await self.scheduleLook(after: hasChanged ? self.settings.busyIntervalNanoseconds : usual)
      }
    }
  }

  /// - Returns: whether it has changed something.
  private func look() async -> Bool {
    guard await service.isServing() else {
      (silentSince, wishes) = ([:], [:])
      atRest = nil
      pace = BalancePace()
      return false
    }
    let situation = situation()
    let states = situation.states
    wishes = wishes.filter { id, wish in
      guard let tablet = catalog.current.tablets[id], tablet.members.first != wish.node else { return false }
      return clock.monotonicNanoseconds() < wish.expiry || tablet.replicas.contains(where: \.isJoining)
    }
    if situation == atRest { return false }
    let advice = adviceCount
    pace.observe(catalog.current.tablets, at: clock.monotonicNanoseconds())
    var outcomes = [await tendCatalog(situation)]
    let restless = catalog.current.tablets.keys.sorted().filter { choice(for: $0, states) != nil }
    let members = await members(of: restless)
    for id in restless { outcomes.append(await tend(id, members[id], states)) }
    atRest = outcomes.allSatisfy { $0 == .rest } && advice == adviceCount ? situation : nil
    return outcomes.contains(.changed)
  }

  private func situation() -> Situation {
    let live = liveNodes()
    let newcomers = catalog.current.drawn.nodes.values.filter { $0.state == .awaited && live.contains($0.id) }
    return Situation(
      catalogVersion: catalog.current.version, states: nodeStates(), newcomers: newcomers.map(\.id).sorted(),
      catalogVoters: catalogVoters)
  }

  /// Returns when the catalog has the voters that the rules need, as far as the nodes allow that within a moment. A table that
  /// was acknowledged before would not survive what its rule says.
  package func awaitCatalogVoters() async {
    let end = clock.monotonicNanoseconds() + Self.votersTimeout
    while clock.monotonicNanoseconds() < end, await service.isServing(), await tendCatalog(situation()) != .rest {
      guard await loop.sleep(nanoseconds: 10_000_000) else { return }
    }
  }

  private static let votersTimeout: UInt64 = 1_000_000_000

  private func holdings(of catalog: CatalogSnapshot) -> (nodes: [PlacementNode], favored: FavoredLeaders) {
    if let held, held.version == catalog.version { return (held.nodes, held.favored) }
    let (nodes, favored) = (catalog.placementNodes, FavoredLeaders(catalog))
    held = (catalog.version, nodes, favored)
    return (nodes, favored)
  }

  private func nodeStates() -> [NodeID: PlacementNode.State] {
    let (now, live) = (clock.monotonicNanoseconds(), liveNodes())
    return catalog.current.nodes.mapValues { node in
      if live.contains(node.id) {
        silentSince[node.id] = nil
        return node.isLeaving ? .leaving : .live
      }
      let since = silentSince[node.id] ?? now
      silentSince[node.id] = since
      return node.isLeaving || now - since >= settings.nodeDeadAfterNanoseconds ? .leaving : .silent
    }
  }

  /// Takes the next step for the catalog's own tablet.
  private func tendCatalog(_ situation: Situation) async -> Outcome {
    guard let members = await service.membership() else { return .waiting }
    let catalog = self.catalog.current
    let nodes = catalog.nodes.values.map {
      PlacementNode(id: $0.id, place: $0.place, state: situation.states[$0.id] ?? .silent)
    }
    catalogVoters = members.voters.sorted().compactMap { catalog.nodes[ReplicaDescriptor.node(of: $0)]?.place }
    let gone = catalog.drawn.nodes.values.filter { $0.state == .gone }.map(\.id)
    let rules = Set(catalog.tablespaces.keys).union([TablespaceDescriptor.clusterID]).compactMap {
      try? catalog.rule(of: $0, replicationFactor: replicationFactor)
    }
    switch CatalogVoters(nodes: nodes, newcomers: situation.newcomers, gone: Set(gone), rules: rules).next(members) {
    case .rest: return .rest
    case .wait: return .waiting
    case .change(let change):
      logger.info("a change of the catalog's members", metadata: ["change": "\(change)"])
      return await service.membership(change) == nil ? .waiting : .changed
    }
  }

  /// Tablets whose leaders are asked at the same time.
  private static let asksMax = 32

  /// Who belongs to the tablets, as their leaders say. Where a tablet has lost most of its replicas no leader answers: those that
  /// still have one must not wait for each of them.
  private func members(of tablets: [TabletID]) async -> [TabletID: Membership] {
    let (catalog, ask) = (catalog.current, ask)
    var all: [TabletID: Membership] = [:]
    for start in stride(from: 0, to: tablets.count, by: Self.asksMax) {
      let asked = tablets[start..<min(start + Self.asksMax, tablets.count)].compactMap { catalog.tablets[$0] }
      let answers = await withTaskGroup(of: (TabletID, Membership?).self) { group in
        for tablet in asked {
          group.addTask { (tablet.id, await ask(tablet, MembershipRequest(tablet: tablet.id))) }
        }
        return await group.reduce(into: [(TabletID, Membership?)]()) { $0.append($1) }
      }
      for (id, members) in answers { all[id] = members }
    }
    return all
  }

  /// A tablet and where its replicas should be; nil where there is nothing to do for it.
  private func choice(
    for id: TabletID, _ states: [NodeID: PlacementNode.State]
  ) -> (tablet: TabletDescriptor, choice: VoterChoice)? {
    let catalog = self.catalog.current
    guard let tablet = catalog.tablets[id] else { return nil }
    guard catalog.isCurrent(tablet) else {
      // It was merged or dropped in the middle of a move, which would count against `MoveLimit` until the tablet goes. With no
      // nodes to choose from, its learners and read replicas are removed, and its voters stay.
      let nowhere = VoterChoice(rule: .anywhere(replicationFactor: 1, nodeCount: 1), nodes: [])
      // A surplus voter may have left its group, which only the leader knows.
      let isAtRest = tablet.replicas.allSatisfy(\.isVoter) && tablet.replicas.count <= replicationFactor
      return isAtRest ? nil : (tablet, nowhere)
    }
    guard let tablespace = catalog.tablespace(of: tablet),
      let rule = try? catalog.rule(of: tablespace, replicationFactor: replicationFactor)
    else { return nil }
    var (nodes, favored) = holdings(of: catalog)
    for position in nodes.indices { nodes[position].state = states[nodes[position].id] ?? .silent }
    (favored.wishes, favored.isCalm) = (wishes.mapValues(\.node), isCalm)
    var choice = VoterChoice(rule: rule, nodes: nodes)
    choice.catalogVoters = catalogVoters
    choice.evensOutLeaders = false
    choice.evensOutReplicas = catalog.isBalancing
    choice = favored.choice(choice, for: tablet)
    // A read replica may have left its group for a decision that was given up since. Only the leader knows that.
    if choice.isAtRest(tablet), tablet.replicas.allSatisfy(\.isVoter) { return nil }
    return (tablet, choice)
  }

  /// Takes the next step for a tablet.
  private func tend(
    _ id: TabletID, _ members: Membership?, _ states: [NodeID: PlacementNode.State]
  ) async -> Outcome {
    guard let (tablet, choice) = choice(for: id, states) else { return .rest }
    guard let members else { return .waiting }
    if !catalog.current.isCurrent(tablet), members.isSettled, tablet.replicas.allSatisfy(\.isVoter),
      members.voters == Set(tablet.replicas.map(\.replica))
    {
      return .rest
    }
    let step = ReplicaStep.next(for: tablet, members: members, choice: choice)
    logger.debug(
      "a look at a tablet",
      metadata: [
        "tablet": "\(id)", "replicas": "\(tablet.replicas.map { "\($0.replica)\($0.isJoining ? " joining" : "")" })",
        "voters": "\(members.voters.sorted())", "learners": "\(members.learners.sorted())",
        "caught_up": "\(members.caughtUp.sorted())", "is_settled": "\(members.isSettled)", "step": "\(step)",
      ])
    switch step {
    case .rest: return tablet.replicas.contains(where: \.isJoining) ? .waiting : .rest
    case .wait: return .waiting
    case .record(let replicas): await service.record(replicas, of: tablet)
    case .add(let node, let asReader):
      let limit = MoveLimit(countMax: settings.copiesPerNodeMax, liveNodes: liveNodes())
      guard limit.allowsCopy(of: tablet, to: node, among: catalog.current.tablets.values),
        !catalog.current.mustSplitBeforeMoving(tablet, to: node)
      else { return .waiting }
      if isPaced(tablet, to: node, choice) { return .waiting }
      logger.info("a new replica", metadata: ["tablet": "\(id)", "node": "\(node)"])
      await service.addReplica(of: tablet, on: node, asReader: asReader)
    case .change(let change):
      logger.info("a change of members", metadata: ["tablet": "\(id)", "change": "\(change)"])
      if await ask(tablet, MembershipRequest(tablet: id, change: change)) == nil { return .waiting }
    }
    return .changed
  }

  /// Whether a move is one for balance alone that may not begin yet.
  private func isPaced(_ tablet: TabletDescriptor, to node: NodeID, _ choice: VoterChoice) -> Bool {
    let now = clock.monotonicNanoseconds()
    var needed = choice
    needed.evensOutReplicas = false
    guard !tablet.replicas.contains(where: \.isJoining), needed.isAtRest(tablet),
      !pace.allowsMove(of: tablet, to: node, among: catalog.current.tablets, at: now)
    else { return false }
    if now >= sizes.expiry {
      // A silent node delays the answer, and repairs must not wait for that.
      sizes = ([:], .max)
      loop.spawn { await self.refreshSizes() }
    }
    return sizes.bytes[tablet.id] ?? .max >= BalancePace.largeBytes
  }

  private func refreshSizes() async {
    let led = await status()?.tablets.filter { $0.leader != nil } ?? []
    sizes.bytes = Dictionary(led.map { ($0.tablet.id, $0.sizeBytes) }, uniquingKeysWith: max)
    sizes.expiry = clock.monotonicNanoseconds() + 4 * settings.intervalNanoseconds
  }
}

extension VoterChoice {
  /// Whether there is nothing to do for a tablet whose replicas are those that the catalog names.
  fileprivate func isAtRest(_ tablet: TabletDescriptor) -> Bool {
    switch decide(TabletReplicas(of: tablet, caughtUp: [])) {
    case .satisfied, .impossible: true
    case .step, .waiting: false
    }
  }
}
