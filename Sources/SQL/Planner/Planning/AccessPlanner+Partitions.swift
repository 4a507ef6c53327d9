import Expressions
import Plan
import Schema
import Values

/// Indexes that only some partitions have.
extension AccessPlanner {
  /// Whether a condition lets through no rows but those of a scope.
  func isWithin(_ scope: PartitionScope, _ condition: Expression?) -> Bool {
    condition?.conjuncts.contains { table.partitions(leftBy: $0)?.isSubset(of: scope.numbers) ?? false } ?? false
  }

  /// The same condition with a branch for each partition, so that each can go by an index of its own. Nil where none has one.
  func byPartition(_ condition: Expression?) -> Expression? {
    guard table.indexes.contains(where: { table.scope(of: $0) != nil }), var conjuncts = condition?.conjuncts,
      let place = conjuncts.firstIndex(where: { table.partitions(leftBy: $0) != nil })
    else { return nil }
    let branches = table.eachPartition(leftBy: conjuncts[place])
    guard branches.count > 1 else { return nil }
    conjuncts[place] = .or(branches)
    return Expression.conjunction(conjuncts)
  }
}

extension TableDescriptor {
  /// A condition for each partition that a part of a condition lists.
  func eachPartition(leftBy conjunct: Expression) -> [Expression] {
    guard let position = partitionPosition, case .inList(_, let wanted) = conjunct,
      let numbers = partitions(leftBy: conjunct)
    else { return [] }
    let type = Partitioning.columnType
    return numbers.sorted().map { number -> Expression in
      let own = Expression.constant(.int2(number), type)
      let choices = wanted.filter { $0.partitionNumbers?.contains(number) ?? true }
      // A partition that the parameters rule out is not read.
      let value: Expression =
        choices.contains { $0.isSame(as: own) }
        ? own : .when([WhenClause(condition: .inList(own, choices), result: own)], otherwise: nil, type)
      return .inList(.column(position, type), [value])
    }
  }

  /// The partitions that a part of a condition may leave; nil where it lists none.
  func partitions(leftBy conjunct: Expression) -> Set<Int16>? {
    switch conjunct {
    case .inList(.column(partitionPosition, _), let elements): return Expression.partitionNumbers(of: elements)
    case .call(let function, let operands, _) where operands.count == 2 && Comparison(function) == .equal:
      guard case .column(partitionPosition, _) = operands[0] else { return nil }
      return operands[1].partitionNumbers
    default: return nil
    }
  }
}
