import Keys
import Schema
import Values

/// A value of a composite type has its fields by position. Once the type has other fields, a reader would misread older values.
extension CatalogPlanner {
  /// The row types whose fields a transaction changes, and those that contain one of them.
  func rowTypesChanged(by owner: TransactionID) -> Set<UInt32> {
    var changed: Set<UInt32> = []
    for (id, pending) in catalog.pending where pending.owner == owner {
      guard let old = catalog.tables[id], let new = pending.newest,
        !old.visibleColumns.elementsEqual(new.visibleColumns, by: { $0.id == $1.id && $0.type == $1.type })
      else { continue }
      changed.insert(id.rawValue)
    }
    var found = changed
    while !found.isEmpty {
      let users = found.flatMap { catalog.tables.objects(.mentions(TableID($0))) }
      let holders = (users + catalog.retired.values.map(\.relation)).filter {
        $0.columns.contains { $0.isOf(rowTypes: found) }
      }
      found = Set(holders.map(\.id.rawValue)).subtracting(changed)
      changed.formUnion(found)
    }
    return changed
  }

  /// Closes the columns of these types in all retired relations, also in those that the plan retires.
  func closeRetiredColumns(ofRowTypes types: Set<UInt32>, in plan: inout Plan) {
    if types.isEmpty { return }
    func closed(_ retired: RetiredRelation) -> CatalogRecord? {
      let columns = retired.relation.columns
      var retired = retired
      let positions = columns.indices.filter { columns[$0].isOf(rowTypes: types) }
      for position in positions { retired.relation.columns[position].readableFrom = time }
      return positions.isEmpty ? nil : .retired(retired)
    }
    var earlier = catalog.retired
    for case (let place, .retired(let retired)) in plan.puts.enumerated() {
      earlier[retired.key] = nil
      if let record = closed(retired) { plan.puts[place] = record }
    }
    for case .retired(let key) in plan.removals { earlier[key] = nil }
    plan.puts += earlier.values.sorted { $0.key < $1.key }.compactMap(closed)
  }
}

extension ColumnDescriptor {
  /// Also as an array.
  func isOf(rowTypes: Set<UInt32>) -> Bool { type.composite.map(rowTypes.contains) ?? false }
}
