import Schema
import Values

extension GlobalKey {
  /// The read that yields the rivals of some entries.
  package func read(rivalsOf entries: some Sequence<Row>) throws(SQLError) -> TableRead {
    relation.read(Array(relation.columns.indices), of: try rivals(of: entries), where: nil)
  }

  /// The entries of those of some stored rows that have a rival.
  package func duplicates(
    among rows: [Row], of table: TableDescriptor, reading fetch: (TableRead) async throws(SQLError) -> [Row]
  ) async throws(SQLError) -> [Row] {
    let maker = IndexEntries(of: index, on: table)
    var entries: [Row] = []
    for row in rows { entries += try maker.entries(for: row) }
    var found: [Row] = []
    for part in parts(of: entries) {
      found += try duplicates(among: part, meeting: try await fetch(try read(rivalsOf: part)))
    }
    return found
  }
}
