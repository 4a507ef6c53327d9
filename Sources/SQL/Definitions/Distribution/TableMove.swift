import CatalogChanges
import Executor
import Keys
import MVCC
import Operations
import Runtime
import Schema
import SessionState
import Values

/// Gives a table other keys while clients read and write: those of a colocation group, or those of hashed tags ("Moving a table" on the
/// module's page).
///
/// ```
/// fill a copy ─▶ catch up ─▶ lock the table ─▶ catch up once more ─▶ the table takes the copy's storages
/// ```
///
/// All of it belongs to one transaction, so a crash leaves the table as it was.
struct TableMove: Sendable {
  private let table: TableDescriptor
  private let tablespace: TableID
  /// That of the copy.
  private var key: PrimaryKey
  private let changes: SchemaChanges
  private let transaction: any Transaction
  private let plane: any CopyingPlane
  private let ingester: any Ingester
  private let locking: TableLocking
  /// The table, and the relations of the indexes that go with it.
  private let sources: [TableDescriptor]
  /// Whether no client has asked for it. Then it is paced, and never holds up writers for long.
  var isAutomatic = false

  /// A pass that is so quick leaves little for the one under the lock.
  private static let quickPassNanoseconds: UInt64 = 200_000_000
  /// How long new writers are held up, so that the present ones can end. It doubles with each attempt.
  private static let claimNanoseconds: ClosedRange<UInt64> = 250_000_000...2_000_000_000

  /// Nil for a table with partitions, or where the transaction sees other rows than the
  /// committed ones: it has changed the table, or runs above `READ COMMITTED`.
  init?(of table: TableDescriptor, to tablespace: TableID, _ changes: SchemaChanges) {
    guard table.partitioning == nil, let transaction = changes.transaction, let ingester = changes.ingester,
      let plane = changes.dataPlane.cluster as? any CopyingPlane, let locking = TableLocking(changes),
      changes.dataPlane.catalog.pending[table.id]?.owner != transaction.id, !ingester.hasRows(in: table.id),
      !transaction.hasWritten(to: table.id, since: SavepointMark(sequence: 0))
    else { return nil }
    self.table = table
    self.tablespace = tablespace
    key = table.primaryKey
    self.changes = changes
    self.transaction = transaction
    self.plane = plane
    self.ingester = ingester
    self.locking = locking
    sources = Self.sources(of: table, movedTo: tablespace, in: changes.catalog)
  }

  /// - Throws: a stale change where another statement has changed how the rows are stored.
  func run(_ sharding: NewTable.Sharding) async throws(SQLError) {
    changes.activity.begin(WorkProgress(.createIndexBesideWriters, table: table.id))
    defer { changes.activity.begin(nil) }
    let (target, copy) = try await createCopy(sharding)
    var position = try await copy.fill(isPaced: isAutomatic)
    try await awaitTurn(copy, &position)
    try await freeze()
    _ = try await copy.catchUp(from: position)
    let frozen = try unchangedTable(in: changes.catalog)
    guard frozen.isFrozen else { throw .rewriteLost(table.name) }
    try await changes.change(.moveStorage(of: table.id, expectedVersion: frozen.version, to: target))
  }

  /// Has the table hash the tags of its keys. It keeps the number of its tablets, and leaves its colocation group.
  func hashTags() async throws(SQLError) {
    guard table.indexes.isEmpty else { throw .unsupported("\(HashTag.parameter) for a table with an index") }
    var move = self
    move.key = try key.hashingTags(of: table.columns)
    let count = changes.catalog.parts(of: table).count
    try await move.run(table.isHashSharded && table.storage.group == nil ? .like(table.id) : .hash(tabletCount: count))
  }

  // MARK: The copy

  private static func sources(of table: TableDescriptor, movedTo tablespace: TableID, in catalog: CatalogSnapshot)
    -> [TableDescriptor]
  {
    [table]
      + table.indexes.compactMap { index in
        guard let relation = catalog.tables[index.relation] else { return nil }
        let follows = relation.tablespace == table.tablespace && tablespace != table.tablespace
        let isMember = table.isColocated(with: relation) || relation.storage.group != nil
        return follows || isMember || index.mayHaveTies(in: table) ? relation : nil
      }
  }

