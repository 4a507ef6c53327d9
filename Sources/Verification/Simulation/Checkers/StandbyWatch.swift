import Keys
import Logging
import Node
import Runtime
import Schema
import Standby
import Synchronization
import Transactions
import Values

/// Has a second cluster follow the workload's, with crashes, splits and merges of its own. While it follows, and once it is promoted, it
/// has to have the rows that an ordinary read of the source saw at its position.
///
/// Most seeds promote it at some moment, with the link cut. The others switch over at the end. Then the source follows in turn.
final class StandbyWatch {
  let source: SimulatedCluster
  let standby: SimulatedCluster
  private let shared: Shared
  var random: SeededRandom
  private let isPlanned: Bool
  /// Simulated nanoseconds.
  private let failoverTime: UInt64
  private var nextFault: UInt64 = 0
  /// Set by a failover.
  private var fork: (sample: BackupWatch.Sample?, hasHistory: Bool)?

  init(_ source: SimulatedCluster) throws {
    self.source = source
    random = SeededRandom(seed: source.seed ^ 0x7374_616e_6462_79)
    standby = SimulatedCluster(beside: source, size: random.oneIn(4) ? 3 : 1)
    isPlanned = random.oneIn(4)
    failoverTime = source.world.nowNanoseconds + random.between(2_000, 40_000) * 1_000_000
    shared = Shared(
      toSource: SimulatedClient(900, of: source), toStandby: SimulatedClient(901, of: standby),
      answerBytes: [300, 4_000, 1 << 20][Int(random.below(3))])
    try standby.startAll()
    try execute(.follow(SourceSettings(replicas: standby.size), replaces: false), on: standby)
    if !random.oneIn(4) { try awaitFollowing(standby) { _ in true } }
    shared.toStandby.loop.spawn { [shared] in await shared.keepComparing() }
  }

  /// Between two slices of the workload.
  func step() throws {
    try requireNoProblem()
    let now = source.world.nowNanoseconds
    shared.startServices(on: standby.registry)
    if !isPlanned, now >= failoverTime { shared.cutLinkAfterFirstCopy() }
    guard now >= nextFault else { return }
    nextFault = now + random.between(200, 3_000) * 1_000_000
    if let down = standby.members.first(where: { !standby.isUp($0) }) { return standby.launch(down) }
    switch random.below(8) {
    case 0: standby.crash(standby.members[Int(random.below(UInt64(standby.size)))])
    case 1: standby.mergeTablets(at: random.next())
    default: standby.cutTablet(at: random.next())
    }
  }

  /// Once the workload has ended and the source's nodes run.
  func failOver() throws {
    for node in standby.members where !standby.isUp(node) { try standby.start(node) }
    source.world.run(until: { standby.registry.running.count == standby.size }, limitNanoseconds: 60_000_000_000)
    shared.startServices(on: standby.registry)
    if isPlanned { return }
    try awaitFollowing(standby) { _ in true }
    shared.cutLinkAfterFirstCopy()
    let time = try execute(.promote(isPlanned: false), on: standby).time
    let common = time.flatMap { shared.sample(at: $0) }
    try check(standby, has: common, "the promoted standby")
    try requireNoProblem()
    shared.end()
    // The slot would delay what the other checks wait for: that nodes leave, and that rules have rows erased.
    let hasRules = try insist(on: source) { $0.catalog.current.hasConfiningRule }
    let hasHistory = !source.changes.isLeaving && !hasRules && !random.oneIn(20)
    fork = (common, hasHistory)
    if hasHistory { return }
    try insist(on: source) { core in
      for slot in core.catalogReplica.slots.values where slot.plugin == ReplicationSlot.standbyPlugin {
        _ = try await core.gateway.change(.slot(from: slot, to: nil), deadline: nil)
      }
    }
  }

  /// After all other checks: the source takes no writes afterwards.
  func switchOver() throws {
    if let fork {
      try rejoin(from: fork.sample, hasHistory: fork.hasHistory)
      return try end()
    }
    try awaitFollowing(standby) { $0.lagSeconds ?? .infinity < 3 }
    try execute(.promote(isPlanned: true), on: standby)
    try check(standby, has: try sample(of: source), "the standby after a planned switch")
    try insist(on: standby) { core in
      _ = try await core.run(
        "CREATE TABLE IF NOT EXISTS switched (id serial PRIMARY KEY, tag int UNIQUE)", timeout: "20s")
      _ = try await core.run("INSERT INTO switched (tag) VALUES (NULL), (NULL)", timeout: "20s")
    }
    // The source's rules may allow no node to follow.
    if source.registry.core(of: source.members[0])?.catalog.current.tablespaces.values.count(where: \.rule.confines)
      ?? 0 > 1
    {
      return try end()
    }
    let expected = try sample(of: standby)
    try execute(.follow(SourceSettings(connection: [:]), replaces: false), on: source)
    try awaitFollowing(source) { $0.time ?? 0 >= expected.time.rawValue }
    try check(source, has: expected, "the old primary")
    try end()
  }

