import Values

/// A relation in the FROM of a statement. It writes fields and tests over its row, and notes which columns these read.
final class FromEntry {
  let relation: RestRelation
  let alias: String
  private let text: StatementText
  private(set) var readColumns: Set<String> = []

  init(_ relation: RestRelation, in text: StatementText, alias: String? = nil) throws(RestError) {
    self.relation = relation
    self.text = text
    if let alias { self.alias = alias } else { self.alias = try text.newAlias() }
  }

  /// - Parameter name: one that the catalog has given.
  func column(_ name: String) -> String {
    readColumns.insert(name)
    return "\(alias).\(SQLText.quotedIdentifier(name))"
  }

  /// As an argument of a function.
  var wholeRow: String {
    "ROW(\(relation.columns.map { column($0.name) }.joined(separator: ", ")))::\(relation.sql)"
  }

  func has(_ name: String) -> Bool {
    relation.column(named: name) != nil || text.catalog.function(named: name, ofRowOf: relation, in: text.schema) != nil
  }

  /// - Returns: also its kind of type.
  func value(of field: SelectedField) throws(RestError) -> (sql: String, kind: TypeKind) {
    var sql: String
    var kind: TypeKind
    if let stored = relation.column(named: field.name) {
      sql = column(stored.name)
      kind = stored.type.kind
    } else if let function = text.catalog.function(named: field.name, ofRowOf: relation, in: text.schema) {
      sql = function.call([wholeRow])
      kind = function.definition.result.kind
    } else {
      throw relation.missing(column: field.name)
    }
    if !field.path.isEmpty, kind != .json, kind != .jsonb {
      sql = "pg_catalog.to_jsonb(\(sql))"
      kind = .jsonb
    }
    for step in field.path {
      let key = try text.constant(step.key, as: step.isIndex ? "int4" : "text")
      sql = "(\(sql) \(step.yieldsText ? "->>" : "->") \(key))"
      if step.yieldsText { kind = .text }
    }
    return (sql, kind)
  }

  /// - Parameter embedded: writes that an embedding has rows; nil where there is none of that name.
  func sql(of condition: Condition, embedded: (String) throws(RestError) -> String? = { _ in nil }) throws(RestError)
    -> String
  {
    switch condition {
    case .not(let inner): return "NOT (\(try sql(of: inner, embedded: embedded)))"
    case .all(let parts), .any(let parts):
      var all: [String] = []
      for part in parts { all.append(try sql(of: part, embedded: embedded)) }
      let word = if case .all = condition { " AND " } else { " OR " }
      return "(\(all.joined(separator: word)))"
    case .test(let field, let test):
      if field.path.isEmpty, test == .is("NULL") || test == .is("NOT NULL"), let exists = try embedded(field.name) {
        return test == .is("NULL") ? "NOT \(exists)" : exists
      }
      return try sql(of: test, on: field)
    }
  }

  private func sql(of test: Test, on field: SelectedField) throws(RestError) -> String {
    let (value, kind) = try value(of: field)
    switch test {
    case .is(let truth): return "\(value) IS \(truth)"
    case .compare(let symbol, let quantifier, let place):
      return "\(value) \(symbol) \(quantifier ?? "")(\(try text.parameter(place)))"
    case .search(let function, let configuration, let place):
      func call(_ name: String, _ argument: String) throws(RestError) -> String {
        guard let configuration else { return "pg_catalog.\(name)(\(argument))" }
        return "pg_catalog.\(name)(\(try text.parameter(configuration))::pg_catalog.regconfig, \(argument))"
      }
      let document = kind == .tsvector ? value : try call("to_tsvector", value)
      return "\(document) @@ \(try call(function, try text.parameter(place)))"
    }
  }
}
