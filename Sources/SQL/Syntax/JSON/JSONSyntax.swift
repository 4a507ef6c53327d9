import Values

/// The clauses of a function of SQL/JSON, or of `IS JSON` (PostgreSQL 18's manual, 9.16). Its expressions are the arguments of its call:
///
/// | function | arguments |
/// |---|---|
/// | `JSON_OBJECT`, `JSON_OBJECTAGG` | keys and values in turn |
/// | `JSON_EXISTS`, `JSON_VALUE`, `JSON_QUERY` | the document, the path, the values of `variables`, and those of `DEFAULT` |
/// | the others | their values |
package struct JSONSyntax: Sendable {
  package enum Function: String, Sendable {
    case parse = "json"
    case scalar = "json_scalar"
    case serialize = "json_serialize"
    case object = "json_object"
    case array = "json_array"
    case objectAggregate = "json_objectagg"
    case arrayAggregate = "json_arrayagg"
    case exists = "json_exists"
    case value = "json_value"
    case query = "json_query"
    /// A column of `JSON_TABLE`: `query` for a type with parts, else `value`.
    case column = "json_table"
    case predicate = "?column?"
  }

  /// `FORMAT JSON`.
  package struct Format: Sendable {
    package var encoding: String?
  }

  /// What a query yields for no item, or for an error.
  package enum Behavior: String, CaseIterable, Sendable {
    case error, null, `true`, `false`, unknown, `default`
    case emptyArray = "empty array"
    case emptyObject = "empty object"
  }

  package enum Wrapper: String, Sendable {
    case without = "WITHOUT WRAPPER"
    case conditional = "WITH CONDITIONAL WRAPPER"
    case unconditional = "WITH UNCONDITIONAL WRAPPER"
  }

  package var function: Function
  /// Whether PostgreSQL 15 reads it, too: as the call of a function of that name.
  package var isPlainCall = false
  /// By the places of the arguments.
  package var formats: [Int: Format] = [:]
  package var returning: TypeNameSyntax?
  package var returningFormat: Format?
  /// `ABSENT ON NULL`; false for `NULL ON NULL`.
  package var skipsNulls: Bool?
  package var hasUniqueKeys = false
  package var variables: [String] = []
  package var wrapper: Wrapper?
  package var omitsQuotes: Bool?
  package var onEmpty: Behavior?
  package var onError: Behavior?
  /// Of `IS JSON`: `scalar`, `array` or `object`.
  package var itemKind: String?
  package var isNegated = false

  package init(function: Function) { self.function = function }

  package var isAggregate: Bool { function == .objectAggregate || function == .arrayAggregate }

  /// The place of the first `DEFAULT` among the arguments.
  package var firstDefault: Int { 2 + variables.count }
}

/// A call as `JSONReader` has found it.
struct JSONClauses {
  var syntax: JSONSyntax
  /// The place of the argument `NULL::type` that stands for `RETURNING type`. Behind `ORDER BY` it is the last key.
  var typePlace: Int?
  /// `JSON_ARRAY(SELECT …)`.
  var isOfQuery = false

  /// - Parameter read: the call as the library has read the edited text.
  func expression(_ read: FunctionCallSyntax) throws(SQLError) -> ExpressionSyntax {
    var call = read
    var json = syntax
    if let typePlace {
      let sample = call.orderBy.popLast()?.expression ?? call.arguments.remove(at: typePlace)
      json.returning = try sample.sampledType()
    }
    call.name = [json.function.rawValue]
    call.json = json
    guard isOfQuery else { return .call(call) }
    guard case .subquery(let subquery)? = call.arguments.first else {
      throw SQLError(.syntaxError, "JSON_ARRAY needs a query here", at: call.location)
    }
    return try aggregating(subquery, by: call)
  }

  /// `(SELECT JSON_ARRAYAGG(a) FROM (query) q (a))`.
  private func aggregating(_ subquery: SubquerySyntax, by written: FunctionCallSyntax) throws(SQLError)
    -> ExpressionSyntax
  {
    let columnCount = subquery.query.columnCount ?? subquery.query.values.first?.count
    guard columnCount ?? 1 == 1 else {
      throw SQLError(.syntaxError, "subquery must return only one column", at: written.location)
    }
    var call = written
    call.name = [JSONSyntax.Function.arrayAggregate.rawValue]
    call.json?.function = .arrayAggregate
    // Only the binder knows how many columns a star has. It refuses several in a scalar subquery.
    let row = SelectSyntax(items: [TargetSyntax(value: .star(["q"], at: nil))])
    call.arguments = [
      columnCount == nil
        ? .subquery(SubquerySyntax(kind: .scalar, query: row, writing: [])) : .column(["q", "a"], at: nil)
    ]
    let query = SelectSyntax(
      items: [TargetSyntax(name: JSONSyntax.Function.array.rawValue, value: .call(call))],
      from: [.subquery(subquery.query, alias: "q", columnAliases: columnCount == nil ? [] : ["a"], isLateral: false)])
    let writing = subquery.writing + String(describing: call.json).utf8
    return .subquery(SubquerySyntax(kind: .scalar, query: query, writing: writing, location: written.location))
  }
}

extension ExpressionSyntax {
  /// The type of `NULL::type`.
  func sampledType() throws(SQLError) -> TypeNameSyntax {
    guard case .cast(.constant(.null, _), let type, _) = self else {
      throw SQLError(.syntaxError, "syntax error in the name of a type", at: location)
    }
    return type
  }
}
