import Expressions
import Schema
import Values

/// Conditions on the column that leads every key of a partitioned table.
extension TableDescriptor {
  /// How many columns lead the keys of a table and of its indexes for the sake of its partitions alone.
  package var leadingKeyCount: Int { partitioning == nil ? 0 : 1 }

  /// A condition for each partition that a part of a condition lists.
  package func eachPartition(leftBy conjunct: Expression) -> [Expression] {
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
  package func partitions(leftBy conjunct: Expression) -> Set<Int16>? {
    switch conjunct {
    case .inList(.column(partitionPosition, _), let elements): return Expression.partitionNumbers(of: elements)
    case .call(let function, let operands, _) where operands.count == 2 && Comparison(function) == .equal:
      guard case .column(partitionPosition, _) = operands[0] else { return nil }
      return operands[1].partitionNumbers
    default: return nil
    }
  }
}
