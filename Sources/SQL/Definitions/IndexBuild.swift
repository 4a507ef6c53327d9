import CatalogChanges
import Executor
import Expressions
import KeyValueLayer
import Keys
import MVCC
import Operations
import Runtime
import Schema
import SessionRegistry
import SessionState
import Values

/// The building of an index while others read and write the table.
///
/// ```
/// deleteOnly ─▶ writeOnly ─▶ (entries of the rows that are there) ─▶ ready
/// ```
///
/// Each step first waits for the table's open writers, and reaches every live node before the next one. So at any time two
/// neighbouring states are in use at most. A row written under `writeOnly` has its entry; every other one is met by the scan, which begins after
/// that. If anything fails before the end, the index goes away again; where this node stops, the catalog's leader sees to that.
///
/// The entries of the scan are sorted and ingested ("Building an index" on the module's page).
///
/// In a transaction others wait with writing to the table, so the index is ready at once, for the transaction alone. An index
/// of an empty table is ready at once for all, where the data plane can prove that it needs no entries.
struct IndexBuild {
  let changes: SchemaChanges

  private var queryLoop: any Loop { changes.queryLoop }
  private var activity: SessionActivity { changes.activity }

  /// - Returns: whether it was made; not, where the name is taken and `ifNotExists` says that this is fine.
  /// - Throws: 23505 where the rows have duplicates.
  func run(_ new: NewIndex, on table: TableDescriptor, ifNotExists: Bool) async throws(SQLError) -> Bool {
    activity.begin(WorkProgress(changes.transaction == nil ? .createIndexBesideWriters : .createIndex, table: table.id))
    defer { activity.begin(nil) }
    var new = new.colocated(with: table) ?? new
    if case .range(let splits) = new.sharding, splits.isEmpty {
      do throws(SQLError) {
        new.sharding = .range(
          splits: try await queryLoop.compute { [new] () throws(SQLError) in try await sampledSplits(new, table) })
      } catch  where error.state == .serializationFailure && changes.transaction == nil {
        // Another statement has just changed the table. The index begins in one tablet, and splits as it grows.
      }
    }
    if case .done(let skipped) = try await changes.change(
      .createIndex(new, on: table.id, ifNotExists: ifNotExists)), !skipped.isEmpty
    {
      return false
    }
    guard let made = changes.catalog.tables[table.id]?.index(named: new.name) else {
      throw SQLError(.undefinedObject, "index \"\(new.name)\" was dropped by another statement")
    }
    // That of an empty table is ready at once. Another statement may be dropping it by now, also to build it again.
    if changes.transaction == nil, made.state == .ready || made.state == .dropping { return true }
    let relation = made.relation
    activity.advance { $0.index = relation }
    changes.dataPlane.works(on: relation, true)
    defer { changes.dataPlane.works(on: relation, false) }
    if changes.transaction != nil {
      // Everybody else can read it from the commit on.
      if made.state != .ready { try await setState(.ready, relation, of: table.id, readableFrom: .max) }
      try await fill(relation, of: table.id)
      try await validate(made, of: table.id)
      return true
    }
    do throws(SQLError) {
      if made.nearest != nil { try await trainBesideWriters(made, of: table.id) }
      try await setState(.writeOnly, relation, of: table.id, readableFrom: .zero)
      // This step waits for the transactions that have written under `deleteOnly`, and refuses them from then on. Its time, which no
      // reader minds yet, tells it from other changes that only raise the table's version.
      try await setState(.writeOnly, relation, of: table.id, readableFrom: HybridTime(rawValue: 1))
      try await fill(relation, of: table.id)
      try await validate(made, of: table.id)
      activity.advance { $0.phase = .finishing }
      // A transaction that would begin now: every entry was committed before it.
      let next = changes.dataPlane.begin(TransactionOptions(isReadOnly: true))
      let readableFrom = next.id.start
      await next.rollback()
      try await setState(.ready, relation, of: table.id, readableFrom: readableFrom)
    } catch {
      throw await changes.takeBack(.dropIndex(relation: relation), of: table.id, after: error)
    }
    return true
  }

