import Expressions
import Plan
import Schema
import Values

/// Indexes that only some partitions have.
extension AccessPlanner {
  /// Whether a condition lets through no rows but those of a scope.
  func isWithin(_ scope: PartitionScope, _ condition: Expression?) -> Bool {
    condition?.conjuncts.contains { partitions(leftBy: $0)?.isSubset(of: scope.numbers) ?? false } ?? false
  }

  /// The same condition with a branch for each partition, so that each can go by an index of its own. Nil where none has one.
  func byPartition(_ condition: Expression?) -> Expression? {
    guard let position = table.partitionPosition, table.indexes.contains(where: { table.scope(of: $0) != nil }),
      var conjuncts = condition?.conjuncts, let place = conjuncts.firstIndex(where: { partitions(leftBy: $0) != nil }),
      case .inList(_, let wanted) = conjuncts[place], let numbers = partitions(leftBy: conjuncts[place]),
      numbers.count > 1
    else { return nil }
    let type = Partitioning.columnType
    conjuncts[place] = .or(
      numbers.sorted().map { number in
        let own = Expression.constant(.int2(number), type)
        let choices = wanted.filter { $0.partitionNumbers?.contains(number) ?? true }
        // A partition that the parameters rule out is not read.
        let value: Expression =
          choices.contains { $0.isSame(as: own) }
          ? own : .when([WhenClause(condition: .inList(own, choices), result: own)], otherwise: nil, type)
        return .inList(.column(position, type), [value])
      })
    return Expression.conjunction(conjuncts)
  }

  /// The partitions that a part of a condition may leave; nil where it lists none.
  private func partitions(leftBy conjunct: Expression) -> Set<Int16>? {
    switch conjunct {
    case .inList(.column(table.partitionPosition, _), let elements): return Expression.partitionNumbers(of: elements)
    case .call(let function, let operands, _) where operands.count == 2 && Comparison(function) == .equal:
      guard case .column(table.partitionPosition, _) = operands[0] else { return nil }
      return operands[1].partitionNumbers
    default: return nil
    }
  }
}

extension Expression {
  /// The values that an expression of `PartitionPruning` can have.
  fileprivate var partitionNumbers: Set<Int16>? {
    switch self {
    case .constant(.int2(let number), _): [number]
    case .constant(.null, _): []
    // As a statement names a partition.
    case .cast(.constant(.int4(let number), _), _, _): Int16(exactly: number).map { [$0] }
    case .when(let clauses, let otherwise, _):
      Self.partitionNumbers(of: clauses.map(\.result) + (otherwise.map { [$0] } ?? []))
    default: nil
    }
  }

  fileprivate static func partitionNumbers(of choices: [Expression]) -> Set<Int16>? {
    var all: Set<Int16> = []
    for choice in choices {
      guard let numbers = choice.partitionNumbers else { return nil }
      all.formUnion(numbers)
    }
    return all
  }
}
