import Keys
import Plan
import Planner
import Schema
import Values

/// `has_table_privilege` and its kin (PostgreSQL manual, 9.26.2). There is one role, and it has every privilege on what exists.
extension CatalogNames {
  /// - Returns: true; NULL for an id that no object has.
  /// - Throws: for a name that no role, object or privilege has.
  func hasPrivilege(_ function: String, _ given: [Datum]) throws(SQLError) -> Datum {
    var arguments = given[...]
    guard case .text(let privileges)? = arguments.popLast() else { return .null }
    let column = function == "has_column_privilege" ? arguments.popLast() : nil
    guard let object = arguments.popLast() else { return .null }
    if case .text(let role)? = arguments.first, role != "public" { try requireRole(role) }
    try Self.requireKnown(privileges, to: function)
    switch function {
    case "has_table_privilege", "has_any_column_privilege", "has_column_privilege", "has_sequence_privilege":
      guard let oid = try id(of: object, as: .regclass) else { return .null }
      let relation = catalog.tables[TableID(oid)]
      if function == "has_sequence_privilege", relation?.sequence == nil {
        throw SQLError(.wrongObjectType, "\"\(name(of: oid, as: .regclass) ?? "")\" is not a sequence")
      }
      guard let column else { return .bool(true) }
      return try has(column, in: oid)
    case "has_schema_privilege":
      // The name stands here as it is, without quotes.
      if case .text(let name) = object { return try hasSchema(name) }
      return try id(of: object, as: .regnamespace) == nil ? .null : .bool(true)
    case "pg_has_role":
      if case .text(let role) = object { try requireRole(role) }
      return .bool(true)
    default: return .bool(true)
    }
  }

  private func requireRole(_ name: String) throws(SQLError) {
    // The prefix is reserved for PostgreSQL's predefined roles, which monitoring tools ask about.
    if !name.hasPrefix("pg_") { _ = try objectID(of: Deparser.quoted(name), as: .regrole) }
  }

  private func hasSchema(_ name: String) throws(SQLError) -> Datum {
    _ = try objectID(of: Deparser.quoted(name), as: .regnamespace)
    return .bool(true)
  }

  private func id(of object: Datum, as type: TypeKind) throws(SQLError) -> UInt32? {
    if case .text(let name) = object { return try objectID(of: name, as: type) }
    guard case .oid(let oid) = object, name(of: oid, as: type) != nil else { return nil }
    return oid
  }

  private func has(_ column: Datum, in oid: UInt32) throws(SQLError) -> Datum {
    let own = catalog.tables[TableID(oid)].map { $0.partition.flatMap { catalog.tables[$0.table] } ?? $0 }
    let columns: [(name: String, isHidden: Bool)] =
      own?.columns.map { ($0.name, $0.isHidden) }
      ?? VirtualTables.standard.table(oid: oid)?.columns.map { ($0.name, false) } ?? []
    if case .int2(let number) = column {
      // Negative numbers are system columns. Indexes and sequences do not list their columns here.
      let exists = number < 0 || columns.isEmpty || columns.dropFirst(max(Int(number) - 1, 0)).first?.isHidden == false
      return exists && number != 0 ? .bool(true) : .null
    }
    guard case .text(let wanted) = column, !columns.isEmpty else { return .bool(true) }
    guard let found = columns.first(where: { $0.name == wanted }) else {
      throw SQLError(
        .undefinedColumn, "column \"\(wanted)\" of relation \"\(name(of: oid, as: .regclass) ?? "")\" does not exist")
    }
    return found.isHidden ? .null : .bool(true)
  }

  private static let privileges: [String: [String]] = [
    "has_table_privilege": ["select", "insert", "update", "delete", "truncate", "references", "trigger", "rule"],
    "has_column_privilege": ["select", "insert", "update", "references"],
    "has_any_column_privilege": ["select", "insert", "update", "references"],
    "has_sequence_privilege": ["usage", "select", "update"],
    "has_schema_privilege": ["create", "usage"],
    "has_database_privilege": ["create", "connect", "temporary", "temp"],
    "pg_has_role": ["member", "usage"],
  ]

  private static func requireKnown(_ list: String, to function: String) throws(SQLError) {
    guard let known = privileges[function] else { return }
    for item in list.split(separator: ",", omittingEmptySubsequences: false) {
      let words = item.lowercased().split(whereSeparator: \.isWhitespace).map(String.init)
      let options: [[String]] = [[], ["with", "grant", "option"], ["with", "admin", "option"]]
      guard let first = words.first, known.contains(first), options.contains(Array(words.dropFirst())) else {
        throw SQLError(.invalidParameterValue, "unrecognized privilege type: \"\(item)\"")
      }
    }
  }
}
