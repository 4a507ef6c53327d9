import CatalogChanges
import Keys
import Operations
import Schema
import Synchronization
import Values

/// The cluster as the sessions of one database see it.
///
/// A plane belongs to the database that had the name when the plane was made. Once that is dropped or renamed, the plane shows none
/// of a database's objects and takes no change, whichever database has the name by then.
package final class DatabasePlane: DataPlane {
  package let outer: any DataPlane
  package let database: DatabaseName
  private let views: DatabaseViews

  init(_ outer: any DataPlane, _ database: DatabaseName) {
    self.outer = outer
    self.database = database
    views = DatabaseViews(of: database, in: outer)
  }

  /// Whether this node has heard that the database was dropped or renamed. It stays true.
  package var isGone: Bool {
    // The first view of each catalog finds that out.
    _ = catalog
    return views.isGone
  }

  package var catalog: CatalogSnapshot { views.view(of: outer.catalog, database) }
  package var catalogIsCurrent: Bool { outer.catalogIsCurrent }

  package func requireCurrentCatalog(deadline: Deadline?) async throws(SQLError) {
    try await outer.requireCurrentCatalog(deadline: deadline)
  }

  package func read(_ read: TableRead, deadline: Deadline?) async throws(SQLError) -> any RowBatches {
    try await outer.read(read, deadline: deadline)
  }

  package func ship(_ read: LeaderRead, deadline: Deadline?) -> LeaderOutcome {
    outer.ship(read, deadline: deadline)
  }

  package func begin(_ options: TransactionOptions) -> any Transaction { view(of: outer.begin(options)) }

  /// A transaction of the cluster, as the sessions of this database see it.
  package func view(of transaction: any Transaction) -> any Transaction {
    DatabaseTransaction(transaction, database, views)
  }

  package func keepLock(of read: TableRead, _ locking: RowLocking, options: TransactionOptions, deadline: Deadline?)
    async throws(SQLError) -> any KeptLock
  {
    try await outer.keepLock(of: read, locking, options: options, deadline: deadline)
  }

  package func leads(_ tablet: TabletID) -> Bool { outer.leads(tablet) }

  package func tabletCount(of selection: KeySelection, in table: TableDescriptor) -> Int {
    outer.tabletCount(of: selection, in: table)
  }

  package func change(_ change: CatalogChange, deadline: Deadline?) async throws(SQLError) -> CatalogChangeResult {
    try views.requirePresent(database)
    do throws(SQLError) {
      return try await outer.change(database.outer(change), deadline: deadline)
    } catch { throw database.inner(error) }
  }

  package func change(
    _ change: CatalogChange, options: TransactionOptions, deadline: Deadline?
  ) async throws(SQLError) -> CatalogChangeResult {
    try views.requirePresent(database)
    do throws(SQLError) {
      return try await outer.change(database.outer(change), options: options, deadline: deadline)
    } catch { throw database.inner(error) }
  }

  package func works(on relation: TableID, _ isWorking: Bool) { outer.works(on: relation, isWorking) }

  package func nextValues(of sequence: TableID, count: Int, for user: SequenceUser) async throws(SQLError) -> [Int64] {
    try await outer.nextValues(of: sequence, count: count, for: user)
  }

  package func cachedValues(of sequence: TableID, count: Int, in transaction: TransactionID?) -> [Int64]? {
    outer.cachedValues(of: sequence, count: count, in: transaction)
  }

  package func ship(_ write: LeaderWrite, deadline: Deadline?) async throws(SQLError) -> MutationResult? {
    try await outer.ship(write, deadline: deadline)
  }

  package func position(of sequence: TableID, in transaction: TransactionID?) async throws(SQLError) -> SequencePosition
  {
    try await outer.position(of: sequence, in: transaction)
  }

  package func returnValues(of sequence: TableID, in transaction: TransactionID?) async throws(SQLError) {
    try await outer.returnValues(of: sequence, in: transaction)
  }

  package func clusterStatus() async -> ClusterStatus { await outer.clusterStatus() }
  package func beginNotificationTurn() -> (any NotificationTurn)? { outer.beginNotificationTurn() }
  package func tell(_ messages: [ChannelMessage]) async { await outer.tell(messages) }
  package func mind(_ locks: SessionLocks) { outer.mind(locks) }

  package var excludesReaders: Bool { outer.excludesReaders }

  package func awaitLocks(
    on tables: [TableID], upTo origin: SessionLocks.Origin, before session: SessionLocks,
    in transaction: TransactionID?, options: TransactionOptions,
    deadline: Deadline?
  ) async throws(SQLError) {
    try await outer.awaitLocks(
      on: tables, upTo: origin, before: session, in: transaction, options: options, deadline: deadline)
  }

  package func relationSizes() async -> [TableID: UInt64] { await outer.relationSizes() }
  package func openTransactions() async -> [TransactionActivity] { await outer.openTransactions() }
  package func historyHolds() async -> [HistoryHold] { await outer.historyHolds() }
  package func replicationSlots() async -> [ReplicationSlot] { await outer.replicationSlots() }
  package func inconsistencies(of table: TableID, deadline: Deadline?) async throws(SQLError) -> [String] {
    try await outer.inconsistencies(of: table, deadline: deadline)
  }
  package func otherSessions() async -> [SessionStatus] { await outer.otherSessions() }
  package func signal(_ signal: SessionSignal, to processID: Int32) async -> Bool {
    await outer.signal(signal, to: processID)
  }
}

