import Binder
import Schema
import Values

/// The filter of a subscription to changes, as `room=eq.7,author=neq.bot`.
package struct ChangeFilter: Hashable, Sendable {
  /// Equal for filters that differ only in their values.
  package struct Form: Hashable, Sendable {
    fileprivate var conditions: [Condition] = []
    fileprivate var spelling = ExactName()
  }

  package private(set) var form = Form()
  fileprivate var values: [ArraySlice<UInt8>] = []

  private static let testsMax = 100

  package init(_ text: String) throws(RestError) {
    let bytes = Array(text.utf8)[...].withoutBlanks
    if bytes.isEmpty { return }
    var reader = ConditionReader(values: [], dialect: .live)
    var scanner = ParameterScanner(bytes, of: "filter")
    form.conditions = try reader.list(&scanner)
    try scanner.expectEnd()
    guard columns.count <= Self.testsMax else { throw .limit("a filter has more than \(Self.testsMax) tests") }
    form.spelling.note(text.utf8)
    values = reader.values
    byteCount = 3 * text.utf8.count + min(40 * text.utf8.count, 2_000 * columns.count)
  }

  /// An upper bound of its memory. A test has up to 32 steps into JSON, and `values` share the buffer of the text.
  package private(set) var byteCount = 0

  package var isEmpty: Bool { form.conditions.isEmpty }

  /// The names of the columns that it reads.
  package var columns: [String] { form.conditions.flatMap(\.fieldNames) }
}

/// The query that tells which of some changed rows a subscriber gets: those that its role could select, and that pass its filter.
package final class RowTest: Sendable {
  package let sql: String
  private let parameters: [RestStatement.Parameter]

  /// - Parameter catalog: exposes no schema. Subscribers with other claims share the answer, so a filter must not call a function.
  package init(of table: TableDescriptor, filter: ChangeFilter.Form, in catalog: APICatalog) throws(RestError) {
    precondition(catalog.exposedSchemas.isEmpty, "a filter could call a function")
    let text = StatementText(catalog: catalog, schema: table.schema)
    let entry = try FromEntry(catalog.relation(table), in: text, alias: SQLText.quotedIdentifier(GivenRows.alias))
    let number = entry.column(GivenRows.number)
    // `GivenRows` reads the first parameter, and a statement has only those that its text names.
    var sql =
      "SELECT \(number) FROM \(entry.relation.sql) AS \(entry.alias) WHERE \(try text.parameter(-1))::jsonb IS NOT NULL"
    if !filter.conditions.isEmpty {
      sql += " AND (\(number) > \(try text.parameter(-2)) OR \(try entry.sql(of: .all(filter.conditions))))"
    }
    self.sql = sql
    parameters = text.parameters
  }

  /// - Parameters:
  ///   - rows: as `GivenRows` wants them.
  ///   - filteredCount: the filter applies to so many of the first rows.
  package func parameters(rows: ArraySlice<UInt8>, filteredCount: Int, _ filter: ChangeFilter) -> [ArraySlice<UInt8>?] {
    parameters.map { parameter in
      switch parameter {
      case .value(-1): rows
      case .value(-2): Array("\(filteredCount)".utf8)[...]
      default: parameter.text(filter.values)
      }
    }
  }
}

extension Condition {
  fileprivate var fieldNames: [String] {
    switch self {
    case .test(let field, _): [field.name]
    case .not(let inner): inner.fieldNames
    case .all(let parts), .any(let parts): parts.flatMap(\.fieldNames)
    }
  }
}