  private func createCopy(_ sharding: NewTable.Sharding) async throws(SQLError) -> (TableID, StorageCopy) {
    var new = table.emptyCopy(.move, with: sources.map(\.id), in: tablespace, sharding, changes.catalog)
    new.primaryKey = key
    // Other statements would wait for the copy to change what it refers to.
    for position in new.columns.indices where !new.columns[position].isHidden {
      new.columns[position].defaultValue = nil
      new.columns[position].domain = nil
    }
    try await changes.change(.createTable(new, ifNotExists: false))
    let catalog = changes.catalog
    guard let target = catalog.table(schema: new.name.schema, name: new.name.name) else {
      throw .rewriteLost(table.name)
    }
    let ids = [target.id] + target.indexes.map(\.relation)
    guard ids.count == sources.count else { throw .staleChange }
    let rekeyer = try Rekeyer(
      sources, ids: Dictionary(uniqueKeysWithValues: zip(sources.map(\.id), ids)), in: catalog, renumbersValues: false)
    let copy = StorageCopy(changes: changes, plane: plane, ingester: ingester, sources: sources, rekeyer: rekeyer) {
      () throws(SQLError) in try check(target.id)
    }
    return (target.id, copy)
  }

  private func check(_ target: TableID) throws(SQLError) {
    if Task.isCancelled { throw SQLError(.queryCanceled, "canceling statement due to user request") }
    let newest = changes.dataPlane.catalog
    // A planned switch to a standby waits for this transaction.
    guard newest.pending[target] != nil, !newest.isStandby else { throw .rewriteLost(table.name) }
    if isAutomatic, !plane.hasSpareDisk { throw SQLError(.diskFull, "a node has too little disk space for a copy") }
    _ = try unchangedTable(in: changes.catalog)
  }

  /// The table may have got new triggers, constraints or privileges: the copy does not depend on these.
  private func unchangedTable(in catalog: CatalogSnapshot) throws(SQLError) -> TableDescriptor {
    guard let now = catalog.tables[table.id], now.keyLayout == table.keyLayout,
      now.columns.map(\.type) == table.columns.map(\.type), now.indexes.allSatisfy({ $0.state == .ready }),
      now.indexes.isEmpty || key.hashesTags == table.primaryKey.hashesTags,
      Self.sources(of: now, movedTo: tablespace, in: catalog).elementsEqual(
        sources, by: { $0.storage == $1.storage && $0.tablespace == $1.tablespace })
    else { throw .staleChange }
    return now
  }

  // MARK: The lock

  /// Returns when the copy lacks little, and no transaction uses the table. A statement stops waiting for that after a few
  /// attempts, and queues for the lock as any `ALTER TABLE` does.
  private func awaitTurn(_ copy: StorageCopy, _ position: inout StorageCopy.Position) async throws(SQLError) {
    var timeout = Self.claimNanoseconds.lowerBound
    while true {
      try await plane.awaitPresentUsers(of: table.id, in: transaction.id, deadline: changes.deadline)
      try await converge(copy, &position)
      if await locking.claim([table.id], within: timeout) { return }
      if !isAutomatic, timeout == Self.claimNanoseconds.upperBound { return }
      // Releases the claim.
      _ = await ingester.claim([])
      await changes.loop.sleep(nanoseconds: (isAutomatic ? 8 : 2) * timeout)
      timeout = min(2 * timeout, Self.claimNanoseconds.upperBound)
    }
  }

  /// Catches up until a pass is quick, or gains nothing on the writers.
  private func converge(_ copy: StorageCopy, _ position: inout StorageCopy.Position) async throws(SQLError) {
    var previous = UInt64.max
    while true {
      let began = plane.monotonicNanoseconds
      position = try await copy.catchUp(from: position)
      let took = plane.monotonicNanoseconds - began
      if took <= Self.quickPassNanoseconds || took >= previous { return }
      previous = took
    }
  }

  private func freeze() async throws(SQLError) {
    if isAutomatic { transaction.setLockTimeout(milliseconds: Self.claimNanoseconds.upperBound / 1_000_000) }
    let catalog = changes.catalog
    let now = try unchangedTable(in: catalog)
    if changes.basis.version != nil { changes.basis.version = catalog.version }
    try await changes.change(.freeze(table.id, expectedVersion: now.version, isFrozen: true))
  }
}
