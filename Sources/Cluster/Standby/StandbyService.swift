import Backups
import Catalog
import Keys
import Logging
import Node
import PlacementRules
import Runtime
import Schema
import SessionState
import Synchronization
import Tablet
import Transactions
import Transport
import Values

/// A node's part in standby clusters: it answers those of its own cluster, executes `apus standby`, and runs the follower.
package final class StandbyService: StandbyPlane {
  package struct Settings: Sendable {
    /// From the beginning of one window to that of the next, at least.
    package var intervalNanoseconds: UInt64 = 250_000_000
    /// An answer ends once it has so many bytes of rows.
    package var answerBytes = 2 << 20
    /// A failover leaves out so many ids, which the old primary may have given to objects that are lost.
    package var skippedIDs: UInt32 = 10_000
    /// Finds the schemas that may be unused. Without data they do not keep a cluster from following.
    package var automaticSchemas: @Sendable (CatalogSnapshot) -> [UnusedSchema] = { _ in [] }
    /// Runs before a promoted cluster takes writes.
    package var willPromote: @Sendable () async throws -> Void = {}
    /// At the source. A checker reads the tables as of that time.
    package var endOfWindow: @Sendable (NodeCore) async throws -> HybridTime = { try await $0.gateway.timeForBackup() }
    /// Tells a checker of each failure of the follower.
    package var failed: @Sendable (SQLError) -> Void = { _ in }

    package init() {}
  }

  package typealias Connector = @Sendable (_ connection: [String: String]) -> any SourceLink

  private let node: NodeCore
  private let settings: Settings
  private let logger: Logger
  private let connect: Connector
  private let sourceService: SourceService
  private let keeper = Mutex<Task<Void, Never>?>(nil)

  private static let lookNanoseconds: UInt64 = 1_000_000_000

  package init(on node: NodeCore, settings: Settings, logger: Logger, connect: @escaping Connector) {
    (self.node, self.settings, self.logger, self.connect) = (node, settings, logger, connect)
    sourceService = SourceService(on: node, settings: settings)
  }

  package func start() { keeper.withLock { $0 = node.runtime.spawn { await self.keepFollower() } } }
  package func stop() { keeper.withLock { $0.take() }?.cancel() }

  package func answer(_ request: [UInt8]) async throws(SQLError) -> [UInt8] {
    do {
      guard request.first == SourceRequest.version else { return try await execute(StandbyCommand(json: request)).json }
      try await requireCatalog()
      return try await sourceService.answer(try SourceRequest(decoding: request))
    } catch {
      throw SQLError(wrapping: error)
    }
  }

  package func execute(_ command: StandbyCommand) async throws -> StandbyStatus {
    try await requireCatalog()
    switch command {
    case .follow(let given, let replaces):
      try await enrollment(given).follow(given, replaces: replaces)
      logger.notice("the cluster is a standby, and follows its source")
    case .giveWay(let given, let rewinds):
      guard let fork = try await enrollment(given).giveWay(rewinds: rewinds) else { break }
      return StandbyStatus(state: .stopped, fork: fork)
    case .report(let fork, let start):
      let report = LossReport(divergence: try await Divergence(since: fork.time, on: node))
      try fork.requireCurrent(try await PositionStore(node: node).read())
      return StandbyStatus(
        state: .stopped, lostWrites: try await report.page(from: start, bytesMax: settings.answerBytes))
    case .rewind(let given, let fork):
      try await enrollment(given).rewind(to: fork, given)
      logger.notice("the cluster has dropped the writes that its source lacks, and follows it")
    case .promote(let isPlanned):
      let source = node.sourceSettings.map { Source(link: connect($0.connection), node: node) }
      try await Promotion(node: node, settings: settings).run(stopping: source, isPlanned: isPlanned)
      logger.notice("the standby is promoted, and takes writes")
    case .status: break
    }
    return try await status()
  }

  package func status(deadline: Deadline? = nil) async throws -> StandbyStatus {
    guard node.gateway.catalog.isStandby else {
      return StandbyStatus(state: .primary, time: try node.takeover?.sourceTime)
    }
    let position = try await PositionStore(node: node).read(deadline: deadline)
    switch position?.state {
    case nil, .stopped?: return StandbyStatus(state: .stopped)
    case .promoted?: return StandbyStatus(state: .promoting, time: position?.time)
    case .following?:
      let hasDiverged = node.sourceFailure?.hasPrefix(SQLError.anotherHistory.message) == true
      return StandbyStatus(
        state: position?.time == nil ? .copying : hasDiverged ? .stopped : .following, time: position?.time,
        lagSeconds: position?.lagSeconds(on: node), failure: node.sourceFailure)
    }
  }

  private func enrollment(_ given: SourceSettings) async throws -> Enrollment {
    try await Enrollment(Source(link: connect(given.connection), node: node), settings: settings)
  }

  private func requireCatalog() async throws(SQLError) {
    try await node.gateway.requireCurrentCatalog(deadline: nil)
  }

  // MARK: The follower

  private func keepFollower() async {
    var running: (given: SourceSettings, task: Task<Void, Never>)?
    repeat {
      let given = node.gateway.catalog.isStandby ? await isFollower() ? node.sourceSettings : nil : nil
      guard given != running?.given else { continue }
      running?.task.cancel()
      running = given.map { given in (given, node.runtime.spawn { await self.follow(given) }) }
    } while await node.runtime.sleep(nanoseconds: node.runtime.loops[0].delay(every: Self.lookNanoseconds))
    running?.task.cancel()
  }

  private func follow(_ given: SourceSettings) async {
    let source = Source(link: connect(given.connection), node: node)
    var follower = Follower(source, given, settings: settings, logger: logger)
    await follower.run()
  }

  /// The catalog's leader follows. Where rules forbid some nodes, it is the first live one of those that the fewest rules forbid.
  private func isFollower() async -> Bool {
    let (catalog, own) = (node.gateway.catalog, node.configuration.node)
    let bans = catalog.nodes.mapValues { other in catalog.tablespaces.values.count { $0.rule.forbids(other.place) } }
    if Set(bans.values).count <= 1 { return await node.tablets.host(of: .catalog).isServing(.catalog) }
    let peers = node.transport.peerStatus()
    let live = bans.filter { $0.key == own || peers[$0.key]?.isConnected == true }
    return node.gateway.catalogIsCurrent && live.min { ($0.value, $0.key) < ($1.value, $1.key) }?.key == own
  }
}

extension NodeCore {
  /// What the operator of a standby has to mend. Only the catalog's leader says it.
  package func standbyAlarms() async -> [String] {
    guard gateway.catalog.isStandby, let sourceFailure, await tablets.host(of: .catalog).isServing(.catalog) else {
      return []
    }
    return ["the standby does not follow: \(sourceFailure)"]
  }

  /// Why the follower's last attempt has failed.
  var sourceFailure: String? { catalogReplica.note(.sourceFailure).map { String(decoding: $0, as: UTF8.self) } }

  var takeover: Takeover? { get throws { try catalogReplica.note(.takeover).map { try Takeover(json: $0) } } }

  var sourceSettings: SourceSettings? { catalogReplica.note(.source).flatMap { try? SourceSettings(json: $0) } }
}

extension Position {
  /// Nil before the first copy has ended.
  func lagSeconds(on node: NodeCore) -> Double? {
    time.map { _ in max(0, Double(node.clock.latest().microseconds) - Double(asked)) / 1e6 }
  }
}
