import Keys
import Values

extension SQLSession {
  /// The rows of `pg_cursors`.
  func openCursors() -> Datum {
    let cursors = portals.all.filter { $0.portal !== runningPortal }
    return Self.list(
      cursors.map { name, portal in
        [
          ("name", .string(name)), ("statement", .string(portal.statement.statement.text)),
          ("is_holdable", .bool(portal.hold != .none)), ("is_binary", .bool(portal.isBinary)),
          ("is_scrollable", .bool(portal.scrolled.map { $0.history != .none } ?? false)),
          ("creation_time", time(portal.began)),
        ]
      })
  }

  /// The rows of `pg_prepared_statements`.
  func preparedStatements() -> Datum {
    return Self.list(
      prepared.named.map { name, statement in
        let types = statement.plan?.shownParameterTypes ?? []
        return [
          ("name", .string(name)), ("statement", .string(prepared[commentOf: name]?.sent ?? statement.statement.text)),
          ("prepare_time", time(statement.preparedAt)),
          ("parameter_types", .string("{\(types.map { "\($0.oid)" }.joined(separator: ","))}")),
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
    let position = try await dataPlane.position(of: TableID(oid), in: transaction?.data?.id)
    return (position.value, position.isCalled)
  }
}
