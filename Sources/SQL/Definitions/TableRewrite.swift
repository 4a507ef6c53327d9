import CatalogChanges
import Executor
import Expressions
import Keys
import MVCC
import Operations
import Runtime
import Schema
import SessionState
import Values

/// A table's rows on their way into a replacement with another key, place or values, as part of a transaction.
///
/// Others wait with writing from the first change of the table on, so no write can slip in behind the rows that were copied; and all
/// of it is undone with the transaction, also where this node stops. The replacement is a table like any other until the catalog
/// puts it in place in one step.
struct TableRewrite {
  let changes: SchemaChanges
  /// What the replacement's checks see.
  let evaluation: EvaluationContext
  let table: TableDescriptor
  /// Positions of the columns that go away.
  let hidden: [Int]
  let replacement: NewTable
  /// Whether the table stays as it is, indexes included, and only lies elsewhere.
  var isMove = false
  /// New values of columns, by their positions, over the old row.
  var converted: [Int: Expression] = [:]
  /// Computes these where one calls a routine.
  var conversion: RowConversion?
  /// Makes the values of a last column that the table has not.
  var rowID: (@Sendable () -> Datum)?
  /// Those that the replacement gets, in the order of their numbers.
  var partitions: [TableDescriptor] = []
  /// Fills the last columns, as from a sequence. It gets the rows in key order.
  var completion: (@Sendable ([Row]) async throws(SQLError) -> [Row])?
  /// Batches that are being written while the next one is read.
  private static let writingMax = 3

  func run() async throws(SQLError) {
    changes.activity.begin(WorkProgress(.createIndex, table: table.id))
    defer { changes.activity.begin(nil) }
    try await changes.change(.createTable(replacement, ifNotExists: false))
    for var object in partitions {
      guard let made = found else { throw .rewriteLost(table.name) }
      object.partition?.table = made.id
      try await changes.change(.createObject(object))
    }
    try await changes.change(.freeze(table.id, expectedVersion: table.version, isFrozen: true))
    guard let frozen = changes.catalog.tables[table.id], let target = found else {
      throw .rewriteLost(table.name)
    }
    try await changes.requireSnapshot(of: frozen)
    changes.activity.advance { $0.phase = .scanning }
    try await copyRows(of: frozen, to: target)
    try await changes.change(
      isMove
        ? .moveStorage(of: table.id, expectedVersion: frozen.version, to: target.id)
        : .replaceStorage(of: table.id, expectedVersion: frozen.version, by: target.id))
  }

  private var found: TableDescriptor? {
    changes.catalog.table(schema: replacement.name.schema, name: replacement.name.name)
  }

  /// Over an old row.
  private var newValues: [Expression] {
    table.columns.indices.filter { !hidden.contains($0) }.map { converted[$0] ?? .column($0, table.columns[$0].type) }
  }

  /// Whether the tablets send the old rows, as they lack the catalog that a conversion needs.
  private var convertsHere: Bool { conversion != nil || converted.values.contains(where: \.needsCatalog) }

  private func copyRows(of table: TableDescriptor, to target: TableDescriptor) async throws(SQLError) {
    let projection = convertsHere ? table.columns.enumerated().map { Expression.column($0, $1.type) } : newValues
    var read = TableRead(
      table: table.id, schemaVersion: table.version, selection: .ranges([table.wholeRange]),
      pipeline: RowPipeline(filter: nil, output: .rows(projection: projection, limit: nil)),
      isOrdered: completion != nil)
    if let ingester = changes.ingester {
      read.wantsColumns = converted.isEmpty && completion == nil
      let rows = try await changes.read(read)
      try await changes.queryLoop.compute { () throws(SQLError) in
        try await ingest(rows, of: projection.map(\.type.kind), into: target, by: ingester)
      }
      for index in target.indexes {
        changes.activity.advance { ($0.index, $0.rowsRead, $0.rowsWritten) = (index.relation, 0, 0) }
        try await IndexBuild(changes: changes).fill(index.relation, of: target.id)
      }
      return
    }
    let rows = try await changes.read(read)
    let result = await withTaskGroup(of: Result<Void, SQLError>.self) { group -> Result<Void, SQLError> in
      do throws(SQLError) {
        var (copied, writing) = (0, 0)
        while let batch = try await rows.next() {
          copied += batch.count
          try requireFew(copied)
          let made = try await made(of: batch, for: target)
          if writing == Self.writingMax {
            try await group.next()?.get()
            writing -= 1
          }
          writing += 1
          group.addTask { await self.inserted(made, into: target) }
        }
        while let written = await group.next() { try written.get() }
        return .success(())
      } catch {
        // Nothing may be under way any more when the transaction is rolled back.
        await group.waitForAll()
        return .failure(error)
      }
    }
    try result.get()
  }

