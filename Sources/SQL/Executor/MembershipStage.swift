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
  private enum Members {
    case memory(Set<GroupKey>, hasNull: Bool)
    case file(SpilledFile)
  }

  private let input: any BatchCursor
  private let membership: Membership
  private let test: CompiledExpression
  private let value: CompiledExpression
  private let place: Int
  private let executor: Executor
  private let types: [TypeKind]
  private var members: Members?
  private static let rowsMax = 50_000

  /// - Parameter place: the column that the answer becomes.
  init(_ input: any BatchCursor, _ membership: Membership, at place: Int, _ types: [TypeKind], _ executor: Executor) {
    self.input = input
    self.membership = membership
    self.place = place
    self.types = types
    self.executor = executor
    test = CompiledExpression(membership.test)
    value = CompiledExpression(membership.value)
  }

  func next() async throws(SQLError) -> Batch? {
    guard var batch = try await input.next() else { return nil }
    let members: Members
    if let known = self.members { members = known } else { members = try await gather() }
    self.members = members
    if case .file = members {
      var (batches, count, size) = ([batch], batch.count, batch.sizeEstimate)
      while count < Self.rowsMax, size < executor.limits.memoryBytesMax / 4, let more = try await input.next() {
        count += more.count
        size += more.sizeEstimate
        batches.append(more)
      }
      batch = Batch.concatenating(batches, types: types)
    }
    var tested: [GroupKey?] = []
    tested.reserveCapacity(batch.count)
    for row in 0..<batch.count {
      tested.append(key(try test.evaluate(batch.row(row, types: types), executor.evaluation)))
    }
    let (found, hasNull, isEmpty): (Set<GroupKey>, Bool, Bool)
    switch members {
    case .memory(let values, let null): (found, hasNull, isEmpty) = (values, null, values.isEmpty && !null)
    case .file(let file):
      (found, hasNull) = try await search(file, for: Set(tested.compactMap { $0 }))
      isEmpty = false
    }
    var column = ColumnBuilder(.boolean)
    for key in tested {
      let isFound = key.map(found.contains) ?? false
      column.append(isFound ? .bool(true) : isEmpty || (key != nil && !hasNull) ? .bool(false) : .null)
    }
    batch.columns[place] = column.finish()
    return batch
  }

  private func key(_ value: Datum) -> GroupKey? {
    value.isNull ? nil : GroupKey([value.groupable(as: self.value.type.kind)])
  }

  private func gather() async throws(SQLError) -> Members {
    var keeper = RowKeeper("A subquery", executor.limits)
    let cursor = try await executor.open(membership.query)
    while let rows = try await cursor.next() {
      var values: [Row] = []
      for row in rows { values.append([try value.evaluate(row, executor.evaluation)]) }
      try await keeper.append(values)
    }
    switch try await keeper.finish() {
    case .file(let file): return .file(file)
    case .memory(let rows): return .memory(Set(rows.compactMap { key($0[0]) }), hasNull: rows.contains { $0[0].isNull })
    }
  }

  /// Which of some values are in the file, and whether a NULL is.
  private func search(_ file: SpilledFile, for wanted: Set<GroupKey>) async throws(SQLError) -> (Set<GroupKey>, Bool) {
    var (found, hasNull): (Set<GroupKey>, Bool) = ([], false)
    let rows = KeptRows.file(file).cursor
    while let more = try await rows.next() {
      for row in more {
        if let key = key(row[0]) {
          if wanted.contains(key) { found.insert(key) }
        } else {
          hasNull = true
        }
      }
    }
    return (found, hasNull)
  }
}
