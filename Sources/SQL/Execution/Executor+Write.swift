import Expressions
import Keys
import Mutants
import Schema
import Values

/// What a write did.
struct WriteOutcome {
  var affectedCount: Int
  var returned: [Row]
}

extension Executor {
  /// Carries out an INSERT, UPDATE or DELETE.
  func change(_ body: StatementPlan.Body, random: () -> UInt64) async throws(SQLError) -> WriteOutcome {
    switch body {
    case .insert(let plan): try await insert(plan, random: random)
    case .update(let plan): try await update(plan)
    case .delete(let plan): try await delete(plan)
    case .joinedWrite(let plan): try await write(plan)
    case .select, .explain, .utility, .routine: throw SQLError(.internalError, "a statement that changes no rows")
    }
  }

  func update(_ bound: UpdatePlan) async throws(SQLError) -> WriteOutcome {
    var plan = bound
    if !plan.subqueries.isEmpty {
      let results = try await results(of: plan.subqueries)
      if let joined = plan.joined, results.contains(where: { $0 == nil }) { return try await write(joined) }
      plan.assignments = plan.assignments.map { Assignment(column: $0.column, value: $0.value.putting(results)) }
      (plan.rows, plan.filter) = try settled(plan.rows, plan.filter, of: plan.table, results)
    }
    guard let selection = try await selection(of: plan.rows, in: plan.table) else {
      return WriteOutcome(affectedCount: 0, returned: [])
    }
    let filter = plan.filter?.foldConstants(evaluation)
    if filter?.isNeverTrue ?? false { return WriteOutcome(affectedCount: 0, returned: []) }
    let mutation = Mutation.update(
      selection, filter: filter, folded(plan.assignments))
    return try await mutate(mutation, of: plan.table, returning: plan.returning, hasFoundKeys: plan.rows.isFound)
  }

  func delete(_ bound: DeletePlan) async throws(SQLError) -> WriteOutcome {
    var plan = bound
    if !plan.subqueries.isEmpty {
      let results = try await results(of: plan.subqueries)
      if let joined = plan.joined, results.contains(where: { $0 == nil }) { return try await write(joined) }
      (plan.rows, plan.filter) = try settled(plan.rows, plan.filter, of: plan.table, results)
    }
    guard let selection = try await selection(of: plan.rows, in: plan.table) else {
      return WriteOutcome(affectedCount: 0, returned: [])
    }
    let filter = plan.filter?.foldConstants(evaluation)
    if filter?.isNeverTrue ?? false { return WriteOutcome(affectedCount: 0, returned: []) }
    let mutation = Mutation.delete(selection, filter: filter)
    return try await mutate(mutation, of: plan.table, returning: plan.returning, hasFoundKeys: plan.rows.isFound)
  }

  /// The choice of rows once the values of the subqueries in its condition are known.
  private func settled(
    _ rows: RowChoice, _ filter: Expression?, of table: TableDescriptor, _ results: [Expression?]
  ) throws(SQLError) -> (RowChoice, Expression?) {
    guard !results.contains(where: { $0 == nil }) else {
      throw SQLError(
        .programLimitExceeded, "a subquery of UPDATE or DELETE yields more than \(Self.listedMax) rows",
        hint: "Change the rows in several statements.")
    }
    guard let filter, filter.columnsUsed.contains(where: { $0 >= SubqueryPlan.valueBase }) else {
      return (rows, filter)
    }
    return RowChoice.choice(of: table, filter.putting(results), in: catalog)
  }

  private func selection(of rows: RowChoice, in table: TableDescriptor) async throws(SQLError) -> KeySelection? {
    switch rows {
    case .keys(let keys): try keys.selection(in: table, evaluation, isSearch: true)
    case .index(let path): try await keys(of: path)
    }
  }

  private func folded(_ assignments: [Assignment]) -> [Assignment] {
    assignments.map { Assignment(column: $0.column, value: $0.value.foldConstants(evaluation)) }
  }

