import Catalog
import CatalogChanges
import Histograms
import Keys
import Logging
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Transport
import Values

/// The SQL front's way into the cluster: routes reads and mutations to the tablets' leaders, and catalog changes to the
/// catalog's leader.
package final class Gateway: DataPlane, Sendable {
  let router: Router
  let clock: HybridClock
  let services: GatewayServices
  let sequences: SequenceCache
  /// Statements that wait for this node's catalog lease.
  let leaseWaiterCount = Atomic(0)
  let transactions: ActiveTransactions
  let commits: CommitGate
  private let required = Mutex(CatalogSnapshot.empty)
  /// Indexes and tables that statements of this node have not finished.
  let unfinished = Mutex<Set<TableID>>([])
  let turns = NotificationTurns()
  let regionalSnapshots = RegionalSnapshots()
  let claims = TableClaims()
  let ownClaims = OwnClaims()
  let lockingSessions = LockingSessions()
  let sentPlans = SentPlans()
  let receivedPlans = ReceivedPlans()
  let parts = PartService()
  let homes = HomeService()
  let history = HistoryRegistry()
  /// Waits for transactions that use or change a table.
  package let tableWaits = Mutex(Histogram())

  package init(router: Router, clock: HybridClock, services: GatewayServices, commits: CommitGate) {
    self.commits = commits
    self.router = router
    self.clock = clock
    self.services = services
    sequences = SequenceCache()
    transactions = ActiveTransactions()
    commits.install { [weak self] in await self?.requireCatalog($0) }
  }

  package var catalog: CatalogSnapshot { router.catalog.current }

  /// What was written under an older version of a table than here is not committed any more.
  var requiredCatalog: CatalogSnapshot { required.withLock { $0 } }

  func setRequired(_ catalog: CatalogSnapshot) {
    required.withLock { if $0.version < catalog.version { $0 = catalog } }
  }

  func table(
    _ id: TableID, version: UInt32, in catalog: CatalogSnapshot
  ) throws(SQLError) -> TableDescriptor {
    guard let table = catalog.tables[id] else { throw Self.dropped }
    guard table.version == version else { throw Self.changed(table.name) }
    return table
  }

  static var dropped: SQLError { SQLError(.undefinedTable, "the table was dropped by another statement") }

  static func changed(_ name: String) -> SQLError {
    SQLError(
      .serializationFailure, "could not run the statement because table \"\(name)\" was changed by another one",
      hint: "Run the statement again."
    ).with(.changedTable)
  }

  /// What a statement is told where a tablet's leader knows another version of its table. It will be planned anew, so it
  /// waits until this node's catalog has another version, too.
  func changed(_ table: TableDescriptor) async -> SQLError {
    let end = router.now + Self.changeTimeout
    while catalog.tables[table.id]?.version == table.version, router.now < end {
      guard await router.loop.sleep(nanoseconds: 2_000_000) else { break }
    }
    return Self.changed(table.name)
  }

  /// What a statement is told where a tablet was cut in two. It runs again when this node knows the new one.
  func moved(_ table: TableDescriptor, from tablet: TabletDescriptor) async -> SQLError {
    await awaitMove(from: tablet)
    return Self.changed(table.name)
  }

  /// Returns when this node's catalog has what a tablet is since it was cut in two, or after a while.
  func awaitMove(from tablet: TabletDescriptor) async {
    let (began, version) = (router.now, catalog.version)
    while catalog.tablets[tablet.id]?.upper == tablet.upper {
      // A busy node may hear of it late. Where it has heard of something else, the rows may have moved in another way.
      let timeout = catalog.version == version ? Self.moveTimeout : Self.changeTimeout
      guard router.now < began + timeout else { break }
      guard await router.loop.sleep(nanoseconds: 2_000_000) else { break }
    }
  }

  /// The longest way between two nodes, in nanoseconds; where the leader is behind, nothing changes here.
  private static let changeTimeout: UInt64 = 300_000_000
  private static let moveTimeout: UInt64 = 3_000_000_000

  // MARK: Reads

  package func read(_ read: TableRead, deadline: Deadline?) async throws(SQLError) -> any RowBatches {
    if let rows = LocalRead.rows(of: read, by: self) { return ListedBatches(rows) }
    let catalog = self.catalog
    let table = try table(read.table, version: read.schemaVersion, in: catalog)
    guard !read.needsCatalog else { throw .catalogAtTablet }
    let shares =
      if case .points(let keys) = read.selection, keys.count == 1, let tablet = catalog.tablet(of: keys[0]) {
        [(tablet: tablet, selection: read.selection)]
      } else {
        TabletShares(of: table, in: catalog).shares(of: read.selection)
      }
    return TableReader(gateway: self, table: table, read: read, shares: shares, deadline: deadline)
  }

  // MARK: Mutations

  package func tabletCount(of selection: KeySelection, in table: TableDescriptor) -> Int {
    TabletShares(of: table, in: catalog).shares(of: selection).count
  }

  /// Evaluated and committed in one tablet, in one round.
  package func ship(_ write: LeaderWrite, deadline: Deadline?) async throws(SQLError) -> MutationResult? {
    let catalog = self.catalog
    if case .lock = write.step { return nil }
    guard !catalog.isStandby else { throw .writeOnStandby }
    guard let route = WriteRoute(write, in: catalog), let tablet = catalog.tablets[route.tablet],
      isWritable(route.table.id, by: nil)
    else { return nil }
    if !route.standsAlone {
      guard route.fitsWhole, route.uses.allSatisfy({ isWritable($0.relation.id, by: nil) }),
        !router.runtime.faults.perturb("carry out a statement in steps")
      else { return nil }
    }
    let whole = route.standsAlone ? nil : route.whole
    switch try await router.mutate(tablet, route.payload, whole: whole, deadline: deadline) {
    case .done(let answer): return answer.result
    // Too much for one entry of the log: a transaction stages it in pieces. Or it waits long for a lock: a transaction
    // waits as long as `lock_timeout` says, and the deadlock search sees it. Or the leader has declined.
    case .failed(let error) where error.state == .programLimitExceeded || error.state == .lockNotAvailable: return nil
    case .failed(let error): throw error
    case .schemaMismatch, .unknownTablet: throw await changed(route.table)
    case .moved: throw await moved(route.table, from: tablet)
    case .notLeader, .notReady, .noRoom, .outcomeUnknown:
      throw SQLError(.internalError, "the router passed on an answer that it must handle")
    }
  }

  /// Lets this node run what other nodes of its build ship to it. It declines all such work until then.
  package func accept(_ work: ShippedWork) {
    receivedPlans.install(work.plans)
    router.tablets.acceptPrograms(decodedBy: work.programs)
    parts.install(work.parts)
    homes.install(work.statements)
  }

  /// The mutation with steps where a slot wants them.
  func sendable(_ mutation: TableMutation, of relation: TableDescriptor) -> TableMutation {
    var sent = mutation
    sent.recordsSteps = catalog.recordsSteps(of: relation)
    return sent
  }

  /// - Returns: nil where another tablet has some of the rows by now. Nothing was done then.
  private func mutateUnmoved(
    _ tablet: TabletDescriptor, table: TableDescriptor, _ mutation: TableMutation, deadline: Deadline?
  ) async throws(SQLError) -> MutationResult? {
    switch try await router.mutate(tablet, .rows(mutation), deadline: deadline) {
    case .done(let answer): return answer.result
    case .failed(let error): throw error
    case .schemaMismatch, .unknownTablet: throw await changed(table)
    case .moved: return nil
    case .notLeader, .notReady, .noRoom, .outcomeUnknown:
      throw SQLError(.internalError, "the router passed on an answer that it must handle")
    }
  }

  /// Rows without anything that follows from them, tablet by tablet.
  func insert(
    _ mutation: TableMutation, into table: TableDescriptor, in catalog: CatalogSnapshot, deadline: Deadline?
  ) async throws(SQLError) -> MutationResult {
    guard case .insert(let rows, let onConflict) = mutation.mutation else {
      throw SQLError(.internalError, "only new rows are written in batches")
    }
    let cut = try InsertShares(rows, of: table, shares: TabletShares(of: table, in: catalog))
    // Every tablet's share at the same time.
    let results = await withTaskGroup(of: (Int, Result<MutationResult, SQLError>).self) { group in
      for (index, share) in cut.shares.enumerated() {
        var part = mutation
        part.mutation = .insert(rows: share.positions.map { rows[$0] }, onConflict: onConflict)
        group.addTask { [part] in
          do throws(SQLError) {
            do throws(SQLError) {
              if let result = try await self.mutateUnmoved(share.tablet, table: table, part, deadline: deadline) {
                return (index, .success(result))
              }
              // A load may be long, and what it has done so far is done.
              await self.awaitMove(from: share.tablet)
            } catch  where error.state == .lockNotAvailable {
              // The leader limits each wait. The statement has no limit.
            }
            return (
              index, .success(try await self.insert(part, into: table, in: self.catalog, deadline: deadline))
            )
          } catch {
            return (index, .failure(error))
          }
        }
      }
      var all: [(Int, Result<MutationResult, SQLError>)] = []
      for await result in group { all.append(result) }
      return all.sorted { $0.0 < $1.0 }.map(\.1)
    }
    var done: [MutationResult] = []
    for result in results { done.append(try result.get()) }
    return cut.merged(done)
  }

  // MARK: The catalog

  /// Asks the catalog's leader for something that may as well be done twice.
  func askCatalog<Value: Sendable>(
    deadline: Deadline?, _ attempt: (NodeID, UInt64) async -> Router.Attempt<Value>
  ) async throws(SQLError) -> Value {
    try Self.value(
      ofCatalog: try await router.ask(
        .catalog, members: services.catalogMembers, deadline: deadline, needsRoom: true, attempt))
  }

  static func value<Value>(ofCatalog answer: TabletAnswer<Value>) throws(SQLError) -> Value {
    switch answer {
    case .done(let value): return value
    case .failed(let error): throw error
    case .notLeader, .notReady, .noRoom, .unknownTablet, .schemaMismatch, .moved, .outcomeUnknown:
      throw SQLError(.internalError, "the catalog's leader gave no answer that can be used")
    }
  }

  /// Writes into the catalog who and where a node is.
  package func register(_ node: NodeDescriptor) async throws(SQLError) {
    _ = try await askCatalog(deadline: nil) { member, timeout in
      await self.services.registerNode(member, node, timeout)
    }
  }

  package func clusterStatus() async -> ClusterStatus { await services.clusterStatus() }
}

