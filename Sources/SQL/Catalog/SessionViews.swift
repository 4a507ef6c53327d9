import Keys
import Schema
import Values

/// Relations that a session can read and that have no rows anywhere: what it has open, and the state of a sequence. Each is a
/// view over a function that the session answers when a statement begins.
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

  private static func columns(_ columns: [(name: String, type: SQLType)]) -> [ColumnDescriptor] {
    columns.enumerated().map { position, column in
      ColumnDescriptor(
        id: UInt16(position + 1), name: column.name, type: column.type, isNotNull: false, defaultValue: nil)
    }
  }
}

extension SQLSession {
  /// The rows of `pg_cursors`.
  func openCursors() -> Datum {
    let cursors = portals.filter { $0.value !== runningPortal }.sorted { $0.value.number < $1.value.number }
    return Self.list(
      cursors.map { name, portal in
        [
          ("name", .string(name)), ("statement", .string(portal.statement.statement.text)),
          ("is_holdable", .bool(portal.hold != .none)), ("is_binary", .bool(false)),
          ("is_scrollable", .bool(portal.scrolled != nil)), ("creation_time", time(portal.began)),
        ]
      })
  }

  /// The rows of `pg_prepared_statements`.
  func preparedStatements() -> Datum {
    return Self.list(
      prepared.named.map { name, statement in
        let types = (statement.plan?.parameterTypes ?? []).prefix(statement.plan?.userParameterCount ?? 0)
        return [
          ("name", .string(name)), ("statement", .string(statement.statement.text)),
          ("prepare_time", time(statement.preparedAt)),
          ("parameter_types", .string("{\(types.map { "\($0.kind.oid)" }.joined(separator: ","))}")),
          ("from_sql", .bool(statement.isOfSQL)), ("generic_plans", .number("0")), ("custom_plans", .number("0")),
        ]
      })
  }

  private func time(_ microseconds: Int64) -> JSONValue {
    .string(TextFormat.text(.timestampTZ(microseconds), as: .timestampTZ, settings: formatSettings))
  }

  private static func list(_ rows: [[(name: String, value: JSONValue)]]) -> Datum {
    .json(
      JSONValue.array(rows.map { .object($0.map { JSONValue.Member(name: $0.name, value: $0.value) }) }).description)
  }

  /// The last value that a sequence has given, and 1; or the first that it will give, and 0.
  func state(ofSequence oid: UInt32) async throws(SQLError) -> (value: Int64, isCalled: Bool)? {
    guard catalog.tables[TableID(oid)]?.sequence != nil else { return nil }
    let position = try await dataPlane.position(of: TableID(oid))
    return (position.value, position.isCalled)
  }
}