  private func mutate(
    _ mutation: Mutation, of table: TableDescriptor, returning: [Expression]?, hasFoundKeys: Bool = false
  ) async throws(SQLError) -> WriteOutcome {
    var mutation = TableMutation(
      table: table.id, schemaVersion: table.version, mutation: mutation,
      returning: returning?.map { $0.foldConstants(evaluation) })
    mutation.hasFoundKeys = hasFoundKeys
    let result = try await mutate(mutation)
    return WriteOutcome(affectedCount: result.affectedCount, returned: result.returned)
  }

  // MARK: - INSERT

  func insert(_ bound: InsertPlan, random: () -> UInt64) async throws(SQLError) -> WriteOutcome {
    var plan = bound
    if !plan.subqueries.isEmpty { plan.put(try await results(of: plan.subqueries)) }
    let maker = RowMaker(table: plan.table, executor: self)
    switch plan.source {
    case .values(let sources):
      let rows = try await maker.rows(sources, random: random)
      return try await insert(rows, plan)
    case .query(let query, let sources): return try await insert(query, sources, plan, random: random)
    }
  }

  func insert(_ rows: [Row], _ plan: InsertPlan) async throws(SQLError) -> WriteOutcome {
    let onConflict = plan.onConflict.mapped { $0.foldConstants(evaluation) }
    // What a subquery says of a row is known to the gateway only.
    let asksSubquery = onConflict.columnsUsed.contains { $0 >= SubqueryPlan.valueBase }
    if !plan.arbiter.indexes.isEmpty || asksSubquery { return try await insert(rows, plan, onConflict) }
    return try await mutate(.insert(rows: rows, onConflict: onConflict), of: plan.table, returning: plan.returning)
  }
}

extension RowChoice {
  /// Whether an index says which rows.
  fileprivate var isFound: Bool { if case .index = self { true } else { false } }
}

extension InsertPlan {
  /// Writes what is known of its subqueries into its expressions.
  fileprivate mutating func put(_ results: [Expression?]) {
    if case .values(let rows) = source { source = .values(rows.map { $0.map { $0.putting(results) } }) }
    onConflict = onConflict.mapped { $0.putting(results) }
    subqueries = subqueries.putting(results)
  }
}

extension ColumnSource {
  fileprivate func putting(_ results: [Expression?]) -> ColumnSource {
    if case .value(let expression) = self { .value(expression.putting(results)) } else { self }
  }
}

/// Makes whole rows of a table: values, defaults, sequences, and the checks that need no other row.
struct RowMaker {
  let table: TableDescriptor
  let executor: Executor
  private let rowIDs = RowIDs()

  init(table: TableDescriptor, executor: Executor) {
    self.table = table
    self.executor = executor
  }

  /// Rows of VALUES.
  func rows(_ sources: [[ColumnSource]], random: () -> UInt64) async throws(SQLError) -> [Row] {
    var rows: [Row] = []
    rows.reserveCapacity(sources.count)
    for row in sources { rows.append(try values(row, over: [], random: random)) }
    for column in table.columns.indices {
      for (sequence, missing) in Self.sequences(asked: sources, column) {
        try await fill(&rows, column, missing, from: sequence)
      }
    }
    for (index, row) in sources.enumerated() { try generate(row, in: &rows[index]) }
    for row in rows { try check(row) }
    return rows
  }

  /// The rows that take a column's value from a sequence, which is the same one for all.
  private static func sequences(asked sources: [[ColumnSource]], _ column: Int) -> [(TableID, [Int])] {
    var (found, rows): (TableID?, [Int]) = (nil, [])
    for index in sources.indices {
      guard case .sequence(let sequence) = sources[index][column] else { continue }
      found = sequence
      rows.append(index)
    }
    return found.map { [($0, rows)] } ?? []
  }

  /// The columns that are computed from the others.
  private func generate(_ sources: [ColumnSource], in row: inout Row) throws(SQLError) {
    for (column, source) in sources.enumerated() {
      if case .generated(let value) = source { row[column] = try value.evaluate(row: row, executor.evaluation) }
    }
  }

