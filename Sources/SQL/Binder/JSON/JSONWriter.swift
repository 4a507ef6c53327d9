import Syntax
import Values

/// Writes the calls of SQL/JSON and `JSON_TABLE` as SQL.
struct JSONWriter {
  let writer: QueryWriter

  /// - Parameter order: the `ORDER BY` of an aggregate, or nothing.
  func call(_ json: JSONSyntax, arguments given: [String], order: String) -> String {
    let arguments = given.indices.map { given[$0] + format(json.formats[$0]) }
    let uniqueness = json.hasUniqueKeys ? " WITH UNIQUE KEYS" : ""
    var inner: String
    switch json.function {
    case .predicate:
      let kind = json.itemKind.map { " " + $0.uppercased() } ?? ""
      return "(\(arguments[0]) IS \(json.isNegated ? "NOT " : "")JSON\(kind)\(uniqueness))"
    case .object, .objectAggregate:
      inner = stride(from: 0, to: arguments.count, by: 2).map { "\(arguments[$0]) : \(arguments[$0 + 1])" }
        .joined(separator: ", ")
    case .exists, .value, .query, .column:
      inner = "\(arguments[0]), \(arguments[1])" + passing(json, arguments.dropFirst(2))
    case .parse, .scalar, .serialize, .array, .arrayAggregate: inner = arguments.joined(separator: ", ") + order
    }
    inner += json.skipsNulls.map { $0 ? " ABSENT ON NULL" : " NULL ON NULL" } ?? ""
    inner += uniqueness
    if let type = json.returning {
      inner += (inner.isEmpty ? "" : " ") + "RETURNING \(writer.type(type))\(format(json.returningFormat))"
    }
    inner += outcome(json, defaults: arguments.dropFirst(json.firstDefault))
    return "\(json.function.rawValue.uppercased())(\(inner))"
  }

  func table(_ table: JSONTableSyntax) -> String {
    let values = table.values.indices.map { writer.text(table.values[$0]) + format(table.head.formats[$0 + 2]) }
    let head = writer.text(table.document) + format(table.head.formats[0]) + ", " + path(of: table.root)
    return
      "JSON_TABLE(\(head)\(passing(table.head, values[...]))\(columns(of: table.root))\(outcome(table.head, defaults: [])))"
  }

  private func path(of level: JSONTableSyntax.Level) -> String {
    literal(level.path) + (level.name.map { " AS " + SQLText.identifier($0) } ?? "")
  }

  /// The grammar takes no cast there.
  private func literal(_ path: ExpressionSyntax) -> String {
    if case .constant(.string(let text), _) = path { SQLText.literal(text) } else { writer.text(path) }
  }

  private func columns(of level: JSONTableSyntax.Level) -> String {
    let all = level.columns.map { column in
      switch column {
      case .ordinality(let name): "\(SQLText.identifier(name)) FOR ORDINALITY"
      case .nested(let inner): "NESTED PATH \(path(of: inner))\(columns(of: inner))"
      case .value(let name, let json, let path, let defaults):
        "\(SQLText.identifier(name)) \(json.returning.map(writer.type) ?? "")"
          + (json.function == .exists ? " EXISTS" : format(json.returningFormat))
          + " PATH \(literal(path))" + outcome(json, defaults: defaults.map { writer.text($0) }[...])
      }
    }
    return " COLUMNS (\(all.joined(separator: ", ")))"
  }

  private func format(_ format: JSONSyntax.Format?) -> String {
    format.map { " FORMAT JSON" + ($0.encoding.map { " ENCODING \($0)" } ?? "") } ?? ""
  }

  private func passing(_ json: JSONSyntax, _ values: ArraySlice<String>) -> String {
    let all = zip(values, json.variables).map { "\($0) AS \(SQLText.identifier($1))" }
    return all.isEmpty ? "" : " PASSING " + all.joined(separator: ", ")
  }

  /// The clauses that say what a query yields.
  private func outcome(_ json: JSONSyntax, defaults: ArraySlice<String>) -> String {
    var defaults = defaults
    var words = [json.wrapper?.rawValue, json.omitsQuotes.map { $0 ? "OMIT QUOTES" : "KEEP QUOTES" }].compactMap { $0 }
    for case (let behavior?, let occasion) in [(json.onEmpty, "ON EMPTY"), (json.onError, "ON ERROR")] {
      words.append(behavior.rawValue.uppercased())
      if behavior == .default { words.append(defaults.removeFirst()) }
      words.append(occasion)
    }
    return words.map { " " + $0 }.joined()
  }
}
