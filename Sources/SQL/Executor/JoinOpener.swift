import Batches
import Expressions
import Plan
import Planner
import Runtime
import Schema
import Values

/// Opens a tree of joins, from its first relation on.
///
/// The left side of a join is read first. Where it turns out to be small, its keys go into the right side's condition: the
/// tablets then look up a few rows by a key or an index, or at least send no others. So a join along a foreign key costs
/// one round trip, and only two large sides are read whole.
struct JoinOpener {
  let executor: Executor
  /// Of the wide row.
  let types: [SQLType]
  /// The queries in the conditions, whose values have columns of the wide row.
  var subqueries: [AppliedSubquery] = []

  private var estimator: RowEstimator { RowEstimator(catalog: executor.catalog, context: executor.evaluation) }

  /// The rows of a whole FROM.
  func open(_ tree: JoinTree) async throws(SQLError) -> any BatchCursor {
    if case .leaf(let leaf) = tree { return try await open(leaf, with: executor) }
    return try await openPart(tree)
  }

  func openPart(_ tree: JoinTree) async throws(SQLError) -> any BatchCursor {
    switch tree {
    case .leaf(let leaf): return try await open(leaf, with: executor.within(PlanStep.relation(leaf)))
    case .join(let join):
      let joined = try await open(join)
      if let budget = executor.budget { return budget.charging(joined) }
      return executor.counters.map {
        CountingStage(joined, $0, executor.part + PlanStep.join(tree), executor.evaluation.clock)
      } ?? joined
    }
  }

  private func open(_ leaf: JoinLeaf, with around: Executor) async throws(SQLError) -> any BatchCursor {
    var executor = around
    if !leaf.lateral.isEmpty {
      // What it reads is of queries around this one, or of a row that `LateralStage` has put there.
      var parameters = executor.evaluation.parameters
      for outer in leaf.lateral {
        parameters[outer.parameter] = try outer.value.evaluate(row: [], executor.evaluation)
      }
      executor = executor.with(parameters: parameters)
      executor.commonRows = CommonRows(around: executor.commonRows)
    }
    let plan = leaf.query.improved(in: executor.catalog)
    let places = leaf.yielded.map { $0 + leaf.offset }
    return try await executor.openBatches(plan, at: places, types: types.map(\.kind))
  }

  private func open(_ join: JoinNode) async throws(SQLError) -> any BatchCursor {
    try Pace.checkCancellation()
    let memory = MemoryShare(of: executor.limits.memory)
    return HeldRows(try await open(join, gatheringIn: memory), memory)
  }

  private func open(_ join: JoinNode, gatheringIn memory: MemoryShare) async throws(SQLError) -> any BatchCursor {
    if join.right.reads(join.left) { return LateralStage(try await openPart(join.left), join, self) }
    let left = try await openPart(join.left)
    let (gathered, isAll) = try await gather(left, in: memory)
    try Pace.checkCancellation()
    if isAll, gathered.isEmpty, join.kind != .full { return BatchList([]) }
    let (leftPlaces, rightPlaces) = (join.left.places, join.right.places)
    var (keys, others): ([JoinKey], [Expression]) = ([], [])
    for condition in join.conditions {
      let condition = condition.foldConstants(executor.evaluation)
      if let key = JoinKey(condition, left: leftPlaces, right: rightPlaces) {
        keys.append(key)
      } else {
        others.append(condition)
      }
    }
    var right = join.right
    if isAll, join.kind != .full { try narrow(&right, to: keys, of: gathered) }
    let condition = pairCondition(others)
    let rightCursor = try await openPart(right)
    let (leftYielded, rightYielded) = (yielded(by: join.left), yielded(by: right))
    let kinds = types.map(\.kind)
    guard isAll, join.kind == .inner else {
      let memoryMax = executor.limits.memoryBytesMax
      let (first, isWhole) = try await gather(rightCursor, in: memory, rowsMax: .infinity, bytesMax: memoryMax)
      let left = ResumedCursor(gathered, then: left)
      if isWhole {
        return try HashJoin(
          join.kind, left: left, leftPlaces: leftYielded, right: first, rightPlaces: rightYielded, keys: keys,
          condition: condition, types: kinds, executor.evaluation)
      }
      guard let space = executor.limits.spillSpace else { throw .tooMuchMemory("A join", memoryMax) }
      return PartedJoin(
        PartedJoin.Description(
          kind: join.kind, leftPlaces: leftYielded, rightPlaces: rightYielded, keys: keys, condition: condition,
          types: kinds, context: executor.evaluation),
        left: left, right: ResumedCursor(first, then: rightCursor), in: space, memoryMax: memoryMax)
    }
    // The smaller side goes into the hash table, the other streams.
    var first: [Batch] = []
    if join.right.rowCount < Double(gathered.reduce(0) { $0 + $1.count }) {
      let isWhole: Bool
      (first, isWhole) = try await gather(rightCursor, in: memory)
      if isWhole {
        return try HashJoin(
          .inner, left: BatchList(gathered), leftPlaces: leftYielded, right: first, rightPlaces: rightYielded,
          keys: keys, condition: condition, types: kinds, executor.evaluation)
      }
    }
    return try HashJoin(
      .inner, left: ResumedCursor(first, then: rightCursor), leftPlaces: rightYielded, right: gathered,
      rightPlaces: leftYielded, keys: keys.map { JoinKey(left: $0.right, right: $0.left) }, condition: condition,
      types: kinds, executor.evaluation)
  }

