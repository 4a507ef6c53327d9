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

  func callAsFunction(_ condition: Expression?) -> Expression? {
    guard let position = table.partitionPosition else { return condition }
    let conjuncts = condition?.conjuncts ?? []
    // It was said before, or a partition was named.
    if conjuncts.contains(where: { $0.columnsUsed.contains(position) }) { return condition }
    // This runs on the session's loop. The costly calls of a condition are left to the execution.
    let context = EvaluationContext(statementTime: 0, transactionTime: 0, isCanceled: { condition?.isCheap == false })
    let numbers = (numbersOfEqualities(conjuncts) ?? possibleNumbers(conjuncts)).map {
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
    let numbers = choices(conjuncts).map { number.knowing($0) }
    return numbers.contains(where: \.readsColumns) ? nil : numbers
  }

  /// The values that columns of the partition key may have, as far as a condition lists them.
  private func choices(_ conjuncts: [Expression]) -> [[Int: Expression]] {
    var choices: [[Int: Expression]] = [[:]]
    for column in catalog.allPartitionKeyPositions(of: table) {
      guard let values = conjuncts.lazy.compactMap({ equalities($0, of: column) }).first,
        KeyPlan.product(choices.count, values.count) <= Self.choicesMax
      else { continue }
      choices = choices.flatMap { known in values.map { known.merging([column: $0]) { $1 } } }
    }
    return choices
  }

  private static let choicesMax = 1_000

  /// The values that a condition leaves for a column, if it lists them.
  private func equalities(_ conjunct: Expression, of column: Int) -> [Expression]? {
    switch conjunct {
    case .inList(.column(column, let type), let elements):
      return elements.allSatisfy { isComparable($0, type) } ? elements : nil
    case .call(let function, let operands, _) where operands.count == 2 && Comparison(function) == .equal:
      for (own, value) in [(operands[0], operands[1]), (operands[1], operands[0])] {
        if case .column(column, let type) = own.withoutRelabelling, isComparable(value, type) { return [value] }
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
      let column = partitioning.flatMap { table.positions(of: $0).first }
      return catalog.partitions(of: table).flatMap { object -> [(number: Int16, tests: [Expression])] in
        guard let partition = object.partition, partition.parent == parent?.id else { return [] }
        var tests = outer
        if case .range(let from, let to) = partition.bound, let column {
          tests += conjuncts.compactMap { test($0, of: column, from: from[0], to: to[0]) }
        }
        let known = choices.compactMap { partition.condition?.knowing($0) }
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
    _ conjunct: Expression, of column: Int, from: Partition.RangeEnd, to: Partition.RangeEnd
  ) -> Expression? {
    guard case .call(let function, let operands, let result) = conjunct, operands.count == 2,
      let comparison = Comparison(function)
    else { return nil }
    for place in 0...1 {
      guard case .column(column, let type) = operands[place], isComparable(operands[1 - place], type) else { continue }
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
  /// With the values of some columns in their places.
  fileprivate func knowing(_ values: [Int: Expression]) -> Expression {
    replacing { node in if case .column(let column, _) = node { values[column] } else { nil } }
  }

  /// A column of text is compared as text, whatever its type is called.
  fileprivate var withoutRelabelling: Expression {
    if case .cast(let inner, let type, _) = self, inner.type.kind == .varchar, type.kind == .text,
      inner.type.kind.hasSameOrder(as: type.kind)
    {
      inner
    } else {
      self
    }
  }
}

extension TableDescriptor {
  /// How many columns lead the keys of a table and of its indexes for the sake of its partitions alone.
  var leadingKeyCount: Int { partitioning == nil ? 0 : 1 }
}

extension KeyPlan {
  /// Whether nothing is known of the rows of a table but their partitions.
  package func isWhole(of table: TableDescriptor) -> Bool {
    candidates.count <= table.leadingKeyCount && lower.isEmpty && upper.isEmpty && alternatives.isEmpty
  }
}