/// One plane for all sessions of a database.
package final class DatabasePlanes: Sendable {
  private let made = Mutex<[DatabaseName: DatabasePlane]>([:])

  package init() {}

  package func plane(of database: DatabaseName, _ cluster: any DataPlane) -> DatabasePlane {
    made.withLock { made in
      if let known = made[database], !known.isGone { return known }
      let plane = DatabasePlane(cluster, database)
      made[database] = plane
      return plane
    }
  }
}

/// The last views of the catalog: sessions ask for the same one again and again.
private final class DatabaseViews: Sendable {
  private let last = Mutex<[(outer: CatalogSnapshot, inner: CatalogSnapshot, viewer: TransactionID?)]>([])
  private let cluster: any DataPlane
  /// Of the schema that stands for the database. The empty `template1` has none.
  private let id: TableID?
  private let gone: Atomic<Bool>

  /// No database can have this name, so its view has only what all databases share.
  private static let nothing = DatabaseName(name: String(DatabaseName.mark))

  init(of database: DatabaseName, in cluster: any DataPlane) {
    let id = cluster.catalog.schema(named: database.prefix)?.id
    self.cluster = cluster
    self.id = id
    gone = Atomic(id == nil && database.name != DatabaseDescriptor.templateName)
  }

  /// As of the last view that was made.
  var isGone: Bool { gone.load(ordering: .relaxed) }

  /// - Throws: 57P01 where the database was dropped or renamed.
  func requirePresent(_ database: DatabaseName) throws(SQLError) {
    guard isPresent(database) else { throw database.goneError }
  }

  /// Asks the node's newest catalog: that of a transaction may be older than the database.
  private func isPresent(_ database: DatabaseName) -> Bool {
    if cluster.catalog.schema(named: database.prefix)?.id != id { gone.store(true, ordering: .relaxed) }
    return !isGone
  }

  /// - Parameter viewer: the transaction whose changes the catalog has. Its last catalog differs least from this one.
  func view(of catalog: CatalogSnapshot, _ database: DatabaseName, for viewer: @autoclosure () -> TransactionID? = nil)
    -> CatalogSnapshot
  {
    if let known = last.withLock({ $0.first { $0.outer === catalog }?.inner }) { return known }
    let viewer = viewer()
    let nearest = last.withLock { $0.last { $0.viewer == viewer } ?? $0.last { $0.viewer == nil } }
    let made =
      isPresent(database)
      ? database.view(of: catalog, after: nearest.map { ($0.outer, $0.inner) }) : Self.nothing.view(of: catalog)
    return last.withLock { last in
      // Whoever was first: a view is known by its identity.
      if let known = last.first(where: { $0.outer === catalog }) { return known.inner }
      last.append((catalog, made, viewer))
      // The oldest that is not the only one of its viewer, if there is one.
      if last.count > 8 {
        last.remove(at: last.firstIndex { old in last.count { $0.viewer == old.viewer } > 1 } ?? 0)
      }
      return made
    }
  }
}

private final class DatabaseTransaction: Transaction {
  let cluster: any Transaction
  private let database: DatabaseName
  private let views: DatabaseViews

  init(_ cluster: any Transaction, _ database: DatabaseName, _ views: DatabaseViews) {
    self.cluster = cluster
    self.database = database
    self.views = views
  }

  var id: TransactionID { cluster.id }
  var options: TransactionOptions { cluster.options }
  var catalog: CatalogSnapshot {
    views.view(of: cluster.catalog, database, for: cluster.hasOwnCatalog(by: .changes) ? cluster.id : nil)
  }
  func hasOwnCatalog(by cause: CatalogDifference) -> Bool { cluster.hasOwnCatalog(by: cause) }
  var knownSnapshotCatalog: CatalogSnapshot? { cluster.knownSnapshotCatalog.map { views.view(of: $0, database) } }