  /// What has to hold for a pair beside its keys.
  func pairCondition(_ conditions: [Expression]) -> PairCondition? {
    let context = executor.evaluation
    let places = Set(subqueries.map(\.place))
    let late = conditions.filter { !$0.columnsUsed.isDisjoint(with: places) }
    let early = Expression.conjunction(conditions.filter { $0.columnsUsed.isDisjoint(with: places) })
    guard let last = Expression.conjunction(late) else { return early.map { PairCondition($0, context) } }
    var needed = last.columnsUsed
    for subquery in subqueries.reversed() where needed.contains(subquery.place) {
      needed.formUnion(subquery.columnsUsed)
    }
    let (asked, kinds) = (subqueries.filter { needed.contains($0.place) }, types.map(\.kind))
    return PairCondition(early, context, behind: last) { pairs throws(SQLError) in
      let stage = executor.computing(asked, over: BatchList([pairs]), kinds, mayEnd: false)
      var parts: [Batch] = []
      while let part = try await stage.next() { parts.append(part) }
      return Batch.concatenating(parts, types: kinds)
    }
  }

  func yielded(by tree: JoinTree) -> [Int] {
    tree.leaves.flatMap { leaf in leaf.yielded.map { $0 + leaf.offset } }.sorted()
  }

  /// Reads a side until it ends or reaches one of the limits; without others these are what is worth to look for in the other side.
  private func gather(
    _ cursor: any BatchCursor, in memory: MemoryShare, rowsMax: Double = Cost.gatheredMax, bytesMax: Int? = nil
  ) async throws(SQLError) -> ([Batch], isAll: Bool) {
    var (batches, count, size): ([Batch], Int, Int) = ([], 0, 0)
    let before = memory.bytes
    while Double(count) < rowsMax, size < bytesMax ?? executor.limits.memoryBytesMax / 2, memory.holds(before + size) {
      guard let batch = try await cursor.next() else { return (batches, true) }
      count += batch.count
      size += batch.sizeEstimate
      batches.append(batch)
      // A recursion yields its rows a few at a time, perhaps without end.
      if rowsMax.isFinite, batches.count >= Cost.gatheredBatchesMax { break }
    }
    return (batches, false)
  }

