import Keys
import Operations
import Plan
import Schema
import Values

/// A function that is not volatile reads at the snapshot of its caller, while its statements are bound to the newest catalog.
extension SQLSession {
  /// Keeps that snapshot for a statement whose tables have changed since, as long as it has their rows.
  /// - Throws: 40001 where another transaction has written the rows of such a table anew, and 0A000 where the statement has.
  func adaptToSnapshot(of frame: RoutineFrame, _ execution: Execution) throws(SQLError) {
    frame.newerIndexes = []
    guard let then = frame.catalogOfSnapshot, case let catalog = catalog, then !== catalog,
      let data = transaction?.data
    else { return }
    let changed = execution.bound.tables.filter { then.tables[$0.id]?.version != $0.version }
    let rewritten = changed.filter { !$0.hasRows(asOf: then) }
    if let foreign = rewritten.first(where: { catalog.pending[$0.id]?.owner != data.id }) {
      // A transaction with one snapshot refuses such rows by itself.
      if data.hasSnapshot || data.options.chosenTime != nil { return }
      throw SQLError(
        .serializationFailure, "table \"\(foreign.name)\" was rewritten after the snapshot of the statement",
        hint: "Run the statement again.")
    }
    // The snapshot finds a storage empty that the statement itself has given a table, as in PostgreSQL. It would miss only the values
    // of a column that was filled in place.
    if let converted = rewritten.first(where: { then.tables[$0.id]?.storages == $0.storages }) {
      throw .unsupported(
        "a STABLE function that reads table \"\(converted.name)\" after its own statement has rewritten a column",
        hint: "Call the function in a later statement, or make it VOLATILE.")
    }
    frame.newerIndexes = changed.flatMap { $0.indexes(newerThan: then) }
  }
}

extension TableDescriptor {
  /// Whether a snapshot from the time of an earlier catalog finds all its rows and values under this definition. It finds a new table
  /// empty, unless that was loaded.
  fileprivate func hasRows(asOf earlier: CatalogSnapshot) -> Bool {
    guard let former = earlier.tables[id] else { return readableFrom == .zero }
    return former.keepsRows(in: self)
      && columns.dropFirst(former.columns.count).allSatisfy { $0.readableFrom == .zero }
  }

  /// The relations of the indexes that lack entries in such a snapshot.
  fileprivate func indexes(newerThan earlier: CatalogSnapshot) -> [TableID] {
    indexes.filter { index in
      guard let former = earlier.tables[id]?.index(relation: index.relation) else { return true }
      return !former.state.isReadable || former.readableFrom != index.readableFrom
    }.map(\.relation)
  }
}
