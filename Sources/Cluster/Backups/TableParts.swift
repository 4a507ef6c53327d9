import Keys
import Schema

/// A table with the objects that are dropped with it, for a copy under another name.
struct TableParts {
  /// The table comes first.
  private var objects: [TableDescriptor]

  init(of table: TableDescriptor, in catalog: CatalogSnapshot) {
    objects = [table] + (table.isRegional ? catalog.partitions(of: table) : catalog.partitions(below: table))
    objects += objects.flatMap { $0.indexes.compactMap { catalog.tables[$0.relation] } + catalog.sequences(of: $0.id) }
  }

  /// Other tables are as they are now, so the copy's rows need not fit them.
  /// - Returns: the names of the foreign keys to other tables.
  mutating func dropForeignKeys() -> [String] {
    let own = Set(objects.map(\.id))
    let dropped = objects.flatMap(\.foreignKeys).filter { !own.contains($0.referencedTable) }
    for place in objects.indices { objects[place].foreignKeys.removeAll { !own.contains($0.referencedTable) } }
    return dropped.map(\.name)
  }

  /// - Returns: whether the table had parents. What it has inherited from them is its own from then on.
  mutating func dropParents() -> Bool {
    if objects[0].traits.parents.isEmpty { return false }
    objects[0].traits.parents = []
    for place in objects[0].columns.indices { objects[0].columns[place].isInherited = false }
    for place in objects[0].checks.indices { objects[0].checks[place].isInherited = false }
    return true
  }

  /// The other names begin with the table's new one, and are free.
  func renamed(_ new: TableName, among live: CatalogSnapshot) -> [TableDescriptor] {
    let old = objects[0].name
    var taken: Set<String> = [new.name]
    func derived(_ name: String) -> String {
      var stem = new.name == old ? name : new.name + (name.hasPrefix(old) ? name.dropFirst(old.count) : "_" + name)
      while stem.utf8.count > 63 { stem.removeLast() }
      var (candidate, number) = (stem, 0)
      while live.relation(schema: new.schema, name: candidate) != nil || !taken.insert(candidate).inserted {
        number += 1
        while stem.utf8.count + String(number).count > 63 { stem.removeLast() }
        candidate = stem + String(number)
      }
      return candidate
    }
    var names = [objects[0].id: new.name]
    for object in objects.dropFirst() { names[object.id] = derived(object.name) }
    return objects.map { object in
      var copy = object
      (copy.schema, copy.name) = (new.schema, names[object.id] ?? object.name)
      if copy.isStored {
        copy.primaryKey.constraintName = copy.isIndex ? copy.name : derived(object.primaryKey.constraintName)
        copy.renameParts(ofConstraint: object.primaryKey.constraintName, to: copy.primaryKey.constraintName)
      }
      for (place, index) in object.indexes.enumerated() {
        copy.indexes[place].name = names[index.relation] ?? index.name
        copy.renameParts(ofConstraint: index.name, to: copy.indexes[place].name)
      }
      return copy
    }
  }
}
