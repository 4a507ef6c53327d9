import Schema
import Values

/// The INSERT, UPDATE or DELETE of a request. The query of the answer reads the rows that it returns.
struct Write {
  /// The name of those rows.
  static let rows = "written"

  private let shape: Shape
  private let relation: Relation
  private let text: StatementText
  /// The filters that choose the rows to change.
  private var filters: [Condition] = []
  /// Those for the answer.
  private var clauses: [Clause] = []

  init(_ shape: Shape, to relation: Relation, in text: StatementText) throws(RestError) {
    self.shape = shape
    self.relation = relation
    self.text = text
    let hasInnerJoin = shape.selection.contains { if case .embedding(let inner) = $0 { inner.isInner } else { false } }
    guard shape.method == .post || !hasInnerJoin else {
      // It would look like a choice of the rows to change, and choose only those of the answer.
      throw .unsupported("!inner in PATCH and DELETE", hint: "Filter by the table's own columns, or call a function.")
    }
    for clause in shape.clauses {
      guard clause.path.isEmpty, shape.method != .post else {
        clauses.append(clause)
        continue
      }
      switch clause.kind {
      case .filter(let condition): filters.append(condition)
      case .order: clauses.append(clause)
      case .limit, .offset:
        // PostgREST's releases disagree on whether these bound the changed rows or only the answer.
        throw .unsupported("limit and offset in PATCH and DELETE", hint: "Use filters, or Prefer: max-affected.")
      }
    }
  }

  var mayFireTriggers: Bool { relation.object.map { !$0.triggers.isEmpty || !$0.isTable } ?? false }

  func source() throws(RestError) -> RestStatement.Source {
    guard shape.returnsRows || shape.groups.count > 1 else {
      // A filter on an embedding must not look as if it had chosen the rows.
      if let name = clauses.lazy.compactMap(\.path.first).first {
        throw RestError(400, "PGRST108", "'\(name)' is not an embedded resource in this request")
      }
      return RestStatement.Source(form: .nothing, sql: try statement(of: shape.groups.first, returning: nil))
    }
    guard shape.returnsRows else {
      let common = try commonQueries(returning: []).joined(separator: ", ")
      return RestStatement.Source(form: .nothing, sql: "WITH \(common) SELECT FROM \(Self.rows)")
    }
    return RestStatement.Source(level: try Level(relation, from: Self.rows, shape.selection, clauses, in: text))
  }

  /// - Parameter columns: those that the answer reads. The role may lack the privilege for others.
  func commonQueries(returning columns: Set<String>) throws(RestError) -> [String] {
    guard shape.groups.count > 1 else {
      return ["\(Self.rows) AS (\(try statement(of: shape.groups.first, returning: columns)))"]
    }
    var all: [String] = []
    for group in shape.groups { all.append("part\(all.count) AS (\(try statement(of: group, returning: columns)))") }
    let union = all.indices.map { "SELECT * FROM part\($0)" }.joined(separator: " UNION ALL ")
    return all + ["\(Self.rows) AS (\(union))"]
  }

  private func statement(of group: Shape.Group?, returning read: Set<String>?) throws(RestError) -> String {
    let entry = try Entry(relation, in: text)
    let table = "\(relation.sql) AS \(entry.alias)"
    var returned = ""
    if let read {
      let columns = relation.columns.filter { read.contains($0.name) }.map { entry.column($0.name) }
      returned = columns.isEmpty ? "1" : columns.joined(separator: ", ")
    }
    let returning = read == nil ? "" : " RETURNING \(returned)"
    guard let group else { return "DELETE FROM \(table)\(try condition(on: entry))\(returning)" }
    let columns = try self.columns(named: group.names)
    // With `missing=default`, a column that is listed and not given gets its default, also in a row that is there.
    let defaulted = try self.columns(named: shape.columns ?? []).filter { listed in
      !columns.contains { $0.name.utf8.elementsEqual(listed.name.utf8) }
    }
    if shape.method == .post {
      let list = columns.map(\.sql).joined(separator: ", ")
      return
        "INSERT INTO \(table) \(columns.isEmpty ? "" : "(\(list))") SELECT \(list) FROM \(try body(group, columns))"
        + (try conflictClause(updating: columns + defaulted)) + returning
    }
    // SQL has no UPDATE without a column. It changes no row.
    guard !(columns + defaulted).isEmpty else { return "SELECT \(returned) FROM \(table) WHERE false" }
    let assignments = (columns.map { "\($0.sql) = body.\($0.sql)" } + defaulted.map { "\($0.sql) = DEFAULT" }).joined(
      separator: ", ")
    return "UPDATE \(table) SET \(assignments) FROM \(try body(group, columns))\(try condition(on: entry))\(returning)"
  }

  private func columns(named names: [String]) throws(RestError) -> [Relation.Column] {
    try names.map { name throws(RestError) in
      if let column = relation.column(named: name) { return column }
      throw RestError(400, "PGRST204", "Could not find the '\(name)' column of '\(relation.name)' in the schema cache")
    }
  }

  private func body(_ group: Shape.Group, _ columns: [Relation.Column]) throws(RestError) -> String {
    let json = "\(try text.parameter(group.value))::json"
    guard !columns.isEmpty else { return "pg_catalog.json_array_elements(\(json)) AS body" }
    let definitions = columns.map { "\($0.sql) \(text.catalog.typeName($0.type, declared: $0.declared))" }
    return "pg_catalog.json_to_recordset(\(json)) AS body(\(definitions.joined(separator: ", ")))"
  }

  private func condition(on entry: Entry) throws(RestError) -> String {
    filters.isEmpty ? "" : " WHERE " + (try entry.sql(of: .all(filters)))
  }

  private func conflictClause(updating columns: [Relation.Column]) throws(RestError) -> String {
    guard let resolution = shape.resolution else { return "" }
    guard let names = shape.conflictColumns ?? text.catalog.primaryKey(of: relation) else {
      throw RestError(400, "42P10", "\"\(relation.name)\" has no primary key", hint: "Name a key by on_conflict.")
    }
    let key = try names.map { name throws(RestError) in
      guard let column = relation.column(named: name) else { throw relation.missing(column: name) }
      return column.sql
    }
    let assignments = columns.map { "\($0.sql) = excluded.\($0.sql)" }.joined(separator: ", ")
    let action = resolution == .ignore || columns.isEmpty ? "NOTHING" : "UPDATE SET \(assignments)"
    return " ON CONFLICT (\(key.joined(separator: ", "))) DO \(action)"
  }
}
