import Schema
import Synchronization

/// The tables of the numbered databases in the newest catalog that a caller has shown, so that each is examined once.
final class KnownTables: Sendable {
  private struct State {
    var catalog = CatalogSnapshot.empty
    var tables = [KeyTable?](repeating: nil, count: RedisLimits.functionDatabase + 1)
  }

  private let state = Mutex(State())

  /// Nil where the database has not been used yet.
  func table(of database: Int, in catalog: CatalogSnapshot) throws -> KeyTable? {
    if let table = state.withLock({ $0.catalog === catalog ? $0.tables[database] : nil }) { return table }
    guard let relation = catalog.table(schema: KeyTable.schema(of: database), name: KeyTable.name) else { return nil }
    let table = try KeyTable(relation, database: database, in: catalog)
    state.withLock { state in
      if state.catalog !== catalog { state = State(catalog: catalog) }
      state.tables[database] = table
    }
    return table
  }
}
