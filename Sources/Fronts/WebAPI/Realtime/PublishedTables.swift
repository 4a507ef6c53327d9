import Keys
import Schema
import Values

/// The tables whose changes subscribers may get, as one role sees them.
struct PublishedTables {
  private let catalog: CatalogSnapshot
  private let rights: Rights
  private let publication: TableDescriptor

  init(in catalog: CatalogSnapshot, rights: Rights) throws(SQLError) {
    guard let publication = catalog.publication(named: ChangeFeed.publication) else {
      throw SQLError(
        .undefinedObject, "publication \"\(ChangeFeed.publication)\" does not exist",
        hint: "Create it for the tables whose changes subscribers may get.")
    }
    self.catalog = catalog
    self.rights = rights
    self.publication = publication
  }

  /// - Parameter since: the time from which the client wants changes again.
  /// - Returns: the table of a binding that names one.
  func check(_ binding: Binding, since: HybridTime?) throws(SQLError) -> TableDescriptor? {
    if let since { try requireSameRights(for: binding, since: since) }
    guard let schema = binding.schema, let name = binding.table else { return nil }
    guard let table = catalog.relation(schema: schema, name: name), isPublished(table) else {
      throw SQLError(
        .objectNotInPrerequisiteState, "publication \"\(ChangeFeed.publication)\" has no table \"\(schema).\(name)\"",
        hint: "A partitioned table also needs the publication's publish_via_partition_root.")
    }
    for name in binding.columns ?? [] {
      guard let column = catalog.presented(table).visibleColumns.first(where: { $0.name == name }) else {
        throw SQLError(.undefinedColumn, "column \(table.name).\(name) does not exist")
      }
      guard rights.has(.select, on: table, column: column.id) else { throw .permissionDenied(for: table) }
    }
    return table
  }

  private func isPublished(_ table: TableDescriptor) -> Bool {
    catalog.published(table, by: publication)?.target.id == table.id
      && (publication.publication?.isViaRoot == true || table.isRegional || !table.isDivided)
  }

  /// A role must not get earlier changes by a privilege that it has gained since.
  private func requireSameRights(for binding: Binding, since: HybridTime) throws(SQLError) {
    let history = catalog.revisions.rights
    guard history.lastChange > since else { return }
    let tables = catalog.tables.values.filter { binding.covers(schema: $0.schema, table: $0.name) && isPublished($0) }
    guard (tables.map(\.id) + rights.inherited).contains(where: { history.hasChanged($0, since: since) }) else {
      return
    }
    throw SQLError(
      .objectNotInPrerequisiteState, "privileges have changed after the position in since",
      hint: "Read the rows, and subscribe without it.")
  }
}
