import Keys
import Mutants
import Plan
import Schema
import Values

/// Finds the keys by which rows of a table are duplicates of each other; ready for many rows.
struct ArbiterKeys {
  let table: TableDescriptor
  let hasPrimaryKey: Bool
  private let indexes: [Unique]

  private struct Unique {
    var relation: TableDescriptor
    var entries: IndexEntries
    var tie: Int
  }

  init(_ arbiter: ConflictArbiter, of table: TableDescriptor, in catalog: CatalogSnapshot) throws(SQLError) {
    self.table = table
    hasPrimaryKey = arbiter.hasPrimaryKey
    var indexes: [Unique] = []
    for index in arbiter.indexes where !index.isExclusion {
      guard let relation = catalog.tables[index.relation], let tie = index.layout(of: table).tiePosition else {
        throw SQLError(.serializationFailure, "index \"\(index.name)\" was dropped by another statement")
      }
      indexes.append(Unique(relation: relation, entries: IndexEntries(of: index, on: table), tie: tie))
    }
    self.indexes = indexes
  }

  /// The document keys, in the table and in the indexes, that no two rows may share. An index has none for a row that its
  /// predicate leaves out, or whose key holds a NULL that is no other's equal.
  func callAsFunction(_ row: Row) throws(SQLError) -> [[UInt8]] {
    var keys = hasPrimaryKey ? [try table.documentKey(for: row)] : []
    for index in indexes { if let key = try key(of: row, in: index) { keys.append(key) } }
    return keys
  }

  /// Where the entries of these rows' duplicates are, by index.
  func entries(of rows: [Row]) throws(SQLError) -> [(
    index: IndexDescriptor, relation: TableDescriptor, keys: [[UInt8]]
  )] {
    var found: [(IndexDescriptor, TableDescriptor, [[UInt8]])] = []
    for index in indexes {
      var keys: Set<[UInt8]> = []
      for row in rows { if let key = try key(of: row, in: index) { keys.insert(key) } }
      if !keys.isEmpty { found.append((index.entries.index, index.relation, keys.sorted(by: KeyRange.isLess))) }
    }
    return found
  }

  private func key(of row: Row, in index: Unique) throws(SQLError) -> [UInt8]? {
    guard let entry = try index.entries.entry(for: row), case .bytes(let tie) = entry[index.tie],
      tie.isEmpty || !Rule.nullsNeverConflict.holds
    else {
      return nil
    }
    return try index.relation.documentKey(for: entry)
  }
}