  private func ingest(
    _ rows: any RowBatches, of types: [TypeKind], into target: TableDescriptor, by ingester: any Ingester
  ) async throws(SQLError) {
    changes.limits.spillSpace?.sources?.add(table.allKeys, in: changes.catalog)
    let writer = BulkWriter(for: target, in: changes.catalog, limits: changes.limits, loop: changes.loop)
    let rules = RowRules(withoutRulesOfKeptValues(target))
    writer.sent = changes.activity.wrote
    func ingest() async throws(SQLError) {
      guard
        let duplicate = try await writer.ingestDistinct(into: target, by: ingester, deadline: changes.deadline)
      else { return }
      throw named(writer.codec.uniqueViolation(by: duplicate.row, writer.format), target)
    }
    while let block = try await rows.nextBlock() {
      try await Pace.yieldIfDue()
      for row in try await made(of: block.rows(types: types), for: target) {
        try rules.check(row, evaluation)
        try writer.add(row)
      }
      changes.activity.read(block.count)
      if try await !writer.makeRoom() { try await ingest() }
    }
    try await ingest()
  }

  /// A value that is only copied may break a rule that is NOT VALID, and keeps all others.
  private func withoutRulesOfKeptValues(_ target: TableDescriptor) -> TableDescriptor {
    var target = target
    target.checks = []
    for position in target.columns.indices.dropLast(completion == nil ? 0 : 1) where converted[position] == nil {
      target.columns[position].domain = nil
    }
    return target
  }

  /// - Throws: 54000 where the table has more rows than are rewritten.
  private func requireFew(_ count: Int) throws(SQLError) {
    guard count > changes.limits.rewriteRowsMax else { return }
    throw SQLError(
      .programLimitExceeded,
      "table \"\(table.name)\" has more than \(changes.limits.rewriteRowsMax) rows, too many to rewrite",
      hint: changes.transaction?.options.isolation == .readCommitted
        ? "Create a table as it is to be, and copy the rows in parts with INSERT … SELECT … WHERE."
        : "Run the statement at READ COMMITTED.")
  }

  /// The rows as the replacement has them.
  private func made(of rows: [Row], for target: TableDescriptor) async throws(SQLError) -> [Row] {
    var rows = rows
    if let conversion {
      rows = try await conversion(rows)
    } else if convertsHere {
      let values = newValues.map { CompiledExpression($0) }
      let context = evaluation.stopping { Task.isCancelled }
      rows = try rows.map { row throws(SQLError) in
        try values.map { value throws(SQLError) in try value.evaluate(row, context) }
      }
    }
    if let completion { rows = try await completion(rows) }
    if let rowID { for index in rows.indices { rows[index].append(rowID()) } }
    for row in rows { try checkKey(row, target) }
    return rows
  }

  private func inserted(_ rows: [Row], into target: TableDescriptor) async -> Result<Void, SQLError> {
    do throws(SQLError) {
      try await insert(rows, into: target)
      return .success(())
    } catch {
      return .failure(error)
    }
  }

  private func insert(_ rows: [Row], into target: TableDescriptor) async throws(SQLError) {
    guard let transaction = changes.transaction else {
      throw SQLError(.internalError, "a table is rewritten outside of a transaction")
    }
    do throws(SQLError) {
      _ = try await BulkRows(of: target, in: transaction, deadline: changes.deadline)
        .insert(rows, in: evaluation.session, isFinal: changes.isFinal)
    } catch {
      throw named(error, target)
    }
  }

  private func checkKey(_ row: Row, _ target: TableDescriptor) throws(SQLError) {
    for position in target.keyPositions where row[position].isNull {
      let name = target.columns[position].name
      var error = SQLError(
        .notNullViolation, "column \"\(name)\" of relation \"\(table.name)\" contains null values")
      (error.schema, error.table, error.column) = (table.schema, table.name, name)
      throw error
    }
  }

  /// The failure of an insert, as that of the table's new key.
  private func named(_ error: SQLError, _ target: TableDescriptor) -> SQLError {
    guard error.state == .uniqueViolation else { return error }
    var duplicate = SQLError(
      .uniqueViolation, "could not create unique index \"\(target.primaryKey.constraintName)\"",
      detail: error.detail?.replacing("already exists.", with: "is duplicated."))
    (duplicate.schema, duplicate.table) = (table.schema, table.name)
    duplicate.constraint = target.primaryKey.constraintName
    return duplicate
  }
}

extension SQLError {
  /// The catalog's leader has changed, and the transaction that copies a table is lost.
  static func rewriteLost(_ table: String) -> SQLError {
    SQLError(
      .serializationFailure, "could not go on with the change of table \"\(table)\"", detail: "Nothing was changed.",
      hint: "Run the statement again.")
  }
}
