import Schema
import Values

/// What the names of tables and columns meant when a transaction took a weak lock on them, as pg_dump does.
///
/// A change can pass such a lock if it began first. A name that is gone fails by itself. One that has passed to another table or
/// column would yield other values without a word.
struct LockedNames {
  private var tables: [TableDescriptor] = []
  private var checkedVersion: UInt64?

  var isEmpty: Bool { tables.isEmpty }

  mutating func note(_ locked: [TableDescriptor]) { tables += locked }

  /// - Throws: 40001 where a name means something else now.
  mutating func requireSame(in catalog: CatalogSnapshot) throws(SQLError) {
    guard checkedVersion != catalog.version else { return }
    for locked in tables {
      guard let now = catalog.relation(schema: locked.schema, name: locked.name),
        now.id != locked.id || now.version != locked.version
      else { continue }
      let ids = Dictionary(locked.visibleColumns.map { ($0.name, $0.id) }) { first, _ in first }
      guard now.id != locked.id || now.visibleColumns.contains(where: { ids[$0.name] ?? $0.id != $0.id }) else {
        continue
      }
      throw SQLError(
        .serializationFailure, "table \"\(locked.name)\" was changed after the transaction had locked it",
        detail: "Its name, or that of a column, stands for another one now.", hint: "Run the transaction again.")
    }
    checkedVersion = catalog.version
  }
}
