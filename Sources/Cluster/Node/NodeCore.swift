import Catalog
import Encryption
import Keys
import Logging
import Migrations
import Mutants
import PlacementRules
import Pushdown
import Raft
import Runtime
import Scheduling
import Schema
import Storage
import Synchronization
import Tablet
import Transactions
import Transport
import Values
import WriteAheadLog

/// One node without its doors: log, tablets, catalog, transport and gateway, put together. The real node adds the SQL and
/// HTTP listeners; the simulation runs many of these on simulated time, network and disks.
package final class NodeCore: Sendable {
  package let configuration: NodeCoreConfiguration
  /// Held for as long as the process may write to the data folder.
  private let folderLock: any FileLock
  package let identity: NodeIdentity
  let folder: DataFolder
  private let folders: FolderRecord
  private let reserve: DiskReserve
  private let folderWorker: any BlockingWorker
  let members: ClusterMembers
  private let verifier: PeerVerifier
  package var nodeOfFormerCluster: NodeID? { verifier.nodeOfFormerCluster }
  package let runtime: Runtime
  package let scheduler: Scheduler
  package let clock: HybridClock
  package let log: WriteAheadLog
  /// What was found broken or torn when the log was opened.
  package let recovery: LogRecovery
  package let transport: Transport
  package let catalog: CatalogBox
  package let catalogReplica: CatalogReplica
  package let tablets: TabletDirectory
  package let compactor: Compactor
  package let rowCache: RowCache
  package let assignments: TabletAssignments
  package let catalogService: CatalogService
  let mover: ReplicaMover
  private let balancer: LoadBalancer
  package let gateway: Gateway
  package let timeline: TimelineRecorder
  /// Nil for a plain node.
  package let keyRotation: KeyRotation?
  package let logger: Logger
  private let fatal: @Sendable (String) -> Void
  private let stopped = Mutex(false)
  private let hasCaughtUp = Mutex(false)

  /// Opens what the disk has and starts to take part in the cluster. Returns when this node's own parts run; the catalog
  /// may still be catching up, see `isReady`.
  package static func start(
    _ configuration: NodeCoreConfiguration, runtime: Runtime, engine: any StorageEngine, logger: Logger,
    fatal: @escaping @Sendable (NodeStartError) -> Void
  ) async throws -> NodeCore {
    do {
      return try await startWithRoom(configuration, runtime: runtime, engine: engine, logger: logger, fatal: fatal)
    } catch let error as FileError where error.isOutOfDescriptors {
      throw NodeStartError(
        "the node cannot open its files: \(error)", hint: "Raise the limit of open files (ulimit -n).")
    } catch let error as FileError where error.isOutOfSpace {
      throw NodeStartError(
        "the disk is full, and there is no room left that was kept for a start: \(error)",
        hint: "Free \(configuration.reserveBytes >> 19) MiB where \(configuration.dataDirectory) is.")
    }
  }

  private static func startWithRoom(
    _ configuration: NodeCoreConfiguration, runtime: Runtime, engine: any StorageEngine, logger: Logger,
    fatal: @escaping @Sendable (NodeStartError) -> Void
  ) async throws -> NodeCore {
    var (runtime, logSettings) = (runtime, configuration.log)
    let folderLock = try lockFolder(configuration.dataDirectory, files: runtime.files)
    // Before anything is written.
    let reserve = try DiskReserve(
      directory: configuration.dataDirectory, byteCount: configuration.reserveBytes, files: runtime.files)
    var identity = try NodeIdentityFile.open(
      directory: configuration.dataDirectory, cluster: configuration.cluster, node: configuration.node,
      members: configuration.members, versions: configuration.versions, runtime: runtime)
    let loop = runtime.loops[0]
    let folders = try FolderRecord(directory: configuration.dataDirectory, files: runtime.files)
    try identity.requireAgreement(with: configuration, heardOf: folders.nodes)
    let isOld = identity.founders != nil && identity.format < configuration.versions.lowerBound
    if isOld { try await requireNoOlderRelease(beside: identity, configuration, runtime: runtime) }
    try identity.openKeys(of: configuration, files: runtime.files)
    // From here on the node writes what the earlier release cannot read.
    if isOld { try identity.raiseFormat(to: configuration.versions.lowerBound, files: runtime.files) }
    if let keys = configuration.encryption {
      runtime.temporaryFiles = TemporaryFiles(runtime.files)
      logSettings.cipher = keys.fileKeys
    }
    // A new folder counts as one that has lost its log. That does no harm: the other nodes do not know it yet.
    let opened = try await WriteAheadLog.open(
      directory: "\(configuration.dataDirectory)/wal", runtime: runtime, settings: logSettings, loop: loop,
      onFailure: { fatal(NodeStartError("the write-ahead log failed: \($0)")) },
      onLostFrames: { try folders.countLoss() })
    if !reserve.isThere {
      opened.log.limit(toBytes: reserve.logBytesMax)
      logger.critical(
        "the disk is full: the node serves reads, and takes no writes until there is room",
        metadata: ["needed_mib": "\(configuration.reserveBytes >> 19)", "directory": "\(configuration.dataDirectory)"])
    }
    for damage in opened.recovered.damage {
      logger.critical("the write-ahead log is damaged", metadata: ["damage": "\(damage)"])
    }
    let tabletDirectory = "\(configuration.dataDirectory)/tablets"
    try runtime.files.createDirectory(tabletDirectory)
    try runtime.files.syncDirectory(configuration.dataDirectory)
    let reachedTime = try ReachedTime(directory: configuration.dataDirectory, files: runtime.files)
    let scheduler = Scheduler(runtime, queueLengthMax: configuration.queueLengthMax)
    // The node's own computations go through the threads' queue, too.
    runtime.queries = scheduler.threads.makeLoops()
    let core = NodeCore(
      configuration, folderLock: folderLock, identity: identity, folders: folders, reserve: reserve, runtime: runtime,
      scheduler: scheduler, log: opened.log, recovery: opened.recovered, reachedTime: reachedTime, engine: engine,
      tabletDirectory: tabletDirectory,
      logger: logger, fatal: fatal)
    try await core.run()
    return core
  }

  private static func requireNoOlderRelease(
    beside file: NodeIdentityFile, _ configuration: NodeCoreConfiguration, runtime: Runtime
  ) async throws {
    let probe = VersionProbe(
      as: file.identity, knowing: configuration.versions, runtime: runtime, settings: configuration.transport)
    guard let node = await Migration.olderNode(among: configuration.members, asking: probe) else { return }
    throw NodeStartError(
      "node \(node.rawValue) runs an earlier release at a cluster version below \(configuration.versions.lowerBound), "
        + "and this release cannot run beside it",
      hint: "The data is unchanged. Stop all nodes, and then start them with this release.")
  }

  /// Before anything in the folder is read or written: a second process would ruin the log of the first.
  private static func lockFolder(_ path: String, files: any FileSystem) throws -> any FileLock {
    try files.createDirectory(path)
    guard let lock = try files.lock("\(path)/lock") ?? (Rule.locksDataFolder.holds ? nil : files.lock("\(path)/other"))
    else {
      throw NodeStartError(
        "another process uses \(path): this node runs already", hint: "Give each node a data directory of its own.",
        cause: .folderInUse)
    }
    return lock
  }

  private init(
    _ configuration: NodeCoreConfiguration, folderLock: any FileLock, identity: NodeIdentityFile, folders: FolderRecord,
    reserve: DiskReserve, runtime: Runtime, scheduler: Scheduler, log: WriteAheadLog,
    recovery: LogRecovery, reachedTime: ReachedTime, engine: any StorageEngine, tabletDirectory: String, logger: Logger,
    fatal: @escaping @Sendable (NodeStartError) -> Void
  ) {
    self.configuration = configuration
    self.folderLock = folderLock
    self.identity = identity.identity
    self.folders = folders
    self.reserve = reserve
    folderWorker = runtime.blocking.makeWorker(named: "folders")
    self.runtime = runtime
    self.scheduler = scheduler
    self.log = log
    self.recovery = recovery
    self.logger = logger
    let fail: @Sendable (String) -> Void = { fatal(NodeStartError($0)) }
    self.fatal = fail
    let wall = runtime.clock
    let clock = HybridClock(maxSkewMicroseconds: configuration.maxSkewMicroseconds) {
      wall.wallMicroseconds()
    } monotonic: {
      wall.monotonicNanoseconds()
    }
    self.clock = clock
    // Before anybody hears a time of this node, or a client asks for one.
    clock.restore(reachedTime.latest(with: recovery))
    if clock.wallLagMicroseconds > configuration.maxSkewMicroseconds {
      logger.warning(
        "this node's clock is behind the times that it has on disk; was it set back? It counts on from there",
        metadata: ["behind_ms": "\(clock.wallLagMicroseconds / 1000)"])
    }
    let catalog = CatalogBox()
    self.catalog = catalog
    let members = ClusterMembers(configuration.members, areRemembered: configuration.hasJoined)
    self.members = members
    let verifier = PeerVerifier(catalog: catalog, members: members, runtime: runtime)
    self.verifier = verifier
    let transport = Transport(
      identity: identity.identity, runtime: runtime, loop: runtime.loops[0], clock: clock,
      settings: configuration.transport.admitting(by: scheduler, on: runtime.loops[0]),
      logger: logger, address: configuration.advertise, peerSaidAddress: { members.introduced($0, at: $1) },
      folders: FolderProgress(
        own: { folders.progress(with: log.syncedSequence) },
        heard: {
          let most = folders.heard($0, $1)
          return Rule.refusesOlderCopies.holds ? most : $1
        },
        isOlderCopy: {
          // Written down first: nodes that come later may not know, and would let this one vote.
          try? folders.isOlderCopy()
          fatal(.olderCopy(configuration.dataDirectory))
        }),
      versions: { [marked = identity.format] in
        NodeVersions(
          release: configuration.release, build: configuration.build, known: configuration.versions,
          current: max(marked, catalog.current.clusterVersion))
      },
      verifyPeer: { verifier.verdict(on: $0) })
    self.transport = transport

    let peers = TransactionPeers()
    let compactor = Compactor(runtime: runtime)
    self.compactor = compactor
    rowCache = engine.rows
    let evaluator = NodeEvaluator(
      random: { [random = runtime.random] in random.next() },
      wallMicroseconds: { [clock = runtime.clock] in clock.wallMicroseconds() })
    let hosts = runtime.loops.enumerated().map { number, loop in
      TabletHost(
        environment: TabletEnvironment(
          node: configuration.node, runtime: runtime, loop: loop, clock: clock, log: log,
          reachedTime: reachedTime, engine: engine, compactor: compactor,
          directory: tabletDirectory, catalog: catalog, settings: configuration.tablets, evaluator: evaluator,
          encryptedFiles: configuration.encryption?.fileKeys.storeFiles, logger: logger, fatal: fail,
          post: { transport.post($1, channel: NodeChannel.raft.rawValue, to: $0) },
          call: { node, service, payload, timeout in
            try await transport.call(service.rawValue, payload, to: node, timeoutNanoseconds: timeout)
          }, peers: peers, nodes: { members.nodes }, processorTimes: configuration.processorTimes), name: "\(number)")
    }
    let tablets = TabletDirectory(hosts: hosts)
    self.tablets = tablets
    let folder = DataFolder(identity, members: members, runtime: runtime, transport: transport, tablets: tablets)
    self.folder = folder
    keyRotation = configuration.encryption.map {
      KeyRotation(
        of: $0, log: log, runtime: runtime, bytesPerSecond: configuration.tablets.copyBytesPerSecond, logger: logger,
        markPlain: { try folder.markPlain() })
    }
    let loop = runtime.loops[0]
    let assignments = TabletAssignments(
      node: configuration.node,
      place: Place(cloud: configuration.cloud, region: configuration.region, zone: configuration.zone),
      directory: tablets, recovery: recovery,
      hasAllGroups: { loop.spawn { await log.hasAllGroups() } }, logger: logger)
    self.assignments = assignments
    let displaced = DisplacedTables(on: loop)
    let replica = CatalogReplica(box: catalog, displaced: displaced, clock: clock, fatal: fail) { snapshot in
      guard snapshot.clusterVersion <= configuration.versions.upperBound else {
        return fail(
          "the cluster is at version \(snapshot.clusterVersion), which this release does not know: start a later one")
      }
      // On a full disk `keepFolderRecord` tries again.
      try? folder.mark(snapshot.clusterVersion)
      configuration.catalogObserver?(snapshot)
      members.follow(snapshot)
      for host in hosts { host.loop.execute { host.assumeIsolated { $0.followDefinitions(in: snapshot) } } }
      loop.spawn { await assignments.follow(snapshot) }
    }
    catalogReplica = replica
    let ids = RequestIDSource(client: runtime.random.next())
    let live = LiveNodes(node: configuration.node, transport: transport)
    let commits = CommitGate()
    let catalogWait = CatalogWait(catalog: catalog, replica: replica, tablets: tablets, commits: commits)
    let node = configuration.node
    catalogService = CatalogService(
      host: tablets.host(of: .catalog), replica: replica, box: catalog,
      replicationFactor: configuration.replicationFactor, ids: ids, clock: runtime.clock, blocking: runtime.blocking,
      logger: logger,
      founderCount: configuration.members.count, members: { members.everyone },
      liveNodes: { live.nodes(within: clock.maxSkewMicroseconds) },
      awaitCatalog: { other, request, timeout in
        if other == node { return await catalogWait.answer(request) }
        let answer = try? await transport.call(
          NodeService.awaitCatalog.rawValue, request.encoded(), to: other,
          timeoutNanoseconds: timeout)
        return answer.map { $0.isEmpty ? .reached : .noRoom } ?? .silent
      })
    let router = Router(
      node: configuration.node, runtime: runtime, transport: transport, tablets: tablets, catalog: catalog,
      settings: configuration.router, ids: ids)
    mover = ReplicaMover(
      service: catalogService, catalog: catalog, settings: configuration.moves,
      replicationFactor: configuration.replicationFactor, clock: runtime.clock, liveNodes: { live.nodes },
      logger: logger
    ) { tablet, request in
      do throws(SQLError) {
        if case .done(let members) = try await router.membership(of: tablet, request) { return members }
      } catch {
        logger.info("no step for a tablet", metadata: ["tablet": "\(tablet.id)", "reason": "\(error.message)"])
      }
      return nil
    }
    let services = ClusterServices(
      node: configuration.node, router: router, service: catalogService, mover: mover, replica: replica,
      catalog: catalog, tablets: tablets, transport: transport, live: live, members: members,
      replicationFactor: configuration.replicationFactor, blocking: runtime.blocking)
    balancer = LoadBalancer(
      service: catalogService, mover: mover, windowNanoseconds: configuration.tablets.windowNanoseconds, logger: logger
    ) { await services.clusterStatus() }
    gateway = Gateway(
      router: router, clock: clock,
      services: services.gatewayServices(), commits: commits)
    timeline = TimelineRecorder(gateway: gateway, replica: replica, start: clock.latest())
    services.serve(on: transport, catalogWait: catalogWait)
    gateway.serve()
    peers.install(gateway.peerServices)
  }

  private func run() async throws {
    tablets.serve(on: transport, logger: logger)
    folder.serve()
    try await transport.start(listenOn: configuration.listen)
    let (members, transport, node, loop) = (members, transport, configuration.node, runtime.loops[0])
    // On one loop, so that the last word stays the last.
    members.onChange { [weak members, weak transport] in
      guard let members, let transport else { return }
      loop.execute { transport.setPeers(members.addresses.filter { $0.key != node }) }
    }
    transport.setPeers(members.addresses.filter { $0.key != node })
    for host in tablets.hosts { await host.start() }
    let gateway = gateway
    await catalogService.startSweeping { await gateway.isDrained($0) }
    await mover.start { [weak gateway = self.gateway] in await gateway?.clusterStatus() }
    await balancer.start()
    keyRotation?.start()
    runtime.loops[0].spawn { await self.keepFolderRecord() }
    if !reserve.isThere { runtime.loops[0].spawn { await self.regainReserve() } }
    runtime.loops[0].spawn {
      do {
        let mayMissReplicas = try await self.join()
        try await self.openCatalog(mayBeLost: mayMissReplicas)
        self.runtime.loops[0].spawn {
          await gateway.keepCatalogLease(while: { !self.stopped.withLock { $0 } })
        }
        self.runtime.loops[0].spawn { await gateway.trackHistory(while: { !self.stopped.withLock { $0 } }) }
        await self.catchUpWithCatalog(mayMissReplicas: mayMissReplicas)
        await self.beginAtNewestVersion()
        await Migration.run(through: gateway, on: transport, loop: loop, logger: self.logger) {
          !self.stopped.withLock { $0 }
        }
        await self.register()
      } catch {
        self.fatal("\(error)")
      }
    }
  }

  /// What is not written down yet is lost only with all nodes at once.
  private func keepFolderRecord() async {
    while !stopped.withLock({ $0 }) {
      await runtime.loops[0].sleep(nanoseconds: configuration.folderRecordNanoseconds)
      await saveFolderRecord()
    }
  }

  /// Where the disk takes nothing, the next time will do.
  private func saveFolderRecord() async {
    let (folders, folder) = (folders, folder)
    let version = min(catalog.current.clusterVersion, configuration.versions.upperBound)
    _ = await inFolder {
      try folder.mark(version)
      try folders.save()
    }
  }

  /// The node started on a full disk. When there is room for the next start, its log grows again.
  private func regainReserve() async {
    let reserve = reserve
    while !stopped.withLock({ $0 }) {
      if case .success(true) = await inFolder({ reserve.take() }) {
        log.limit(toBytes: nil)
        return logger.notice("there is room on the disk again, also for the next start")
      }
      await runtime.loops[0].sleep(nanoseconds: 1_000_000_000)
    }
  }

  private func inFolder<Value: Sendable>(
    _ work: @escaping @Sendable () throws -> Value
  ) async -> Result<Value, any Error> {
    // A checked one would complain where a simulated node dies meanwhile.
    await withUnsafeContinuation { done in
      folderWorker.submit(on: runtime.loops[0], work) { done.resume(returning: $0) }
    }
  }

  /// Finds out whether this node still has what it promised on, or never promised anything. Until then it must not vote.
  /// - Returns: whether it may have lost replicas. What the log has nothing of then counts as damaged.
  private func join() async throws -> Bool {
    if folder.isFounded { return recovery.mayMissGroups }
    logger.notice("the data directory is empty: the other members are asked for theirs")
    let isFounder = await folder.awaitFounders()
    // In this order: a folder that belongs to a cluster and has no log has lost it.
    if isFounder { await log.hasAllGroups() }
    while !stopped.withLock({ $0 }) {
      do {
        try folder.join()
        break
      } catch let error as FileError where error.isOutOfSpace {
        logger.critical(
          "the disk is full: the node waits for room to join its cluster", metadata: ["error": "\(error)"])
        await runtime.loops[0].sleep(nanoseconds: 500_000_000)
      }
    }
    // The node is being stopped.
    guard folder.isFounded else { return true }
    if isFounder || folder.founders?[configuration.node] == nil {
      logger.notice(
        isFounder ? "the cluster begins" : "the node joins a running cluster, and copies its data from there")
    } else {
      logger.critical("the cluster is older than this data directory: the data is rebuilt")
    }
    return !isFounder
  }

  private func openCatalog(mayBeLost: Bool) async throws {
    let found = recovery.groups[TabletID.catalog.rawValue]
    let founders = folder.founders?.keys.sorted() ?? []
    let learners = founders.dropFirst(CatalogPlacement.votersMin).map(CatalogVoters.replica)
    while !stopped.withLock({ $0 }) {
      do {
        return try await tablets.host(of: .catalog).open(
          catalogDescriptor(founders: founders), learners: Set(learners), recovered: found, mayBeLost: mayBeLost,
          leads: founders.first == configuration.node, observer: catalogReplica)
      } catch  where TabletHost.isOutOfSpace(error) {
        logger.critical(
          "the disk is full: the node waits for room to open its catalog", metadata: ["error": "\(error)"])
        await runtime.loops[0].sleep(nanoseconds: 500_000_000)
      }
    }
  }

  /// A node that was away must not answer from the catalog it went away with: it waits until it has everything that
  /// was committed when it came back.
  private func catchUpWithCatalog(mayMissReplicas: Bool) async {
    let host = tablets.host(of: .catalog)
    while !stopped.withLock({ $0 }) {
      let (voters, isLost) = await (host.voters(of: .catalog), host.isRebuilding(.catalog))
      if isLost || voters != [configuration.node] { members.catalogNeedsOthers() }
      if await host.catchUp(.catalog) { break }
      await runtime.loops[0].sleep(nanoseconds: 20_000_000)
    }
    hasCaughtUp.withLock { $0 = true }
    members.catalogIsCurrent()
    await assignments.catalogIsCurrent(catalog.current, mayMissReplicas: mayMissReplicas)
  }

  /// The catalog tablet begins the same on every founder without asking anybody: that is how a cluster begins. Who belongs to
  /// its group later stands in its log.
  private func catalogDescriptor(founders: [NodeID]) -> TabletDescriptor {
    // A node that began alone is still configured so when its cluster has grown.
    let nodes = members.nodes.count > 1 ? [] : folders.nodes
    return TabletDescriptor(
      id: .catalog, table: nil, lower: CatalogRecord.lower, upper: CatalogRecord.upper,
      replicas: nodes.union(members.nodes + [configuration.node]).sorted().map {
        ReplicaDescriptor(node: $0, replica: CatalogVoters.replica(of: $0))
      }, founders: founders.map(CatalogVoters.replica))
  }

  /// Tells the catalog who and where this node is, until it is written there.
  private func register() async {
    var own = NodeDescriptor(
      id: configuration.node, cloud: configuration.cloud, region: configuration.region, zone: configuration.zone,
      rpcAddress: "\(configuration.advertise)", sqlAddress: "\(configuration.sqlAddress)",
      httpAddress: "\(configuration.httpAddress)", incarnation: identity.incarnation)
    while !stopped.withLock({ $0 }) {
      own.formerIncarnations = catalog.current.nodes[own.id]?.formerIncarnations ?? []
      own.isLeaving = catalog.current.nodes[own.id]?.isLeaving ?? false
      own.readLeaseEpoch = catalog.current.nodes[own.id]?.readLeaseEpoch ?? 0
      if catalog.current.nodes[own.id] == own { return }
      do {
        try await gateway.register(own)
        return
      } catch {
        logger.warning("this node is not registered yet", metadata: ["error": "\(error.message)"])
        await runtime.loops[0].sleep(nanoseconds: 50_000_000)
      }
    }
  }

  /// A cluster is new until its first node registers, and has no release to go back to. It takes the newest version that all
  /// founders know before that, so no client meets an older one.
  private func beginAtNewestVersion() async {
    while catalog.current.nodes.isEmpty, !stopped.withLock({ $0 }) {
      if let version = upgradeStatus.commonVersion {
        if version <= catalog.current.clusterVersion { return }
        let soon = Deadline(nanoseconds: runtime.clock.monotonicNanoseconds() + 2_000_000_000)
        if (try? await gateway.change(.upgrade(to: version), deadline: soon)) != nil { return }
      }
      await runtime.loops[0].sleep(nanoseconds: 20_000_000)
    }
  }

  /// Tells this cluster from every other one, also from one with the same id. Equal on all its nodes.
  package var lineage: UInt64 { folder.founders?.lineage ?? 0 }

  /// Which formats this node writes. During a migration the catalog has an older version.
  package var clusterVersion: UInt32 { max(catalog.current.clusterVersion, configuration.versions.lowerBound) }

  package var upgradeStatus: UpgradeStatus {
    UpgradeStatus(of: catalog.current, members: members.nodes, transport: transport)
  }

  /// The most frames that the node has on its disk of another one's log; nil where it has heard nothing.
  package func notedFrames(of node: NodeID) -> UInt64? { folders.savedFrames(of: node) }

  /// Whether there is room on the disk for the next start, however full it gets.
  package var canStartAgain: Bool { reserve.isThere }

  /// Whether this node knows the cluster and can serve statements. `reason` says what is missing.
  package var readiness: (isReady: Bool, reason: String) {
    let catalog = self.catalog.current
    if !folder.isFounded {
      return (false, "a new cluster begins when all members have reported an empty data directory")
    }
    if !hasCaughtUp.withLock({ $0 }) { return (false, "the catalog is catching up with the cluster") }
    if catalog.version == 0 { return (false, "a new cluster chooses its version when all members are heard") }
    if catalog.clusterVersion < clusterVersion { return (false, "the data of an earlier release is being migrated") }
    if catalog.nodes[configuration.node] == nil { return (false, "the node is not registered") }
    return (true, "ready")
  }

  /// For whom this node waits while the cluster does not go on: members that are away or have lost data. Nil where there
  /// are none.
  package func absentees() async -> String? { await folder.absentees() }

  /// Flushes what is in memory, hands over what this node leads, and closes everything.
  package func stop() async {
    stopped.withLock { $0 = true }
    folder.stop()
    keyRotation?.stop()
    for host in tablets.hosts { await host.flushLargest() }
    for host in tablets.hosts { await host.handOverAll() }
    for host in tablets.hosts { await host.stop() }
    compactor.stop()
    await transport.stop()
    await saveFolderRecord()
    folderWorker.shutdown()
    await withCheckedContinuation { done in log.close { done.resume() } }
  }
}
