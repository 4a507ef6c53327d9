import Operations
import Schema
import Values

extension SQLSession {
  /// An error as the session's role sees it.
  func shown(_ error: SQLError) -> SQLError {
    naming(catalog.namingPartition(in: withoutForbiddenValues(error), schema: error.shownSchema ?? ""))
  }

  /// An error with the names of types that the catalog has.
  func naming(_ error: SQLError) -> SQLError {
    guard [error.message, error.detail, error.hint, error.context].contains(where: { $0?.contains("\"#") ?? false })
    else {
      return error
    }
    let names = names
    var named = error
    named.message = names.naming(message: error.message)
    named.detail = error.detail.map(names.naming(message:))
    named.hint = error.hint.map(names.naming(message:))
    named.context = error.context.map(names.naming(message:))
    return named
  }

  /// The error of a constraint quotes a row. A role that may not read all of the table gets it without the row.
  private func withoutForbiddenValues(_ error: SQLError) -> SQLError {
    guard error.detail != nil, ["23", "44"].contains(error.state.code.prefix(2)), !rights.isSuperuser else {
      return error
    }
    var bare = error
    bare.detail = nil
    // That of a partition's bound names no table.
    guard error.table != nil else { return bare }
    // A failed transaction may have taken its new table along.
    guard let quoted = quotedTable(of: error) else { return error }
    return !rights.has(.select, on: quoted) || rights.isLimited(byPoliciesOf: quoted) ? bare : error
  }

  /// The table whose values the error of a constraint shows.
  private func quotedTable(of error: SQLError) -> TableDescriptor? {
    guard let name = error.table else { return nil }
    let table = catalog.relation(schema: error.shownSchema ?? "", name: name)
    // That of a foreign key may quote the table that is referred to.
    let key = table?.foreignKeys.first { $0.name == error.constraint }
    return error.cause == .stillReferenced ? key.flatMap { catalog.tables[$0.referencedTable] } : table
  }
}

extension SQLError {
  /// Without the name of its database.
  var shownSchema: String? { schema?.split(separator: DatabaseName.mark).last.map(String.init) }
}
