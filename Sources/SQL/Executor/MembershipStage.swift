import Batches
import Expressions
import Plan
import Values

/// `test = ANY (query)`, of a query that reads nothing of the row around it.
struct Membership {
  var query: SelectPlan
  /// Over the outer row.
  var test: Expression
  /// Over the query's rows.
  var value: Expression
}

/// Tests for each row whether a query has a value, as a further column. Where memory does not hold the query's rows, they pass by
/// in a file, once for many rows.
final class MembershipStage: BatchCursor {
  private enum Found {
    case memory(Members)
    case file(SpilledFile)
  }

  private let input: any BatchCursor
  private let membership: Membership
  private let test: BatchExpression
  private let value: CompiledExpression
  private let place: Int
  private let executor: Executor
  private let types: [TypeKind]
  private var values: Found?
  private static let rowsMax = 50_000

  /// - Parameter place: the column that the answer becomes.
  init(_ input: any BatchCursor, _ membership: Membership, at place: Int, _ types: [TypeKind], _ executor: Executor) {
    self.input = input
    self.membership = membership
    self.place = place
    self.types = types
    self.executor = executor
    test = BatchExpression(membership.test)
    value = CompiledExpression(membership.value)
  }

  func next() async throws(SQLError) -> Batch? {
    guard var batch = try await input.next() else { return nil }
    let values: Found
    if let known = self.values { values = known } else { values = try await gather() }
    self.values = values
    switch values {
    case .memory(let members): batch.columns[place] = members.test(try test.evaluate(batch, executor.evaluation))
    case .file(let file):
      var (batches, count, size) = ([batch], batch.count, batch.sizeEstimate)
      while count < Self.rowsMax, size < executor.limits.memoryBytesMax / 4, let more = try await input.next() {
        count += more.count
        size += more.sizeEstimate
        batches.append(more)
      }
      batch = Batch.concatenating(batches, types: types)
      let tested = try test.evaluate(batch, executor.evaluation)
      batch.columns[place] = try await members(in: file, among: tested).test(tested)
    }
    return batch
  }

  private func gather() async throws(SQLError) -> Found {
    var keeper = RowKeeper("A subquery", executor.limits)
    let cursor = try await executor.open(membership.query)
    while let rows = try await cursor.next() {
      var values: [Row] = []
      for row in rows { values.append([try value.evaluate(row, executor.evaluation)]) }
      try await keeper.append(values)
    }
    switch try await keeper.finish() {
    case .file(let file): return .file(file)
    case .memory(let rows):
      var members = Members(of: value.type.kind)
      members.insert(column(of: rows))
      return .memory(members)
    }
  }

  /// The values of the file that decide about some tested ones: the equal ones, NULL, and any one, as the file is not empty.
  private func members(in file: SpilledFile, among tested: Column) async throws(SQLError) -> Members {
    var (wanted, found) = (KeyIndex(types: [value.type.kind], nulls: .matchesNothing), Members(of: value.type.kind))
    _ = wanted.insert([tested], rowCount: tested.count)
    let cursor = KeptRows.file(file).cursor
    while let rows = try await cursor.next() {
      let values = column(of: rows)
      let numbers = wanted.numbers(of: [values], rowCount: rows.count)
      found.insert(
        values.taking([Int32](rows: rows.indices).filter { $0 == 0 || numbers[Int($0)] >= 0 || values.isNull(Int($0)) })
      )
    }
    return found
  }

  private func column(of rows: [Row]) -> Column {
    var builder = ColumnBuilder(value.type.kind)
    for row in rows { builder.append(row[0]) }
    return builder.finish()
  }
}
