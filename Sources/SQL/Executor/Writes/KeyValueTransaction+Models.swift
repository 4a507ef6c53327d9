import KeyValueLayer
import Operations
import Schema
import Values

extension KeyValueTransaction {
  /// The models that the entries of some rows need, as they are committed now: the snapshot may be older than the index.
  /// - Precondition: the transaction has locked the rows that are stored. So their entries and the models of these are committed.
  package func models(of maker: IndexEntries, for rows: [Row]) async throws(SQLError) -> IndexModels {
    let catalog = base.catalog
    guard let relation = catalog.tables[maker.index.relation] else { throw .indexDropped(maker.index.name) }
    return try await IndexModels(
      of: maker.index, in: relation, partitions: Set(rows.map(maker.table.partition)).sorted(),
      keptBy: base.hasOwnCatalog(by: .changes) ? nil : catalog, seesAll: true
    ) { given throws(SQLError) in
      var read = current(given)
      read.isOrdered = false
      return try await base.read(read, seeing: .newest(), locking: Exclusion.locking, deadline: deadline).all()
    }
  }
}
