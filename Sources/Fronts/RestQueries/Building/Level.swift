/// One level of a request's tree: the rows of its target or of an embedding, with the clauses for them.
final class Level {
  /// A SELECT whose columns are `c1`, `c2` and so on.
  struct Query {
    var sql: String
    /// What the answer calls the columns.
    var labels: [String]

    func members(of alias: String) -> [(label: String, sql: String)] {
      labels.enumerated().map { ($1, "\(alias).c\($0 + 1)") }
    }
  }

  private struct Embedded {
    var syntax: Selected.Embedding
    var relationship: Relationship
    var clauses: [Clause] = []

    var label: String { syntax.alias ?? syntax.name }
  }

  private struct Output {
    var label: String
    var sql: String
    var isAggregate = false
    var isEmbedding = false
  }

  let entry: FromEntry
  private let text: StatementText
  private let selection: [Selected]
  /// The entry of FROM, without its alias.
  private let source: String
  /// What ties its rows to the row around them.
  private var links: [String] = []
  private var own: [Clause.Kind] = []
  private var embedded: [Embedded] = []

  init(
    _ relation: RestRelation, from source: String, _ selection: [Selected], _ clauses: [Clause], in text: StatementText
  )
    throws(RestError)
  {
    self.text = text
    self.selection = selection
    self.source = source
    entry = try FromEntry(relation, in: text)
    var search: RelationshipSearch?
    for case .embedding(let syntax) in selection {
      let finder = search ?? RelationshipSearch(from: relation, in: text.catalog)
      search = finder
      // An embedding that no query reads must count against the limit too, as finding it takes time.
      _ = try text.newAlias()
      embedded.append(
        Embedded(syntax: syntax, relationship: try finder.find(syntax.name, hint: syntax.hint, in: text.schema)))
    }
    for clause in clauses {
      guard let name = clause.path.first else {
        own.append(clause.kind)
        continue
      }
      embedded[try place(ofEmbedding: name)].clauses.append(
        Clause(path: Array(clause.path.dropFirst()), kind: clause.kind))
    }
  }

  private func place(ofEmbedding name: String) throws(RestError) -> Int {
    if let place = embedded.firstIndex(where: { $0.label == name })
      ?? embedded.firstIndex(where: { $0.syntax.name == name })
    {
      return place
    }
    throw RestError(
      400, "PGRST108", "'\(name)' is not an embedded resource in this request",
      hint: "Verify that '\(name)' is included in the 'select' query parameter.")
  }

  private func level(of child: Embedded) throws(RestError) -> Level {
    let target = child.relationship.target
    var source = target.sql
    if case .function(let function) = child.relationship.link {
      let limit = child.relationship.isToOne ? " LIMIT 1" : ""
      source = "(SELECT * FROM \(function.call([entry.wholeRow])) AS f\(Self.columnList(of: target))\(limit))"
    }
    let level = try Level(target, from: source, child.syntax.selection, child.clauses, in: text)
    func equalities(_ key: Relationship.Key, _ near: FromEntry, _ far: FromEntry) -> [String] {
      zip(key.near, key.far).map { "\(far.column($1)) = \(near.column($0))" }
    }
    switch child.relationship.link {
    case .toParent(let key), .toChildren(let key): level.links = equalities(key, entry, level.entry)
    case .through(let relation, let fromRow, let fromTarget):
      let junction = try FromEntry(relation, in: text)
      let tests = equalities(fromRow, entry, junction) + equalities(fromTarget, level.entry, junction)
      level.links = [
        "EXISTS (SELECT FROM \(relation.sql) AS \(junction.alias) WHERE \(tests.joined(separator: " AND ")))"
      ]
    case .function: break
    }
    return level
  }

  /// Names the columns of a function in FROM. One with a single column would otherwise get the name of the alias.
  static func columnList(of rows: RestRelation) -> String { "(\(rows.columns.map(\.sql).joined(separator: ", ")))" }

  // MARK: Queries

  /// FROM and WHERE.
  func rows(joining joins: [String] = []) throws(RestError) -> String {
    var conditions = links
    for case .filter(let condition) in own {
      conditions.append(
        try entry.sql(of: condition) { name throws(RestError) in
          try embedded.first { $0.label == name }.map(exists)
        })
    }
    for child in embedded where child.syntax.isInner { conditions.append(try exists(child)) }
    let from = (["FROM \(source) AS \(entry.alias)"] + joins).joined(separator: " ")
    return conditions.isEmpty ? from : "\(from) WHERE \(conditions.joined(separator: " AND "))"
  }

  private func exists(_ child: Embedded) throws(RestError) -> String {
    let inner = try level(of: child)
    return "EXISTS (SELECT \(try inner.rows())\(try inner.page()))"
  }

