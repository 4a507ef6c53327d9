import Values

/// A `JSON_TABLE` as `JSONReader` has found it. Its expressions and types are the arguments of its call, in the order of the text.
struct JSONTableClauses {
  indirect enum Column {
    case ordinality(name: String)
    case value(name: String, JSONSyntax, hasPath: Bool)
    case nested(name: String?, [Column])
  }

  /// It has the document's format, the variables and `ON ERROR`.
  var head = JSONSyntax(function: .query)
  var pathName: String?
  var columns: [Column] = []
}

extension JSONReader {
  mutating func table() throws(SQLError) -> JSONTableClauses {
    var table = JSONTableClauses()
    try documentAndPath(&table.head)
    if text.isWord(place, "as") {
      drop(1)
      table.pathName = try name()
    }
    try variables(&table.head)
    table.columns = try columns(depth: 0)
    let offset = text.offset(place)
    try behaviors(&table.head)
    guard table.head.onEmpty == nil, [nil, .error, .emptyArray].contains(table.head.onError) else {
      throw SQLError(
        .syntaxError, "invalid ON ERROR behavior",
        detail: "Only EMPTY [ ARRAY ] or ERROR is allowed in the top-level ON ERROR clause.", at: offset)
    }
    guard place == end else { throw text.syntaxError(at: place) }
    return table
  }

  private static let nestingMax = 50

  private mutating func columns(depth: Int) throws(SQLError) -> [JSONTableClauses.Column] {
    guard depth <= Self.nestingMax else { throw Nesting.tooDeep }
    try expect("columns")
    guard text.isMark(place, "(") else { throw text.syntaxError(at: place) }
    var columns: [JSONTableClauses.Column] = []
    repeat {
      drop(1)
      columns.append(try column(depth: depth))
    } while text.isMark(place, ",")
    guard text.isMark(place, ")"), place < end else { throw text.syntaxError(at: place) }
    drop(1)
    return columns
  }

  private mutating func column(depth: Int) throws(SQLError) -> JSONTableClauses.Column {
    if text.isWord(place, "nested"), text.isWord(place + 1, "path") || text.kind(place + 1) == .string {
      if text.isWord(place + 1, "path") { drop(1) }
      try path()
      let name = take("as") ? try name() : nil
      return .nested(name: name, try columns(depth: depth + 1))
    }
    let name = try name()
    if take("for", "ordinality") { return .ordinality(name: name) }
    _ = try type()
    var json = JSONSyntax(function: take("exists") ? .exists : .column)
    if json.function == .column { json.returningFormat = try format() }
    let hasPath = text.isWord(place, "path")
    if hasPath { try path() }
    if json.function == .column { try wrapperAndQuotes(&json) }
    try behaviors(&json)
    return .value(name: name, json, hasPath: hasPath)
  }

  /// A word, and the string behind it.
  private mutating func path() throws(SQLError) {
    separate()
    guard text.kind(place) == .string else { throw text.syntaxError(at: place) }
    while text.kind(place) == .string { place += 1 }
  }
}