  private func end() throws {
    try requireNoProblem()
    shared.end()
    for node in standby.members { standby.crash(node, .kill) }
  }

  private func requireNoProblem() throws {
    if let problem = standby.registry.firstFailure ?? shared.problem { throw source.failed("standby: \(problem)") }
  }

  /// - Parameter expected: nil where the source could not be read at that time.
  func check(_ cluster: SimulatedCluster, has expected: BackupWatch.Sample?, _ what: String) throws {
    if let expected {
      if let difference = try sample(of: cluster).difference(from: expected) {
        throw source.failed("\(what) as of \(expected.time): \(difference)")
      }
      source.world.faults.probe("a promoted standby or an old primary is compared")
    }
    // A node may have only just started.
    let findings = try insist(on: cluster, SimulationRun.inconsistencies(at:))
    if let finding = findings.first(where: { !$0.contains("did not answer") }) {
      throw source.failed("\(what): \(finding)")
    }
  }

  func sample(of cluster: SimulatedCluster) throws -> BackupWatch.Sample {
    try insist(on: cluster) { core in
      guard let sample = try await BackupWatch.sample(of: nil, at: core) else { throw SQLError.staleChange }
      return sample
    }
  }

  func awaitFollowing(_ cluster: SimulatedCluster, until isThere: (StandbyStatus) -> Bool) throws {
    var status = try execute(.status, on: cluster)
    for round in 0..<1_200 {
      if status.state == .following, isThere(status) { return shared.noteCopy() }
      if round == 240 { source.endFaultsOfRuns() }
      source.world.advance(nanoseconds: 250_000_000)
      source.followChanges()
      try requireNoProblem()
      status = try execute(.status, on: cluster)
    }
    throw source.failed("the standby does not catch up: \(status)")
  }

  @discardableResult
  func execute(_ command: StandbyCommand, on cluster: SimulatedCluster) throws -> StandbyStatus {
    try insist(on: cluster) { [shared, registry = cluster.registry] core in
      shared.startServices(on: registry)
      // An attempt that has failed may have promoted it all the same.
      if case .promote = command, !core.catalog.current.isStandby {
        return try await shared.service(on: core).execute(.status)
      }
      return try await shared.service(on: core).execute(command)
    }
  }

  func service(on core: NodeCore) -> StandbyService { shared.service(on: core) }

  /// Nodes may still be starting, and the link breaks now and then.
  func insist<T: Sendable>(
    on cluster: SimulatedCluster, _ work: @escaping @Sendable (NodeCore) async throws -> T
  )
    throws -> T
  {
    let node = cluster.members.first { !cluster.changes.isLeaving($0) } ?? 0
    source.world.run(
      until: { cluster.registry.core(of: node)?.readiness.isReady == true }, limitNanoseconds: 60_000_000_000)
    for attempt in 0..<30 {
      if attempt == 10 { source.endFaultsOfRuns() }
      do { return try cluster.run(on: node, limitNanoseconds: 300_000_000_000, work) } catch let error as SQLError {
        if error.blamesData || error.cause == .lacksHistory { throw error }
        source.world.advance(nanoseconds: 1_000_000_000)
      }
    }
    return try cluster.run(on: node, work)
  }
}

