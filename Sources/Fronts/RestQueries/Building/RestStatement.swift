import Schema

/// The one SQL statement that the requests of a shape stand for.
package final class RestStatement: Sendable {
  enum Parameter: Sendable {
    case value(Int)
    case constant(ArraySlice<UInt8>)
  }

  /// What the answer is.
  package enum Form: Sendable {
    /// An array of objects.
    case rows
    /// An array of the values of the only column.
    case values
    case row
    case value
    case nothing
  }

  package let sql: String
  package let form: Form
  /// Whether a read-only transaction has to run it.
  package let isReadOnly: Bool
  /// Whether each row begins with the count of all rows, and with a column that is NULL where it stands for no row.
  package let hasCount: Bool
  /// Whether it calls a function or may fire triggers, which can set `response.status` and `response.headers`.
  package let mayChooseResponse: Bool
  /// What its session has to begin with.
  package let settings: [RoutineTraits.Setting]
  /// Whether an error may quote a value that a function has returned, and at the same time roll back what that function has written.
  package let mayQuoteUndoneResult: Bool
  let labels: [String]
  private let parameters: [Parameter]

  /// The rows of a request come from here.
  struct Source {
    /// Nil where it has none.
    var level: Level?
    var form = Form.rows
    var isReadOnly = false
    var settings: [RoutineTraits.Setting] = []
    /// The queries of WITH.
    var common: [String] = []
    /// The whole statement, where it needs no query around it.
    var sql = ""
  }

  package init(_ shape: Shape, in catalog: APICatalog) throws(RestError) {
    let text = StatementText(catalog: catalog, schema: shape.target.schema)
    var source: Source
    var write: Write?
    if shape.target.isFunction {
      source = try RestCall(shape, in: text).source()
    } else if shape.method == .get {
      let relation = try Self.relation(shape.target, in: catalog)
      source = Source(level: try Level(relation, from: relation.sql, shape.selection, shape.clauses, in: text))
      source.isReadOnly = true
    } else {
      let written = try Write(shape, to: try Self.relation(shape.target, in: catalog), in: text)
      source = try written.source()
      write = written
    }
    mayChooseResponse = shape.target.isFunction || write?.mayFireTriggers == true
    form = source.form
    isReadOnly = source.isReadOnly
    settings = source.settings
    guard let level = source.level else {
      sql = source.sql
      labels = source.form == .value ? [shape.target.name] : []
      hasCount = false
      mayQuoteUndoneResult = false
      parameters = text.parameters
      return
    }
    var query = try level.query()
    if shape.counts {
      let all: String
      if write != nil {
        all = "FROM \(Write.rows)"
      } else {
        all = level.isGrouped ? "FROM (\(try level.query(isWhole: true).sql)) AS groups" : try level.rows()
      }
      query.sql =
        "SELECT total.*, page.* FROM (SELECT pg_catalog.count(*) \(all)) AS total"
        + " LEFT JOIN (SELECT true, * FROM (\(query.sql)) AS page) AS page ON true"
    }
    if let write { source.common = [try write.commonQuery(returning: level.entry.readColumns)] }
    let common = source.common
    sql = (common.isEmpty ? "" : "WITH \(common.joined(separator: ", ")) ") + query.sql
    labels = query.labels
    hasCount = shape.counts
    mayQuoteUndoneResult = text.hasCast && !source.isReadOnly
    parameters = text.parameters
  }

  private static func relation(_ target: Target, in catalog: APICatalog) throws(RestError) -> RestRelation {
    if let relation = catalog.relation(schema: target.schema, name: target.name) { return relation }
    throw RestError(404, "PGRST205", "Could not find the table '\(target.schema).\(target.name)' in the schema cache")
  }

  /// Of its texts.
  package var byteCount: Int {
    parameters.reduce(sql.utf8.count + labels.reduce(0) { $0 + $1.utf8.count }) { sum, parameter in
      if case .constant(let text) = parameter { sum + text.count } else { sum }
    }
  }

  package func parameters(for values: [ArraySlice<UInt8>]) -> [ArraySlice<UInt8>?] {
    parameters.map { $0.text(values) }
  }
}

extension RestStatement.Parameter {
  func text(_ values: [ArraySlice<UInt8>]) -> ArraySlice<UInt8> {
    switch self {
    case .value(let place): values[place]
    case .constant(let text): text
    }
  }
}