  /// Finds the conflicts between rows whose entries have different keys.
  private func validate(_ index: IndexDescriptor, of table: TableID) async throws(SQLError) {
    if index.isExclusion { try await changes.validateExclusion(index.relation, of: table) }
    if index.isGlobal { try await GlobalKeyValidation(changes: changes).run(index.relation, of: table) }
  }

  private func setState(
    _ state: IndexState, _ relation: TableID, of table: TableID, readableFrom: HybridTime
  ) async throws(SQLError) {
    try await changes.change(
      .alterTable(table, .setIndexState(relation: relation, state, readableFrom: readableFrom)))
  }

  // MARK: - Models

  /// Writes them while the index takes no entries. Without its model a partition is slower, and no less right.
  private func trainBesideWriters(_ index: IndexDescriptor, of table: TableID) async throws(SQLError) {
    let reader = changes.dataPlane.begin(
      TransactionOptions(isolation: .repeatableRead, isReadOnly: true, processID: changes.options.processID))
    var failure: SQLError?
    do throws(SQLError) {
      try await reader.takeSnapshot(for: .transaction)
      try await train(index, of: table, in: reader) { mutation throws(SQLError) in
        let writer = changes.dataPlane.begin(TransactionOptions())
        do throws(SQLError) {
          _ = try await writer.write(mutation, deadline: changes.deadline)
          try await writer.commit(deadline: changes.deadline)
        } catch {
          await writer.rollback()
          throw error
        }
      }
    } catch {
      // Another statement has changed the table. A write that fails so has not happened.
      if error.state != .serializationFailure { failure = error }
    }
    await reader.rollback()
    if let failure { throw failure }
  }

  private func train(
    _ index: IndexDescriptor, of id: TableID, partition: Int16? = nil, in transaction: any Transaction,
    write: @escaping @Sendable (TableMutation) async throws(SQLError) -> Void
  ) async throws(SQLError) {
    let (table, relation) = (try changes.table(id), try changes.table(index.relation))
    let training = IndexTraining(index, of: table, in: transaction, limits: changes.limits, deadline: changes.deadline)
    try await queryLoop.compute { () throws(SQLError) in
      _ = try await training.run(partition: partition) { entries throws(SQLError) in
        try await write(
          TableMutation(
            table: relation.id, schemaVersion: relation.version, mutation: .insert(rows: entries, onConflict: .fail),
            returning: nil))
      }
    }
  }

  // MARK: - Entries of the rows that are there

  /// - Parameter partition: in a transaction, the number of the only one whose rows lack their entries.
  func fill(_ relation: TableID, of table: TableID, partition: Int16? = nil) async throws(SQLError) {
    let changes = self.changes
    activity.advance { $0.phase = .scanning }
    if let transaction = changes.transaction, let ingester = changes.ingester {
      transaction.beginStatement(reading: nil)
      return try await ingest(relation, of: table, partition: partition, in: transaction, by: ingester) {
        entries throws(SQLError) in
        throw Self.duplicate(entries[0], in: try changes.table(relation), of: try changes.table(table), changes.catalog)
      }
    }
    try await changes.transaction?.confirm(.snapshot(of: table, asksTablets: true), deadline: changes.deadline)
    if let transaction = changes.transaction, let index = try changes.table(table).index(relation: relation),
      index.nearest != nil
    {
      try await train(index, of: table, partition: partition, in: transaction) { mutation throws(SQLError) in
        _ = try await transaction.write(mutation, deadline: changes.deadline)
      }
    }
    if changes.transaction == nil, try await IndexShares(build: self, table: table, relation: relation).fill() {
      return
    }
    activity.advance { ($0.phase, $0.rowsRead) = (.scanning, 0) }
    let scope = partition.map { PartitionScope(numbers: [$0]) }
    try await changes.scan(table, scope: scope, finished: { count, _ in activity.read(count) }, adding(to: relation))
  }

  private func adding(to relation: TableID) -> LockedBatches.Body {
    { (rows, table, transaction) throws(SQLError) in
      guard let index = table.index(relation: relation), let target = changes.catalog.tables[relation] else {
        throw SQLError(.undefinedObject, "the index was dropped by another statement")
      }
      var budget = CostBudget()
      budget.charge([index])
      try await queryLoop.compute(unless: budget.holds) { () throws(SQLError) in
        try await Self.add(rows, to: index, target, of: table, transaction, changes)
      }
    }
  }

