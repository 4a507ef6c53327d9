import Keys
import Plan
import Schema
import Values

/// Relations that a session can read and that have no rows anywhere: what it has open, the state of a sequence, and the time
/// zones. Each is a view over a function; the session answers those about itself when a statement begins.
enum SessionViews {
  private static let queries = [
    "pg_cursors": """
    SELECT * FROM json_to_recordset(\(SessionFact.cursors.rawValue)()) AS c (name text, statement text,
      is_holdable boolean, is_binary boolean, is_scrollable boolean, creation_time timestamptz)
    """,
    "pg_prepared_statements": """
    SELECT * FROM json_to_recordset(\(SessionFact.preparedStatements.rawValue)()) AS p (name text, statement text,
      prepare_time timestamptz, parameter_types regtype[], from_sql boolean, generic_plans bigint, custom_plans bigint)
    """,
    "pg_timezone_names": "SELECT * FROM pg_catalog.pg_timezone_names()",
    "pg_timezone_abbrevs": "SELECT * FROM pg_catalog.pg_timezone_abbrevs()",
  ]

  static func view(schema: String, name: String) -> (TableDescriptor, ViewDefinition)? {
    guard schema == "pg_catalog", let sql = queries[name], let relation = SystemRelation.named(name, in: schema) else {
      return nil
    }
    let definition = ViewDefinition(sql: sql, dependencies: [])
    var view = TableDescriptor(.view(definition), id: TableID(relation.oid), schema: schema, name: name)
    view.columns = columns(relation.columns.map { ($0.name, $0.type) })
    return (view, definition)
  }

  /// A sequence as its only row.
  static func view(ofSequence sequence: TableDescriptor) -> (TableDescriptor, ViewDefinition) {
    var view = sequence
    view.columns = columns([("last_value", .int8), ("log_cnt", .int8), ("is_called", .boolean)])
    let sql = """
      SELECT s.state[1] AS last_value, 0::bigint AS log_cnt, s.state[2] = 1 AS is_called
      FROM (SELECT apus_sequence_state(\(sequence.id.rawValue)::oid) AS state) s
      """
    return (view, ViewDefinition(sql: sql, dependencies: []))
  }

  static func columns(_ columns: [(name: String, type: SQLType)]) -> [ColumnDescriptor] {
    columns.enumerated().map { position, column in
      ColumnDescriptor(
        id: UInt16(position + 1), name: column.name, type: column.type, isNotNull: false, defaultValue: nil)
    }
  }
}

extension SessionViews {
  /// The names by which `sys.servers` is called in FROM.
  static let serverFunctionNames = ["yb_servers", "apus_servers"]
}
