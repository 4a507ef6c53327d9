import Expressions
import Plan
import Schema
import Values

/// Finds out which partitions a condition leaves, and says so as one more condition, on the column that leads every key of a
/// partitioned table. `KeyPlanner` then makes ranges of keys of it, and tablets of other partitions are not asked.
///
/// ```
/// region = $1             ─▶  … AND apus_partition IN (CASE WHEN $1 IN ('eu') THEN 1 … END)
/// at >= $1                ─▶  … AND apus_partition IN (CASE WHEN '2025-01-01' >= $1 THEN 1 END, …)
/// nothing about them      ─▶  … AND apus_partition IN (1, 2, 3)
/// ```
struct PartitionPruning {
  let table: TableDescriptor
  let catalog: CatalogSnapshot
  private let isOn: Bool
  /// The columns and expressions by which the rows are divided, at all levels.
  private var keys: [Expression] = []

  init(of table: TableDescriptor, _ planning: Planning) {
    self.table = table
    catalog = planning.catalog
    isOn = planning.context.settings.prunesPartitions
    guard table.partitioning != nil else { return }
    for key in catalog.partitionings(below: table).flatMap({ table.keys(of: $0) })
    where !keys.contains(where: key.expression.isKey) { keys.append(key.expression) }
  }

  func callAsFunction(_ condition: Expression?) -> Expression? {
    guard let position = table.partitionPosition else { return condition }
    let conjuncts = condition?.conjuncts ?? []
    // It was said before, or a partition was named.
    let dead = catalog.deadNumbers(of: table)
    let leavesLiveRows = conjuncts.contains { conjunct in
      guard !dead.isEmpty else { return conjunct.columnsUsed.contains(position) }
      return table.partitions(leftBy: conjunct)?.allSatisfy { number in !dead.contains { $0.contains(number) } }
        ?? false
    }
    if leavesLiveRows { return condition }
    // This runs on the session's loop. The costly calls of a condition are left to the execution.
    let context = EvaluationContext(statementTime: 0, transactionTime: 0, isCanceled: { condition?.isCheap == false })
    let numbers = (isOn ? numbersOfEqualities(conjuncts) ?? possibleNumbers(conjuncts) : possibleNumbers([])).map {
      $0.foldConstants(context, includingStable: false)
    }
    let type = Partitioning.columnType
    return Expression.conjunction(conjuncts + [.inList(.column(position, type), numbers)])
  }

  /// The partitions of the values that every column of the partition key may have; nil where a column may have any.
  private func numbersOfEqualities(_ conjuncts: [Expression]) -> [Expression]? {
    guard let position = table.partitionPosition,
      case .generated(let number, _)? = table.columns[position].defaultValue
    else { return nil }
    let numbers = choices(conjuncts).map { number.knowing($0, of: keys) }
    return numbers.contains(where: \.readsColumns) ? nil : numbers
  }

  /// The values that `keys` may have, by their places, as far as a condition lists them.
  private func choices(_ conjuncts: [Expression]) -> [[Int: Expression]] {
    var choices: [[Int: Expression]] = [[:]]
    for (place, key) in keys.enumerated() {
      guard let values = conjuncts.lazy.compactMap({ equalities($0, of: key) }).first,
        KeyPlan.product(choices.count, values.count) <= Self.choicesMax
      else { continue }
      choices = choices.flatMap { known in values.map { known.merging([place: $0]) { $1 } } }
    }
    return choices
  }

  private static let choicesMax = 1_000

  /// The values that a condition leaves for a key, if it lists them.
  private func equalities(_ conjunct: Expression, of key: Expression) -> [Expression]? {
    switch conjunct {
    case .inList(let own, let elements) where key.isKey(own):
      return elements.allSatisfy { isComparable($0, own.type) } ? elements : nil
    case .call(let function, let operands, _) where operands.count == 2 && Comparison(function) == .equal:
      for (own, value) in [(operands[0], operands[1]), (operands[1], operands[0])] {
        if key.isKey(own) || key.isKey(own.withoutRelabelling), isComparable(value, key.type) { return [value] }
      }
      return nil
    default: return nil
    }
  }

  private func isComparable(_ value: Expression, _ type: SQLType) -> Bool {
    !value.readsColumns && !value.isVolatile && value.type.representation == type.representation
  }

  /// All partitions but those that are not for the values which are known, and those whose range lies outside of what comparisons of
  /// the key's first column leave.
  private func possibleNumbers(_ conjuncts: [Expression]) -> [Expression] {
    let type = Partitioning.columnType
    let choices = choices(conjuncts)
    func numbers(_ parent: TableDescriptor?, _ outer: [Expression]) -> [(number: Int16, tests: [Expression])] {
      let partitioning = parent.map { $0.partition?.partitioning } ?? table.partitioning
      let key = partitioning.flatMap { table.keys(of: $0).first?.expression }
      return catalog.partitions(of: table).flatMap { object -> [(number: Int16, tests: [Expression])] in
        guard let partition = object.partition, partition.parent == parent?.id else { return [] }
        var tests = outer
        if case .range(let from, let to) = partition.bound, let key {
          tests += conjuncts.compactMap { test($0, of: key, from: from[0], to: to[0]) }
        }
        let known = choices.compactMap { partition.condition?.knowing($0, of: keys) }
        if !known.isEmpty, !known.contains(where: \.readsColumns) {
          tests.append(known.count == 1 ? known[0] : .or(known))
        }
        return partition.partitioning == nil ? [(partition.number, tests)] : numbers(object, tests)
      }
    }
    return numbers(nil, []).sorted { $0.number < $1.number }.map { partition in
      let number = Expression.constant(.int2(partition.number), type)
      guard let all = Expression.conjunction(partition.tests) else { return number }
      return .when([WhenClause(condition: all, result: number)], otherwise: nil, type)
    }
  }

  /// What a comparison of a column says of a range of its values: the end takes the place of the column that passes if any
  /// value does.
  private func test(
    _ conjunct: Expression, of key: Expression, from: Partition.RangeEnd, to: Partition.RangeEnd
  ) -> Expression? {
    guard case .call(let function, let operands, let result) = conjunct, operands.count == 2,
      let comparison = Comparison(function)
    else { return nil }
    for place in 0...1 {
      let type = operands[place].type
      guard key.isKey(operands[place]), isComparable(operands[1 - place], type) else { continue }
      let isLowerBound: Bool
      switch place == 0 ? comparison : comparison.commuted {
      case .greater, .greaterOrEqual: isLowerBound = true
      case .less, .lessOrEqual: isLowerBound = false
      case .equal, .notEqual: return nil
      }
      guard case .value(let end) = isLowerBound ? to : from else { return nil }
      var replaced = operands
      replaced[place] = .constant(end, type)
      return .call(function, replaced, result)
    }
    return nil
  }
}

extension Expression {
  /// Whether this column or expression of a partition key is what a condition has there.
  fileprivate func isKey(_ other: Expression) -> Bool {
    switch (self, other) {
    case (.column(let own, _), .column(let position, _)): own == position
    case (.column, _), (_, .column), (_, .constant): false
    default: type.kind == other.type.kind && isSame(as: other)
    }
  }

  /// With the values of some keys in their places. The value of a column says nothing of an expression over it: `1.0` and `1.00`
  /// are equal, and their texts are not.
  fileprivate func knowing(_ values: [Int: Expression], of keys: [Expression]) -> Expression {
    replacing { node in keys.firstIndex { $0.isKey(node) }.map { values[$0] ?? node } }
  }
}
