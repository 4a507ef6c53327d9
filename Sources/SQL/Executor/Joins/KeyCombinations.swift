import Batches
import Expressions
import Plan
import Planner
import Schema
import Values

/// Looks a join's right side up by the combinations of values that the left side has for several columns of its primary key. Lists of each
/// column's values name all combinations of these, which soon are too many.
struct KeyCombinations {
  /// Those of the leading columns of the primary key.
  let keys: [JoinKey]
  private let leaf: JoinLeaf
  private let table: TableDescriptor
  private let positions: [Int]

  /// Planning and finding one combination costs as much as reading so many rows.
  private static let rowsOfCombination = 20.0

  /// - Parameter lookups: the keys whose lists are short enough. Where these are all, there is nothing to gain.
  init?(_ all: [JoinKey], of leaf: JoinLeaf, beyond lookups: [JoinKey]) {
    guard all.count > 1, case .table(let table, _) = leaf.query.source else { return nil }
    func key(at position: Int, among keys: [JoinKey]) -> JoinKey? {
      keys.first { if case .column(position + leaf.offset, _) = $0.right { true } else { false } }
    }
    let positions = table.keyPositions.drop { $0 == table.partitionPosition }.prefix { key(at: $0, among: all) != nil }
    guard positions.count > 1, positions.contains(where: { key(at: $0, among: lookups) == nil }) else { return nil }
    (self.leaf, self.table, self.positions) = (leaf, table, Array(positions))
    keys = positions.compactMap { key(at: $0, among: all) }
  }

  /// The relation's whole condition; nil where it is cheaper to read the rows that it would read anyway.
  /// - Parameter share: of the table's rows that the lists leave.
  func filter(for batches: [Batch], reading share: Double, _ executor: Executor) throws(SQLError) -> Expression? {
    var most = RowChoice.branchesOfKeysMax
    if executor.catalog.statistics(of: table) != nil {
      most = min(most, Int(executor.estimator.rows(of: leaf.query.source) * share / Self.rowsOfCombination))
    }
    var grouping = try HashGrouping(by: keys.map(\.left), aggregates: [], executor.evaluation)
    for batch in batches {
      try grouping.add(batch)
      if grouping.groupCount > most { return nil }
    }
    let branches = try grouping.rows().compactMap(condition)
    guard branches.count > 1 else { return nil }
    let own = leaf.query.filter?.conjuncts ?? []
    // An OR that gives no keys would be tested for each row of the table. Its first branches tell.
    let trial = Expression.conjunction(own + [.or(Array(branches.prefix(256)))])
    guard case .keys(let found) = RowChoice.choice(of: table, trial, in: executor.catalog).0,
      !found.alternatives.isEmpty
    else { return nil }
    return Expression.conjunction(own + [.or(branches)])
  }

  /// Nil for values that no row can have.
  private func condition(for values: Row) -> Expression? {
    var tests: [Expression] = []
    for (number, key) in keys.enumerated() {
      let type = SQLType(key.right.type.kind)
      guard !values[number].isNull, let value = values[number].converted(from: key.left.type.kind, to: type.kind) else {
        return nil
      }
      tests.append(.inList(.column(positions[number], type), [.constant(value, type)]))
    }
    return .and(tests)
  }
}
