import Executor
import Keys
import Schema
import Syntax
import Values

// `WHERE CURRENT OF`: the query of a cursor over a table yields the keys of its rows, too, behind the columns that the client
// sees. The key of the row that was fetched last is what a statement looks for.

/// Which row of its table a cursor stands on.
struct CurrentRow {
  let moves: RowMoves
  /// Of the key's columns.
  let count: Int
  fileprivate(set) var key: [Datum]?
}

extension Portal {
  /// The rows as the client sees them. The cursor stands on the last of them, or behind its rows where there is none.
  func shown(_ rows: [Row]) -> [Row] {
    guard let hidden = current?.count else { return rows }
    current?.key = rows.last.map { Array($0.suffix(hidden)) }
    return rows.map { Array($0.dropLast(hidden)) }
  }
}

extension SelectSyntax {
  /// The same with the columns of a key behind the others; nil where its rows are none of a single table.
  func yielding(keyOf table: (RelationSyntax) -> TableDescriptor?) -> (query: SelectSyntax, table: TableDescriptor)? {
    guard from.count == 1, case .relation(let relation) = from[0], !isDistinct, distinctOn.isEmpty, groupBy.isEmpty,
      having == nil, setOperation == nil, values.isEmpty, with == nil, relation.columnAliases.isEmpty,
      let table = table(relation)
    else { return nil }
    var query = self
    query.items += table.keyPositions.map { position in
      let name = table.columns[position].name
      // ORDER BY does not find this name.
      return TargetSyntax(
        name: "?key?", value: .column([relation.alias ?? relation.name, name], at: nil), location: nil)
    }
    return (query, table)
  }
}

extension SQLSession {
  /// Begins the query of a cursor, with the keys of its rows where they have some.
  func beginQuery(
    of cursor: DeclareCursorSyntax, _ statement: (StatementSyntax) -> CachedStatement, parameters: [Datum]
  ) async throws(SQLError) -> (Execution, CurrentRow?) {
    let context = bindingContext()
    let table = { (relation: RelationSyntax) -> TableDescriptor? in
      context.object(relation).flatMap { $0.isTable && context.descendants(of: $0, named: relation).isEmpty ? $0 : nil }
    }
    if case .select(let query) = cursor.query, let (keyed, table) = query.yielding(keyOf: table),
      // A query with an aggregate has no rows of the table, and says so here.
      let begun = try? await begin(statement(.select(keyed)), parameters: parameters)
    {
      return (begun, CurrentRow(moves: RowMoves(of: table.id, begun.executor.limits), count: table.keyPositions.count))
    }
    return (try await begin(statement(cursor.query), parameters: parameters), nil)
  }

  /// One column of the key of the row that a cursor stands on.
  func currentKey(of name: String, in table: TableID, _ place: Int) throws(SQLError) -> Datum {
    guard let portal = portals[name] else {
      throw SQLError(.invalidCursorName, "cursor \"\(name)\" does not exist")
    }
    let state = SQLState(code: "24000")
    guard let current = portal.current, current.moves.table == table, place < current.count else {
      let shown = catalog.tables[table]?.name ?? ""
      throw SQLError(state, "cursor \"\(name)\" is not a simply updatable scan of table \"\(shown)\"")
    }
    guard let key = current.key else { throw SQLError(state, "cursor \"\(name)\" is not positioned on a row") }
    guard let stored = catalog.tables[table], let open = transaction?.data else { return key[place] }
    return try current.moves.follow(key, of: stored, in: open)?[place] ?? .null
  }
}
