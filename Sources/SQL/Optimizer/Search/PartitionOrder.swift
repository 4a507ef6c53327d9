import Expressions
import Plan
import Schema
import Values

/// The order in which the ranges of a table's partitions follow one another. A scan in that order reads a partition only when those before
/// it have ended.
struct PartitionOrder {
  private let table: TableDescriptor
  /// By the numbers of the partitions. The default partition has none, and nor has a part of another one.
  private let ranks: [Int16: Int]

  /// Nil unless the value alone divides the table into ranges.
  init?(of table: TableDescriptor, by value: Expression, in catalog: CatalogSnapshot) {
    guard let keys = table.partitioning.map({ table.keys(of: $0) }), keys.count == 1,
      keys[0].expression.isSame(as: value),
      value.type.representation != .text, value.type.kind.element == nil
    else { return nil }
    var lowest: [Int16] = []
    var starts: [(number: Int16, value: Datum)] = []
    for partition in catalog.partitions(of: table).compactMap(\.partition) where partition.parent == nil {
      guard case .range(let from, _) = partition.bound else { continue }
      if case .value(let start) = from[0] {
        starts.append((partition.number, start))
      } else {
        lowest.append(partition.number)
      }
    }
    if starts.isEmpty { return nil }
    starts.sort { Datum.compare($0.value, $1.value, as: value.type) < 0 }
    self.table = table
    ranks = Dictionary(uniqueKeysWithValues: zip(lowest + starts.map(\.number), 0...))
  }

  /// Makes one branch of the reads of all ranges.
  /// - Parameter parts: ordered reads, each with the condition that names its partition.
  func chaining(_ parts: [(condition: Expression?, node: PlanNode)], isDescending: Bool) -> [PlanNode] {
    var ranked: [Int: PlanNode] = [:]
    var others: [PlanNode] = []
    for (condition, node) in parts {
      let numbers = condition.flatMap(table.partitions(leftBy:)) ?? []
      if numbers.count == 1, let rank = numbers.first.flatMap({ ranks[$0] }), ranked[rank] == nil {
        ranked[rank] = node
      } else {
        others.append(node)
      }
    }
    let chain = ranked.keys.sorted().compactMap { ranked[$0] }
    guard chain.count > 1 else { return parts.map(\.node) }
    return [.append(isDescending ? chain.reversed() : chain, columns: chain[0].columns, order: [])] + others
  }
}
