import Batches
import Expressions
import Plan
import Planner
import Runtime
import Values

/// Computes a correlated subquery for many rows at a time, as a further column: one query and a hash join, not a query for
/// each row.
final class SubqueryBatchStage: BatchCursor {
  private let input: any BatchCursor
  private let subquery: SubqueryBatch
  private let premises: [BatchExpression]
  private let place: Int
  private let executor: Executor
  /// Of the outer row.
  private let types: [TypeKind]
  private var ready: ArraySlice<Batch> = []
  private var rowsWanted: Int
  private static let rowsMax = 200_000

  /// - Parameters:
  ///   - place: the column that the value becomes.
  ///   - mayEnd: the query may want no more than the first rows. So they come soon, and the rest in few steps: each is a query.
  init(
    _ input: any BatchCursor, _ subquery: SubqueryBatch, at place: Int, _ types: [TypeKind], _ executor: Executor,
    mayEnd: Bool
  ) {
    self.input = input
    rowsWanted = mayEnd ? 1 : Self.rowsMax
    self.subquery = subquery
    premises = subquery.premises.map { BatchExpression($0) }
    self.place = place
    self.types = types
    self.executor = executor
  }

  func next() async throws(SQLError) -> Batch? {
    while true {
      if let batch = ready.popFirst() { return batch }
      var (batches, count, size): ([Batch], Int, Int) = ([], 0, 0)
      while count < rowsWanted, size < executor.limits.memoryBytesMax / 4, let batch = try await input.next() {
        count += batch.count
        size += batch.sizeEstimate
        batches.append(batch)
      }
      if batches.isEmpty { return nil }
      rowsWanted = min(Self.rowsMax, 4 * count)
      ready = try await computed(Batch.concatenating(batches, types: types))[...]
    }
  }

  /// The rows with the subquery's value. Where what it yields for all of them needs too much memory, it runs for fewer.
  private func computed(_ rows: Batch) async throws(SQLError) -> [Batch] {
    do throws(SQLError) {
      var result = rows
      result.columns[place] = try await values(for: rows)
      return [result]
    } catch {
      guard error.state == .outOfMemory, rows.count > 1 else { throw error }
      let middle = Int32(rows.count / 2)
      let first = try await computed(rows.taking(Array(0..<middle)))
      return first + (try await computed(rows.taking(Array(middle..<Int32(rows.count)))))
    }
  }

  private func values(for rows: Batch) async throws(SQLError) -> Column {
    var asked = rows
    var numbers = [Int32](rows: 0..<rows.count)
    for premise in premises where asked.count > 0 {
      let kept = try premise.truths(asked, executor.evaluation)
      if kept.count == asked.count { continue }
      asked = asked.taking(kept)
      numbers = numbers.taking(kept)
    }
    let join = asked.count == 0 ? nil : try await self.join(asked, numbered: numbers)
    guard let type = subquery.value else { return try await matches(join, rows.count) }
    return try await values(join, rows.count, type)
  }

  /// The outer rows with what the subquery has for them.
  private func join(_ rows: Batch, numbered numbers: [Int32]) async throws(SQLError) -> HashJoin {
    let inner = try await partners(of: rows)
    // Of the outer rows, only what the join reads, and their numbers in the value's place.
    var outer = Batch(count: rows.count, columns: rows.columns.map { _ in nil })
    var read = subquery.condition?.columnsUsed ?? []
    for key in subquery.keys { read.formUnion(key.left.columnsUsed) }
    for place in read where place < types.count { outer.columns[place] = rows.columns[place] }
    outer.columns[place] = .integers(numbers.mapped { Int64($0) }, Nulls())
    var kinds = types + subquery.query.shape.projection.map(\.type.kind)
    kinds[place] = .int8
    outer.columns += [Column?](repeating: nil, count: kinds.count - types.count)
    return try HashJoin(
      .inner, left: BatchParts(outer), leftPlaces: outer.columns.indices.filter { outer.columns[$0] != nil },
      right: inner, rightPlaces: Array(types.count..<kinds.count), keys: subquery.keys,
      condition: subquery.condition.map { PairCondition($0, executor.evaluation) }, types: kinds, executor.evaluation,
      threads: executor.threads)
  }

  /// EXISTS: whether a row came out of the join.
  private func matches(_ join: HashJoin?, _ count: Int) async throws(SQLError) -> Column {
    var found = [Int64](repeating: 0, count: count)
    while let pairs = try await join?.next() {
      guard case .integers(let numbers, _)? = pairs.columns[place] else { continue }
      for number in numbers { found[Int(number)] = 1 }
    }
    return .integers(found, Nulls())
  }

  private func values(_ join: HashJoin?, _ count: Int, _ type: SQLType) async throws(SQLError) -> Column {
    var values = [Datum](repeating: subquery.missing, count: count)
    var isFound = [Bool](repeating: false, count: count)
    while let pairs = try await join?.next() {
      guard case .integers(let numbers, _)? = pairs.columns[place], let results = pairs.columns.last ?? nil else {
        continue
      }
      for (index, number) in numbers.enumerated() {
        if isFound[Int(number)] { throw .moreThanOneRow }
        isFound[Int(number)] = true
        values[Int(number)] = results.datum(index, as: type.kind)
      }
    }
    var column = ColumnBuilder(type.kind)
    for value in values { column.append(value) }
    return column.finish()
  }

  /// What the subquery has for the keys of these rows.
  private func partners(of rows: Batch) async throws(SQLError) -> [Batch] {
    var query = subquery.query
    let estimator = executor.estimator
    /// A key of several columns is looked up for each combination of their values.
    var combinations = 1
    // The values of `IN (SELECT …)` would multiply them, and are not known yet.
    let combinationsMax = query.subqueries.contains(where: \.isQuantified) ? 1 : max(100, 2 * rows.count)
    for (key, source) in zip(subquery.keys, subquery.keySources) {
      let values = try KeyValues(of: key.left, in: [rows], for: source, executor)
      let isListed = !values.isSet || query.mayCompleteKey(source, beside: subquery.keySources)
      let keysMax =
        estimator.lookup(in: query.source, by: source).map { Int($0.keysMax) }
        ?? (isListed ? combinationsMax / max(1, combinations) : 0)
      if let (test, count) = values.list(atMost: keysMax) {
        combinations = KeyPlan.product(combinations, count)
        query.filter = Expression.conjunction((query.filter?.conjuncts ?? []) + [test])
      } else if let test = values.sieve(atMost: .max, listedMax: .max) {
        query.add(sieve: test)
      }
    }
    if query.subqueries.isEmpty { query = query.improved(in: executor.catalog) }
    let outputTypes = query.shape.projection.map(\.type.kind)
    let width = types.count
    let places = Array(width..<width + outputTypes.count)
    let cursor = try await executor.openBatches(query, at: places, types: types + outputTypes)
    let memory = executor.limits.share()
    var (batches, size): ([Batch], Int) = ([], 0)
    while let batch = try await cursor.next() {
      size += batch.sizeEstimate
      guard memory.holds(size) else { throw .tooMuchMemory("A subquery", memory) }
      batches.append(batch)
    }
    return batches
  }
}

extension SQLError {
  static var moreThanOneRow: SQLError {
    SQLError(SQLState(code: "21000"), "more than one row returned by a subquery used as an expression")
  }
}
