import Keys
import Values

// A partition keeps its own triggers. A write to its table fires them for the rows that lie in it.

extension TriggerDescriptor {
  /// Whether a partition can have it. A write does not know which partition its statement has named.
  package var suitsPartition: Bool { isForEachRow && !hasTransitionTable && deferral == nil }

  package func applies(to row: Row?, of table: TableDescriptor) -> Bool {
    guard let owner, let row else { return true }
    return owner.scope.contains(row, of: table)
  }

  /// The same for a table whose columns have other ids.
  package func mapColumns(_ moved: (UInt16) -> UInt16) -> TriggerDescriptor {
    var trigger = self
    (trigger.columns, trigger.conditionColumns) = (columns.map(moved), conditionColumns.map(moved).sorted())
    // In two steps: a new id may be the old one of another column.
    trigger.condition = condition.map { stored in
      conditionColumns.reduce(stored) { $0.replacingBytes(".\"#\($1)\"", with: ".\"\0\(moved($1))\"") }
        .replacingBytes(".\"\0", with: ".\"#")
    }
    return trigger
  }

  /// The triggers of some partitions of one table, each with the numbers of its rows.
  static func ofPartitions(_ objects: [TableDescriptor]) -> [TriggerDescriptor] {
    func numbers(of object: TableDescriptor) -> [Int16] {
      guard let partition = object.partition else { return [] }
      let below = partition.partitioning == nil ? [] : objects.filter { $0.partition?.parent == object.id }
      return [partition.number] + below.flatMap(numbers)
    }
    return objects.flatMap { object in
      object.triggers.map { own in
        var trigger = own
        trigger.owner = (object.id, PartitionScope(numbers: numbers(of: object)))
        return trigger
      }
    }
  }
}

extension CatalogSnapshot {
  package func hasPartitionTriggers(_ table: TableDescriptor) -> Bool {
    table.partitioning != nil && !partitionTriggers(of: table.id).isEmpty
  }

  /// A table with the triggers of its partitions among its own.
  package func withPartitionTriggers(_ table: TableDescriptor) -> TableDescriptor {
    guard hasPartitionTriggers(table) else { return table }
    var whole = table
    whole.triggers = (table.triggers + partitionTriggers(of: table.id)).sorted {
      $0.name.utf8.lexicographicallyPrecedes($1.name.utf8)
    }
    return whole
  }

  /// The tables and partitions above a partition, the nearest first.
  package func ancestors(of object: TableDescriptor) -> [TableDescriptor] {
    object.partition.flatMap { tables[$0.parent ?? $0.table] }.map { [$0] + ancestors(of: $0) } ?? []
  }

  /// A partition has the row triggers from above under their names.
  package func requireFreeName(of trigger: TriggerDescriptor, aroundPartitionsOf object: TableDescriptor)
    throws(SQLError)
  {
    let isAbove = ancestors(of: object).contains { $0.trigger(named: trigger.name)?.isForEachRow == true }
    let below = trigger.isForEachRow ? partitions(below: object).first { $0.trigger(named: trigger.name) != nil } : nil
    guard let holder = isAbove ? object : below else { return }
    throw SQLError(.duplicateObject, "trigger \"\(trigger.name)\" for relation \"\(holder.name)\" already exists")
  }
}
