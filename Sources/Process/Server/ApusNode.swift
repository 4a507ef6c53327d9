import BackupFiles
import Backups
import Changes
import Console
import Cron
import Executor
import Glibc
import Keys
import Logging
import NIOCore
import Node
import PostgresWire
import RedisServer
import RowExpiry
import Runtime
import Schema
import Security
import SessionState
import Sessions
import Standby
import Storage
import Subscriptions
import Tokens
import Upkeep
import Values

import class Encryption.DirectoryKeys

/// A running node: its core, and the ports for SQL clients, Redis clients and operators.
package final class ApusNode: Sendable {
  package let core: NodeCore
  let sql: PostgresServer
  let http: HTTPServer
  let runtime: Runtime

  private let keyValues: KeyValueService
  private let api: APIService?
  private let tokens: TokenVerifier
  private let subscriptions: SubscriptionService
  private let upkeep: Upkeep
  private let traces: TraceService?
  private let passwords: PasswordChecker?
  private let files: SecurityFiles?
  private let standby: StandbyService
  private let backups: BackupService
  private let changes: ChangeService
  private let conversion: Task<Void, Never>

  private init(
    standby: StandbyService, traces: TraceService?, api: APIService?, tokens: TokenVerifier,
    core: NodeCore, sql: PostgresServer, keyValues: KeyValueService, http: HTTPServer, passwords: PasswordChecker?,
    files: SecurityFiles?, backups: BackupService, changes: ChangeService, subscriptions: SubscriptionService,
    upkeep: Upkeep, conversion: Task<Void, Never>, runtime: Runtime
  ) {
    self.api = api
    self.tokens = tokens
    self.changes = changes
    self.upkeep = upkeep
    self.conversion = conversion
    self.backups = backups
    self.keyValues = keyValues
    self.standby = standby
    self.traces = traces
    self.passwords = passwords
    self.files = files
    self.core = core
    self.subscriptions = subscriptions
    self.sql = sql
    self.http = http
    self.runtime = runtime
  }

  /// The exit status of a node that gave up because going on could lose data (`EX_SOFTWARE`).
  package static let fatalExitStatus: Int32 = 70

  /// Starts a node of this process.
  /// - Parameter absoluteDataDirectory: where its data is; the directory is made if it does not exist.
  /// - Parameter keys: of that directory; nil for a plain one.
  /// - Parameter build: what `apus --version` prints.
  /// - Throws: `NodeStartError` and `ConfigurationError` with what to do; anything else with what happened.
  package static func start(
    _ configuration: NodeConfiguration, absoluteDataDirectory: String, keys: DirectoryKeys?, logger: Logger,
    log: NodeLog, build: String,
    sourceLink: @escaping @Sendable (_ connection: [String: String], Runtime) -> any SourceLink
  ) async throws -> ApusNode {
    guard let cluster = configuration.clusterID else { throw ConfigurationError("cluster is not an id") }
    let files = try configuration.securityFiles()
    let stalls = Stalls(logger: logger)
    let memory = MemoryBudget(of: "the node", bytesMax: configuration.memoryBytesMax)
    let loops = configuration.loops > 0 ? configuration.loops : NodeConfiguration.loops(amongNodes: 1)
    var runtime = RealRuntime.make(loops: loops, queries: max(2, loops), memory: memory) {
      stalls.add($0)
    }
    ValueLedger.shared.charge(to: NodeValueAccount(memory, sweepingOn: runtime.loops[0]))
    let audit = AuditLog(logger: logger, clock: runtime.clock)
    if let files {
      runtime.network = SecureNetwork(
        runtime.network, files: files, audit: audit, allowsPlainText: !configuration.requiresNodeTLS)
      files.watch(on: runtime, audit: audit)
    }
    var members = try configuration.memberAddresses()
    let advertised = configuration.advertisedAddresses(listedAs: members[NodeID(configuration.node)])
    members[NodeID(configuration.node)] = advertised.rpc
    let sqlAddress = Address(host: configuration.sqlHost, port: configuration.sqlPort)
    let httpAddress = Address(host: configuration.httpHost, port: configuration.httpPort)
    let rpc = Address(host: configuration.rpcHost, port: configuration.rpcPort)
    var core = NodeCoreConfiguration(
      node: NodeID(configuration.node), cluster: cluster, cloud: configuration.cloud, region: configuration.region,
      zone: configuration.zone, dataDirectory: absoluteDataDirectory, listen: rpc,
      advertise: advertised.rpc, sqlAddress: advertised.sql, httpAddress: advertised.http, members: members)
    (core.release, core.versions) = (ApusVersion.text, ApusVersion.clusterVersions)
    core.build = build
    if core.versions != ClusterVersion.known {
      logger.warning("APUS_PRETEND_VERSION is set: after a finalize, the node starts only with it")
    }
    for name in configuration.faultSwitches {
      logger.warning("a fault switch for tests is on", metadata: ["switch": "\(name)"])
    }
    core.queueLengthMax = configuration.admissionQueueMax
    core.hasJoined = configuration.hasJoined
    core.replicationFactor = configuration.replicationFactor
    core.moves.nodeDeadAfterNanoseconds = UInt64(configuration.nodeDeadAfterSeconds) * 1_000_000_000
    core.tablets.backlogNanoseconds = core.moves.nodeDeadAfterNanoseconds
    core.transport.delaysNanoseconds = try configuration.linkDelaysNanoseconds()
    let traces = try TraceService(configuration, runtime: runtime, logger: logger)
    core.transport.tracing = traces?.calls
    await traces?.exporter.start()
    core.maxSkewMicroseconds = UInt64(configuration.maxClockSkewMilliseconds) * 1000
    core.tablets.scale(toMemoryBytes: memory.bytesMax, logSegmentBytes: core.log.segmentBytes)
    core.tablets.share(amongLoops: loops)
    core.tablets.spillBytes = configuration.transactionMebibytes << 20
    core.tablets.splitBytes = configuration.tabletSplitMebibytes << 20
    core.tablets.historyMicroseconds = UInt64(configuration.historyWindowSeconds) * 1_000_000
    core.tablets.historyHoldMicroseconds = UInt64(configuration.historyHoldMaxSeconds) * 1_000_000
    core.tablets.mergeBytes = configuration.tabletMergeMebibytes << 20
    core.tablets.copyBytesPerSecond = configuration.copyMebibytesPerSecond << 20
    let scrubTicks = configuration.scrubIntervalSeconds * core.tablets.ticksPerSecond
    core.tablets.scrubTicks = (first: min(core.tablets.scrubTicks.first, scrubTicks), later: scrubTicks)
    core.processorTimes = ProcessFacts.processorTimes
    core.encryption = keys
    var engine = RocksDBEngine.Settings()
    engine.files = keys?.fileKeys.storeFiles ?? .plain
    engine.blockCacheBytes =
      configuration.blockCacheMebibytes > 0
      ? configuration.blockCacheMebibytes << 20 : max(engine.blockCacheBytes, memory.bytesMax / 4)
    engine.rowCacheBytes = configuration.rowCacheMebibytes << 20
    engine.columnCacheBytes =
      configuration.columnCacheMebibytes >= 0
      ? configuration.columnCacheMebibytes << 20 : ProcessFacts.memoryBytesMax / 8

    let node = try await listening(for: "other nodes", setting: "rpc_port", on: rpc) {
      try await NodeCore.start(core, runtime: runtime, engine: RocksDBEngine(engine), logger: logger) { reason in
        // What is in memory can no longer be trusted to match the disk: end, and recover from the log.
        logger.critical("the node ends itself", metadata: ["reason": "\(reason)"])
        // Not `exit`: it takes away what the node's other threads still use.
        _exit(fatalExitStatus)
      }
    }
    let joins = JoinService(node: node, files: files, audit: audit)
    node.transport.handleJoins { await joins.answer($0, proof: $1, from: $2) }
    let roles = CatalogRoles(node: node)
    let gatekeeper = files.map { Gatekeeper(files: $0, roles: roles, audit: audit, clock: runtime.clock) }
    let tokens = try TokenVerifier(configuration.tokens, roles: roles, clock: runtime.clock)
    tokens.watch(on: runtime) {
      logger.error("the earlier keys of tokens stay in force", metadata: ["reason": "\($0)"])
    }
    let security = SecurityStatus(
      insecureListeners: configuration.insecureListeners, gatekeeper: gatekeeper, tokens: tokens)
    for alarm in security.alarms(now: Int64(runtime.clock.wallMicroseconds() / 1_000_000)) {
      logger.warning("\(alarm)")
    }

    var wire = WireSettings()
    wire.nodeNumber = UInt16(truncatingIfNeeded: configuration.node)
    wire.connectionsMax = configuration.connectionsMax
    var limits = SessionLimits()
    limits.analyzesByItself = true
    if files != nil {
      limits.audit = { user, database, tag, text in
        audit.record("statement", "\(tag)", ["user": "\(user)", "database": "\(database)", "text": "\(text)"])
      }
    }
    let subscriptions = SubscriptionService(on: node, logger: logger)
    limits.publishers = subscriptions
    limits.connectionsMax = configuration.connectionsMax
    limits.logMinDurationMilliseconds = configuration.logMinDurationMilliseconds
    limits.dialectOfNewDatabases = configuration.dialectOfNewDatabases
    limits.tracer = traces?.tracer
    limits.logSlowStatement = { $0.write(to: logger) }
    limits.logReplay = { $0.write(to: logger) }
    let encryption = ClusterEncryption(node: node)
    encryption.serve()
    limits.rotateKeys = encryption.rotate
    limits.execution.spillSpace = SpillSpace(
      absoluteDataDirectory + "/spill", files: runtime.files, blocking: runtime.blocking,
      loop: runtime.loops[0])
    limits.serveIndexShares(on: node.gateway, runtime: node.runtime, scheduler: node.scheduler)
    var backupSettings = BackupService.Settings()
    backupSettings.ownDatabases = limits.databases
    backupSettings.automaticSchemas = { RedisFront.databases(in: $0).map(UnusedSchema.init) }
    let backups = BackupService(
      on: node, settings: backupSettings, logger: logger, open: BackupAccess.opener(files: runtime.files))
    var standbySettings = StandbyService.Settings()
    standbySettings.automaticSchemas = backupSettings.automaticSchemas
    standbySettings.willPromote = { try await backups.endChains() }
    let standby = StandbyService(on: node, settings: standbySettings, logger: logger) {
      sourceLink($0, node.runtime)
    }
    standby.start()
    limits.standby = standby
    backups.start()
    limits.backups = backups
    let changes = ChangeService(on: node, logger: logger)
    limits.replication = changes
    limits.systemID = { [id = SystemID(of: node)] in id.value }
    let sessions = SQLSessionFactory(
      dataPlane: node.gateway, runtime: node.runtime, scheduler: node.scheduler, limits: limits)
    changes.upkeep.start(sessions.registry)
    let passwords = gatekeeper.map { PasswordChecker(for: $0, runtime: runtime) }
    let factory = GatedSessions(core: node, inner: sessions)
    let sql = try await listening(for: "SQL clients", setting: "sql_port", on: sqlAddress) {
      try await PostgresServer.start(
        host: configuration.sqlHost, port: configuration.sqlPort, loops: runtime.loops, factory: factory,
        random: runtime.random, memory: runtime.memory, settings: wire, gatekeeper: gatekeeper, tokens: tokens,
        logger: logger, forwardCancel: { SessionServices.forward($0, from: node) })
    }
    var redis = RedisServer.Settings(
      address: Address(
        host: configuration.kvHost.isEmpty ? configuration.sqlHost : configuration.kvHost, port: configuration.kvPort),
      sessions: sessions.registry, reserveID: { sql.cancelKeys.reserve(secret: 0)?.processID },
      releaseID: { sql.cancelKeys.release(CancelKey(processID: $0, secret: 0)) })
    redis.tracer = limits.tracer
    (redis.connectionsMax, redis.release) = (configuration.connectionsMax, ApusVersion.text)
    redis.advertised = configuration.advertisedKeyValueAddress(sql: advertised.sql, rpc: advertised.rpc)
    redis.masterNames = configuration.kvMasterNames
    redis.residentBytes = { ProcessFacts.read().residentBytes }
    (redis.gatekeeper, redis.passwords) = (gatekeeper, passwords)
    let keyValues = try await listening(for: "Redis clients", setting: "kv_port", on: redis.address) {
      try await KeyValueService(on: node, sessions: sessions, settings: redis)
    }
    if configuration.kvSentinelPort != 0 {
      let address = Address(host: redis.address.host, port: configuration.kvSentinelPort)
      try await listening(for: "Sentinel's clients", setting: "kv_sentinel_port", on: address) {
        try await keyValues.openSentinelPort(
          at: address, advertised: configuration.advertisedSentinelAddress(beside: redis.advertised))
      }
    }
    var apiSettings = configuration.api
    if apiSettings.host.isEmpty { apiSettings.host = configuration.sqlHost }
    let apiAddress = Address(host: apiSettings.host, port: apiSettings.port)
    var api: APIService?
    if apiSettings.port != 0 {
      api = try await listening(for: "the API", setting: "api_port", on: apiAddress) {
        try await APIService(
          apiSettings, on: node, sessions: sessions, limits: limits, sql: sql, tokens: tokens,
          gatekeeper: gatekeeper ?? Gatekeeper(files: nil, roles: roles, audit: audit, clock: runtime.clock),
          passwords: passwords)
      }
    }
    SessionServices.serve(sessions.registry, of: sql, api: api?.server, on: node)
    subscriptions.start(sessions, sql.cancelKeys)
    let upkeep = Upkeep(on: node, sessions: sessions) { [keys = sql.cancelKeys, runtime] in
      guard let key = keys.reserve(secret: UInt32(truncatingIfNeeded: runtime.random.next())) else { return nil }
      return (key.processID, { keys.release(key) })
    }
    upkeep.observeFailures { failure in
      // The error's message may quote values, which a placement rule may keep from this node's disk.
      logger.warning(
        "a scheduled run has failed",
        metadata: [
          "kind": "\(failure.kind)", "database": "\(failure.database)", "name": "\(failure.name)",
          "state": "\(failure.state.code)",
        ])
    }
    upkeep.start([CronScheduler(upkeep), ExpiryScheduler(upkeep)])
    StatementServices.serve(sessions.registry.statements, on: node)
    let recent = RecentActivity(of: node, sessions.registry.statements)
    sessions.registry.connect(
      NodeMonitor(
        of: node, sessions: sessions.registry, sql: sql, backups: backups, activity: recent, events: log.recent,
        upkeep: upkeep))
    let console = Console(sessions: sessions, node: node.configuration.node, loop: runtime.loops[0]) {
      node.gateway.databaseNames(besides: [DatabaseDescriptor.ownName])
    }
    let status = StatusPages(
      node: node, sql: sql, keyValues: keyValues.front.counters, sessions: sessions.registry, stalls: stalls,
      spillSpace: limits.execution.spillSpace, faultSwitches: configuration.faultSwitches, security: security,
      standby: standby, backups: backups, log: log, recent: recent,
      alarms: NodeAlarms(
        of: node, security: security, slots: changes.upkeep, subscriptions: subscriptions, upkeep: upkeep),
      console: console, started: runtime.clock.wallMicroseconds(), traces: traces,
      replicas: StartingReplicas(of: node), api: api?.server
    )
    let httpGuard = HTTPGuard(configuration, gatekeeper: gatekeeper, passwords: passwords, roles: roles)
    let http = try await listening(for: "HTTP", setting: "http_port", on: httpAddress) {
      try await HTTPServer.start(
        host: configuration.httpHost, port: configuration.httpPort, loop: runtime.loops[0], gatekeeper: gatekeeper
      ) { await httpGuard.respond(to: $0, page: status.respond) }
    }
    logger.notice(
      "serving",
      metadata: [
        "sql": "\(sqlAddress)", "kv": configuration.kvPort == 0 ? "none" : "\(redis.address)", "rpc": "\(rpc)",
        "http": "\(httpAddress)", "api": api == nil ? "none" : "\(apiAddress)", "data": "\(absoluteDataDirectory)",
        "secure": "\(files != nil)", "loops": "\(loops)", "open_files_max": "\(FileDescriptors.limit)",
      ])
    let conversion = limits.convertTables(
      on: node.gateway, runtime: node.runtime, scheduler: node.scheduler, untagged: RedisFront.untaggedTables
    ) { table, failure in
      let goal = table.colocationKey == nil ? "to the hashes of its tags" : "into its colocation group"
      let name = table.colocationKey == nil ? "\(table.schema).\(table.name)" : table.name
      guard let failure else { return logger.notice("a table has moved \(goal)", metadata: ["table": "\(name)"]) }
      logger.warning(
        "a table could not move \(goal) yet", metadata: ["table": "\(name)", "reason": "\(failure.message)"])
    }
    return ApusNode(
      standby: standby, traces: traces, api: api, tokens: tokens,
      core: node, sql: sql, keyValues: keyValues, http: http, passwords: passwords, files: files, backups: backups,
      changes: changes, subscriptions: subscriptions, upkeep: upkeep, conversion: conversion, runtime: runtime)
  }

  /// Says which address could not be had, where the system only says that one could not.
  private static func listening<Server>(
    for whom: String, setting: String, on address: Address, _ start: () async throws -> Server
  ) async throws -> Server {
    do {
      return try await start()
    } catch let error as IOError where [EADDRINUSE, EADDRNOTAVAIL, EACCES].contains(error.errnoCode) {
      let reason =
        switch error.errnoCode {
        case EADDRINUSE: "another program has it"
        case EADDRNOTAVAIL: "it is not an address of this machine"
        default: "this user may not"
        }
      throw NodeStartError(
        "\(address), the address for \(whom), cannot be listened on: \(reason)", hint: "Change \(setting)?")
    }
  }

  /// Ends clients' sessions, flushes, closes.
  package func stop() async {
    standby.stop()
    backups.stop()
    changes.upkeep.stop()
    conversion.cancel()
    await upkeep.stop()
    await api?.stop()
    tokens.stop()
    await keyValues.stop()
    await sql.stop(gracefully: true)
    await subscriptions.stop()
    await http.stop()
    passwords?.stop()
    files?.stop()
    await core.stop()
    await traces?.exporter.stop()
    await runtime.shutdown()
  }
}