  func snapshotCatalog(for scope: ObjectHistory.Scope) async throws(SQLError) -> CatalogSnapshot? {
    try await cluster.snapshotCatalog(for: Array(database.prefix.utf8) + scope).map { views.view(of: $0, database) }
  }

  var hasSnapshot: Bool { cluster.hasSnapshot }

  func confirm(_ assumption: TransactionAssumption, deadline: Deadline?) async throws(SQLError) -> Bool {
    try await cluster.confirm(assumption, deadline: deadline)
  }

  func change(_ change: CatalogChange, deadline: Deadline?) async throws(SQLError) -> CatalogChangeResult {
    try views.requirePresent(database)
    do throws(SQLError) {
      return try await cluster.change(database.outer(change), deadline: deadline)
    } catch { throw database.inner(error) }
  }

  func beginStatement(reading scope: (@Sendable () -> [KeyRange])?) { cluster.beginStatement(reading: scope) }
  func suspendStatement(holdingHistory: Bool) -> @Sendable () -> Void {
    cluster.suspendStatement(holdingHistory: holdingHistory)
  }
  func takeSnapshot(for use: SnapshotUse) async throws(SQLError) -> TakenSnapshot {
    try await cluster.takeSnapshot(for: use)
  }
  func setLockTimeout(milliseconds: UInt64) { cluster.setLockTimeout(milliseconds: milliseconds) }

  func read(_ read: TableRead, seeing versions: ReadVersions, locking: RowLocking?, deadline: Deadline?)
    async throws(SQLError) -> any RowBatches
  {
    try await cluster.read(read, seeing: versions, locking: locking, deadline: deadline)
  }

  func ship(_ statement: HomeStatement) async throws(SQLError) -> HomeOutcome { try await cluster.ship(statement) }

  func ship(_ part: QueryPart, reading relations: [RelationUse], atLeaderOf tablet: TabletID, deadline: Deadline?) async
    -> PartAnswer?
  {
    await cluster.ship(part, reading: relations, atLeaderOf: tablet, deadline: deadline)
  }

  func ship(_ read: LeaderRead, deadline: Deadline?) -> LeaderOutcome { cluster.ship(read, deadline: deadline) }

  func ship(_ write: LeaderWrite, deadline: Deadline?) async throws(SQLError) -> MutationResult? {
    try await cluster.ship(write, deadline: deadline)
  }

  func ingest(_ mutation: TableMutation, deadline: Deadline?) async throws(SQLError) -> MutationResult? {
    try await cluster.ingest(mutation, deadline: deadline)
  }

  func write(
    _ mutation: TableMutation, early: EarlyChanges?, deadline: Deadline?
  ) async throws(SQLError) -> MutationResult {
    try await cluster.write(mutation, early: early, deadline: deadline)
  }

  func write(inOrder mutations: [TableMutation], deadline: Deadline?) async throws(SQLError) {
    try await cluster.write(inOrder: mutations, deadline: deadline)
  }

  func hasWritten(to relation: TableID, since mark: SavepointMark) -> Bool {
    cluster.hasWritten(to: relation, since: mark)
  }

  func hasUndone(before mark: SavepointMark) -> Bool { cluster.hasUndone(before: mark) }

  func lock(_ lock: KeyLock, deadline: Deadline?) async throws(SQLError) -> [LockedRow] {
    try await cluster.lock(lock, deadline: deadline)
  }

  func lock(_ lock: RowlessLock, deadline: Deadline?) async throws(SQLError) -> Bool {
    try await cluster.lock(lock, deadline: deadline)
  }

  func lock(_ reads: [TableRead], probing probe: KeyProbe, deadline: Deadline?) async throws(SQLError) -> [[Row]] {
    try await cluster.lock(reads, probing: probe, deadline: deadline)
  }

  func mark() -> SavepointMark { cluster.mark() }
  func rollback(to mark: SavepointMark) async throws(SQLError) { try await cluster.rollback(to: mark) }
  func commit(deadline: Deadline?) async throws(SQLError) { try await cluster.commit(deadline: deadline) }
  func rollback() async { await cluster.rollback() }
}

extension DataPlane {
  /// A transaction of any database, as the sessions of this one see it.
  package func adopting(_ transaction: any Transaction) -> any Transaction {
    let ofCluster = (transaction as? DatabaseTransaction)?.cluster ?? transaction
    return (self as? DatabasePlane)?.view(of: ofCluster) ?? ofCluster
  }

  /// The cluster behind what the sessions of one database see.
  package var cluster: any DataPlane { (self as? DatabasePlane)?.outer ?? self }

  package func databaseNames(besides builtIn: [String]) -> [String] {
    builtIn + catalog.databases.map { String($0.name.dropLast()) }
  }
}
