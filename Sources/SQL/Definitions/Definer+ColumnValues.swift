import Binder
import CatalogChanges
import Executor
import Expressions
import KeyValueLayer
import Keys
import MVCC
import Operations
import Plan
import Schema
import SessionState
import Syntax
import Values

extension Definer {
  /// Gives columns their values in all rows. No index and no foreign key reads these columns yet.
  /// - Precondition: the transaction has locked the table.
  func fillColumns(of id: TableID, _ assignments: [Assignment], _ changes: SchemaChanges) async throws(SQLError) {
    let table = try await changes.hold(try changes.table(id))
    if try await changes.isEmpty(table) { return }
    // A routine may read or write the table.
    guard !assignments.contains(where: \.value.callsRoutine), var rewrite = await bulkRewrite(of: table, changes) else {
      let values = Dictionary(uniqueKeysWithValues: assignments.map { ($0.column, $0.value) })
      return try await changes.updateAll(
        of: id, assignments, executor.evaluation, atGateway: maker(of: values, in: table, changes))
    }
    rewrite.converted = Dictionary(uniqueKeysWithValues: assignments.map { ($0.column, $0.value) })
    try await rewrite.run()
  }

  /// The same for the column that was just added, where its default takes sequences or routines. Only the gateway has these.
  func fillByDefault(_ column: ColumnDescriptor, of id: TableID, _ changes: SchemaChanges) async throws(SQLError) {
    let context = bindingContext()
    context.authorize(defaultsOf: [column])
    try context.requirePrivileges()
    let table = try changes.table(id)
    let last = table.columns.count - 1
    // A routine may read or write the table.
    let callsRoutine = if case .expression(let value, _)? = column.insertedDefault { value.callsRoutine } else { false }
    // A copy draws for one call of `nextval` after the other, so the numbers of a row would not follow each other.
    guard !callsRoutine, ColumnSource(defaultOf: column).sequences.count == 1,
      var rewrite = await bulkRewrite(of: table, changes)
    else { return try await setToDefault(column.name, in: table, changes) }
    rewrite.completion = maker(of: [:], defaultOf: last, in: table, changes)
    try await rewrite.run()
  }

  /// `SET EXPRESSION`. Indexes and constraints may read the column, so an `UPDATE` computes it again.
  func setExpression(_ value: ExpressionSyntax, of name: String, in found: TableDescriptor, _ changes: SchemaChanges)
    async throws(SQLError)
  {
    let table = try await changes.hold(found)
    let position = try table.requirePosition(of: name)
    guard table.columns[position].isGenerated else {
      throw SQLError(
        .objectNotInPrerequisiteState, "column \"\(name)\" of relation \"\(table.name)\" is not a generated column")
    }
    // The update would change the referring rows, which PostgreSQL only checks.
    guard
      !changes.catalog.referencing(table.id).flatMap(\.foreignKeys).contains(where: {
        $0.referencedTable == table.id && $0.referencedColumns.contains(position)
      })
    else { throw .unsupported("SET EXPRESSION for a column that a foreign key refers to") }
    let generated = try DefaultBuilder(context: bindingContext()).generated(
      value, for: table.columns[position], of: table)
    try await changes.redefine(table.id) { $0.columns[position].defaultValue = generated }
    try await setToDefault(name, in: table, changes)
    // That update fires no triggers, so it runs no routine of a check, and may skip foreign keys.
    for check in table.checks where check.isValidated && check.expression.columnsUsed.contains(position) {
      try await requireAll(table.id, check, changes)
    }
    for key in table.foreignKeys where key.isValidated && key.columns.contains(position) {
      try await requireReferenced(by: key.name, of: table.id, in: key.scope, changes)
    }
  }

  private func setToDefault(_ column: String, in table: TableDescriptor, _ changes: SchemaChanges)
    async throws(SQLError)
  {
    let name =
      (changes.catalog.hasChildren(table.id) ? "ONLY " : "")
      + "\(Deparser.quoted(table.schema)).\(Deparser.quoted(table.name))"
    try await changes.rewritingInPlace(table.id) { () throws(SQLError) in
      try await session.runPart("UPDATE \(name) SET \(Deparser.quoted(column)) = DEFAULT")
    }
  }

  /// Gives rows new values in some columns at the gateway, where the session runs the routines.
  /// - Parameter defaulted: the position of a column that gets its default.
  func maker(
    of values: [Int: Expression], defaultOf defaulted: Int? = nil, in table: TableDescriptor, _ changes: SchemaChanges
  ) -> RowConversion {
    let sources = table.columns.enumerated().map {
      $0 == defaulted ? ColumnSource(defaultOf: $1) : .value(values[$0] ?? .column($0, $1.type))
    }
    var executor = executor
    executor.transaction = changes.transaction
    return { [executor] rows throws(SQLError) in
      try await RowMaker(table: table, executor: executor).rows(from: rows, sources)
    }
  }

