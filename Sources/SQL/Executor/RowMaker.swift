import Expressions
import Keys
import MVCC
import Mutants
import Plan
import Schema
import SessionState
import Values

/// Makes whole rows of a table: values, defaults, sequences, and the checks that need no other row.
package struct RowMaker {
  package let table: TableDescriptor
  package let evaluation: EvaluationContext
  /// Where values of sequences come from, and where the session notes them.
  private var sequences: (source: any DataPlane, user: SequenceUser, taken: SequenceValues)?
  private let rowIDs = RowIDs()
  private let checks: [CheckConstraint]
  /// Set where defaults call functions that the session runs.
  private var routineExecutor: Executor?
  /// Whether triggers may still change the rows. The writer checks them afterwards.
  private var leavesChecks = false

  package init(table: TableDescriptor, executor: Executor) {
    self.init(table: table, evaluation: executor.evaluation)
    let user = SequenceUser(
      transaction: executor.transaction?.id,
      lockTimeoutMilliseconds: UInt64(executor.settings.lockTimeoutMilliseconds), deadline: executor.deadline)
    sequences = (executor.dataPlane, user, executor.sequenceValues)
    guard executor.triggers != nil else { return }
    routineExecutor = table.hasRoutineDefaults ? executor : nil
    leavesChecks = executor.firesBeforeInsert(into: table)
  }

  /// For rows that take nothing of a sequence.
  package init(table: TableDescriptor, evaluation: EvaluationContext) {
    self.table = table
    self.evaluation = evaluation
    checks = table.checks.count > 1 ? table.orderedChecks : table.checks
  }

  /// Rows of VALUES, without waiting.
  /// - Returns: nil, with no value of a sequence taken, where `draw` has none, or several columns need some.
  func rows(_ sources: [[ColumnSource]], drawing draw: (TableID, Int) -> [Int64]?) throws(SQLError) -> [Row]? {
    var rows: [Row] = []
    rows.reserveCapacity(sources.count)
    var drawn: (column: Int, sequence: TableID, rows: [Int])?
    for (index, row) in sources.enumerated() {
      rows.append(try values(row, over: [], random: evaluation.random))
      for column in row.indices {
        guard case .sequence(let sequence) = row[column] else { continue }
        if drawn == nil { drawn = (column, sequence, []) }
        guard drawn?.column == column else { return nil }
        drawn?.rows.append(index)
      }
    }
    if let drawn {
      guard let values = draw(drawn.sequence, drawn.rows.count) else { return nil }
      try put(values, into: &rows, drawn.column, drawn.rows)
    }
    for (index, row) in sources.enumerated() { try generate(row, in: &rows[index]) }
    for row in rows { try check(row) }
    return rows
  }

  /// Rows of VALUES.
  package func rows(_ sources: [[ColumnSource]], random: () -> UInt64) async throws(SQLError) -> [Row] {
    var rows: [Row] = []
    rows.reserveCapacity(sources.count)
    for row in sources {
      rows.append(try values(routineExecutor == nil ? row : await called(row), over: [], random: random))
    }
    for column in table.columns.indices {
      for (sequence, missing) in Self.sequences(asked: sources, column) {
        try await fill(&rows, column, missing, from: sequence)
      }
      for index in sources.indices {
        if case .numbered = sources[index][column] {
          try await number(&rows, column, [index], by: sources[index][column])
        }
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
      if case .generated(let value) = source { row[column] = try value.evaluate(row: row, evaluation) }
    }
  }

  /// Rows over those of a query.
  package func rows(
    from input: [Row], _ sources: [ColumnSource], random: () -> UInt64
  ) async throws(SQLError) -> [Row] {
    let rows = try await unchecked(from: input, sources, random: random)
    for row in rows { try check(row) }
    return rows
  }

  /// Rows over those of COPY, which says itself where a row does not pass.
  package func unchecked(
    from input: [Row], _ sources: [ColumnSource], random: () -> UInt64
  ) async throws(SQLError) -> [Row] {
    var rows: [Row] = []
    rows.reserveCapacity(input.count)
    for row in input {
      rows.append(try values(routineExecutor == nil ? sources : await called(sources), over: row, random: random))
    }
    for column in table.columns.indices {
      if case .sequence(let sequence) = sources[column] {
        try await fill(&rows, column, Array(rows.indices), from: sequence)
      }
      if case .numbered = sources[column] { try await number(&rows, column, Array(rows.indices), by: sources[column]) }
    }
    for index in rows.indices { try generate(sources, in: &rows[index]) }
    return rows
  }

  /// The sources of one row, with the values of the defaults that call functions of the session.
  private func called(_ sources: [ColumnSource]) async throws(SQLError) -> [ColumnSource] {
    var sources = sources
    for (position, source) in sources.enumerated() {
      guard case .value(let value) = source, value.callsRoutine, let routineExecutor else { continue }
      sources[position] = .value(.constant(try await routineExecutor.value(ofStored: value, []), value.type))
    }
    return sources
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
      case .value(let expression): row.append(try expression.evaluate(row: input, evaluation))
      case .sequence, .numbered, .generated: row.append(.null)
      case .rowID: row.append(.uuid(rowIDs.next(at: evaluation.clock(), random: random)))
      }
    }
    return row
  }

  /// Gives these rows the next values of a sequence.
  private func fill(
    _ rows: inout [Row], _ column: Int, _ missing: [Int], from sequence: TableID
  ) async throws(SQLError) {
    try put(try await draw(missing.count, from: sequence), into: &rows, column, missing)
  }

  /// Gives these rows values that are computed from the next ones of sequences.
  private func number(_ rows: inout [Row], _ column: Int, _ missing: [Int], by source: ColumnSource)
    async throws(SQLError)
  {
    guard case .numbered(let value, let sequences) = source else { return }
    var drawn: [[Int64]] = []
    for sequence in sequences { drawn.append(try await draw(missing.count, from: sequence)) }
    for (place, index) in missing.enumerated() {
      let numbers: Row = drawn.map { .int8($0[place]) }
      rows[index][column] =
        if let routineExecutor { try await routineExecutor.value(ofStored: value, numbers) } else {
          try value.evaluate(row: numbers, evaluation)
        }
    }
  }

  private func draw(_ count: Int, from sequence: TableID) async throws(SQLError) -> [Int64] {
    if count == 0 { return [] }
    guard let (source, user, taken) = sequences else { throw SQLError(.internalError, "no source of sequence values") }
    let values = try await source.nextValues(of: sequence, count: count, for: user)
    guard values.count == count else { throw SQLError(.internalError, "too few sequence values") }
    if let last = values.last, Rule.defaultsSetLastValue.holds { taken.took(last, of: sequence) }
    return values
  }

  private func put(_ values: [Int64], into rows: inout [Row], _ column: Int, _ missing: [Int]) throws(SQLError) {
    let type = table.columns[column].type
    let assigned = Expression.cast(.column(0, .int8), to: type, isExplicit: false)
    for (index, value) in zip(missing, values) {
      rows[index][column] =
        type.kind == .int8 ? .int8(value) : try assigned.evaluate(row: [.int8(value)], evaluation)
    }
  }

  /// NOT NULL and CHECK.
  package func check(_ row: Row) throws(SQLError) {
    if leavesChecks { return }
    if let position = table.partitionPosition, row[position].isNull { throw table.missingPartition(for: row) }
    let columns = table.columns
    for position in row.indices { try columns[position].domain?.check(row[position], evaluation) }
    for position in row.indices where row[position].isNull && columns[position].isNotNull {
      throw table.notNullViolation(at: position, in: row, evaluation.settings)
    }
    for constraint in checks {
      guard case .bool(false) = try constraint.expression.evaluate(row: row, evaluation) else { continue }
      throw table.checkViolation(of: constraint, in: row, evaluation.settings)
    }
  }
}
