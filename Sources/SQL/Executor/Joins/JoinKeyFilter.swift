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
    let estimator = executor.estimator
    let rowCount = batches.reduce(0) { $0 + $1.count }
    /// Of values by which rows are looked up: of several columns each is looked up with each.
    var combinations = 1
    var lookups: [JoinKey] = []
    /// Of the rows, what the lookups leave.
    var share = 1.0
    let columns = keys.map { $0.right.mapColumns { $0 - relation.offset } }
    for key in keys {
      guard case .column(let place, let type) = key.right, leaf.range.contains(place) else { continue }
      let column = Expression.column(place - leaf.offset, SQLType(type.kind))
      let values = try KeyValues(of: key.left, in: batches, for: column, executor)
      let usefulMax = leaf.usefulMax(column, estimator)
      let listedMax = min(usefulMax, Self.listedMax)
      let isListed = !values.isSet || leaf.query.mayCompleteKey(column, beside: columns)
      let lookupsMax = leaf.lookup(by: key.right, estimator)?.keysMax ?? (isListed ? listedMax : 0)
      let combinationsMax = max(100, 2 * rowCount) / max(1, combinations)
      if let (test, count) = values.list(atMost: min(Int(lookupsMax), combinationsMax)) {
        combinations *= count
        lookups.append(key)
        if keys.count > 1, leaf.lookup(by: key.right, estimator) != nil {
          share *= min(1, Double(count) / max(1, estimator.distinctCount(of: column, in: leaf.query.source)))
        }
        leaf.query.filter = Expression.conjunction((leaf.query.filter?.conjuncts ?? []) + [test])
      } else if let test = values.sieve(atMost: Int(usefulMax), listedMax: Int(listedMax)) {
        leaf.query.add(sieve: test)
      }
    }
    if let combined = KeyCombinations(keys, of: relation, beyond: lookups),
      let filter = try combined.filter(for: batches, reading: share, executor)
    {
      (leaf.query.filter, lookups) = (filter, combined.keys)
    }
    executor.counters?.note(lookups, of: executor.part + PlanStep.relation(leaf))
    return leaf
  }

  private static let listedMax = 50_000.0
}

/// The values that some rows have for a column of another relation, as conditions on that column.
struct KeyValues {
  private let parts: [Column]
  private let type: TypeKind
  private let column: Expression
  private let set: (members: IntegerSet, count: Int)?

  init(of key: Expression, in batches: [Batch], for column: Expression, _ executor: Executor) throws(SQLError) {
    var parts: [Column] = []
    let expression = BatchExpression(key)
    for batch in batches {
      let values = try expression.evaluate(batch, executor.evaluation)
      let nulls = values.nulls
      parts.append(nulls.isEmpty ? values : values.taking(nulls.otherRows(of: values.count)))
    }
    (self.parts, type, self.column) = (parts, key.type.kind, column)
    let integers = parts.compactMap { if case .integers(let values, _) = $0 { values } else { nil } }
    let suits =
      IntegerSet.takes(type) && IntegerSet.takes(column.type.kind) && integers.count == parts.count
      && integers.reduce(0) { $0 + $1.count } >= Self.setCountMin && executor.usesColumnCache
    set = suits ? IntegerSet(integers).map { ($0, $0.count) } : nil
  }

  /// Fewer values cost little as a list.
  private static let setCountMin = 100

  var isSet: Bool { self.set != nil }

  /// `column IN (…)`, by which rows can be looked up, and the number of its values; nil where there are more than `most`.
  func list(atMost most: Int) -> (test: Expression, count: Int)? {
    if let set, set.count > most { return nil }
    var (index, constants) = (KeyIndex(types: [type], nulls: .isValue), [Expression]())
    for part in parts {
      let before = index.count
      let rows = index.insert([part], rowCount: part.count).firstRows(from: before)
      if index.count > most { return nil }
      for row in rows {
        // Of integers, the other side's type may be narrower: what it cannot hold has no partner.
        guard let value = part.datum(Int(row), as: type).converted(from: type, to: column.type.kind) else { continue }
        constants.append(.constant(value, SQLType(column.type.kind)))
      }
    }
    return (.inList(column, constants), constants.count)
  }

  /// A condition that chooses no keys: the tablets look at every row, and send those with one of the values.
  /// - Returns: nil where there are more values than `most`, or than `listedMax` of those that have to be listed.
  func sieve(atMost most: Int, listedMax: Int) -> Expression? {
    if let set { return set.count <= most ? set.members.test(column) : nil }
    return list(atMost: listedMax).map { .isBool($0.test, expected: true) }
  }
}

extension SelectPlan {
  /// Whether a column that leads to no rows alone may do so together with the filter, or with the other keys of a join.
  func mayCompleteKey(_ column: Expression, beside others: [Expression]) -> Bool {
    guard case .table(let table, let keys) = source, table.partitioning == nil, keys.isWhole(of: table),
      case .column(let position, _) = column
    else { return true }
    let given = others.reduce(filter?.columnsUsed ?? []) { $0.union($1.columnsUsed) }
    let all = [table.keyPositions.map(Optional.some)] + table.indexes.map { $0.keys.map(\.column) }
    return table.indexes.contains { $0.predicate != nil }
      || all.contains { key in key.contains(position) && key[0].map(given.contains) ?? true }
  }

  /// A set is quick to test, and mostly leaves fewest rows. So it comes first, unless that hides an error of another condition.
  mutating func add(sieve test: Expression) {
    var conditions = filter?.conjuncts ?? []
    let isSet = if case .call(.inIntegerSet, _, _) = test { true } else { false }
    conditions.insert(test, at: isSet && (conditions + [test]).allSatisfy(\.cannotFail) ? 0 : conditions.count)
    filter = Expression.conjunction(conditions)
  }
}

extension JoinLeaf {
  /// The most values of a column for which it is worth to have the tablets leave out rows with others.
  fileprivate func usefulMax(_ column: Expression, _ estimator: RowEstimator) -> Double {
    guard case .table(let table, _) = query.source, estimator.catalog.statistics(of: table) != nil else { return 1_000 }
    return estimator.distinctCount(of: column, in: query.source) * 0.7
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
  func converted(from: TypeKind, to: TypeKind) -> Datum? {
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
