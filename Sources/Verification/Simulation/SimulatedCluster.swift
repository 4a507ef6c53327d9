import Backups
import Executor
import Glibc
import Keys
import Logging
import Node
import Operations
import RedisServer
import Runtime
import Scheduling
import Schema
import Sessions
import Storage
import Synchronization
import Tablet
import Transactions
import Transport
import Values

/// A whole cluster in one process: real node cores on simulated time, network and disks. The seed decides everything.
///
/// Not thread-safe: one thread drives the world, as the world demands.
package final class SimulatedCluster {
  package let world: SimulatedWorld
  package let seed: UInt64
  /// The nodes that the cluster began with.
  private let founders: Range<Int>
  package var founderCount: Int { founders.count }
  /// The nodes that belong to the cluster, running or not; others come and go (`NodeChanges`).
  package private(set) var members: [Int]
  package var size: Int { members.count }
  /// Whom nodes that came later were told of.
  private var introductions: [Int: [NodeID: Address]] = [:]
  let changes = NodeChanges()
  let placement = PlacementWatch()
  /// Simulated nodes compute in no time. A test of load says here what the processors of a node have done.
  package var processorTimes: @Sendable (_ node: Int) -> ProcessorTimes = { _ in ProcessorTimes() }
  /// The nodes that run, for clients and for the driver.
  package let registry = NodeRegistry()
  /// Each node's stores outlive its crashes; what they lose is the engine's business.
  private var engines: [Int: MemoryStorageEngine] = [:]
  private let logger: Logger
  /// Turns a node's numbers once more, when it starts.
  package var tuneTablets: (inout TabletSettings) -> Void = { _ in }
  package var tuneRouter: (inout RouterSettings) -> Void = { _ in }
  /// The longest frame that the transport takes, in bytes.
  package var payloadBytesMax = TransportSettings().payloadBytesMax
  /// One in so many messages between nodes is delivered twice; 0 for none.
  package var repeatsOneIn: UInt64 = 0
  /// How many statements of one database may wait on a node.
  package var queueLengthMax = Scheduler.standardQueueLengthMax
  /// Of the nodes that record spans.
  package var tracing: [Int: CallTracing] = [:]

  /// What tests have nodes log. `APUS_SIMULATION_LOG=debug` shows what led to a failure.
  package static let standardLogLevel =
    getenv("APUS_SIMULATION_LOG").flatMap { Logger.Level(rawValue: String(cString: $0)) } ?? .critical

  package init(
    seed: UInt64, size: Int = 3, world settings: SimulatedWorld.Settings = SimulatedWorld.Settings(),
    logLevel: Logger.Level = standardLogLevel
  ) {
    self.seed = seed
    founders = 1..<1 + size
    members = Array(1...size)
    world = SimulatedWorld(seed: seed, settings: settings)
    var logger = Logger(label: "simulation") { label -> any LogHandler in
      if logLevel == .critical { return SwiftLogNoOpLogHandler() }
      return StreamLogHandler.standardError(label: label)
    }
    logger.logLevel = logLevel
    self.logger = logger
    for node in 1...size { engines[node] = MemoryStorageEngine() }
  }

  /// A second cluster in the same world.
  init(beside other: SimulatedCluster, size: Int) {
    (seed, world, logger) = (other.seed, other.world, other.logger)
    founders = Self.firstNodeBeside..<Self.firstNodeBeside + size
    members = Array(founders)
    tuneTablets = other.tuneTablets
    for node in founders { engines[node] = MemoryStorageEngine() }
  }

  static let firstNodeBeside = 501
  package static let dataDirectory = "/data"

  package static func address(of node: Int) -> Address { Address(host: "node\(node)", port: 7433) }

  /// Of nodes that are not in region `r`.
  package var regions: [Int: String] = [:]
  /// Of nodes that are not in cloud `sim`, and in a zone of their own.
  package var places: [Int: (cloud: String, zone: String)] = [:]
  /// Hears of each fault and each repair.
  package var observer: ((_ event: String) -> Void)?
  /// Event loops of a node.
  package var loops: (_ node: Int) -> Int = { _ in 1 }
  /// The cluster versions that a node knows when it starts next, if it runs another release than this one.
  package var versions: [Int: ClosedRange<UInt32>] = [:]
  /// The build that a node runs when it starts next, if that differs from the others'.
  package var builds: [Int: String] = [:]
  /// Whether nodes that start run jobs and the expiry of rows.
  package var runsJobs = false

  func region(of node: Int) -> String { regions[node] ?? "r" }

  /// Puts the members into so many regions, in turn. Nodes that join later are in the first one.
  func spread(overRegions count: Int) {
    for (place, node) in members.enumerated() where place % count > 0 { regions[node] = "r\(place % count + 1)" }
  }

  /// Small limits, so that flushes, checkpoints and old segments come often.
  private func configuration(of node: Int) -> NodeCoreConfiguration {
    var members = introductions[node] ?? [:]
    if members.isEmpty {
      for founder in founders { members[NodeID(UInt32(founder))] = Self.address(of: founder) }
    }
    var configuration = NodeCoreConfiguration(
      node: NodeID(UInt32(node)), cluster: ClusterID(high: 1, low: 2), cloud: places[node]?.cloud ?? "sim",
      region: region(of: node),
      zone: places[node]?.zone ?? "z\(node)",
      dataDirectory: Self.dataDirectory, listen: Self.address(of: node), advertise: Self.address(of: node),
      sqlAddress: Address(host: "node\(node)", port: 5433), httpAddress: Address(host: "node\(node)", port: 8433),
      members: members)
    configuration.versions = versions[node] ?? configuration.versions
    configuration.build = builds[node] ?? ""
    configuration.queueLengthMax = queueLengthMax
    configuration.reserveBytes = 256 << 10
    configuration.folderRecordNanoseconds = 200_000_000
    configuration.tablets.memtableBytesMax = 4 << 10
    configuration.tablets.tabletMemtableBytesMax = 1 << 10
    configuration.log.segmentBytes = 1024 << Int(seed % 5)
    configuration.log.reserveBytes = [0, 512, 4096][Int(seed / 5 % 3)]
    configuration.tablets.logTailBytes = 4 << 10
    // In a third of the seeds, every follower that is behind gets a checkpoint.
    configuration.tablets.backlogNanoseconds = [900_000_000_000, 0, 4_000_000_000][Int(seed % 3)]
    configuration.tablets.backlogBytesMin = 64 << 10
    configuration.tablets.flushTicks = 1
    configuration.transport.payloadBytesMax = payloadBytesMax
    configuration.transport.repeatsOneIn = repeatsOneIn
    configuration.transport.tracing = tracing[node]
    if seed % 7 == 0 {
      (configuration.tablets.frameBytesMax, configuration.tablets.answerBytes) = (512, 1)
      (configuration.tablets.raft.maxAppendBytes, configuration.tablets.raft.maxInflightBytes) = (512, 2_048)
    }
    chooseLimitsOfTransactions(&configuration)
    tuneTablets(&configuration.tablets)
    tuneRouter(&configuration.router)
    configuration.processorTimes = { [processorTimes] in processorTimes(node) }
    configuration.catalogObserver = { [placement, registry] catalog in
      guard let problem = placement.problem(in: catalog) else { return }
      registry.failed(node, "has catalog \(catalog.version), in which \(problem)")
    }
    configuration.moves.intervalNanoseconds = 50_000_000
    // In half of the seeds the replicas of a node that is down are replaced before it is back.
    if founderCount > 3, seed % 2 == 0 { configuration.moves.nodeDeadAfterNanoseconds = 1_500_000_000 }
    return configuration
  }

  /// Transactions come in many pieces, and are given up and recovered early; the same on all nodes.
  private func chooseLimitsOfTransactions(_ configuration: inout NodeCoreConfiguration) {
    var random = SeededRandom(seed: seed ^ 0x7472_616e_7361_6374)
    let wholes = [64, 256, 1 << 20]
    configuration.tablets.stagedPieceBytesMax = wholes[Int(random.below(3))]
    configuration.tablets.resolvedDocumentsMax = 1 + Int(random.below(4))
    // Half of the seeds spill nearly everything that transactions write.
    configuration.tablets.spillBytes = [1, 1, 800, 64 << 20][Int(random.below(4))]
    configuration.tablets.spilledPieceBytesMax = wholes[Int(random.below(3))]
    configuration.tablets.resolvedIntentsMax = 1 + Int(random.below(4))
    configuration.tablets.appliedBatchesMax = 1 + Int(random.below(3))
    configuration.tablets.crowdedSpillBytes = [1, 4 << 20][Int(random.below(2))]
    configuration.tablets.overlayBytesMax = [1_000, 256 << 20][Int(random.below(2))]
    configuration.tablets.filedRunBytesMin = seed % 4 == 0 ? 64 : 0
    configuration.tablets.searchedKeysMax = [1, 2, 5, 5_000][Int(random.below(4))]
    configuration.tablets.slicedKeysMax = [1, 3, 400][Int(random.below(3))]
    configuration.tablets.rangeLockKeysMin = seed % 3 == 0 ? 2 : 1
    // Heartbeats come every second.
    configuration.tablets.transactionExpiryNanoseconds = random.between(1_200, 4_000) * 1_000_000
    configuration.tablets.recoveryNanoseconds = random.between(20, 1_500) * 1_000_000
    configuration.tablets.decisionNanoseconds = random.between(100, 3_000) * 1_000_000
    configuration.router.inlineCommitBytesMax = [0, 100, 1 << 20, 1 << 20][Int(random.below(4))]
    configuration.router.batchRowsMax = [2, 3, 4096][Int(random.below(3))]
  }

  /// Asks for a node to be emptied, or to be used again. The request is lost where no node can carry it out now.
  package func drain(_ node: Int, _ isLeaving: Bool) {
    // One that is to leave for good has to be emptied.
    if !isLeaving, changes.isLeaving(node) { return }
    for core in members.lazy.compactMap({ self.registry.core(of: $0) }).prefix(1) {
      let (changes, asked) = (changes, world.nowNanoseconds)
      if isLeaving { changes.drains.withLock { _ = $0.insert(asked) } }
      core.runtime.loops[0].spawn {
        _ = try? await core.gateway.change(.node(NodeID(UInt32(node)), isLeaving: isLeaving), deadline: nil)
        if isLeaving { changes.drains.withLock { _ = $0.remove(asked) } }
      }
    }
  }

  /// Has the leaders of a node hand over, if it runs.
  package func handOver(from node: Int) {
    for host in registry.core(of: node)?.tablets.hosts ?? [] {
      host.loop.spawn { await host.beginHandOvers() }
    }
  }

  /// Lets every node have replicas again. Returns when this is so.
  func undrainAll() throws {
    // A request that is still being retried would drain its node again. One whose node has crashed is never answered.
    world.run(until: { changes.drains.withLock { $0.isEmpty } }, limitNanoseconds: 10_000_000_000)
    let registry = registry
    // Those that are to leave for good stay drained, or they would never be empty.
    let members = members.filter { !changes.isLeaving($0) }
    let first = members[0]
    world.run(
      until: { registry.core(of: first) != nil || registry.firstFailure != nil }, limitNanoseconds: 60_000_000_000)
    if let failure = registry.firstFailure { throw failed(failure) }
    for node in members {
      try run(on: first, limitNanoseconds: 300_000_000_000) { core in
        for attemptsLeft in (0..<10).reversed() {
          do {
            _ = try await core.gateway.change(.node(NodeID(UInt32(node)), isLeaving: false), deadline: nil)
            return
          } catch let error as SQLError where error.state == .undefinedObject {
            // It has joined, and is not registered yet.
            return
          } catch let error as SQLError where error.state == .diskFull && attemptsLeft > 0 {
            // The catalog's leader has yet to notice that its disk has room again.
            await core.runtime.loops[0].sleep(nanoseconds: 1_000_000_000)
          }
        }
      }
    }
  }

  // MARK: Nodes

  /// Starts the nodes that were let in, and forgets those that have left.
  package func followChanges() {
    let (joined, left) = changes.take()
    for (node, introduction) in joined.sorted(by: { $0.key < $1.key }) {
      introductions[node] = introduction
      engines[node] = MemoryStorageEngine()
      // All clocks are set by the same source. One of them may be apart now, so the new one is as the middle one.
      let clocks = members.map { world.clock(of: $0).wallOffsetMicroseconds }.sorted()
      if !clocks.isEmpty { world.clock(of: node).wallOffsetMicroseconds = clocks[clocks.count / 2] }
      members.append(node)
      note("node \(node) joins")
      launch(node)
    }
    for node in left.sorted() {
      note("node \(node) has left")
      if isUp(node) { crash(node) }
      members.removeAll { $0 == node }
    }
  }

  /// Starts a node that is down, and comes back at once: it is in the registry when its own parts run.
  package func launch(_ node: Int) {
    let runtime = world.makeRuntime(node: node, loops: loops(node))
    let configuration = configuration(of: node)
    let engine = engines[node] ?? MemoryStorageEngine()
    var logger = logger
    logger[metadataKey: "node"] = "\(node)"
    let nodeLogger = logger
    let start = registry.starting(node)
    runtime.loops[0].spawn { [registry, runsJobs] in
      do {
        let core = try await NodeCore.start(configuration, runtime: runtime, engine: engine, logger: nodeLogger) {
          registry.failed(node, "ended", with: $0)
        }
        let front = RedisFront(on: core) { _ = try await core.run($0, timeout: "10s") }
        core.serveIndexShares()
        _ = NodeCore.sessionLimits.convertTables(
          on: core.gateway, runtime: runtime, scheduler: core.scheduler, untagged: RedisFront.untaggedTables
        ) {
          guard let failure = $1, failure.state.code.hasPrefix("XX") else { return }
          registry.failed(node, "cannot convert \($0.name): \(failure.message)")
        }
        let sessions = SQLSessionFactory(
          dataPlane: core.gateway, runtime: runtime, scheduler: core.scheduler, limits: NodeCore.sessionLimits)
        core.gateway.accept(
          ShippedWork(
            plans: front.planDecoder(besides: LeaderProgram.decoder), programs: front.programDecoder,
            parts: QueryParts.runner(on: core.gateway, runtime: runtime, scheduler: core.scheduler),
            statements: RemoteSessions.runner(on: runtime, by: sessions)))
        if runsJobs { CronWorkload.startUpkeep(on: core, sessions) }
        registry.started(core, with: front, as: node, start: start)
      } catch {
        registry.failed(node, "cannot start", with: error)
      }
    }
  }

  /// Starts a node that is down and waits until its own parts run.
  package func start(_ node: Int, limitNanoseconds: UInt64 = 60_000_000_000) throws {
    launch(node)
    let registry = registry
    world.run(
      until: { registry.core(of: node) != nil || registry.firstFailure != nil }, limitNanoseconds: limitNanoseconds)
    if let failure = registry.firstFailure { throw failed(failure) }
    guard registry.core(of: node) != nil else { throw failed("node \(node) did not start") }
  }

  /// Starts another process on the data folder of a node that runs, as an operator may by mistake.
  /// - Returns: why it ended.
  package func startTwice(_ node: Int) throws -> NodeStartError {
    guard let core = registry.core(of: node) else { throw failed("node \(node) is down") }
    let other = 900
    var runtime = world.makeRuntime(node: other)
    runtime.files = core.runtime.files
    defer { world.crash(other, .kill) }
    let (configuration, logger, shared) = (configuration(of: node), logger, Shared<Void>())
    runtime.loops[0].spawn { [runtime] in
      do {
        _ = try await NodeCore.start(configuration, runtime: runtime, engine: MemoryStorageEngine(), logger: logger) {
          _ in
        }
        shared.set(.success(()))
      } catch {
        shared.set(.failure(error))
      }
    }
    world.run(until: { shared.value != nil }, limitNanoseconds: 60_000_000_000)
    guard case .failure(let error)? = shared.value else { throw failed("node \(node) runs twice") }
    return error as? NodeStartError ?? NodeStartError("\(error)")
  }

  package func startAll() throws { for node in members { try start(node) } }

  /// Ends a node: nothing of it runs any more, and its disk and stores forget what was not synced.
  package func crash(_ node: Int, _ kind: SimulatedWorld.Crash? = nil) {
    registry.crashed(node)
    world.crash(node, kind)
    engines[node]?.crash()
  }

  /// Turns a bit over in the log of a node that was killed, in a frame that was certainly synced: one with another frame
  /// behind it. The last one could be taken for torn (see `WriteAheadLog`).
  /// - Parameter place: which byte, modulo those that may be chosen.
  package func damageLog(of node: Int, at place: UInt64) {
    let disk = world.disk(of: node)
    let directory = "\(Self.dataDirectory)/wal"
    let segments = disk.list(directory).filter { $0.hasSuffix(".wal") }.map { "\(directory)/\($0)" }
    var ranges: [(path: String, count: Int)] = []
    for path in segments {
      let bytes = disk.bytes(of: path) ?? []
      let isLast = path == segments.last
      let lastFrame = bytes.indices.last { bytes[$0...].starts(with: Array("APWL".utf8)) } ?? 0
      ranges.append((path, isLast ? lastFrame : bytes.count))
    }
    var offset = Int(place % UInt64(max(1, ranges.reduce(0) { $0 + $1.count })))
    for range in ranges {
      if offset < range.count { return disk.flipBit(Int(place >> 61), ofByte: offset, in: range.path) }
      offset -= range.count
    }
  }

  /// What of its data folder a node may lose.
  package enum Loss: CaseIterable, Sendable {
    case folder, log, stores
    /// The newest segment of the log.
    case logEnd
    /// One tablet's.
    case store
    /// Bytes of one tablet's store change.
    case storeBytes
  }

  /// Takes a part of a node's data away while the node is down; bytes of a store may change at any time.
  /// - Parameter place: which tablet's store, modulo those that there are.
  package func lose(_ loss: Loss, of node: Int, at place: UInt64 = 0) {
    // Another disk has room.
    if loss == .folder { emptyDisk(of: node) }
    let disk = world.disk(of: node)
    let tablets = "\(Self.dataDirectory)/tablets"
    let path =
      switch loss {
      case .folder: Self.dataDirectory
      case .log: "\(Self.dataDirectory)/wal"
      case .logEnd:
        "\(Self.dataDirectory)/wal/\(disk.list("\(Self.dataDirectory)/wal").last { $0.hasSuffix(".wal") } ?? "none")"
      case .stores: tablets
      case .store, .storeBytes: "\(tablets)/\(disk.list(tablets).element(place) ?? "none")"
      }
    if loss == .storeBytes {
      engines[node]?.damage(path)
    } else {
      disk.lose(path)
      engines[node]?.lose(path)
    }
  }

  /// Removes one version from a replica's store in a way that no checksum shows. The node must be down, and the version flushed
  /// into the replica's first store.
  package func lose(version key: [UInt8], of tablet: TabletID, on node: Int) throws {
    let store = try engines[node]?.openStore(
      at: "\(Self.dataDirectory)/tablets/\(tablet)/store-1", options: StoreOptions())
    guard let store, let frontier = store.appliedFrontier else {
      throw failed("\(tablet) has no store on node \(node)")
    }
    var batch = WriteBatch()
    batch.delete(.regular, key: key)
    try store.write(batch, frontier: frontier)
    try store.flush()
    store.close()
  }

  /// A node's data folder as it is now; the node must be down.
  package struct FolderCopy {
    fileprivate var disk: SimulatedDisk.Image
    fileprivate var stores: MemoryStorageEngine.Copy?
    /// How many frames its log had.
    fileprivate var frames: UInt64
  }

  /// - Parameter frames: how many its log has (`WriteAheadLog.syncedSequence`), for `isKnownToBeOlder`.
  package func copyFolder(of node: Int, frames: UInt64 = 0) -> FolderCopy {
    FolderCopy(disk: world.disk(of: node).image, stores: engines[node]?.copy, frames: frames)
  }

  /// Whether every other node would notice if the node came back with this copy, whatever happens to them: each has it on its
  /// disk that the folder came further.
  func isKnownToBeOlder(_ copy: FolderCopy, of node: Int) -> Bool {
    members.allSatisfy { other in
      guard other != node else { return true }
      // A start writes a little before the node tells anybody.
      return registry.core(of: other)?.notedFrames(of: NodeID(UInt32(node))).map { $0 > copy.frames + 50 } ?? false
    }
  }

  /// Sets a node's data folder back to a copy; the node must be down.
  package func restoreFolder(of node: Int, from copy: FolderCopy) {
    // The copy may be larger than the folder, so an operator has to make room first.
    emptyDisk(of: node)
    world.disk(of: node).restore(copy.disk)
    if let stores = copy.stores { engines[node]?.copy = stores }
  }

  /// Lets a node's stores take nothing more, and its log so many more bytes and then none, until `emptyDisk`.
  /// - Parameter bytes: nil for a log that does not notice.
  package func fillDisk(of node: Int, leaving bytes: Int?) {
    let disk = world.disk(of: node)
    disk.quotaBytes = bytes.map { disk.bytesUsed + $0 }
    engines[node]?.isFull = true
  }

  /// Bytes of one replica's store change.
  package func damageStore(of tablet: TabletID, on node: Int) {
    engines[node]?.damage("\(Self.dataDirectory)/tablets/\(tablet)")
  }

  /// What `apus recover` finds in the data directory of a node that is down. The node cannot start afterwards.
  package func salvage(_ node: Int) throws -> Salvage {
    let (runtime, engine) = (world.makeRuntime(node: node), engines[node] ?? MemoryStorageEngine())
    let shared = Shared<Salvage>()
    runtime.loops[0].spawn {
      do {
        let directories = [(name: "node\(node)", copy: Self.dataDirectory)]
        shared.set(.success(try await Salvage(directories: directories, runtime: runtime, engine: engine)))
      } catch {
        shared.set(.failure(error))
      }
    }
    world.run(until: { shared.value != nil }, limitNanoseconds: 60_000_000_000)
    guard let result = shared.value else { throw failed("the salvage does not end") }
    return try result.get()
  }

  /// Each of a node's stores finds no room on the disk at the next start, and a moment later it does.
  package func delayStores(of node: Int) { engines[node]?.hinderNextOpens() }

  package func emptyDisk(of node: Int) {
    world.disk(of: node).quotaBytes = nil
    engines[node]?.isFull = false
  }

  package func isUp(_ node: Int) -> Bool { world.isUp(node) }

  // MARK: For the driver

  /// Runs `body` as a task of a node until it ends.
  package func run<T: Sendable>(
    on node: Int, limitNanoseconds: UInt64 = 120_000_000_000, _ body: @escaping @Sendable (NodeCore) async throws -> T
  ) throws -> T {
    guard let core = registry.core(of: node) else { throw failed("node \(node) is down") }
    let shared = Shared<T>()
    core.runtime.loops[0].spawn {
      let result: Result<T, any Error>
      do { result = .success(try await body(core)) } catch { result = .failure(error) }
      shared.set(result)
    }
    guard world.run(until: { shared.value != nil }, limitNanoseconds: limitNanoseconds), let result = shared.value
    else {
      throw failed("no end after \(limitNanoseconds / 1_000_000) ms of simulated time")
    }
    return try result.get()
  }

  /// Says what is broken, or mended, among what the nodes log.
  func note(_ event: String) {
    observer?(event)
    let offsets = members.map { "\(world.clock(of: $0).wallOffsetMicroseconds / 1_000)" }.joined(separator: ", ")
    logger.notice(
      "fault", metadata: ["event": "\(event)", "at_us": "\(world.nowNanoseconds / 1_000)", "clocks_ms": "\(offsets)"])
  }

  package func failed(_ reason: String) -> SimulationFailure { SimulationFailure(seed: seed, reason) }
}

extension [String] {
  /// The one at a place that is counted around.
  fileprivate func element(_ place: UInt64) -> String? { isEmpty ? nil : self[Int(place % UInt64(count))] }
}

/// A result that a task leaves for the thread that drives the world.
private final class Shared<T: Sendable>: Sendable {
  private let box = Mutex<Result<T, any Error>?>(nil)
  var value: Result<T, any Error>? { box.withLock { $0 } }
  func set(_ result: Result<T, any Error>) { box.withLock { $0 = result } }
}

/// The simulation itself could not go on, or something that must hold did not. Names the seed that shows it again.
package struct SimulationFailure: Error, CustomStringConvertible {
  package var seed: UInt64
  package var reason: String
  package init(seed: UInt64, _ reason: String) {
    self.seed = seed
    self.reason = reason
  }
  package var description: String { "seed \(seed): \(reason)" }
}
