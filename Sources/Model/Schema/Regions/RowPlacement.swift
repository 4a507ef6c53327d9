import Keys
import Values

/// The rule of a regional table in names, as SQL and placement files have it.
///
/// ```json
/// {"by": "country", "eu": ["DE", "FR"], "otherwise": "us"}
/// {"by": "writer", "in": ["eu", "us"]}
/// {"with": "account_id"}
/// {"prefix_of": "key", "eu": ["de:", "fr:"], "otherwise": "us"}
/// ```
package enum RowPlacement: Equatable, Sendable {
  /// The values by the names of tablespaces, and the tablespace of all other rows.
  case column(String, values: [String: [String]], otherwise: String)
  /// The same with the beginnings of the values, for a table that hashes the tags of this column.
  case prefix(of: String, values: [String: [String]], otherwise: String)
  /// The first tablespace takes the rows of the nodes in other regions. With none, the cluster chooses one for each region.
  case writer([String])
  case parent([String])

  /// The storage parameter that has it.
  package static let parameter = "placement"

  /// - Throws: 22023 with what is wrong.
  package init(_ json: JSONValue) throws(SQLError) {
    // Beside `by`, `prefix_of` is the name of a tablespace.
    let field = json["by"] == nil && json["with"] == nil ? "prefix_of" : "by"
    guard case .object(let members) = json, (json[field] == nil) != (json["with"] == nil) else {
      throw Self.invalid("the placement of a table has either by or with, or prefix_of for Redis keys")
    }
    guard Set(members.map(\.name)).count == members.count else { throw Self.invalid("a field is given twice") }
    func require(only known: String...) throws(SQLError) {
      guard let other = members.first(where: { !known.contains($0.name) }) else { return }
      throw Self.invalid("\(known[0]) takes no field \"\(other.name)\" here")
    }
    if let columns = json["with"] {
      try require(only: "with")
      self = .parent(try Self.texts(columns, of: "with"))
      return
    }
    let column = try Self.text(json[field], of: field)
    if field == "by", column == "writer", json["otherwise"] == nil {
      try require(only: "by", "in")
      self = .writer(try json["in"].map { list throws(SQLError) in try Self.texts(list, of: "in") } ?? [])
      return
    }
    guard json["otherwise"] != nil else {
      throw Self.invalid("otherwise is missing; it names the tablespace for all other values of \"\(column)\"")
    }
    var values: [String: [String]] = [:]
    for member in members where member.name != field && member.name != "otherwise" {
      values[member.name] = try Self.texts(member.value, of: member.name)
    }
    var listed: Set<[UInt8]> = []
    if let twice = Self.sorted(values.values.joined()).first(where: { !listed.insert(Array($0.utf8)).inserted }) {
      throw Self.invalid("the placement lists \"\(twice)\" twice")
    }
    let otherwise = try Self.text(json["otherwise"], of: "otherwise")
    guard field == "by" else {
      try Self.check(prefixes: Self.sorted(values.values.joined()))
      self = .prefix(of: column, values: values.mapValues(Self.sorted), otherwise: otherwise)
      return
    }
    self = .column(column, values: values, otherwise: otherwise)
  }

  /// Each has a tablet of its own.
  private static let prefixCountMax = 64

  /// By their bytes. Swift takes texts for equal that only look alike.
  private static func sorted(_ texts: some Sequence<String>) -> [String] {
    texts.sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
  }

  private static func check(prefixes sorted: [String]) throws(SQLError) {
    guard sorted.count <= prefixCountMax else { throw invalid("a placement may list \(prefixCountMax) prefixes") }
    if sorted.first == "" { throw invalid("a prefix is empty; otherwise names the tablespace for all other keys") }
    for (short, long) in zip(sorted, sorted.dropFirst()) where long.utf8.starts(with: short.utf8) {
      throw invalid("the prefix \"\(long)\" begins with the prefix \"\(short)\"")
    }
  }

  /// For a new rule. A pattern would match no key, so all keys would go to the other region.
  package func requireLiteralPrefixes() throws(SQLError) {
    guard case .prefix(_, let values, _) = self,
      let pattern = Self.sorted(values.values.joined()).first(where: { $0.contains("*") || $0.hasSuffix("%") })
    else { return }
    throw Self.invalid("the prefix \"\(pattern)\" is a pattern; write only the beginning of the keys")
  }

  /// Whether one of its fields has values of rows.
  package func lists(valuesFor field: String) -> Bool {
    switch self {
    case .column(_, let values, _), .prefix(_, let values, _): values[field] != nil
    case .writer, .parent: false
    }
  }

  /// Nil unless the table is regional.
  package init?(of table: TableDescriptor, in catalog: CatalogSnapshot) {
    guard let rule = table.regionalRule else { return nil }
    let regions = catalog.partitions(of: table).sorted { $0.partition?.number ?? 0 < $1.partition?.number ?? 0 }
    let names = regions.map { catalog.tablespaces[$0.tablespace]?.name ?? TablespaceDescriptor.clusterName }
    guard let otherwise = regions.firstIndex(where: { $0.partition?.condition == nil }).map({ names[$0] }) else {
      return nil
    }
    switch rule.source {
    case .column(let position):
      let values = Dictionary(zip(names, rule.values).filter { !$1.isEmpty }) { Self.sorted($0 + $1) }
      let name = table.columns[position].name
      self =
        rule.listsPrefixes
        ? .prefix(of: name, values: values, otherwise: otherwise) : .column(name, values: values, otherwise: otherwise)
    case .writer: self = .writer([otherwise] + names.filter { $0 != otherwise })
    case .parent(let positions): self = .parent(positions.map { table.columns[$0].name })
    }
  }

  /// It is YAML, too.
  package var json: String {
    func list(_ texts: [String]) -> JSONValue { .array(texts.map { .string($0) }) }
    let field = if case .prefix = self { "prefix_of" } else { "by" }
    let members: [(String, JSONValue)] =
      switch self {
      case .column(let name, let values, let otherwise), .prefix(let name, let values, let otherwise):
        [(field, .string(name))] + values.sorted { $0.key < $1.key }.map { ($0.key, list($0.value)) }
          + [("otherwise", .string(otherwise))]
      case .writer(let names): [("by", .string("writer"))] + (names.isEmpty ? [] : [("in", list(names))])
      case .parent(let names): [("with", names.count == 1 ? .string(names[0]) : list(names))]
      }
    return "{\(members.map { "\(JSONValue.string($0)): \($1)" }.joined(separator: ", "))}"
  }

  /// - Parameter table: its name as SQL.
  package func statement(for table: String) -> String {
    "ALTER TABLE \(table) SET (\(Self.parameter) = \(SQLText.literal(json)))"
  }

  /// Whether some statements of a dump have a `statement`.
  package static func isAmong(_ statements: String) -> Bool { statements.contains(" SET (\(parameter) = ") }

  /// Those that it names.
  package var tablespaces: [String] {
    switch self {
    case .column(_, let values, let otherwise), .prefix(_, let values, let otherwise):
      Set(values.keys).union([otherwise]).sorted()
    case .writer(let names): names
    case .parent: []
    }
  }

  /// The columns whose values decide on the region.
  package var columns: [String] {
    switch self {
    case .column(let name, _, _), .prefix(let name, _, _): [name]
    case .writer: []
    case .parent(let names): names
    }
  }

  /// Whether a table with that placement needs no change.
  package func isMet(by current: RowPlacement?) -> Bool {
    if case .writer([]) = self, case .writer? = current { return true }
    guard case .writer(let own) = self, case .writer(let others)? = current else {
      return current?.json.utf8.elementsEqual(json.utf8) == true
    }
    return own.first == others.first && Set(own) == Set(others)
  }

  private static func text(_ value: JSONValue?, of field: String) throws(SQLError) -> String {
    switch value {
    case .string(let text)?, .number(let text)?: return text
    case .bool(let value)?: return "\(value)"
    default: throw invalid("\(field) takes a name or a value here")
    }
  }

  /// One text, or a list of them.
  private static func texts(_ value: JSONValue, of field: String) throws(SQLError) -> [String] {
    guard case .array(let elements) = value else {
      let one = try text(value, of: field)
      guard !one.contains(",") else { throw invalid("\(field) takes several values as a list: [\(one)]") }
      return [one]
    }
    guard !elements.isEmpty else { throw invalid("the list of \(field) is empty") }
    return try elements.map { element throws(SQLError) in try text(element, of: field) }
  }

  private static func invalid(_ message: String) -> SQLError { SQLError(.invalidParameterValue, message) }
}
