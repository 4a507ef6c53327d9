import Binder
import Keys
import Plan
import Schema
import Syntax
import Values

/// Keeps the meaning of views and function bodies while the relations that they read change.
extension Definer {
  /// Stores the views of a relation again that do not list its columns: directory format 9 has such views, and before
  /// cluster version 13 no view lists the fields that it reads of a row. To be called before the relation's columns change.
  func protectOldViews(reading relation: TableDescriptor, _ changes: SchemaChanges) async throws(SQLError) {
    let catalog = changes.catalog
    let readers = ([relation] + catalog.partitions(of: relation)).flatMap(catalog.possibleUsers)
    try await storeAgain(readers, changes) { view in
      view.dependencies.contains { $0.names == nil && $0.hasColumns(of: relation, in: catalog) }
    }
    let sources = readers.filter {
      $0.function != nil || $0.columns.contains { $0.type.composite == relation.id.rawValue }
    }
    let outdated = sources.flatMap(catalog.possibleUsers).filter { object in
      let names = NameLog()
      guard object.view != nil, (try? StoredQuery.bind(object, in: bindingContext(), noting: names)) != nil else {
        return false
      }
      let read = names.dependencies(in: catalog).first { $0.relation == relation.id }
      return read?.columns != object.dependencies.first { $0.relation == relation.id }?.columns
    }
    try await storeAgain(outdated, changes) { _ in true }
  }

  /// The same before a label of an enumeration changes: such views have its text.
  func protectOldViews(naming label: String, _ changes: SchemaChanges) async throws(SQLError) {
    try await storeAgain(changes.catalog.tables.objects(.view), changes) { view in
      view.dependencies.allSatisfy { $0.names == nil } && view.sql.utf8.firstRange(of: label.utf8) != nil
    }
  }

  private func storeAgain(
    _ objects: [TableDescriptor], _ changes: SchemaChanges, where isMeant: (ViewDefinition) -> Bool
  ) async throws(SQLError) {
    let views = objects.filter { $0.view.map(isMeant) ?? false }
    for id in Set(views.map(\.id)).sorted() {
      try await changes.redefine(id) { view in
        let (names, context) = (NameLog(), bindingContext())
        // One that cannot be read has no meaning to keep.
        guard let query = try? StoredQuery.bind(view, in: context, noting: names) else { return }
        view.view = ViewDefinition(
          sql: StoredQuery.text(of: query, names),
          dependencies: names.dependencies(in: context.catalog, keeping: view.dependencies))
      }
    }
  }

  /// Renames a column, and has stored SQL find it under its new name.
  /// - Parameter rename: changes the relation.
  /// - Throws: 0A000 where stored SQL has the name in a place that goes by today's: a field of a row, or the target of a change.
  func renaming(
    _ name: String, of relation: TableDescriptor, to new: String, _ changes: SchemaChanges,
    _ rename: () async throws(SQLError) -> Void
  ) async throws(SQLError) {
    try await protectOldViews(reading: relation, changes)
    let catalog = changes.catalog
    let users = ([relation] + catalog.partitions(of: relation)).flatMap(catalog.possibleUsers)
    let callers = users.filter { $0.function != nil }.flatMap(catalog.possibleUsers)
    let readers = Set((users + callers).map(\.id)).sorted().compactMap { catalog.tables[$0] }.filter { object in
      object.dependencies.contains { dependency in
        dependency.hasColumns(of: relation, in: catalog)
          || catalog.tables[dependency.relation]?.function?.declaredResult?.id == relation.id
      }
    }
    let working = readers.filter { isWorking($0.id) }
    for reader in readers {
      try await changes.redefine(reader.id) { reader in
        reader.dependencies = reader.dependencies.map {
          $0.hasColumns(of: relation, in: catalog) ? $0.renaming(name, to: new) : $0
        }
      }
    }
    try await renameInPolicies(of: relation.id, changes) { $0.renaming(name, to: new) }
    try await rename()
    if let broken = working.first(where: { !isWorking($0.id) }) {
      throw .unsupported(
        "renaming a column that \(broken.shownKind) changes, or reads as a field of a row",
        hint: "Drop \(broken.shownKind), and create it again afterwards.")
    }
  }

  /// Drops a primary key. A query that groups by it may read the table's other columns, and so depends on it.
  func droppingKey(
    of table: TableDescriptor, cascade: Bool, _ changes: SchemaChanges, _ drop: () async throws(SQLError) -> Void
  ) async throws(SQLError) {
    let readers = catalog.possibleUsers(of: table).filter {
      $0.dependencies.contains { $0.relation == table.id } && isWorking($0.id)
    }
    try await drop()
    let key =
      "constraint \(table.indexes.first(where: \.isPrimaryKey)?.name ?? table.primaryKey.constraintName) on table \(table.name)"
    try await dropReaders(readers.filter { !isWorking($0.id) }, of: key, cascade: cascade, changes)
  }

  /// Drops the views and functions that need a part of an object.
  /// - Throws: 2BP01 without `CASCADE`.
  func dropReaders(_ broken: [TableDescriptor], of part: String, cascade: Bool, _ changes: SchemaChanges)
    async throws(SQLError)
  {
    if broken.isEmpty { return }
    guard cascade else { throw .hasDependents(part, dependents: broken.map(\.shownKind)) }
    for reader in broken { try await notice(SQLError("00000", "drop cascades to \(reader.shownKind)"), .notice) }
    try await changes.change(.dropObjects(broken.map(\.id), cascade: true))
  }

  /// Whether stored SQL can be bound. The bodies of the functions that it calls do not count.
  private func isWorking(_ id: TableID) -> Bool {
    guard let object = catalog.tables[id] else { return true }
    return (try? StoredQuery.bind(object, in: bindingContext(), noting: NameLog())) != nil
  }
}

extension ViewDefinition.Dependency {
  /// Whether it is on a relation, or on one of its partitions.
  fileprivate func hasColumns(of table: TableDescriptor, in catalog: CatalogSnapshot) -> Bool {
    relation == table.id || catalog.tables[relation]?.partition?.table == table.id
  }

  fileprivate func renaming(_ name: String, to new: String) -> Self {
    var renamed = self
    renamed.names = names?.map {
      ViewDefinition.ColumnName(
        written: $0.written, current: $0.current == name ? new : $0.current == new ? "" : $0.current)
    }
    return renamed
  }
}
