import Batches
import Expressions
import Plan
import Planner
import Schema
import Values

/// Makes the keys of a join's left side a condition of its right side. The tablets then look up a few rows by a key or an index, or at least
/// send no others.
struct JoinKeyFilter {
  let executor: Executor

  func narrowing(_ relation: JoinLeaf, to keys: [JoinKey], of batches: [Batch]) throws(SQLError) -> JoinLeaf {
    guard relation.query.source.takesConditions else { return relation }
    var leaf = relation
    let estimator = RowEstimator(catalog: executor.catalog, context: executor.evaluation)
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
    return leaf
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
