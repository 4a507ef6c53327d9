import Binder
import Keys
import Schema
import Values

/// The tables whose changes subscribers may get.
struct PublishedTables {
  private let catalog: CatalogSnapshot
  private let publication: TableDescriptor

  init(in catalog: CatalogSnapshot) throws(SQLError) {
    guard let publication = catalog.publication(named: ChangeFeed.publication) else {
      throw SQLError(
        .undefinedObject, "publication \"\(ChangeFeed.publication)\" does not exist",
        hint: "Create it for the tables whose changes subscribers may get.")
    }
    self.catalog = catalog
    self.publication = publication
  }

  /// Nil for a binding that names no single table.
  func table(of binding: Binding) throws(SQLError) -> TableDescriptor? {
    guard let schema = binding.schema, let name = binding.table else { return nil }
    if let table = catalog.relation(schema: schema, name: name),
      catalog.published(table, by: publication)?.target.id == table.id,
      publication.publication?.isViaRoot == true || table.isRegional || !table.isDivided
    {
      return table
    }
    throw SQLError(
      .objectNotInPrerequisiteState, "publication \"\(ChangeFeed.publication)\" has no table \"\(schema).\(name)\"",
      hint: "A partitioned table also needs the publication's publish_via_partition_root.")
  }

  func requireSelectable(_ names: [String], of table: TableDescriptor, by rights: Rights) throws(SQLError) {
    let columns = catalog.presented(table).visibleColumns
    for name in names {
      guard let column = columns.first(where: { $0.name == name }) else {
        throw SQLError(.undefinedColumn, "column \(table.name).\(name) does not exist")
      }
      guard rights.has(.select, on: table, column: column.id) else { throw .permissionDenied(for: table) }
    }
  }

  /// A role must not get earlier changes by a right that it has gained since. A policy can depend on any function, view or role.
  func requireSameDefinitions(since time: HybridTime) throws(SQLError) {
    guard catalog.revisions.latest > time else { return }
    let hasChanged = catalog.tables.values.contains { object in
      catalog.revisions.objects[object.id]?.time ?? .zero > time && !object.isOfSession
        && (!object.isOfOtherDatabase || object.role != nil)
    }
    guard hasChanged else { return }
    throw SQLError(
      .objectNotInPrerequisiteState, "definitions or privileges have changed after the position in since",
      hint: "Read the rows, and subscribe without it.")
  }
}
