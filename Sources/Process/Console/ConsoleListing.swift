import Values

/// A query of the console, which a request searches, sorts and pages. Its values are bound, and only checked names enter the text.
struct ConsoleListing: Sendable {
  struct Answer: Encodable {
    var columns: [String]
    var rows: [[Cell]]
    /// Of all pages.
    var total: Int64
    /// The query of these rows, which the page shows under "As SQL".
    var sql: String
  }

  /// Has `$1`, `$2`, … for `arguments`.
  var query: String
  /// The names of a request's arguments. A missing one is the empty text.
  var arguments: [String] = []
  /// The expressions that the argument `search` is looked for in.
  var searched: [String] = []
  /// Orders all rows, and the ties of the column that a request sorts by.
  var order: String
  var rowsMax = 500

  /// - Parameter given: also `search`, `sort` (a column, with a minus for descending), `limit`, `offset`, and `in` for the database.
  func answer(_ given: [String: String], for visitor: Visitor, in sessions: VisitorSessions) async throws(SQLError)
    -> Answer
  {
    var values = arguments.map { given[$0] ?? "" }
    var sql = "SELECT *, count(*) OVER () AS all_rows FROM (\n\(query)\n) listing"
    if let search = given["search"], !search.isEmpty, !searched.isEmpty {
      values.append(search)
      sql += "\nWHERE strpos(lower(concat_ws(' ', \(searched.joined(separator: ", ")))), lower($\(values.count))) > 0"
    }
    let limit = min(try Self.count("limit", in: given) ?? rowsMax, rowsMax)
    sql +=
      "\nORDER BY \(try Self.sorting(given["sort"]))\(order) LIMIT \(limit) OFFSET \(try Self.count("offset", in: given) ?? 0)"
    let result = try await sessions.read(sql, values, in: given["in"], for: visitor)
    return Answer(
      columns: result.columns.dropLast().map(\.name), rows: result.cells.map { $0.dropLast() },
      total: result.rows.first?.last?.integer ?? 0, sql: Self.filling(sql, with: values))
  }

  private static func sorting(_ key: String?) throws(SQLError) -> String {
    guard let key, !key.isEmpty else { return "" }
    let column = key.trimmingPrefix("-")
    guard column.wholeMatch(of: /[a-z][a-z0-9_]*/.matchingSemantics(.unicodeScalar)) != nil else {
      throw SQLError(.invalidParameterValue, "sort has to name a column")
    }
    return "\"\(column)\" \(column.count < key.count ? "DESC" : "ASC") NULLS LAST, "
  }

  private static func count(_ name: String, in given: [String: String]) throws(SQLError) -> Int? {
    guard let text = given[name] else { return nil }
    guard let count = UInt32(text) else { throw SQLError(.invalidParameterValue, "\(name) has to be a whole number") }
    return Int(count)
  }

  /// Only to be shown.
  private static func filling(_ sql: String, with values: [String]) -> String {
    sql.replacing(/\$([1-9])/) { "'" + values[(Int($0.1) ?? 1) - 1].replacing("'", with: "''") + "'" }
  }
}
