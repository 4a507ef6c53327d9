import Expressions
import Keys
import Mutants
import Operations
import Plan
import Schema
import SessionState
import Values

/// Makes the rows that a statement proposes: given values, defaults and numbers of sequences. Generated columns stay NULL.
package struct RowMaker: Sendable {
  /// What follows from the table and the plan.
  final class Compiled: Sendable {
    fileprivate let table: TableDescriptor
    /// Those that the values read.
    fileprivate let subqueries: [PhysicalSubquery]
    /// Whether a call among the values may change a setting, which a default in a later column may read.
    let hasOrderedCalls: Bool
    /// Whether two columns take numbers of one sequence. Each row then takes all of its numbers before the next.
    fileprivate let sharesSequence: Bool
    /// Set for a table without a primary key.
    fileprivate let hasRowIDs: Bool
    fileprivate let generatedKeys: [GeneratedKey]

    init(_ table: TableDescriptor, subqueries: [PhysicalSubquery]) {
      self.table = table
      self.subqueries = subqueries
      generatedKeys = table.generatedKeys
      hasOrderedCalls = subqueries.containsCall(where: \.isOrdered)
      let sequences = table.columns.flatMap { $0.insertedDefault == nil ? [] : ColumnSource(defaultOf: $0).sequences }
      sharesSequence = sequences.count > 1 && Set(sequences).count < sequences.count
      hasRowIDs = table.columns.contains { if case .rowID? = $0.defaultValue { true } else { false } }
    }
  }

  private let compiled: Compiled
  private let executor: Executor
  private let rowIDs: RowIDs?

  package init(table: TableDescriptor, executor: Executor) { self.init(Compiled(table, subqueries: []), executor) }

  init(_ compiled: Compiled, _ executor: Executor) {
    self.compiled = compiled
    self.executor = executor
    rowIDs = compiled.hasRowIDs ? RowIDs() : nil
  }

  package var table: TableDescriptor { compiled.table }

  private func waits(_ source: ColumnSource) -> Bool { source.waits || compiled.hasOrderedCalls && source.needsCatalog }

  /// Whether it is a column's default, which the binder has made a call because the statement may change a setting.
  private func followsSettings(_ source: ColumnSource, asDefaultOf column: Int) -> Bool {
    guard case .value(.placeholder(.subquery(let number), _)) = source,
      case .call(.underSettings(let value, _)) = compiled.subqueries[number].kind,
      case .expression(let own, _)? = table.columns[column].insertedDefault
    else { return false }
    return value.isSame(as: own)
  }

  /// Rows of VALUES.
  /// - Parameter areOfList: PostgreSQL computes a row of a list before its defaults, and a single row column by column.
  func rows(_ sources: ArraySlice<[ColumnSource]>, areOfList: Bool) async throws(SQLError) -> [Row] {
    var rows: [Row] = []
    if compiled.sharesSequence, sources.count > 1 {
      for own in sources { rows += try await self.rows([own], areOfList: areOfList) }
      return rows
    }
    rows.reserveCapacity(sources.count)
    var mayWait: SmallSet<Int> = []
    for own in sources {
      let row = try values(own, over: []) { column, source in
        guard waits(source) else { return false }
        mayWait.insert(column)
        return true
      }
      rows.append(row)
    }
    defer { if !compiled.generatedKeys.isEmpty { note(zip(rows, sources)) } }
    if mayWait.isEmpty { return rows }
    var order: [Int]?
    if areOfList, let first = sources.first {
      let all = table.columns.indices
      let given = all.filter { first[$0].readsSubquery && !followsSettings(first[$0], asDefaultOf: $0) }
      order = given + all.filter { !given.contains($0) }
    }
    for place in table.columns.indices {
      let column = order?[place] ?? place
      guard mayWait.contains(column) else { continue }
      var numbered: (sequence: TableID, count: Int)?
      for index in rows.indices {
        let source = sources[sources.startIndex + index][column]
        if case .sequence(let sequence) = source {
          numbered = (numbered?.sequence ?? sequence, (numbered?.count ?? 0) + 1)
        } else if waits(source) {
          rows[index][column] = try await values(of: source, in: column, over: [[]])[0]
        }
      }
      guard let (sequence, count) = numbered else { continue }
      let numbers =
        if let cached = cachedNumbers(count, from: sequence) { cached } else { try await draw(count, from: sequence) }
      var next = numbers.makeIterator()
      for index in rows.indices {
        guard case .sequence = sources[sources.startIndex + index][column], let number = next.next() else { continue }
        rows[index][column] = try Self.value(number, as: table.columns[column].type, executor.evaluation)
      }
    }
    return rows
  }

  /// Rows over those of a query or a file.
  package func rows(from inputs: [Row], _ sources: [ColumnSource]) async throws(SQLError) -> [Row] {
    var rows: [Row] = []
    if compiled.sharesSequence, inputs.count > 1 {
      for input in inputs { rows += try await self.rows(from: [input], sources) }
      return rows
    }
    rows.reserveCapacity(inputs.count)
    let waiting = sources.indices.filter { waits(sources[$0]) }
    var plain = sources
    for column in waiting { plain[column] = .value(.constant(.null, table.columns[column].type)) }
    for input in inputs { rows.append(try values(plain, over: input)) }
    for column in waiting {
      for (index, value) in try await values(of: sources[column], in: column, over: inputs).enumerated() {
        rows[index][column] = value
      }
    }
    if !compiled.generatedKeys.isEmpty { note(rows.lazy.map { ($0, sources) }) }
    return rows
  }

  private func note(_ made: some Sequence<(Row, [ColumnSource])>) {
    for (row, sources) in made {
      executor.writing?.generated?.note(row, madeFrom: sources, for: compiled.generatedKeys)
    }
    // The client has seen a repeated value, so another session may have stored it since.
    if executor.sequenceValues.draws.repeats { executor.writing?.generated?.forgetRandomValues() }
  }

  /// - Parameter comesLater: says of a column and its source whether that stays NULL for now.
  private func values(
    _ sources: [ColumnSource], over input: Row, comesLater: (Int, ColumnSource) -> Bool = { _, _ in false }
  ) throws(SQLError) -> Row {
    let evaluation = executor.evaluation
    var row: Row = []
    row.reserveCapacity(sources.count)
    for source in sources {
      switch source {
      case _ where comesLater(row.count, source): row.append(.null)
      case .value(.constant(let datum, _)): row.append(datum)
      case .value(.column(let index, _)) where index < input.count: row.append(input[index])
      case .value(let expression): row.append(try expression.evaluate(row: input, evaluation))
      case .sequence, .numbered, .generated: row.append(.null)
      case .rowID:
        guard let rowIDs else { throw SQLError(.internalError, "a row id for a table that has none") }
        row.append(.uuid(rowIDs.next(at: evaluation.clock(), random: evaluation.random)))
      }
    }
    return row
  }

  /// The values of a column that need the session, a subquery or a sequence.
  private func values(of source: ColumnSource, in column: Int, over inputs: [Row]) async throws(SQLError) -> [Datum] {
    var values: [Datum] = []
    switch source {
    case .sequence(let sequence):
      let type = table.columns[column].type
      for number in try await draw(inputs.count, from: sequence) {
        values.append(try Self.value(number, as: type, executor.evaluation))
      }
    case .numbered(let value, let sequences):
      var drawn: [[Int64]] = []
      for sequence in sequences { drawn.append(try await draw(inputs.count, from: sequence)) }
      let executor = executor.running(defaultOf: table.columns[column], of: table)
      for index in inputs.indices {
        values.append(try await executor.value(ofStored: value, drawn.map { .int8($0[index]) }))
      }
    case .value(let value) where value.callsRoutine:
      let executor = executor.running(defaultOf: table.columns[column], of: table)
      for input in inputs { values.append(try await executor.value(ofStored: value, input)) }
    case .value(let value):
      let program = RowProgram([value], compiled.subqueries, behind: inputs.first?.count ?? 0, executor)
      for input in inputs { values += try await program.values(over: input) }
    case .generated, .rowID: throw SQLError(.internalError, "a value that needs no waiting")
    }
    return values
  }

  private func draw(_ count: Int, from sequence: TableID) async throws(SQLError) -> [Int64] {
    if count == 0 { return [] }
    if case let repeated = executor.sequenceValues.draws.repeated(count, of: sequence), !repeated.isEmpty {
      note(repeated, of: sequence)
      return repeated + (try await draw(count - repeated.count, from: sequence))
    }
    let user = SequenceUser(
      transaction: executor.transaction?.id,
      lockTimeoutMilliseconds: UInt64(executor.settings.lockTimeoutMilliseconds), deadline: executor.deadline)
    let numbers = try await executor.dataPlane.nextValues(of: sequence, count: count, for: user)
    guard numbers.count == count else { throw SQLError(.internalError, "too few sequence values") }
    note(numbers, of: sequence)
    return numbers
  }

  /// Nil where this node has too few of them, and in a replay.
  private func cachedNumbers(_ count: Int, from sequence: TableID) -> [Int64]? {
    if executor.sequenceValues.draws.repeats { return nil }
    let numbers = executor.dataPlane.cachedValues(of: sequence, count: count, in: executor.transaction?.id)
    if let numbers { note(numbers, of: sequence) }
    return numbers
  }

  private func note(_ numbers: [Int64], of sequence: TableID) {
    executor.sequenceValues.draws.note(numbers, of: sequence)
    if let last = numbers.last, Rule.defaultsSetLastValue.holds { executor.sequenceValues.took(last, of: sequence) }
  }

  private static func value(_ number: Int64, as type: SQLType, _ evaluation: EvaluationContext) throws(SQLError)
    -> Datum
  {
    if type.kind == .int8 { return .int8(number) }
    if type.kind == .int4, let narrow = Int32(exactly: number) { return .int4(narrow) }
    return try Expression.cast(.column(0, .int8), to: type, isExplicit: false).evaluate(
      row: [.int8(number)], evaluation)
  }
}

extension ColumnSource {
  /// Whether its value needs the session, a subquery or a sequence.
  fileprivate var waits: Bool {
    switch self {
    case .value(.constant), .value(.column), .value(.parameter), .generated, .rowID: false
    case .sequence, .numbered: true
    case .value(let value): value.callsRoutine || readsSubquery
    }
  }

  fileprivate var needsCatalog: Bool { if case .value(let value) = self { value.storedNeedsCatalog } else { false } }

  fileprivate var readsSubquery: Bool {
    if case .value(let value) = self { value.hasPlaceholder() } else { false }
  }

  /// Whether it calls a function of a user.
  package var callsRoutine: Bool {
    switch self {
    case .value(let value), .numbered(let value, _): value.callsRoutine
    case .sequence, .generated, .rowID: false
    }
  }
}