/// The node's services that the gateway needs beside tablets: each asks one node, or this one directly.
package struct GatewayServices: Sendable {
  package typealias Ask<Request, Value: Sendable> =
    @Sendable (NodeID, Request, _ timeoutNanoseconds: UInt64) async -> Router.Attempt<Value>

  private var members: @Sendable () -> [NodeID]
  /// All nodes: each has a replica of the catalog, and may lead it.
  var catalogMembers: [NodeID] { members() }
  var changeCatalog: Ask<CatalogChangeRequest, CatalogChangeOutcome>
  var takeSequence: Ask<SequenceRequest, SequenceRange>
  var registerNode: Ask<NodeDescriptor, UInt64>
  /// Asks the catalog's leader for a lease, and says what this node works on; the version that the lease is for.
  var renewCatalogLease: Ask<[TableID], UInt64>
  /// Returns when all nodes have a version of the catalog, and commit nothing under an older one, as far as this node knows.
  var settleCatalog: @Sendable (UInt64) async -> Void
  /// Returns when this node's catalog has a version.
  var catalogReached: @Sendable (UInt64) async -> Void
  var displaced: DisplacedTables
  var clusterStatus: @Sendable () async -> ClusterStatus
  /// Whether a tablet has been there and was taken away, as far as this node knows.
  var wasRemoved: @Sendable (TabletID) -> Bool
  /// The nodes of the catalog that can be reached now, this one included.
  var liveNodes: @Sendable () -> Set<NodeID>
  /// As this node's catalog has them.
  var slots: @Sendable () -> [ReplicationSlot]
  /// As this node's replica of the catalog has it.
  var sequencePosition: @Sendable (TableID) -> SequencePosition?

  package init(
    members: @escaping @Sendable () -> [NodeID],
    changeCatalog: @escaping Ask<CatalogChangeRequest, CatalogChangeOutcome>,
    takeSequence: @escaping Ask<SequenceRequest, SequenceRange>, registerNode: @escaping Ask<NodeDescriptor, UInt64>,
    renewCatalogLease: @escaping Ask<[TableID], UInt64>,
    settleCatalog: @escaping @Sendable (UInt64) async -> Void,
    catalogReached: @escaping @Sendable (UInt64) async -> Void, displaced: DisplacedTables,
    clusterStatus: @escaping @Sendable () async -> ClusterStatus,
    liveNodes: @escaping @Sendable () -> Set<NodeID>, wasRemoved: @escaping @Sendable (TabletID) -> Bool,
    slots: @escaping @Sendable () -> [ReplicationSlot],
    sequencePosition: @escaping @Sendable (TableID) -> SequencePosition?
  ) {
    self.sequencePosition = sequencePosition
    self.slots = slots
    self.liveNodes = liveNodes
    self.wasRemoved = wasRemoved
    self.members = members
    self.changeCatalog = changeCatalog
    self.takeSequence = takeSequence
    self.registerNode = registerNode
    self.renewCatalogLease = renewCatalogLease
    self.settleCatalog = settleCatalog
    self.catalogReached = catalogReached
    self.displaced = displaced
    self.clusterStatus = clusterStatus
  }
}

extension SQLError {
  static let catalogAtTablet = SQLError(.internalError, "a tablet cannot evaluate what needs the catalog")
}
