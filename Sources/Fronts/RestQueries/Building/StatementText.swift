import Values

/// What the parts of one statement share while it is built: its parameters, and the names of its entries of FROM.
///
/// Nothing of a request becomes SQL text. A name is looked up, and the catalog's name is written. All else is a parameter.
final class StatementText {
  let catalog: APICatalog
  /// That of the request.
  let schema: String
  private(set) var parameters: [RestStatement.Parameter] = []
  /// Whether the request casts a value.
  private(set) var hasCast = false
  private var entryCount = 0

  /// A filter on an embedding repeats its query, so the size of the request would not bound the size of the statement.
  private static let entriesMax = 256
  private static let parametersMax = 10_000

  init(catalog: APICatalog, schema: String) {
    self.catalog = catalog
    self.schema = schema
  }

  /// Each use of a value is a parameter of its own, whose type follows from that use.
  func parameter(_ place: Int) throws(RestError) -> String { try add(.value(place)) }

  func constant(_ text: String, as type: String) throws(RestError) -> String {
    try add(.constant(Array(text.utf8)[...])) + "::pg_catalog.\(type)"
  }

  private func add(_ parameter: RestStatement.Parameter) throws(RestError) -> String {
    guard parameters.count < Self.parametersMax else {
      throw .limit("the request needs more than \(Self.parametersMax) values")
    }
    parameters.append(parameter)
    return "$\(parameters.count)"
  }

  func newAlias() throws(RestError) -> String {
    guard entryCount < Self.entriesMax else {
      throw .limit("the request reads tables more than \(Self.entriesMax) times")
    }
    entryCount += 1
    return "t\(entryCount)"
  }

  /// A built-in type that `::` names.
  func castType(_ name: String) throws(RestError) -> String {
    let aliases = [
      "int": "int4", "integer": "int4", "smallint": "int2", "bigint": "int8", "boolean": "bool", "real": "float4",
      "float": "float8", "double precision": "float8", "decimal": "numeric",
    ]
    let lower = name.lowercased()
    guard let type = try? TypeCatalog.named(aliases[lower] ?? lower) else {
      throw RestError(400, "42704", "type \"\(name)\" does not exist", hint: "A request casts only to built-in types.")
    }
    hasCast = true
    return catalog.typeName(type, declared: nil)
  }

  /// A JSON object. A function takes 100 arguments at most, so a wide object is joined from parts.
  func object(_ members: [(label: String, sql: String)]) throws(RestError) -> String {
    var pairs: [String] = []
    for (label, sql) in members { pairs.append("\(try constant(label, as: "text")), \(sql)") }
    let parts = stride(from: 0, to: max(1, pairs.count), by: 50).map {
      "pg_catalog.json_build_object(\(pairs[$0..<min($0 + 50, pairs.count)].joined(separator: ", ")))"
    }
    if parts.count == 1 { return parts[0] }
    let inner = parts.map { "pg_catalog.left(pg_catalog.substr(\($0)::text, 2), -1)" }
    return "('{' || \(inner.joined(separator: " || ',' || ")) || '}')::json"
  }
}
