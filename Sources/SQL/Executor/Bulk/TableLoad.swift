import CatalogChanges
import Expressions
import KeyValueLayer
import Keys
import MVCC
import Operations
import Runtime
import Schema
import SessionRegistry
import SessionState
import Synchronization
import Values

/// Lets a statement fill an empty table in bulk. That keeps other writers away from the table until the transaction ends.
package struct LoadPermission: Sendable {
  /// Whether the statement commits when it ends. If not, it loads only a table that its transaction has locked already, by
  /// creating, emptying or altering it.
  package var standsAlone: Bool
  /// Where runs are sent from.
  package var loop: any Loop
  /// Where the statement shows its progress.
  let activity: SessionActivity

  package init(standsAlone: Bool, loop: any Loop, activity: SessionActivity) {
    self.activity = activity
    self.standsAlone = standsAlone
    self.loop = loop
  }
}

/// Many new rows for an empty table, by `COPY` or `INSERT … SELECT` ("Bulk writes" on the module's page).
package final class TableLoad: Sendable {
  private let table: TableDescriptor
  private let executor: Executor
  private let transaction: any Transaction
  private let ingester: any Ingester
  private let sorters: LoadSorters
  private let permission: LoadPermission
  private let hasEnded = Atomic(false)
  private let rowCount = Atomic(0)

  /// A load has each tablet of its table and of the indexes made anew. Any load may ask for so many.
  private static let fewTabletsMax = 64

  /// - Returns: nil where the rows have to be written the ordinary way.
  package init?(into table: TableDescriptor, _ executor: Executor) async throws(SQLError) {
    guard executor.settings.optimizes, let permission = executor.loadPermission, let transaction = executor.transaction,
      transaction.options.isolation == .readCommitted, !transaction.options.isHomeRegionOnly,
      let ingester = executor.dataPlane.ingester(for: transaction)
    else { return nil }
    self.table = table
    self.executor = executor
    self.transaction = transaction
    self.ingester = ingester
    self.permission = permission
    sorters = try LoadSorters(
      for: table, checking: executor.settings.isReplica ? [] : table.checkedKeys, in: transaction.catalog,
      limits: executor.limits, loop: permission.loop)
    guard newTabletCount() != nil else { return nil }
    try await ingester.willLoad(table.id, deadline: executor.deadline)
    guard try await isEmpty() else { return nil }
    executor.limits.spillSources?.add(table.allKeys, in: transaction.catalog)
  }

  /// How many tablets the table's new storage needs; nil where it cannot get any.
  private func newTabletCount() -> Int? {
    let catalog = transaction.catalog
    guard let current = catalog.tables[table.id], current.version == table.version, !current.isFrozen,
      table.indexes.allSatisfy({ $0.state == .ready }), !ingester.hasRows(in: table.id),
      catalog.holder(of: table.id, besides: transaction.id) == nil, permission.standsAlone || isLocked(table.id)
    else { return nil }
    // Each row has to be compared with the others.
    if table.indexes.contains(where: \.isExclusion) || !catalog.globalKeys(of: table).isEmpty { return nil }
    // A load places no rows, and looks neither for keys that move nor for periods.
    let refersToGlobalKey = table.foreignKeys.contains { key in
      key.referencedIndex.flatMap { catalog.tables[key.referencedTable]?.index(relation: $0) }?.isGlobal == true
    }
    if table.isRegional || refersToGlobalKey || table.checkedKeys.contains(where: \.hasPeriod) { return nil }
    // A load checks the foreign keys of all its rows.
    if DisabledPartitions.of(table, in: catalog) != nil, !table.checkedKeys.isEmpty { return nil }
    let isDeferrable =
      table.indexes.contains(where: \.deferral.isDeferrable)
      || table.foreignKeys.contains(where: \.deferral.isDeferrable)
    if isDeferrable, !permission.standsAlone { return nil }
    var tabletCount = 0
    for relation in [current] + current.indexes.compactMap({ catalog.tables[$0.relation] }) {
      let parts = catalog.parts(of: relation)
      let ownCount = parts.count { $0.tablet.table != nil }
      // New storage would lose the splits of shared tablets.
      if ownCount == 0, parts.count > 1, relation.storage.group == nil { return nil }
      tabletCount += ownCount
    }
    return tabletCount
  }

  /// A new tablet costs about as much as writing a quarter of a batch of rows the ordinary way.
  private func isWorth(tabletCount: Int) -> Bool {
    tabletCount <= Self.fewTabletsMax
      || 4 * rowCount.load(ordering: .relaxed) >= tabletCount * executor.limits.queriedBatchRows
  }

  private func isLocked(_ table: TableID) -> Bool { transaction.catalog.pending[table]?.owner == transaction.id }

  /// As the table is committed now, or as the transaction has made it. The statement's snapshot stays as it is.
  private func isEmpty() async throws(SQLError) -> Bool {
    guard let current = transaction.catalog.tables[table.id] else { return false }
    do throws(SQLError) {
      return try await ingester.isEmpty(current, deadline: executor.deadline)
    } catch  where error.state == .serializationFailure {
      return false
    }
  }

  /// Takes rows that satisfy the table's rules.
  /// - Parameter ordinals: their places in the input.
  package func add(_ rows: [Row], ordinals: some Sequence<Int>) async throws(SQLError) {
    // Other modules call this unspecialized.
    for (row, ordinal) in zip(rows, Array(ordinals.prefix(rows.count))) { try sorters.add(row, ordinal: ordinal) }
    rowCount.add(rows.count, ordering: .relaxed)
    if try await sorters.makeRoom() { return }
    hasEnded.store(true, ordering: .releasing)
    try await insert(into: table)
  }

  /// Whether it has run out of room to sort, and has written its rows the ordinary way. The caller writes the others so, too.
  package var isOver: Bool { hasEnded.load(ordering: .acquiring) }

  /// Writes the rows, with their index entries, and checks their foreign keys.
  /// - Parameter located: adds to an error where in the input its row is.
  package func finish(located: (SQLError, _ ordinal: Int) -> SQLError = { error, _ in error }) async throws(SQLError) {
    guard let tabletCount = newTabletCount(), isWorth(tabletCount: tabletCount), try await isEmpty()
    else { return try await insert(into: table) }
    if !isLocked(table.id) {
      guard await ingester.claim([table.id]) else { return try await insert(into: table) }
      try await lock(table)
      // A row may have come before the lock. Emptying the table would lose it.
      guard try await isEmpty() else { return try await insert(into: try current(table.id)) }
    }
    _ = try await transaction.change(.truncate([table.id], isLoad: true), deadline: executor.deadline)
    if let failure = try await ingestAll() { throw located(failure.error, failure.ordinal) }
    var violations: [LoadFailure] = []
    for references in sorters.references {
      if let violation = try await check(references) { violations.append(violation) }
    }
    if let first = violations.min(by: { $0.ordinal < $1.ordinal }) { throw first.error }
  }

  /// Writes the rows and the index entries into their new storage.
  /// - Returns: the failure of the first row that is a duplicate, or has no entry.
  private func ingestAll() async throws(SQLError) -> LoadFailure? {
    var failures = [try await ingest(sorters.rows)].compactMap(\.self)
    for index in table.indexes {
      let hasFailed = !failures.isEmpty || sorters.failure != nil
      if hasFailed, !index.isUnique { continue }
      if let writer = try await sorters.takeEntries(of: index, on: try current(table.id)) {
        if let duplicate = try await ingest(writer) { failures.append(duplicate) }
      } else if !hasFailed {
        try await fill(index)
      }
    }
    return (failures + [sorters.failure].compactMap(\.self)).min { $0.ordinal < $1.ordinal }
  }

  /// - Returns: the first duplicate.
  private func ingest(_ writer: BulkWriter) async throws(SQLError) -> LoadFailure? {
    let target = try current(writer.codec.table.id)
    guard let duplicate = try await writer.ingestDistinct(into: target, by: ingester, deadline: executor.deadline)
    else { return nil }
    let error = violation(by: duplicate.row, of: writer)
    guard let ordinal = duplicate.ordinal else { throw error }
    return LoadFailure(error: error, ordinal: ordinal)
  }

  private func violation(by duplicate: Row, of writer: BulkWriter) -> SQLError {
    var error = writer.codec.uniqueViolation(by: duplicate, writer.format)
    error.schema = table.schema
    error.table = table.name
    return error
  }

  private func current(_ id: TableID) throws(SQLError) -> TableDescriptor {
    guard let table = transaction.catalog.tables[id] else {
      throw SQLError(.undefinedTable, "the table was dropped by another statement")
    }
    return table
  }

  /// Keeps other transactions from writing to a table until this one ends.
  private func lock(_ table: TableDescriptor) async throws(SQLError) {
    do throws(SQLError) {
      _ = try await transaction.change(.nextVersion(of: table), deadline: executor.deadline)
    } catch  where error.state == .objectNotInPrerequisiteState {
      throw SQLError(.serializationFailure, error.message, hint: error.hint)
    }
  }

  private func insert(into table: TableDescriptor) async throws(SQLError) {
    let inserter = try await RowInserter(into: table, [], executor)
    try await sorters.takeRows().takeBack { rows throws(SQLError) in try await inserter.store(rows) }
  }

  /// Reads the loaded rows for their entries.
  private func fill(_ index: IndexDescriptor) async throws(SQLError) {
    transaction.beginStatement(reading: nil)
    let fill = try IndexFill(
      index.relation, of: table.id, in: transaction, by: ingester, limits: executor.limits, loop: permission.loop,
      deadline: executor.deadline)
    try await fill.run { entries throws(SQLError) in throw violation(by: entries[0], of: fill.writer) }
  }

  private func check(_ references: LoadedReferences) async throws(SQLError) -> LoadFailure? {
    let referenced = references.key.referencedTable
    return try await references.firstViolation(in: transaction) { read throws(SQLError) in
      transaction.beginStatement(reading: nil)
      return isLocked(referenced)
        ? try await transaction.read(read, seeing: .snapshot, locking: nil, deadline: executor.deadline).all()
        : try await transaction.read(
          read, seeing: .newest(), locking: ReferencedKeys.locking, deadline: executor.deadline
        ).all()
    } lockTable: { () throws(SQLError) in
      if !isLocked(referenced) { try await lock(try current(referenced)) }
    }
  }
}