  private func ingest(
    _ relation: TableID, of table: TableID, partition: Int16? = nil, within ranges: [KeyRange] = [.everything],
    in transaction: any Transaction, by ingester: any Ingester,
    rejected: @escaping @Sendable ([Row]) async throws(SQLError) -> Void
  ) async throws(SQLError) {
    var fill = try IndexFill(
      relation, of: table, in: transaction, by: ingester, limits: changes.limits, loop: changes.loop,
      deadline: changes.deadline)
    fill.scanned = { count in activity.read(count) }
    fill.writer.sent = activity.wrote
    fill.writer.isInterleaved = ranges != [.everything]
    try await queryLoop.compute { [fill] () throws(SQLError) in
      try await fill.run(partition: partition, within: ranges, rejected: rejected)
    }
  }

  /// Ingests the entries that some rows have in a snapshot. The rows of those that are rejected are locked, and looked at again.
  /// - Returns: false where all rows have to be looked at so. The entries that it has written are right.
  func ingestBesideWriters(
    _ relation: TableID, of id: TableID, within ranges: [KeyRange]
  ) async throws(SQLError) -> Bool {
    let add = adding(to: relation)
    let reader = changes.dataPlane.begin(
      TransactionOptions(isolation: .repeatableRead, isReadOnly: true, processID: changes.options.processID))
    var result = Result<Bool, SQLError>.success(false)
    do throws(SQLError) {
      if let ingester = changes.dataPlane.ingester(for: reader), let table = changes.catalog.tables[id],
        let owner = table.index(relation: relation)?.layout(of: table).primaryKeyPositions
      {
        try await reader.takeSnapshot(for: .transaction)
        let scan = changes.lockedScan(of: id)
        try await ingest(relation, of: id, within: ranges, in: reader, by: ingester) { entries throws(SQLError) in
          let keys = try entries.map { entry throws(SQLError) in try table.documentKey(keyValues: Array(entry[owner])) }
          try await scan.run(keys: keys, add)
        }
        // Another statement may have copied the rows to other keys.
        result = .success(changes.catalog.tables[id]?.storage == table.storage)
      }
    } catch {
      if !error.isWorthAnotherAttempt, ![.undefinedTable, "72000"].contains(error.state) { result = .failure(error) }
    }
    await reader.rollback()
    return try result.get()
  }

  /// Adds the entries that are not there yet: rows that changed since `writeOnly` have theirs.
  private static func add(
    _ rows: [Row], to index: IndexDescriptor, _ target: TableDescriptor, of table: TableDescriptor,
    _ transaction: any Transaction, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let maker = IndexEntries(of: index, on: table)
    var models = IndexModels()
    if maker.hasModels {
      models = try await KeyValueTransaction(transaction, deadline: changes.deadline).models(of: maker, for: rows)
    }
    var entries: [Row] = []
    for row in rows { entries += try maker.entries(for: row, by: models) }
    if entries.isEmpty { return }
    let inserted = try await BulkRows(of: target, in: transaction, deadline: changes.deadline)
      .insert(entries, skipsPresent: true, isFinal: changes.isFinal)
    guard index.isUnique, inserted < entries.count else { return }
    try await requireOwn(entries, index, target, of: table, transaction, changes.deadline)
  }

  /// - Throws: 23505 where the entry of a row belongs to another row.
  private static func requireOwn(
    _ entries: [Row], _ index: IndexDescriptor, _ target: TableDescriptor, of table: TableDescriptor,
    _ transaction: any Transaction, _ deadline: Deadline?
  ) async throws(SQLError) {
    let layout = index.layout(of: table)
    var owners: [[UInt8]: [UInt8]] = [:]
    var keys: [[UInt8]] = []
    func owner(_ entry: Row) throws(SQLError) -> [UInt8] {
      try table.documentKey(keyValues: Array(entry[layout.primaryKeyPositions]))
    }
    for entry in entries {
      let key = try target.documentKey(for: entry)
      let own = try owner(entry)
      if let other = owners[key], other != own { throw duplicate(entry, in: target, of: table, transaction.catalog) }
      owners[key] = own
      keys.append(key)
    }
    let projection = target.columns.enumerated().map { Expression.column($0.offset, $0.element.type) }
    // What stood in the way may have been committed after the batch's own snapshot.
    transaction.beginStatement(reading: nil)
    let batches = try await transaction.read(
      TableRead(
        table: target.id, schemaVersion: target.version, selection: .points(keys.sorted(by: KeyRange.isLess)),
        pipeline: RowPipeline(filter: nil, output: .rows(projection: projection, limit: nil)), isOrdered: false),
      seeing: .snapshot, locking: nil, deadline: deadline)
    while let stored = try await batches.next() {
      for entry in stored {
        let key = try target.documentKey(for: entry)
        if let own = owners[key], try owner(entry) != own {
          throw duplicate(entry, in: target, of: table, transaction.catalog)
        }
      }
    }
  }

