import Keys
import Logging
import Node
import Runtime
import Schema
import Synchronization
import Values

/// One seed: a cluster, its clients and its faults, from the first start to the last check.
///
/// The clients work while the nemesis breaks things; then everything is mended, the cluster settles, and every store is
/// held against the committed log; then all nodes lose power at once, come back, and must say the same again.
package struct SimulationRun {
  package struct Settings: Sendable {
    /// Nil for a workload that the caller of `run` makes.
    package var workload: WorkloadKind?
    package var nodes = 3
    package var regions = 1
    /// Event loops of each node. Nil: the seed draws 1 to 3 for each.
    package var loops: Int?
    /// How much the workload has to do.
    package var scale = 1
    /// Nil: drawn from the seed.
    package var faults: FaultPlan?
    /// The families that faults are drawn from; nil for those that the seed draws.
    package var families: [FaultPlan.Family]?
    /// Whether backups and branches are made beside the workload, and compared with it.
    package var backsUp = false
    /// Whether a standby cluster follows the workload, and is compared with it.
    package var hasStandby = false
    /// Whether a replication slot is read beside the workload, and compared with it.
    package var readsChanges = false
    /// One in so many messages between nodes is delivered twice; 0 for none.
    package var repeatsOneIn: UInt64 = 0
    /// Whether the nodes' code is disturbed from inside. Nil: the seed decides.
    package var perturbs: Bool?
    /// Changes the cluster before its nodes start.
    package var arrange: (@Sendable (SimulatedCluster) -> Void)?
    /// What nodes log, to standard error; nothing at `critical`.
    package var logLevel = Logger.Level.critical

    package init(workload: WorkloadKind?) { self.workload = workload }
  }

  package struct Report: Codable, Sendable {
    package var seed: UInt64
    package var workload: WorkloadKind?
    package var operations = 0
    package var unknown = 0
    package var faults: [FaultPlan.Family: Int] = [:]
    package var simulatedNanoseconds: UInt64 = 0
    package var steps: UInt64 = 0
    package var committedEntries = 0
    package var eventHash: UInt64 = 0
    /// How often the run came to each place that the code names.
    package var probes: [String: UInt64] = [:]
    /// How often the operations of a user's scripts have ended in each way.
    package var outcomes: [String: Int] = [:]
  }

  /// Between two looks of the nemesis and the watch.
  private static let slice: UInt64 = 20_000_000
  /// Far longer than any client insists on one operation.
  private static let clientsMax: UInt64 = 1_800_000_000_000

  /// - Throws: `SimulationFailure` for anything that must not be.
  package static func run(seed: UInt64, settings: Settings, workload given: (any Workload)? = nil) throws -> Report {
    guard let workload = given ?? settings.workload?.make(scale: settings.scale, seed: seed) else {
      preconditionFailure("a run has no workload")
    }
    var random = SeededRandom(seed: seed ^ 0x7275_6e)
    var drawn = FaultPlan.draw(from: &random)
    // The cases that remain (see the page of `Keys`): a process that was stopped while all clocks were set forth and back,
    // and nodes that have no replica and start with clocks that were set back.
    if settings.workload?.judgesRealTime == true, drawn.families.contains(.pause) || settings.nodes > 3 {
      drawn.families.removeAll { $0 == .clockStep }
    }
    if let families = settings.families { drawn.families = families }
    // Where there are nodes to go to, replicas move in half of the seeds.
    if settings.nodes > 3, settings.families == nil, random.oneIn(2) { drawn.families.append(.drain) }
    if settings.nodes > 3, settings.families == nil, random.oneIn(2) {
      drawn.families.removeAll { [.logDamage, .dataLoss, .olderCopy].contains($0) }
      drawn.families += [.join, .nodeLoss]
    }
    var chance = SeededRandom(seed: seed ^ 0x7370_6c69_74)
    if settings.families == nil, chance.oneIn(2) || settings.workload == .convert { drawn.families.append(.split) }
    if settings.families == nil, chance.oneIn(2) {
      drawn.families += [.handOver, .handOver]
    }
    if settings.families == nil, chance.oneIn(settings.nodes > 3 ? 2 : 6) {
      drawn.families += [.merge, .ruleChange, .stepCrash]
    }
    if settings.families == nil { drawn.families += [.secondProcess, .neighbour].filter { _ in chance.oneIn(4) } }
    if settings.families == nil, chance.oneIn(6) { drawn.families.append(.overload) }
    if settings.families == nil, settings.workload == .regions { drawn.families += [.clockRate, .clockJump] }
    var world = SimulatedWorld.Settings()
    let perturbs = random.oneIn(2)
    world.perturbs = settings.perturbs ?? perturbs
    let cluster = SimulatedCluster(seed: seed, size: settings.nodes, world: world, logLevel: settings.logLevel)
    cluster.runsJobs = settings.workload == .cron
    cluster.spread(overRegions: max(settings.regions, settings.workload == .regions ? 2 : 1))
    cluster.repeatsOneIn = settings.repeatsOneIn
    // A flood overflows the queues, so the workload's clients are refused, too.
    if (settings.faults ?? drawn).families.contains(.overload) { cluster.queueLengthMax = 20 }
    cluster.loops = { node in
      var random = SeededRandom(seed: seed &* 1_009 &+ UInt64(node))
      return settings.loops ?? 1 + Int(random.next() % 3)
    }
    let forgetsSoon = random.oneIn(3)
    cluster.tuneTablets = { tablets in
      tablets.splitPauseNanoseconds = 300_000_000
      tablets.takenBytesMax = 200
      if seed % 3 == 0 { (tablets.horizonIdleTicks, tablets.restTicks) = (2, 4) }
      tablets.chunkBytes = 4 << 10
      if seed % 2 == 0 { (tablets.scanThreads, tablets.scanPartBytesMin) = (3, 100) }
      if forgetsSoon {
        // Longer than any transaction of a workload, and far shorter than a run.
        tablets.historyMicroseconds = 10_000_000
        tablets.garbageBytesMin = 256
        tablets.dropTicks = 5
        tablets.splitTicks = 5
      }
    }
    settings.arrange?(cluster)
    do {
      return try run(workload, on: cluster, settings: settings, faults: settings.faults ?? drawn)
    } catch let failure as SimulationFailure {
      throw failure
    } catch {
      throw cluster.failed("\(error)")
    }
  }

  private static func run(_ workload: any Workload, on cluster: SimulatedCluster, settings: Settings, faults: FaultPlan)
    throws -> Report
  {
    let watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
    var random = SeededRandom(seed: cluster.seed ^ 0x7461_626c_6574)
    for var table in workload.tables {
      // Some tables share a tablet, others have their own.
      if random.oneIn(2) { table.sharding = .range(splits: []) }
      _ = try cluster.run(on: 1) { [table] core in
        try await core.gateway.change(.createTable(table, ifNotExists: false), deadline: nil)
      }
    }

    let changes = settings.readsChanges ? try ChangeWatch(cluster) : nil
    let standby = settings.hasStandby ? try StandbyWatch(cluster) : nil
    try setUp(workload.setup, in: cluster)
    try workload.prepare(cluster)
    let done = DoneCount()
    for number in 0..<workload.clientCount {
      let client = SimulatedClient(number, of: cluster)
      client.loop.spawn {
        await workload.run(client)
        done.add()
      }
    }
    let backups = settings.backsUp ? BackupWatch(cluster) : nil
    if let backups {
      let client = SimulatedClient(workload.clientCount, of: cluster)
      client.loop.spawn { await backups.run(client) { done.count >= workload.clientCount } }
    }
    changes?.start(as: SimulatedClient(workload.clientCount + 1, of: cluster))
    var nemesis = Nemesis(plan: faults, seed: cluster.seed, now: cluster.world.nowNanoseconds)
    let end = cluster.world.nowNanoseconds + clientsMax
    while done.count < workload.clientCount {
      let isDone = cluster.world.run(until: { done.count == workload.clientCount }, limitNanoseconds: slice)
      if let failure = cluster.registry.firstFailure { throw cluster.failed(failure) }
      try watch.look()
      if !isDone { nemesis.step(cluster) }
      try standby?.step()
      if cluster.world.nowNanoseconds > end { throw cluster.failed("clients hang (L-QUIESCE)") }
    }
    try nemesis.healAll(cluster)
    try standby?.failOver()
    if faults.families.contains(.drain) { try cluster.undrainAll() }
    // A node leaves only when no slot holds its dropped tablets.
    try cluster.awaitChanges()
    try workload.stopJobs(in: cluster)
    changes?.stop()
    if settings.workload == .convert { try awaitConversions(cluster, watch) }
    try check(cluster, watch, workload)
    // A late change of a definition may end this look. Its findings count at the last one.
    try? changes?.check(cluster)
    for node in cluster.members { cluster.crash(node, .powerCut) }
    for node in cluster.members { cluster.launch(node) }
    try check(cluster, watch, workload)
    try changes?.check(cluster)
    try backups?.check(cluster)
    try standby?.switchOver()

    var report = Report(seed: cluster.seed, workload: settings.workload)
    (report.operations, report.unknown) = workload.tally
    report.faults = nemesis.counts
    report.simulatedNanoseconds = cluster.world.nowNanoseconds
    report.steps = cluster.world.steps
    report.committedEntries = watch.logs.entryCount
    report.eventHash = cluster.world.eventHash
    report.probes = Dictionary(uniqueKeysWithValues: cluster.world.faults.probeCounts.map { ($0.name, $0.count) })
    return report
  }

  /// Some seeds' faults end every long transaction. Under them the workload would never get its tables, and judge nothing.
  private static func setUp(_ scripts: [String], in cluster: SimulatedCluster) throws {
    cluster.world.faults.isPaused = true
    defer { cluster.world.faults.isPaused = false }
    for script in scripts {
      do {
        // Leaders may still move, and a transaction then loses its locks.
        _ = try patiently(cluster) { try cluster.run(on: 1) { try await $0.run(script, timeout: "100s") } }
      } catch let error as SQLError {
        throw cluster.failed("the setup failed with \(error): \(script)")
      }
    }
  }

  /// A table's conversion is one long transaction, which begins again after each fault. So it has to end only when these do.
  private static func awaitConversions(_ cluster: SimulatedCluster, _ watch: ClusterWatch) throws {
    cluster.world.faults.isPaused = true
    defer { cluster.world.faults.isPaused = false }
    try watch.settle()
  }

  private static func check(_ cluster: SimulatedCluster, _ watch: ClusterWatch, _ workload: any Workload) throws {
    try watch.settle()
    try watch.awaitRemovalOfUnusedTablets()
    // A write that was still under way when the clients gave up may come in while the stores are compared.
    var problem: (any Error)?
    for _ in 0..<5 {
      do {
        try watch.checkStores()
        problem = nil
        break
      } catch {
        problem = error
        cluster.world.advance(nanoseconds: 10_000_000_000)
        try watch.settle()
      }
    }
    if let problem { throw problem }
    try patiently(cluster) { try workload.readAtEnd(of: cluster) }
    if let verdict = try workload.verdict(read: { try rows(of: $0, cluster) }) { throw cluster.failed(verdict) }
    let findings = try patiently(cluster) { try cluster.run(on: cluster.members[0], inconsistencies(at:)) }
    if let finding = findings.first { throw cluster.failed(finding) }
  }

  /// What `apus check` finds.
  @Sendable static func inconsistencies(at core: NodeCore) async throws -> [String] {
    var found: [String] = []
    for table in core.catalog.current.tables.values.sorted(by: { $0.id < $1.id }) where table.isStored && !table.isIndex
    {
      do {
        found += try await core.gateway.inconsistencies(of: table.id, deadline: nil)
      } catch {
        // A change that no client waits for any more may drop the table, or one of its indexes.
        guard error.state == .undefinedTable, core.catalog.current.tables[table.id]?.version != table.version else {
          throw error
        }
        throw SQLError(.serializationFailure, "table \"\(table.name)\" changed during its check")
      }
    }
    return found
  }

  /// Clocks that differ, and an index that is still on its way in or out.
  private static let mayPass: [SQLState] = [.objectNotInPrerequisiteState, .serializationFailure]

  /// All rows of a table; nil where there is none.
  private static func rows(of table: String, _ cluster: SimulatedCluster) throws -> [Row]? {
    let read = { @Sendable (core: NodeCore) async throws -> [Row]? in
      guard core.catalog.current.relation(schema: "public", name: table) != nil else { return nil }
      return try await PairTable(table, at: core).readAll()
    }
    return try patiently(cluster) { try cluster.run(on: cluster.members[0], read) }
  }

  /// Clocks that were all set back leave some nodes ahead of those that were started since: until these have caught up,
  /// a read of several tablets may be refused.
  private static func patiently<T>(_ cluster: SimulatedCluster, _ read: () throws -> T) throws -> T {
    for _ in 0..<5 {
      do {
        return try read()
      } catch let error as SQLError where Self.mayPass.contains(error.state) {
        cluster.world.advance(nanoseconds: 2_000_000_000)
      }
    }
    return try read()
  }
}

/// Counts the clients that are done.
private final class DoneCount: Sendable {
  private let value = Mutex(0)
  var count: Int { value.withLock { $0 } }
  func add() { value.withLock { $0 += 1 } }
}