  /// - Returns: nil where the rows have to be updated in place.
  private func bulkRewrite(of table: TableDescriptor, _ changes: SchemaChanges) async
    -> TableRewrite?
  {
    guard let copy = changes.bulkCopy(of: table), await !hasSnapshotWriters(besides: changes.transaction?.id) else {
      return nil
    }
    return TableRewrite(
      changes: changes, evaluation: executor.evaluation, table: table, hidden: [], replacement: copy, isMove: true)
  }

  /// Such a transaction could neither insert into a copy nor refer to its rows, as all of them are newer than its snapshot.
  private func hasSnapshotWriters(besides own: TransactionID?) async -> Bool {
    await dataPlane.openTransactions().contains { $0.id != own && $0.isolation > .readCommitted && !$0.isReadOnly }
  }
}

extension SchemaChanges {
  /// A copy builds all indexes again, and an `UPDATE` touches none. With more of them, or an inverted one, the `UPDATE` ends sooner.
  private static let copiedIndexesMax = 2

  /// An empty table that can be filled in bulk, and then stand for this one with all its indexes and splits.
  fileprivate func bulkCopy(of table: TableDescriptor) -> NewTable? {
    let relations = [table] + table.indexes.compactMap { catalog.tables[$0.relation] }
    guard ingester != nil, transaction?.hasSnapshot == false,
      table.indexes.count <= Self.copiedIndexesMax, table.indexes.allSatisfy({ $0.method?.isInverted != true }),
      table.indexes.allSatisfy({ $0.state == .ready && !$0.deferral.isDeferrable }),
      // A new table under a placement rule would have the catalog erase its history.
      relations.allSatisfy({ $0.tablespace == TablespaceDescriptor.clusterID && catalog.sharding(like: $0) != nil })
    else { return nil }
    return catalog.sharding(like: table).map { table.emptyCopy(in: table.tablespace, $0, catalog) }
  }

  fileprivate func rewritingInPlace(_ id: TableID, _ update: () async throws(SQLError) -> Void) async throws(SQLError) {
    activity.begin(WorkProgress(.createIndex, table: id))
    defer { activity.begin(nil) }
    activity.advance { $0.phase = .scanning }
    // The rows may break a rule that is NOT VALID. The new values of the last column must not.
    let before = try table(id)
    let exempt = before.columns.indices.dropLast().filter { position in
      before.columns[position].domain?.rules.contains { $0.check?.isValidated == false } ?? false
    }
    if exempt.isEmpty, before.checks.allSatisfy(\.isValidated) { return try await update() }
    try await redefine(id) { table in
      for place in table.checks.indices where !table.checks[place].isValidated {
        table.checks[place].expression = .constant(.bool(true), .boolean)
      }
      for position in exempt { table.columns[position].domain?.rules = [] }
    }
    try await update()
    try await redefine(id) { table in
      table.checks = before.checks
      for position in exempt { table.columns[position].domain = before.columns[position].domain }
    }
  }

  fileprivate func updateAll(
    of id: TableID, _ assignments: [Assignment], _ evaluation: EvaluationContext, atGateway convert: RowConversion
  )
    async throws(SQLError)
  {
    guard let transaction else { throw SQLError(.internalError, "rows are written anew without a transaction") }
    try await rewritingInPlace(id) { () throws(SQLError) in
      let table = try self.table(id)
      transaction.beginStatement(reading: nil)
      var mutation = TableMutation(
        table: id, schemaVersion: table.version,
        mutation: .update(.ranges([table.wholeRange]), filter: nil, assignments),
        returning: nil)
      if table.hasStableChecks { mutation.session = evaluation.session }
      guard mutation.needsCatalog || assignments.contains(where: \.value.callsRoutine) else {
        _ = try await transaction.write(mutation, deadline: deadline)
        return
      }
      // No tablet has the catalog. The change keeps other writers away from the table, so the rows need no locks.
      let keyValues = KeyValueTransaction(transaction, deadline: deadline)
      let rows = try await keyValues.scan(table.wholeRange, of: table, through: keyValues.mark())
      while let old = try await rows.next() {
        var batch = WriteBatch()
        let mark = transaction.mark()
        let new = try await convert(old)
        if transaction.hasWritten(to: id, since: mark) {
          throw .unsupported("a function in USING that writes to its own table")
        }
        batch.put(new, into: table)
        try await keyValues.write(batch)
      }
    }
  }
}

/// Makes the rows that a table is to have from those that it has.
typealias RowConversion = @Sendable ([Row]) async throws(SQLError) -> [Row]