  /// Adds to a relation's condition that its key is one of those that the other side has.
  private func narrow(_ tree: inout JoinTree, to keys: [JoinKey], of batches: [Batch]) throws(SQLError) {
    guard case .leaf(var leaf) = tree, leaf.query.source.takesConditions else { return }
    let rowCount = batches.reduce(0) { $0 + $1.count }
    /// Of values by which rows are looked up: of several columns each is looked up with each.
    var combinations = 1
    var lookups: [JoinKey] = []
    for key in keys {
      guard case .column(let place, let type) = key.right, leaf.range.contains(place) else { continue }
      let listedMax = leaf.listedMax(key.right, estimator)
      // A column that leads nowhere alone may complete a key.
      let lookupsMax = leaf.lookup(by: key.right, estimator)?.keysMax ?? listedMax
      guard
        let values = try executor.distinctValues(
          of: key.left, as: type, in: batches, atMost: Int(max(lookupsMax, listedMax)))
      else { continue }
      var test = Expression.inList(.column(place - leaf.offset, SQLType(type.kind)), values)
      let product = KeyPlan.product(combinations, values.count)
      if Double(values.count) <= lookupsMax, product <= max(100, 2 * rowCount) {
        combinations = product
        lookups.append(key)
      } else if Double(values.count) <= listedMax {
        // As a whole it is no condition on a key: the tablets look at every row, and send those with a partner.
        test = .isBool(test, expected: true)
      } else {
        continue
      }
      leaf.query.filter = Expression.conjunction((leaf.query.filter?.conjuncts ?? []) + [test])
    }
    executor.counters?.note(lookups, of: executor.part + PlanStep.relation(leaf))
    tree = .leaf(leaf)
  }
}

extension Executor {
  /// The different values of an expression over some rows, as constants of a type; nil where there are more than `most`.
  func distinctValues(
    of key: Expression, as type: SQLType, in batches: [Batch], atMost most: Int
  ) throws(SQLError) -> [Expression]? {
    var grouping = try HashGrouping(by: [key], aggregates: [], evaluation)
    for batch in batches {
      try grouping.add(batch)
      // One of them may be NULL.
      if grouping.groupCount > most + 1 { return nil }
    }
    var values: [Expression] = []
    for row in try grouping.rows() where !row[0].isNull {
      // Of integers, the other side's type may be narrower: what it cannot hold has no partner.
      guard let value = row[0].converted(from: key.type.kind, to: type.kind) else { continue }
      values.append(.constant(value, SQLType(type.kind)))
    }
    return values
  }
}

extension JoinLeaf {
  /// The most values of a column for which it is worth to have the tablets leave out rows with others.
  func listedMax(_ key: Expression, _ estimator: RowEstimator) -> Double {
    guard case .table(let table, _) = query.source, estimator.catalog.statistics(of: table) != nil else { return 1_000 }
    let own = key.mapColumns { $0 - offset }
    return min(50_000, estimator.distinctCount(of: own, in: query.source) * 0.7)
  }
}

extension RowSource {
  /// Whether a further condition may save rows.
  var takesConditions: Bool {
    switch self {
    case .subquery, .view: true
    default: isTable
    }
  }
}

extension Datum {
  /// The same number or text as a value of another type of its kind; nil where that type cannot hold it.
  fileprivate func converted(from: TypeKind, to: TypeKind) -> Datum? {
    if from == to { return self }
    let value: Int64
    switch self {
    case .int2(let own): value = Int64(own)
    case .int4(let own): value = Int64(own)
    case .int8(let own): value = own
    default: return self
    }
    switch to {
    case .int2: return Int16(exactly: value).map { .int2($0) }
    case .int4: return Int32(exactly: value).map { .int4($0) }
    default: return .int8(value)
    }
  }
}

extension SelectPlan {
  /// The same query by the best way to its rows, now that its conditions are complete.
  func improved(in catalog: CatalogSnapshot) -> SelectPlan {
    var plan = self
    SelectPlanner.improve(&plan, in: catalog)
    return plan
  }

  /// For a query that may have its keys already. Its filter then lacks the conditions that they stand for.
  func keepingKeysOrImproved(in catalog: CatalogSnapshot) -> SelectPlan {
    if case .table(_, let keys) = source, !keys.isWhole { self } else { improved(in: catalog) }
  }
}

/// The rows of a join, which has others in its memory for as long.
private final class HeldRows: BatchCursor {
  private let rows: any BatchCursor
  private let memory: MemoryShare

  init(_ rows: any BatchCursor, _ memory: MemoryShare) {
    self.rows = rows
    self.memory = memory
  }

  func next() async throws(SQLError) -> Batch? { try await rows.next() }
}
