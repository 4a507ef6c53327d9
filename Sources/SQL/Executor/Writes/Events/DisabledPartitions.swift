import Keys
import Schema
import Values

/// The partitions of one table that are under `DISABLE TRIGGER ALL`. A change of their rows checks no foreign key, starts no action of
/// one, and fires no trigger that the partition has from above.
final class DisabledPartitions: Sendable {
  private let position: Int
  /// By their numbers.
  private let partitions: [Int16: TableID]

  private init(of table: TableDescriptor, position: Int, in catalog: CatalogSnapshot) {
    var partitions: [Int16: TableID] = [:]
    for object in catalog.partitions(of: table) where object.skipsForeignKeys {
      if let number = object.partition?.number { partitions[number] = object.id }
    }
    self.position = position
    self.partitions = partitions
  }

  /// Nil where the table has none.
  static func of(_ table: TableDescriptor, in catalog: CatalogSnapshot) -> DisabledPartitions? {
    guard let position = table.partitionPosition else { return nil }
    let known = catalog.derived.value(for: table.id) { DisabledPartitions(of: table, position: position, in: catalog) }
    return known?.partitions.isEmpty == false ? known : nil
  }

  func contains(_ row: Row?) -> Bool { partition(of: row) != nil }

  /// A trigger of the row's own partition has a switch of its own.
  func suppresses(_ trigger: TriggerDescriptor, for row: Row?) -> Bool {
    partition(of: row).map { $0 != trigger.owner?.partition } ?? false
  }

  private func partition(of row: Row?) -> TableID? {
    guard case .int2(let number)? = row?[position] else { return nil }
    return partitions[number]
  }
}
