import Keys
import Schema
import Values

/// The partitions of one table that are under `DISABLE TRIGGER ALL`, by their own mark or by that of the table. A change of their rows
/// skips the foreign keys that were there at that time. With its own mark, a partition also fires no trigger that it has from above.
/// It also knows the partitions in which a copy stands in for a trigger from above.
final class DisabledPartitions: Sendable {
  private let position: Int
  /// Nil unless the table has the mark.
  private let table: TableID?
  /// By their numbers.
  private let partitions: [Int16: (id: TableID, hasMark: Bool)]
  /// By the numbers of partitions: the triggers for which they have a nearer copy. The holder is nil for the table.
  private let replaced: [Int16: [(name: String, holder: TableID?)]]

  private init(of table: TableDescriptor, position: Int, in catalog: CatalogSnapshot) {
    let isWhole = catalog.tables[table.id]?.skipsForeignKeys == true
    var partitions: [Int16: (id: TableID, hasMark: Bool)] = [:]
    for object in catalog.partitions(of: table) where (isWhole || object.skipsForeignKeys) && !object.isDivided {
      if let number = object.partition?.number { partitions[number] = (object.id, object.skipsForeignKeys) }
    }
    var replaced: [Int16: [(name: String, holder: TableID?)]] = [:]
    for object in catalog.hasPartitionTriggers(table) ? catalog.partitions(of: table) : [] where !object.isDivided {
      guard let number = object.partition?.number else { continue }
      let holders = [object] + catalog.ancestors(of: object)
      for (place, holder) in holders.enumerated() {
        for trigger in holder.triggers
        where trigger.isForEachRow && holders[..<place].contains(where: { $0.trigger(named: trigger.name) != nil }) {
          replaced[number, default: []].append((trigger.name, holder.partition == nil ? nil : holder.id))
        }
      }
    }
    self.replaced = replaced
    self.position = position
    self.table = isWhole ? table.id : nil
    self.partitions = partitions
  }

  /// Nil where the table has none.
  static func of(_ table: TableDescriptor, in catalog: CatalogSnapshot) -> DisabledPartitions? {
    guard let position = table.declaredPartitionPosition else { return nil }
    let known = catalog.derived.value(for: table.id) { DisabledPartitions(of: table, position: position, in: catalog) }
    return known?.partitions.isEmpty == false || known?.replaced.isEmpty == false ? known : nil
  }

  /// Whether one side of a foreign key is disabled in the partition of a row.
  /// - Parameters:
  ///   - enabled: that side of the key's `enabledIn`.
  ///   - row: nil to ask for the partitioned table itself.
  func skipsKey(enabledIn enabled: [TableID], for row: Row?) -> Bool {
    guard let id = row == nil ? table : partition(of: row)?.id else { return false }
    return !enabled.contains(id)
  }

  /// A trigger of the row's own partition has a switch of its own.
  func suppresses(_ trigger: TriggerDescriptor, for row: Row?) -> Bool {
    guard case .int2(let number)? = row?[position] else { return false }
    let holder = trigger.owner?.partition
    if let own = partitions[number], own.hasMark { return own.id != holder }
    return replaced[number]?.contains { $0.holder == holder && $0.name.utf8.elementsEqual(trigger.name.utf8) } ?? false
  }

  private func partition(of row: Row?) -> (id: TableID, hasMark: Bool)? {
    guard case .int2(let number)? = row?[position] else { return nil }
    return partitions[number]
  }
}
