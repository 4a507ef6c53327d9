import CatalogChanges
import Keys
import Schema
import Values

/// A database beside the cluster's own: a name space.
///
/// In the catalog its schemas are called `name␟schema`, with a character that no user's name has, and one that is called `name␟`
/// alone says that the database is there. Sessions that are connected to it see the catalog through a `DatabasePlane`, in which
/// these schemas have their plain names and all others are missing; nothing else knows of databases.
package struct DatabaseName: Hashable, Sendable {
  package static let mark: Character = "\u{1f}"
  package let name: String

  package init(name: String) {
    self.name = name
  }

  /// What its schemas' names begin with.
  package var prefix: String { name + String(Self.mark) }

  /// Ends a session that has outlived the database.
  package var goneError: SQLError {
    SQLError(.adminShutdown, "terminating connection because database \"\(name)\" was dropped or renamed")
  }

  /// A schema as the catalog calls it. The system's own is everybody's.
  package func outer(_ schema: String) -> String { schema == "sys" ? schema : prefix + schema }

  package func outer(_ object: TableDescriptor) -> TableDescriptor {
    if object.isShared { return object }
    var outer = object
    if object.isSchema { outer.name = prefix + object.name } else { outer.schema = self.outer(object.schema) }
    return outer
  }

  package func outer(_ name: TableName) -> TableName { TableName(schema: outer(name.schema), name: name.name) }

  package func outer(_ change: CatalogChange) -> CatalogChange {
    switch change {
    case .createTable(var table, let ifNotExists):
      table.name = outer(table.name)
      return .createTable(table, ifNotExists: ifNotExists)
    case .dropTables(let names, let ifExists, let cascade):
      return .dropTables(names.map(outer), ifExists: ifExists, cascade: cascade)
    case .createObject(let object): return .createObject(outer(object))
    case .redefine(let object): return .redefine(outer(object))
    case .made(let change, let version): return .made(outer(change), from: version)
    // All others name objects by their ids.
    default: return change
    }
  }

  /// What is in it, under plain names.
  /// - Parameter known: another catalog and its view. Only the objects in which the two catalogs differ are looked at.
  package func view(
    of catalog: CatalogSnapshot, after known: (outer: CatalogSnapshot, inner: CatalogSnapshot)? = nil
  ) -> CatalogSnapshot {
    var tables = known?.inner.tables ?? [:]
    for id in catalog.tables.ids(changedSince: known?.outer.tables ?? [:]).sorted() {
      let object = catalog.tables[id].flatMap { inner($0) }
      if object != nil || tables[id] != nil { tables[id] = object }
    }
    var other = TableDescriptor.publicSchema
    other.name = ""
    tables[other.id] = other
    tables.past = catalog.past
    return catalog.with(tables)
  }

  /// An object under its plain name; nil for one that the database's sessions do not see.
  private func inner(_ object: TableDescriptor) -> TableDescriptor? {
    let (name, prefix) = (object.isSchema ? object.name : object.schema, prefix)
    if name == "sys" { return object }
    // The record of the database itself has nothing behind the prefix.
    guard name.utf8.starts(with: prefix.utf8), name.utf8.count > prefix.utf8.count else {
      return object.isShared ? object : nil
    }
    let plain = String(decoding: name.utf8.dropFirst(prefix.utf8.count), as: UTF8.self)
    var inner = object
    if object.isSchema { inner.name = plain } else { inner.schema = plain }
    return inner
  }

  /// An error in which names are as the database's users know them.
  package func inner(_ error: SQLError) -> SQLError {
    func plain(_ text: String) -> String {
      text.replacingBytes("\(prefix)public.", with: "").replacingBytes(prefix, with: "")
    }
    var inner = error
    inner.message = plain(error.message)
    inner.detail = error.detail.map(plain)
    inner.hint = error.hint.map(plain)
    return inner
  }
}

extension CatalogSnapshot {
  /// The databases that were made, by name.
  package var databases: [TableDescriptor] {
    tables.objects(.schema).filter { $0.name.utf8.last == 0x1f }.sorted { $0.name < $1.name }
  }
}

extension TableDescriptor {
  /// Whether it is of a database that was made, or one itself: others do not see it.
  package var isOfOtherDatabase: Bool { (isSchema ? name : schema).utf8.contains(0x1f) }
}