/// `JSON_TABLE` (PostgreSQL 18's manual, 9.16.4).
package struct JSONTableSyntax: Sendable {
  /// A path whose items are rows.
  package struct Level: Sendable {
    package var path: ExpressionSyntax
    package var name: String?
    package var columns: [Column] = []
  }

  package enum Column: Sendable {
    case ordinality(name: String)
    case value(name: String, JSONSyntax, path: ExpressionSyntax, defaults: [ExpressionSyntax])
    case nested(Level)
  }

  /// It has the document's format, the variables and `ON ERROR`.
  package let head: JSONSyntax
  package let document: ExpressionSyntax
  /// Those of the variables.
  package let values: [ExpressionSyntax]
  package private(set) var root: Level
  private let location: Int?

  init(_ clauses: JSONTableClauses, _ call: FunctionCallSyntax) throws(SQLError) {
    head = clauses.head
    location = call.location
    document = call.arguments[0]
    guard case .constant(.string, _) = call.arguments[1] else {
      throw SQLError(
        .featureNotSupported, "only string constants are supported in JSON_TABLE path specification",
        at: call.arguments[1].location)
    }
    values = Array(call.arguments[2..<head.firstDefault])
    root = Level(path: call.arguments[1], name: clauses.pathName)
    var rest = call.arguments[head.firstDefault...]
    root.columns = try Self.columns(clauses.columns, taking: &rest)
    var names: Set<String> = []
    try requireDistinctNames(in: root, besides: &names)
  }

  private static func columns(_ written: [JSONTableClauses.Column], taking rest: inout ArraySlice<ExpressionSyntax>)
    throws(SQLError) -> [Column]
  {
    var columns: [Column] = []
    for column in written {
      switch column {
      case .ordinality(let name): columns.append(.ordinality(name: name))
      case .nested(let name, let inner):
        let path = rest.removeFirst()
        columns.append(.nested(Level(path: path, name: name, columns: try self.columns(inner, taking: &rest))))
      case .value(let name, var json, let hasPath):
        json.returning = try rest.removeFirst().sampledType()
        let path = hasPath ? rest.removeFirst() : .constant(.string("$." + JSONValue.string(name).description), at: nil)
        let defaults = [json.onEmpty, json.onError].filter { $0 == .default }.map { _ in rest.removeFirst() }
        columns.append(.value(name: name, json, path: path, defaults: defaults))
      }
    }
    return columns
  }

  private func requireDistinctNames(in level: Level, besides names: inout Set<String>) throws(SQLError) {
    for name in [level.name].compactMap({ $0 }) + level.ownNames where !names.insert(name).inserted {
      throw SQLError("42712", "duplicate JSON_TABLE column or path name: \(name)", at: location)
    }
    guard level.columns.count(where: { if case .ordinality = $0 { true } else { false } }) <= 1 else {
      throw SQLError(.syntaxError, "only one FOR ORDINALITY column is allowed", at: location)
    }
    for inner in level.nested { try requireDistinctNames(in: inner, besides: &names) }
  }

  // MARK: As a query

  /// No column of a user's query has these names, so the synthetic relations hide none.
  private static let passed = "\u{1f}passed"
  private static let item = "\u{1f}item"
  private static let number = "\u{1f}number"

  /// A query that yields its rows.
  func query() -> SelectSyntax {
    var query = rows(of: root, in: document, depth: 0)
    if !values.isEmpty {
      let items = values.enumerated().map { TargetSyntax(name: "\(Self.passed)\($0)", value: $1) }
      query.from.insert(
        .subquery(SelectSyntax(items: items), alias: Self.passed, columnAliases: [], isLateral: true), at: 0)
    }
    query.jsonTable = self
    return query
  }

  /// Each item of the path is joined to the rows of one nested path after the other, or to NULLs if these have none.
  private func rows(of level: Level, in document: ExpressionSyntax, depth: Int) -> SelectSyntax {
    let relation = "\(Self.item)\(depth)"
    let item = ExpressionSyntax.column([relation, Self.item], at: nil)
    var search = head
    search.wrapper = .unconditional
    search.onError = head.onError == .error ? .error : .null
    let found = call(search, [document, level.path], isOfRoot: depth == 0)
    let elements = FunctionCallSyntax(name: ["pg_catalog", "jsonb_array_elements"], arguments: [found])
    var source = FromSyntax.functions(
      [.call(elements)], hasOrdinality: true, alias: relation, columnAliases: [Self.item, Self.number])
    var items: [TargetSyntax] = []
    for column in level.columns {
      switch column {
      case .ordinality(let name):
        let number = ExpressionSyntax.column([relation, Self.number], at: nil)
        items.append(TargetSyntax(name: name, value: .cast(number, TypeNameSyntax(catalogName: "int4"), at: nil)))
      case .value(let name, let json, let path, let defaults):
        items.append(TargetSyntax(name: name, value: call(json, [item, path], defaults: defaults, isOfRoot: false)))
      case .nested: break
      }
    }
    let siblings = level.nested.map { rows(of: $0, in: item, depth: depth + 1) }
    guard !siblings.isEmpty else { return SelectSyntax(items: items, from: [source]) }
    let inner = "\(relation)nested"
    source = .join(
      JoinSyntax(
        kind: .left, isNatural: false, using: [], condition: .constant(.boolean(true), at: nil), left: source,
        right: .subquery(union(of: siblings, level.nested), alias: inner, columnAliases: [], isLateral: true),
        columnAliases: [], number: -1))
    items += level.nested.flatMap(\.typedNames).map {
      TargetSyntax(name: $0.name, value: .column([inner, $0.name], at: nil))
    }
    return SelectSyntax(items: items, from: [source])
  }

  /// Each branch has NULLs in the columns of the others.
  private func union(of siblings: [SelectSyntax], _ levels: [Level]) -> SelectSyntax {
    if siblings.count == 1 { return siblings[0] }
    let branches = siblings.indices.map { own in
      var branch = siblings[own]
      branch.items = levels.indices.flatMap { other in
        other == own
          ? siblings[own].items : levels[other].typedNames.map { TargetSyntax(name: $0.name, value: $0.type.nullValue) }
      }
      return branch
    }
    return SelectSyntax(setOperation: SetOperationSyntax(kind: .union, isAll: true, branches: branches))
  }

  private func call(
    _ given: JSONSyntax, _ operands: [ExpressionSyntax], defaults: [ExpressionSyntax] = [], isOfRoot: Bool
  )
    -> ExpressionSyntax
  {
    var json = given
    json.variables = head.variables
    json.formats = head.formats.filter { isOfRoot || $0.key > 0 }
    let passed = values.indices.map { ExpressionSyntax.column([Self.passed, "\(Self.passed)\($0)"], at: nil) }
    var call = FunctionCallSyntax(name: [json.function.rawValue], arguments: operands + passed + defaults)
    call.json = json
    return .call(call)
  }
}

extension JSONTableSyntax.Level {
  fileprivate var nested: [Self] { columns.compactMap { if case .nested(let level) = $0 { level } else { nil } } }

  private var own: [(name: String, type: TypeNameSyntax)] {
    columns.compactMap { column in
      switch column {
      case .ordinality(let name): (name, TypeNameSyntax(catalogName: "int4"))
      case .value(let name, let json, _, _): json.returning.map { (name, $0) }
      case .nested: nil
      }
    }
  }

  fileprivate var ownNames: [String] { own.map(\.name) }

  /// Its own columns come before those of nested paths.
  fileprivate var typedNames: [(name: String, type: TypeNameSyntax)] { own + nested.flatMap(\.typedNames) }
}