  /// - Parameter isWhole: whether to leave out its order and its limits.
  func query(isWhole: Bool = false) throws(RestError) -> Query {
    var joins: [String] = []
    var outputs: [Output] = []
    var children = embedded[...]
    for selected in selection {
      switch selected {
      case .all: outputs += entry.relation.columns.map { Output(label: $0.name, sql: entry.column($0.name)) }
      case .value(let value): outputs.append(try output(of: value))
      case .embedding: outputs += try self.outputs(of: children.removeFirst(), joins: &joins)
      }
    }
    let isGrouped = outputs.contains(where: \.isAggregate)
    // `json` has no equality.
    let items = outputs.enumerated().map { "\($1.sql)\(isGrouped && $1.isEmbedding ? "::jsonb" : "") AS c\($0 + 1)" }
    var sql = "SELECT \(items.joined(separator: ", ")) \(try rows(joining: joins))"
    let groups = outputs.indices.filter { isGrouped && !outputs[$0].isAggregate }.map { "\($0 + 1)" }
    if !groups.isEmpty { sql += " GROUP BY \(groups.joined(separator: ", "))" }
    if !isWhole { sql += try order() + page() }
    return Query(sql: sql, labels: outputs.map(\.label))
  }

  /// Whether a row of its query stands for several.
  var isGrouped: Bool {
    selection.contains { if case .value(let value) = $0 { aggregate(of: value) != nil } else { false } }
  }

  private func aggregate(of value: Selected.Value) -> Selected.Aggregate? {
    value.aggregate ?? (value.field == SelectedField(name: "count") && !entry.has("count") ? .count : nil)
  }

  private func output(of value: Selected.Value) throws(RestError) -> Output {
    func cast(_ sql: String, to type: String?) throws(RestError) -> String {
      guard let type else { return sql }
      return "CAST(\(sql) AS \(try text.castType(type)))"
    }
    let aggregate = aggregate(of: value)
    var sql = "*"
    if let field = value.field, aggregate == value.aggregate {
      sql = try cast(try entry.value(of: field).sql, to: value.cast)
    }
    guard let aggregate else { return Output(label: value.alias ?? value.field?.label ?? "", sql: sql) }
    sql = try cast(
      "pg_catalog.\(aggregate.rawValue)(\(sql))", to: value.aggregate == nil ? value.cast : value.aggregateCast)
    return Output(label: value.alias ?? aggregate.rawValue, sql: sql, isAggregate: true)
  }

  private func outputs(of child: Embedded, joins: inout [String]) throws(RestError) -> [Output] {
    if child.syntax.selection.isEmpty { return [] }
    let inner = try level(of: child)
    let query = try inner.query()
    if query.labels.isEmpty { return [] }
    let alias = try text.newAlias()
    let members = query.members(of: alias)
    let isToOne = child.relationship.isToOne
    func gathered(_ value: String) -> String { "coalesce(pg_catalog.json_agg(\(value)), '[]')" }
    guard child.syntax.isSpread else {
      let object = try text.object(members)
      let sql = "(SELECT \(isToOne ? object : gathered(object)) FROM (\(query.sql)) AS \(alias))"
      return [Output(label: child.label, sql: sql, isEmbedding: true)]
    }
    guard !inner.isGrouped else { throw .unsupported("an aggregate in a spread embedding") }
    let arrays = members.enumerated().map { "\(gathered($1.sql)) AS c\($0 + 1)" }.joined(separator: ", ")
    let rows = isToOne ? query.sql : "SELECT \(arrays) FROM (\(query.sql)) AS \(alias)"
    joins.append("LEFT JOIN LATERAL (\(rows)) AS \(alias) ON true")
    return members.map { Output(label: $0.label, sql: $0.sql, isEmbedding: !isToOne) }
  }

  private func order() throws(RestError) -> String {
    var terms: [String] = []
    for case .order(let orderings) in own {
      for ordering in orderings {
        let nulls = ordering.hasNullsFirst.map { $0 ? " NULLS FIRST" : " NULLS LAST" } ?? ""
        terms.append(try key(of: ordering) + (ordering.isDescending ? " DESC" : "") + nulls)
      }
    }
    return terms.isEmpty ? "" : " ORDER BY \(terms.joined(separator: ", "))"
  }

  private func key(of ordering: Ordering) throws(RestError) -> String {
    guard let name = ordering.embedding else { return try entry.value(of: ordering.field).sql }
    let child = embedded[try place(ofEmbedding: name)]
    guard child.relationship.isToOne else {
      throw RestError(
        400, "PGRST118", "A related order on '\(name)' is not possible",
        details: "'\(entry.relation.name)' and '\(name)' do not form a many-to-one or one-to-one relationship")
    }
    let inner = try level(of: child)
    return "(SELECT \(try inner.entry.value(of: ordering.field).sql) \(try inner.rows()))"
  }

  private func page() throws(RestError) -> String {
    var limit: Int?
    var offset: Int?
    for clause in own {
      if case .limit(let place) = clause { limit = place }
      if case .offset(let place) = clause { offset = place }
    }
    var sql = ""
    if let limit { sql += " LIMIT \(try text.parameter(limit))" }
    if let offset { sql += " OFFSET \(try text.parameter(offset))" }
    return sql
  }
}