extension StandbyWatch {
  /// What the nodes of both clusters and the driver share.
  fileprivate final class Shared: Sendable {
    private struct State {
      var services: [ObjectIdentifier: StandbyService] = [:]
      var started: Set<ObjectIdentifier> = []
      /// Of the source, by the raw times at which windows have ended.
      var samples: [UInt64: BackupWatch.Sample] = [:]
      var hasCopied = false
      var isCut = false
      var isOver = false
      var problem: String?
    }

    private struct Link: SourceLink {
      let shared: Shared
      let client: SimulatedClient

      func ask(_ request: [UInt8]) async throws(SQLError) -> [UInt8] {
        var failure = SQLError(.cannotConnectNow, "the source does not answer")
        for _ in 0..<10 where !shared.state.withLock({ $0.isCut && !$0.isOver }) && !Task.isCancelled {
          let reply = await client.ask(timeoutNanoseconds: 8_000_000_000) { core throws(SQLError) in
            try await shared.service(on: core).answer(request)
          }
          if case .answer(let answer) = reply { return answer }
          if case .refused(let error) = reply { failure = error }
          // Another node may be ready, or be allowed by a rule that forbids this one.
          guard [.cannotConnectNow, .objectNotInPrerequisiteState].contains(failure.state) else { break }
        }
        throw failure
      }
    }

    private let state = Mutex(State())
    let toSource: SimulatedClient
    let toStandby: SimulatedClient
    private let answerBytes: Int

    init(toSource: SimulatedClient, toStandby: SimulatedClient, answerBytes: Int) {
      (self.toSource, self.toStandby, self.answerBytes) = (toSource, toStandby, answerBytes)
    }

    var problem: String? { state.withLock(\.problem) }
    func sample(at time: UInt64) -> BackupWatch.Sample? { state.withLock { $0.samples[time] } }
    func cutLinkAfterFirstCopy() { state.withLock { $0.isCut = $0.hasCopied } }
    func end() { state.withLock { $0.isOver = true } }
    private func note(_ problem: String) { state.withLock { $0.problem = $0.problem ?? problem } }

    func startServices(on registry: NodeRegistry) {
      for core in registry.running.compactMap(registry.core)
      where state.withLock({ $0.started.insert(ObjectIdentifier(core)).inserted }) {
        service(on: core).start()
      }
    }

    func service(on core: NodeCore) -> StandbyService {
      if let known = state.withLock({ $0.services[ObjectIdentifier(core)] }) { return known }
      let isOfSource = core.configuration.node.rawValue < SimulatedCluster.firstNodeBeside
      var settings = StandbyService.Settings()
      (settings.intervalNanoseconds, settings.answerBytes) = (400_000_000, answerBytes)
      // Some seeds have both clusters give the same ids to other objects.
      if answerBytes < 1_000 { settings.skippedIDs = 0 }
      if isOfSource { settings.endOfWindow = { try await self.endOfWindow(at: $0) } }
      settings.failed = { if $0.blamesData { self.note("\($0.state): \($0.message)") } }
      let link = Link(shared: self, client: isOfSource ? toStandby : toSource)
      let service = StandbyService(on: core, settings: settings, logger: core.logger) { _ in link }
      state.withLock { $0.services[ObjectIdentifier(core)] = service }
      return service
    }

    /// Where definitions change meanwhile, the window ends at a time without a sample.
    private func endOfWindow(at core: NodeCore) async throws -> HybridTime {
      let read = try? await core.runtime.loops[0].withDeadline(nanoseconds: 1_000_000_000) {
        try await BackupWatch.sample(of: nil, at: core)
      }
      let end = if let read { read.time } else { try await core.gateway.timeForBackup() }
      if let read { state.withLock { $0.samples[end.rawValue] = read } }
      return end
    }

    func keepComparing() async {
      while !state.withLock(\.isOver) {
        _ = await toStandby.ask { core throws(SQLError) in try? await self.compare(at: core) }
        await toStandby.think(maxNanoseconds: 2_000_000_000)
      }
    }

    private func compare(at core: NodeCore) async throws {
      let service = service(on: core)
      let status = try await service.status()
      if status.state == .following { noteCopy() }
      guard status.state == .following, let expected = status.time.flatMap(sample(at:)),
        let found = try await BackupWatch.sample(of: nil, at: core), case let again = try await service.status(),
        again.state == .following, again.time == status.time
      else { return }
      if let difference = found.difference(from: expected) { note("as of \(expected.time): \(difference)") }
      core.runtime.faults.probe("a standby is compared while it follows")
    }

    func noteCopy() { state.withLock { $0.hasCopied = true } }
  }
}

extension SourceSettings {
  /// - Parameter replicas: of each tablespace whose rule the cluster cannot keep.
  init(replicas: Int) {
    self.init(connection: [:])
    tablespaces[Self.anyTablespace] = [Option(name: "replica_placement", value: #"{"num_replicas": \#(replicas)}"#)]
  }
}

extension SQLError {
  /// Faults may end a window or a command, but never with such an error.
  fileprivate var blamesData: Bool {
    [.dataCorrupted, .internalError, .ioError].contains(state) || cause == .anotherHistory
  }
}
