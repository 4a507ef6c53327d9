import Schema
import Values

/// The INSERT, UPDATE or DELETE of a request. The query of the answer reads the rows that it returns.
struct Write {
  /// The name of those rows.
  static let rows = "written"

  private let shape: Shape
  private let relation: RestRelation
  private let text: StatementText
  /// The filters that choose the rows to change.
  private var filters: [Condition] = []
  /// Those for the answer.
  private var clauses: [Clause] = []

  init(_ shape: Shape, to relation: RestRelation, in text: StatementText) throws(RestError) {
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
        // As in PostgREST, the answer of an insert has all its rows, whatever filters its client has chained to it.
        if !clause.path.isEmpty || !clause.isFilter { clauses.append(clause) }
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
    // A client that builds its filters from an empty object must not change all rows. The words are those of Supabase.
    guard shape.method == .post || !filters.isEmpty else {
      throw RestError(
        400, "21000", "\(shape.method == .patch ? "UPDATE" : "DELETE") requires a WHERE clause",
        hint: "To change all rows, give a filter that all of them pass, such as id=not.is.null.")
    }
  }

  var mayFireTriggers: Bool { relation.object.map { !$0.triggers.isEmpty || !$0.isTable } ?? false }

  func source() throws(RestError) -> RestStatement.Source {
    guard shape.returnsRows else {
      // A filter on an embedding must not look as if it had chosen the rows.
      if let name = clauses.lazy.compactMap(\.path.first).first {
        throw RestError(400, "PGRST108", "'\(name)' is not an embedded resource in this request")
      }
      return RestStatement.Source(form: .nothing, sql: try statement(returning: nil))
    }
    return RestStatement.Source(level: try Level(relation, from: Self.rows, shape.selection, clauses, in: text))
  }

  /// - Parameter columns: those that the answer reads. The role may lack the privilege for others.
  func commonQuery(returning columns: Set<String>) throws(RestError) -> String {
    "\(Self.rows) AS (\(try statement(returning: columns)))"
  }

  private func statement(returning read: Set<String>?) throws(RestError) -> String {
    let entry = try FromEntry(relation, in: text)
    let table = "\(relation.sql) AS \(entry.alias)"
    var returned = ""
    if let read {
      let columns = relation.columns.filter { read.contains($0.name) }.map { entry.column($0.name) }
      returned = columns.isEmpty ? "1" : columns.joined(separator: ", ")
    }
    let returning = read == nil ? "" : " RETURNING \(returned)"
    guard let given = shape.body else { return "DELETE FROM \(table)\(try condition(on: entry))\(returning)" }
    let columns = try self.columns(named: given.names)
    // With `missing=default`, a column that is listed and not given gets its default, also in a row that is there.
    let defaulted = try self.columns(named: shape.columns ?? []).filter { listed in
      !columns.contains { $0.name.utf8.elementsEqual(listed.name.utf8) }
    }
    if shape.method == .post {
      let list = columns.map(\.sql).joined(separator: ", ")
      return "INSERT INTO \(table) \(columns.isEmpty ? "" : "(\(list))") \(try insertedRows(columns, of: given))"
        + (try conflictClause(updating: columns + defaulted)) + returning
    }
    // SQL has no UPDATE without a column. It changes no row.
    guard !(columns + defaulted).isEmpty else { return "SELECT \(returned) FROM \(table) WHERE false" }
    let assignments = (columns.map { "\($0.sql) = body.\($0.sql)" } + defaulted.map { "\($0.sql) = DEFAULT" }).joined(
      separator: ", ")
    return "UPDATE \(table) SET \(assignments) FROM \(try body(columns))\(try condition(on: entry))\(returning)"
  }

  private func columns(named names: [String]) throws(RestError) -> [RestRelation.Column] {
    try names.map { name throws(RestError) in
      if let column = relation.column(named: name) { return column }
      throw RestError(400, "PGRST204", "Could not find the '\(name)' column of '\(relation.name)' in the schema cache")
    }
  }

  /// One INSERT takes all objects, so that the rows get their defaults, and appear in the answer, in the order of the body.
  private func insertedRows(_ columns: [RestRelation.Column], of given: Shape.Body) throws(RestError) -> String {
    if given.optionalNames.isEmpty {
      return "SELECT \(columns.map(\.sql).joined(separator: ", ")) FROM \(try body(columns))"
    }
    var items: [String] = []
    var definitions: [String] = []
    for column in columns {
      guard given.optionalNames.contains(where: { $0.utf8.elementsEqual(column.name.utf8) }) else {
        items.append("body.\(column.sql)")
        definitions.append(definition(of: column))
        continue
      }
      let member = "pg_catalog.json_object_field(element.value, \(try text.constant(column.name, as: "text")))"
      items.append("pg_catalog.apus_or_default(\(member) IS NOT NULL, body.\(column.sql))")
      // A domain may refuse the NULL of a missing member. The INSERT tests the value that the column gets.
      definitions.append("\(column.sql) \(text.catalog.typeName(column.type, declared: nil))")
    }
    return "SELECT \(items.joined(separator: ", ")) FROM pg_catalog.json_array_elements(\(try text.parameter(0))::json)"
      + " AS element (value), pg_catalog.json_to_record(element.value) AS body(\(definitions.joined(separator: ", ")))"
  }

  private func body(_ columns: [RestRelation.Column]) throws(RestError) -> String {
    let json = "\(try text.parameter(0))::json"
    guard !columns.isEmpty else { return "pg_catalog.json_array_elements(\(json)) AS body" }
    return "pg_catalog.json_to_recordset(\(json)) AS body(\(columns.map(definition).joined(separator: ", ")))"
  }

  private func definition(of column: RestRelation.Column) -> String {
    "\(column.sql) \(text.catalog.typeName(column.type, declared: column.declared))"
  }

  private func condition(on entry: FromEntry) throws(RestError) -> String {
    " WHERE " + (try entry.sql(of: .all(filters)))
  }

  private func conflictClause(updating columns: [RestRelation.Column]) throws(RestError) -> String {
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
