import Keys
import Schema
import Values

/// `ATTACH` and `DETACH` pass storages from one relation to another (`StorageTransfer`).
extension CatalogPlanner {
  func transfer(_ transfers: [StorageTransfer]) throws(SQLError) -> Plan {
    var taken = Set(catalog.tables.values.flatMap(\.storages))
    var targets: [TableID: TableDescriptor] = [:]
    for transfer in transfers {
      // Two relations with one storage would destroy each other's rows.
      guard var target = targets[transfer.target] ?? catalog.tables[transfer.target], target.isStored,
        catalog.isPartitioned(target) == (transfer.number != nil), taken.insert(transfer.storage.id).inserted
      else { throw .staleChange }
      if let number = transfer.number {
        target.partitionStorages[number] = transfer.storage
      } else {
        target.storage = transfer.storage.id
      }
      targets[target.id] = target
    }
    var plan = Plan()
    for var target in targets.values.sorted(by: { $0.id < $1.id }) {
      target.version += 1
      plan.puts.append(.table(target))
    }
    return plan
  }

  /// At a commit, the tablets of transferred storages pass to their new relations. A rollback could not undo that earlier.
  func passOnTablets(to relations: [TableDescriptor], in plan: inout Plan) {
    for var tablet in catalog.tablets.values.filter({ $0.table != nil }).sorted(by: { $0.id < $1.id }) {
      guard let relation = relations.first(where: { $0.holds(tablet.lower) }), relation.id != tablet.table else {
        continue
      }
      tablet.table = relation.id
      plan.puts.append(.tablet(tablet))
    }
  }
}

extension CatalogCounters {
  /// Gives partitions empty storages in a relation. As with a plain table, the entries of a partition lie right behind its rows.
  /// - Parameter table: of an index; it has the storages already.
  mutating func drawStorages(for relation: inout TableDescriptor, of table: TableDescriptor?, partitions: [Int16]) {
    let scope = table?.index(relation: relation.id).flatMap { table?.scope(of: $0) }
    for number in partitions where scope?.numbers.contains(number) ?? true {
      let id = drawStorage(sharing: nil, behind: table?.storage(ofPartition: number))
      relation.partitionStorages[number] = PartitionStorage(id)
    }
  }
}
