import CatalogChanges
import Coding
import Expressions
import KeyValueLayer
import Keys
import MVCC
import Operations
import Runtime
import Schema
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
  private let writer: BulkWriter
  private let permission: LoadPermission
  private let hasEnded = Atomic(false)
  private let rowCount = Atomic(0)

  /// A load empties so many tables at most.
  private static let tablesMax = 32
  /// A load has each tablet of these tables made anew. Any load may ask for so many.
  private static let fewTabletsMax = 64

  /// - Returns: nil where the rows have to be written the ordinary way.
  package init?(into table: TableDescriptor, _ executor: Executor) async throws(SQLError) {
    guard executor.settings.optimizes, let permission = executor.loadPermission, let transaction = executor.transaction,
      transaction.options.isolation == .readCommitted, !transaction.options.isHomeRegionOnly,
      let ingester = executor.dataPlane.ingester(for: transaction)
    else { return nil }
    (self.table, self.executor, self.transaction, self.ingester) = (table, executor, transaction, ingester)
    (writer, self.permission) = (
      BulkWriter(
        for: table.emptied(in: transaction.catalog), in: transaction.catalog, limits: executor.limits,
        loop: permission.loop),
      permission
    )
    guard let tables = emptiedTables()?.tables else { return nil }
    try await ingester.willLoad(table.id, deadline: executor.deadline)
    guard try await areEmpty(tables) else { return nil }
    executor.limits.spillSources?.add(table.allKeys, in: transaction.catalog)
  }

  /// The table and all that refer to it, which get new storage together; nil where one of them cannot.
  private func emptiedTables() -> (tables: [TableID], tabletCount: Int)? {
    let catalog = transaction.catalog
    guard catalog.tables[table.id]?.version == table.version, table.indexes.allSatisfy({ $0.state == .ready }) else {
      return nil
    }
    // Each row has to be compared with the others.
    if table.indexes.contains(where: \.isExclusion) || !catalog.globalKeys(of: table).isEmpty { return nil }
    // A load checks the foreign keys of all its rows.
    if DisabledPartitions.of(table, in: catalog) != nil, !table.checkedKeys.isEmpty { return nil }
    let isDeferrable =
      table.indexes.contains(where: \.deferral.isDeferrable)
      || table.foreignKeys.contains(where: \.deferral.isDeferrable)
    if isDeferrable, !permission.standsAlone { return nil }
    var (tables, visited, tabletCount) = ([table.id], 0, 0)
    while visited < tables.count {
      guard let next = catalog.tables[tables[visited]], !next.isFrozen, !ingester.hasRows(in: next.id),
        catalog.holder(of: next.id, besides: transaction.id) == nil, permission.standsAlone || isLocked(next.id)
      else { return nil }
      for relation in [next] + next.indexes.compactMap({ catalog.tables[$0.relation] }) {
        let parts = catalog.parts(of: relation)
        let ownCount = parts.count { $0.tablet.table != nil }
        // New storage would lose the splits of shared tablets.
        if ownCount == 0, parts.count > 1, relation.storage.group == nil { return nil }
        tabletCount += ownCount
      }
      tables += catalog.referencing(next.id).map(\.id).filter { !tables.contains($0) }
      if tables.count > Self.tablesMax { return nil }
      visited += 1
    }
    return (tables, tabletCount)
  }

  /// A new tablet costs about as much as writing a quarter of a batch of rows the ordinary way.
  private func isWorth(tabletCount: Int) -> Bool {
    tabletCount <= Self.fewTabletsMax
      || 4 * rowCount.load(ordering: .relaxed) >= tabletCount * executor.limits.queriedBatchRows
  }

  private func isLocked(_ table: TableID) -> Bool { transaction.catalog.pending[table]?.owner == transaction.id }

  /// As they are committed now, or as the transaction has made them. The statement's snapshot stays as it is.
  private func areEmpty(_ tables: [TableID]) async throws(SQLError) -> Bool {
    for id in tables {
      guard let table = transaction.catalog.tables[id] else { return false }
      do throws(SQLError) {
        guard try await ingester.isEmpty(table, deadline: executor.deadline) else { return false }
      } catch  where error.state == .serializationFailure {
        return false
      }
    }
    return true
  }

  /// Takes rows that satisfy the table's rules.
  /// - Parameter ordinals: their places in the input.
  package func add(_ rows: [Row], ordinals: some Sequence<Int>) async throws(SQLError) {
    // Other modules call this unspecialized.
    for (row, ordinal) in zip(rows, Array(ordinals.prefix(rows.count))) { try writer.add(row, ordinal: ordinal) }
    rowCount.add(rows.count, ordering: .relaxed)
    if try await writer.makeRoom() { return }
    hasEnded.store(true, ordering: .releasing)
    try await insert(into: table)
  }

  /// Whether it has run out of room to sort, and has written its rows the ordinary way. The caller writes the others so, too.
  package var isOver: Bool { hasEnded.load(ordering: .acquiring) }

  /// Writes the rows, with their index entries, and checks their foreign keys.
  /// - Parameter located: adds to an error where in the input its row is.
  package func finish(located: (SQLError, _ ordinal: Int) -> SQLError = { error, _ in error }) async throws(SQLError) {
    guard let (tables, tabletCount) = emptiedTables(), isWorth(tabletCount: tabletCount), try await areEmpty(tables)
    else { return try await insert(into: table) }
    let unlocked = tables.filter { !isLocked($0) }
    if !unlocked.isEmpty {
      guard await ingester.claim(unlocked) else { return try await insert(into: table) }
      for id in unlocked { try await lock(id == table.id ? table : try current(id)) }
      // A row may have come before the lock. Emptying the table would lose it.
      guard try await areEmpty(unlocked) else { return try await insert(into: try current(table.id)) }
    }
    _ = try await transaction.change(.truncate(tables), deadline: executor.deadline)
    let loaded = try current(table.id)
    if let duplicate = try await writer.ingestDistinct(into: loaded, by: ingester, deadline: executor.deadline) {
      let error = writer.codec.uniqueViolation(by: duplicate.row, writer.format)
      throw duplicate.ordinal.map { located(error, $0) } ?? error
    }
    for index in loaded.indexes { try await fill(index) }
    if !executor.settings.isReplica { for key in loaded.checkedKeys { try await check(key) } }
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
    try await writer.takeBack { rows throws(SQLError) in try await inserter.store(rows) }
  }

  private func fill(_ index: IndexDescriptor) async throws(SQLError) {
    transaction.beginStatement()
    let fill = try IndexFill(
      index.relation, of: table.id, in: transaction, by: ingester, limits: executor.limits, loop: permission.loop,
      deadline: executor.deadline)
    try await fill.run { entries throws(SQLError) in
      var error = fill.writer.codec.uniqueViolation(by: entries[0], fill.writer.format)
      (error.schema, error.table) = (table.schema, table.name)
      throw error
    }
  }

  // MARK: Foreign keys

  /// Values of a foreign key that are remembered as checked. With more of them the referenced table is locked, and not its rows.
  private static let checkedValuesMax = 100_000
  private static let checkedAtOnce = 4_000

  private func check(_ key: ForeignKey) async throws(SQLError) {
    transaction.beginStatement()
    let table = try current(table.id)
    var scan = WholeScan(of: table, positions: Set(key.columns), in: transaction, deadline: executor.deadline)
    var (checked, values): (Set<[UInt8]>, ByteWriter) = ([], ByteWriter())
    var rows: [Row] = []
    while try await scan.next({ row in
      guard key.applies(to: row, of: table) else { return }
      values.bytes.removeAll(keepingCapacity: true)
      for position in key.columns { values.write(row[position]) }
      if checked.insert(values.bytes).inserted { rows.append(row) }
    }) != nil {
      if checked.count > Self.checkedValuesMax {
        checked = []
        if !isLocked(key.referencedTable) { try await lock(try current(key.referencedTable)) }
      }
      for start in stride(from: 0, to: rows.count, by: Self.checkedAtOnce) {
        try await check(key, of: table, in: rows[start...].prefix(Self.checkedAtOnce))
      }
      rows = []
    }
  }

  private func check(_ key: ForeignKey, of table: TableDescriptor, in rows: ArraySlice<Row>) async throws(SQLError) {
    var keys = try ReferencedKeys(of: key, on: table, in: transaction.catalog)
    for row in rows { try keys.add(row) }
    guard let read = keys.read else { return }
    transaction.beginStatement()
    let batches =
      isLocked(key.referencedTable)
      ? try await transaction.read(read, locking: nil, deadline: executor.deadline)
      : try await transaction.readNewest(read, locking: ReferencedKeys.locking, deadline: executor.deadline)
    try keys.check(try await batches.all())
  }
}

extension TableDescriptor {
  /// With the layout of keys and rows that it will have when it is emptied: each partition gets a new storage then.
  fileprivate func emptied(in catalog: CatalogSnapshot) -> TableDescriptor {
    var table = self
    table.partitionStorages = PartitionStorages()
    for number in catalog.numbersWithStorage(catalog.partitions(of: self)) {
      table.partitionStorages[number] = PartitionStorage(StorageID(table: 0, index: UInt32(number)))
    }
    return table
  }
}