  /// Rows over those of a query.
  func rows(
    from input: [Row], _ sources: [ColumnSource], random: () -> UInt64
  ) async throws(SQLError) -> [Row] {
    let rows = try await unchecked(from: input, sources, random: random)
    for row in rows { try check(row) }
    return rows
  }

  /// Rows over those of COPY, which says itself where a row does not pass.
  func unchecked(
    from input: [Row], _ sources: [ColumnSource], random: () -> UInt64
  ) async throws(SQLError) -> [Row] {
    var rows: [Row] = []
    rows.reserveCapacity(input.count)
    for row in input { rows.append(try values(sources, over: row, random: random)) }
    for column in table.columns.indices {
      if case .sequence(let sequence) = sources[column] {
        try await fill(&rows, column, Array(rows.indices), from: sequence)
      }
    }
    for index in rows.indices { try generate(sources, in: &rows[index]) }
    return rows
  }

  private func values(
    _ sources: [ColumnSource], over input: Row, random: () -> UInt64
  ) throws(SQLError) -> Row {
    var row: Row = []
    row.reserveCapacity(sources.count)
    for source in sources {
      switch source {
      case .value(.constant(let datum, _)): row.append(datum)
      case .value(.column(let index, _)) where index < input.count: row.append(input[index])
      case .value(let expression): row.append(try expression.evaluate(row: input, executor.evaluation))
      case .sequence, .generated: row.append(.null)
      case .rowID: row.append(.uuid(rowIDs.next(at: executor.evaluation.clock(), random: random)))
      }
    }
    return row
  }

  /// Gives these rows the next values of a sequence.
  private func fill(
    _ rows: inout [Row], _ column: Int, _ missing: [Int], from sequence: TableID
  ) async throws(SQLError) {
    if missing.isEmpty { return }
    let descriptor = table.columns[column]
    let values = try await executor.dataPlane.nextValues(of: sequence, count: missing.count)
    guard values.count == missing.count else { throw SQLError(.internalError, "too few sequence values") }
    if let last = values.last, Rule.defaultsSetLastValue.holds { executor.sequenceValues.took(last, of: sequence) }
    for (index, value) in zip(missing, values) {
      guard let datum = Datum.int8(value).exactly(as: descriptor.type) else {
        throw SQLError(.numericValueOutOfRange, "\(TypeCatalog.format(descriptor.type)) out of range")
      }
      rows[index][column] = datum
    }
  }

  /// NOT NULL and CHECK.
  func check(_ row: Row) throws(SQLError) {
    if let position = table.partitionPosition, row[position].isNull { throw table.missingPartition(for: row) }
    for (column, value) in zip(table.columns, row) { try column.domain?.check(value, executor.evaluation) }
    for (column, value) in zip(table.columns, row) where column.isNotNull && value.isNull {
      var error = SQLError(
        .notNullViolation,
        "null value in column \"\(column.name)\" of relation \"\(table.name)\" violates not-null constraint",
        detail: failing(row))
      (error.schema, error.table, error.column) = (table.schema, table.name, column.name)
      throw error
    }
    for constraint in table.checks {
      guard case .bool(false) = try constraint.expression.evaluate(row: row, executor.evaluation) else { continue }
      if constraint.name.isEmpty { throw SQLError(.checkViolation, constraint.sql, detail: failing(row)) }
      var error = SQLError(
        .checkViolation, "new row for relation \"\(table.name)\" violates check constraint \"\(constraint.name)\"",
        detail: failing(row))
      (error.schema, error.table, error.constraint) = (table.schema, table.name, constraint.name)
      throw error
    }
  }

  private func failing(_ row: Row) -> String {
    let values = zip(table.columns, row).filter { !$0.0.isHidden }.map { column, value in
      value.isNull ? "null" : TextFormat.text(value, as: column.type, settings: executor.evaluation.settings)
    }
    return "Failing row contains (\(values.joined(separator: ", ")))."
  }
}