  static func duplicate(
    _ entry: Row, in target: TableDescriptor, of table: TableDescriptor, _ catalog: CatalogSnapshot
  ) -> SQLError {
    let settings = catalog.labeling()
    let shown = target.keyPositions.filter { !target.columns[$0].isHidden }
    let names = shown.map { target.columns[$0].name }
    let values = shown.map { position in
      entry[position].isNull
        ? "null" : TextFormat.text(entry[position], as: target.columns[position].type, settings: settings)
    }
    var error = SQLError(
      .uniqueViolation, "could not create unique index \"\(target.name)\"",
      detail: "Key (\(names.joined(separator: ", ")))=(\(values.joined(separator: ", "))) is duplicated.")
    (error.schema, error.table, error.constraint) = (table.schema, table.name, target.name)
    return error
  }

  // MARK: - Where the index splits

  private static let sampledRowsOfTablet = 1_000
  private static let sampledRowsMin = 300

  /// Where an index in key order is to split, so that it has as many tablets as the table: between rows that are there,
  /// some of each tablet. Of few rows nothing can be learned.
  private func sampledSplits(_ new: NewIndex, _ table: TableDescriptor) async throws(SQLError) -> [[UInt8]] {
    let parts = changes.catalog.parts(of: table)
    // The terms of an index with a model are not known yet.
    guard parts.count > 1, table.partitioning == nil, new.descriptor(relation: TableID(0), state: .ready).nearest == nil
    else { return [] }
    let relation = new.relation(TableID(0), of: table, storage: table.storage)
    let projection = table.columns.enumerated().map { Expression.column($0.offset, $0.element.type) }
    let maker = IndexEntries(of: new.descriptor(relation: TableID(0), state: .ready), on: table)
    var keys: [[UInt8]] = []
    for part in parts {
      let read = TableRead(
        table: table.id, schemaVersion: table.version,
        selection: .ranges([part.range]),
        pipeline: RowPipeline(
          filter: new.predicate?.expression,
          output: .rows(projection: projection, limit: Self.sampledRowsOfTablet)), isOrdered: false)
      let batches = try await changes.read(read)
      while let rows = try await batches.next() {
        for row in rows {
          let entries = try maker.entries(for: row)
          if entries.isEmpty { continue }
          let entry = entries[keys.count % entries.count]
          var key = relation.storage.keyPrefix
          try relation.appendKey(Array(entry.prefix(maker.index.isInverted ? 1 : new.keys.count)), to: &key)
          keys.append(key)
        }
      }
    }
    guard keys.count >= Self.sampledRowsMin else { return [] }
    keys.sort(by: KeyRange.isLess)
    let choice = BoundChoice(for: relation, in: changes.catalog)
    var splits: [[UInt8]] = []
    for part in 1..<parts.count {
      guard let split = choice.bound(at: keys.count * part / parts.count, of: keys, share: keys.count / parts.count),
        KeyRange.isLess(splits.last ?? keys[0], split)
      else { continue }
      splits.append(split)
    }
    return splits.map { Array($0.dropFirst(PrimaryKey.storageIDSize)) }
  }
}

extension SessionActivity {
  /// An index build has read more rows.
  func read(_ count: Int) { advance { ($0.phase, $0.rowsRead) = (.scanning, $0.rowsRead + count) } }

  /// It has written more entries.
  func wrote(_ count: Int) { advance { ($0.phase, $0.rowsWritten) = (.loading, $0.rowsWritten + count) } }
}
