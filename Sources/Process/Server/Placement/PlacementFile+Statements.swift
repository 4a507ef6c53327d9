import PlacementRules
import Schema

extension PlacementFile {
  /// A statement, with the place in the file that asks for it.
  package typealias Statement = (sql: String, position: String)

  /// What gives a new cluster the file's rules.
  package func tablespaceStatements(among places: [Place]) throws(ConfigurationError) -> [Statement] {
    (tablespaces + (try impliedTablespaces(beside: [], among: places))).flatMap { wanted in
      let change: PlacementChange =
        wanted.name == TablespaceDescriptor.clusterName
        ? .change(of: wanted.name, from: [], to: wanted.options) : .create(wanted.name, wanted.options)
      return change.statements.map { ($0, wanted.position) }
    }
  }

  /// What places the tables of the cluster's own database that have no placement yet. A table may stand before the parent that it follows.
  package var tableStatements: [Statement] {
    func statements(for name: String, at position: String, _ change: (String, String) -> PlacementChange) -> [Statement]
    {
      let parts = name.split(separator: ".", maxSplits: 1).map(String.init)
      return change(parts.count == 2 ? parts[0] : "public", parts.last ?? name).statements.map { ($0, position) }
    }
    let moves = tables.filter { $0.database == nil }.flatMap { table in
      statements(for: table.name, at: table.position) { .move(schema: $0, table: $1, to: table.tablespace) }
    }
    return moves
      + regionalTables.filter { $0.database == nil }.flatMap { table in
        statements(for: table.name, at: table.position) { .place(schema: $0, table: $1, table.placement) }
      }
  }
}
