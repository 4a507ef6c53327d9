import Schema
import Values

extension TreeReader {
  /// - Parameter body: the inside of a `SelectStmt` node.
  package mutating func select(_ body: ParseNode, mayHaveInto: Bool = false) throws(SQLError) -> SelectSyntax {
    try enter(levels: Nesting.levelsOfQuery)
    defer { leave(levels: Nesting.levelsOfQuery) }
    var select = SelectSyntax()
    func refuse(_ what: String, _ location: Int? = nil) {
      guard select.unsupportedClause == nil else { return }
      select.unsupportedClause = what
      select.unsupportedLocation = location
    }
    if body["intoClause"] != nil, !mayHaveInto {
      throw SQLError(.syntaxError, "SELECT ... INTO is not allowed here", at: body["intoClause"]?["rel"]?.location)
    }
    select.hasTies = body.string("limitOption") == "LIMIT_OPTION_WITH_TIES"
    if select.hasTies, body["lockingClause"] != nil { refuse("FETCH … WITH TIES of locked rows") }
    if select.unsupportedClause != nil {
      body.skip()
      return select
    }

    if let clause = body["withClause"] { select.with = try with(clause) }
    select.setOperation = try setOperation(body, mayHaveInto: mayHaveInto)
    for row in body.list("valuesLists") { select.values.append(try expressions(row["List"]?.list("items") ?? [])) }
    select.items = try targets(body.list("targetList"))
    for item in body.list("fromClause") { select.from.append(try fromItem(item)) }
    select.filter = try optional(body["whereClause"])
    try readGroups(body, into: &select)
    select.having = try optional(body["havingClause"])
    let windows = body.list("windowClause")
    // Each may build on the one before it.
    guard windows.count <= 2 * Nesting.treeDepthMax else { throw Nesting.tooDeep }
    for item in windows {
      guard let window = item["WindowDef"] else { continue }
      let name = window.string("name") ?? ""
      if select.windows.contains(where: { $0.name == name }) {
        throw SQLError("42P20", "window \"\(name)\" is already defined", at: window.location)
      }
      select.windows.append((name, try self.window(window)))
    }
    select.orderBy = try sortItems(body.list("sortClause"))
    select.limit = try optional(body["limitCount"])
    select.offset = try optional(body["limitOffset"])
    select.locking = body.list("lockingClause").compactMap { locking($0) }
    let distinct = body.list("distinctClause")
    select.isDistinct = body["distinctClause"] != nil
    // Plain DISTINCT is a list of one empty node.
    if let first = distinct.first, !first.tagged.tag.isEmpty { select.distinctOn = try expressions(distinct) }
    return select
  }

  /// The queries that a set operation puts together. A chain of the same one, which the grammar nests on the left, is
  /// one operation over all of its parts, however long it is.
  private mutating func setOperation(_ body: ParseNode, mayHaveInto: Bool) throws(SQLError) -> SetOperationSyntax? {
    func kind(_ node: ParseNode) -> SetOperationSyntax.Kind? {
      switch node.string("op") {
      case "SETOP_UNION": .union
      case "SETOP_INTERSECT": .intersect
      case "SETOP_EXCEPT": .except
      default: nil
      }
    }
    guard let own = kind(body) else { return nil }
    let isAll = body.bool("all")
    var parts: [ParseNode] = []
    var node = body
    while let left = node["larg"], let right = node["rarg"] {
      parts.append(right)
      let isSame =
        kind(left) == own && left.bool("all") == isAll && left["sortClause"] == nil && left["limitCount"] == nil
        && left["limitOffset"] == nil && left["withClause"] == nil && left["lockingClause"] == nil
      if !isSame {
        parts.append(left)
        break
      }
      node = left
    }
    var branches: [SelectSyntax] = []
    for part in parts.reversed() { branches.append(try select(part, mayHaveInto: mayHaveInto && branches.isEmpty)) }
    return SetOperationSyntax(kind: own, isAll: isAll, branches: branches)
  }

  mutating func with(_ clause: ParseNode) throws(SQLError) -> WithSyntax {
    var tables: [CommonTableSyntax] = []
    for item in clause.list("ctes") {
      guard let table = item["CommonTableExpr"] else { continue }
      let isMaterialized: Bool? =
        switch table.string("ctematerialized") {
        case "CTEMaterializeAlways": true
        case "CTEMaterializeNever": false
        default: nil
        }
      var (query, change): (SelectSyntax?, StatementSyntax?)
      if let body = table["ctequery"]?["SelectStmt"] {
        query = try select(body)
      } else if let node = table["ctequery"] {
        change = try statement(node)
      }
      tables.append(
        CommonTableSyntax(
          name: table.string("ctename") ?? "", columnAliases: table.names("aliascolnames"), query: query,
          change: change,
          isMaterialized: isMaterialized, location: table.location))
      try addTraversal(of: table, to: &tables[tables.count - 1])
    }
    return WithSyntax(isRecursive: clause.bool("recursive"), tables: tables, location: clause.location)
  }

  /// The frame's options are PostgreSQL's bits (`FRAMEOPTION_…` in `parsenodes.h`).
  package mutating func window(_ node: ParseNode) throws(SQLError) -> WindowSyntax {
    let body = node["WindowDef"] ?? node
    var window = WindowSyntax(
      base: body.string("refname"), partition: try expressions(body.list("partitionClause")),
      order: try sortItems(body.list("orderClause")),
      location: body.location)
    let options = body.int("frameOptions")
    window.frame.countsRows = options & 0x4 != 0
    window.frame.countsGroups = options & 0x8 != 0
    if options & 0x8000 != 0 { window.frame.exclusion = .currentRow }
    if options & 0x10000 != 0 { window.frame.exclusion = .group }
    if options & 0x20000 != 0 { window.frame.exclusion = .ties }
    let (start, end) = (try optional(body["startOffset"]), try optional(body["endOffset"]))
    if options & 0x200 != 0 { window.frame.start = .currentRow }
    if options & 0x800 != 0, let start { window.frame.start = .preceding(start) }
    if options & 0x2000 != 0, let start { window.frame.start = .following(start) }
    if options & 0x100 != 0 { window.frame.end = .unbounded }
    if options & 0x1000 != 0, let end { window.frame.end = .preceding(end) }
    if options & 0x4000 != 0, let end { window.frame.end = .following(end) }
    return window
  }

  package mutating func subquery(_ body: ParseNode) throws(SQLError) -> ExpressionSyntax {
    let at = body.location
    guard let inner = body["subselect"]?["SelectStmt"] else { return .unsupported("this subquery", at: at) }
    let kind: SubquerySyntax.Kind
    switch body.string("subLinkType") {
    case "EXISTS_SUBLINK": kind = .exists
    case "EXPR_SUBLINK": kind = .scalar
    case "ARRAY_SUBLINK": kind = .array
    case "ANY_SUBLINK", "ALL_SUBLINK":
      guard let test = try optional(body["testexpr"]) else { return .unsupported("this subquery", at: at) }
      // IN comes without an operator.
      kind = .quantified(
        try operatorName(body.qualifiedName("operName"), at: at) ?? "=", test: test,
        isAll: body.string("subLinkType") == "ALL_SUBLINK")
    default: return .unsupported("this subquery", at: at)
    }
    return .subquery(SubquerySyntax(kind: kind, query: try select(inner), writing: body.writing, location: at))
  }

  private func locking(_ node: ParseNode) -> LockingSyntax? {
    guard let body = node["LockingClause"] else { return nil }
    let strength: RowLockStrength =
      switch body.string("strength") {
      case "LCS_FORKEYSHARE": .keyShare
      case "LCS_FORSHARE": .share
      case "LCS_FORNOKEYUPDATE": .noKeyUpdate
      default: .update
      }
    let policy: LockWaitPolicy =
      switch body.string("waitPolicy") {
      case "LockWaitError": .noWait
      case "LockWaitSkip": .skipLocked
      default: .wait
      }
    return LockingSyntax(
      strength: strength, policy: policy, relations: body.list("lockedRels").map { relation($0) })
  }

  mutating func targets(_ nodes: [ParseNode]) throws(SQLError) -> [TargetSyntax] {
    var targets: [TargetSyntax] = []
    targets.reserveCapacity(nodes.count)
    for node in nodes {
      guard let body = node["ResTarget"] else { continue }
      let value = try optional(body["val"]) ?? .constant(.null, at: body.location)
      var target = TargetSyntax(name: body.string("name"), value: value, location: body.location)
      for part in body.list("indirection") {
        if let bounds = part["A_Indices"] {
          target.append(try subscriptBounds(bounds))
        } else {
          target.steps.append(.field(part["String"]?.string("sval") ?? "*"))
        }
      }
      targets.append(target)
    }
    return targets
  }

  mutating func fromItem(_ node: ParseNode) throws(SQLError) -> FromSyntax {
    let item = try read(fromItem: node)
    if case .unsupported = item { node.skip() }
    return item
  }

  private mutating func read(fromItem node: ParseNode) throws(SQLError) -> FromSyntax {
    let (tag, body) = node.tagged
    let alias = body["alias"]
    let name = alias?.string("aliasname")
    let columns = alias?.names("colnames") ?? []
    switch tag {
    case "RangeVar": return .relation(relation(body))
    case "RangeFunction":
      // A function may read the relations before it in any case.
      body["lateral"]?.skip()
      var functions: [ExpressionSyntax] = []
      for function in body.list("functions") {
        let parts = function["List"]?.list("items") ?? []
        if parts.dropFirst().contains(where: { !$0.tagged.tag.isEmpty }) {
          return .unsupported("a column definition list", at: nil)
        }
        guard let call = parts.first else { return .unsupported("this function in FROM", at: nil) }
        functions.append(try expression(call))
      }
      if case .call(let call)? = functions.first, let table = call.location.flatMap({ clauses.jsonTables[$0] }) {
        guard functions.count == 1, !body.bool("ordinality") else {
          return .unsupported("this JSON_TABLE", at: call.location)
        }
        let query = try JSONTableSyntax(table, call).query()
        return .subquery(query, alias: name ?? "json_table", columnAliases: columns, isLateral: true)
      }
      let definitions = body.list("coldeflist").compactMap { $0["ColumnDef"] }
      if !definitions.isEmpty {
        guard case .call(var call)? = functions.first, !body.bool("ordinality") else {
          return .unsupported("a column definition list", at: nil)
        }
        let columns = definitions.map { JSONRecords.Column($0.string("colname") ?? "", typeName($0["typeName"])) }
        guard let records = JSONRecords(call, "to", argument: 0) else {
          call.columnDefinitions = columns
          return .functions([.call(call)], hasOrdinality: false, alias: name, columnAliases: [])
        }
        var query = records.query(columns)
        query.records = (call, columns)
        return .subquery(query, alias: name ?? call.name.last, columnAliases: [], isLateral: true)
      }
      return .functions(functions, hasOrdinality: body.bool("ordinality"), alias: name, columnAliases: columns)
    case "RangeSubselect":
      guard let query = body["subquery"]?["SelectStmt"] else { return .unsupported("this subquery", at: nil) }
      var name = name
      if name == nil || name == LibraryText.missingAlias {
        name = "unnamed_subquery" + (unnamedCount == 0 ? "" : "_\(unnamedCount)")
        unnamedCount += 1
      }
      return .subquery(
        try select(query), alias: name, columnAliases: columns, isLateral: body.bool("lateral"))
    case "JoinExpr": return try join(body, alias: name, columnAliases: columns)
    case "RangeTableSample": return try sample(body)
    default: return .unsupported("this FROM item (\(tag))", at: body.location)
    }
  }

  private mutating func join(
    _ body: ParseNode, alias: String?, columnAliases: [String]
  ) throws(SQLError) -> FromSyntax {
    try enter()
    defer { leave() }
    guard let left = body["larg"], let right = body["rarg"] else { return .unsupported("this join", at: nil) }
    let kind: JoinSyntax.Kind =
      switch body.string("jointype") {
      case "JOIN_LEFT": .left
      case "JOIN_RIGHT": .right
      case "JOIN_FULL": .full
      default: .inner
      }
    return .join(
      JoinSyntax(
        kind: kind, isNatural: body.bool("isNatural"), using: body.names("usingClause"),
        usingAlias: body["join_using_alias"]?.string("aliasname"), condition: try optional(body["quals"]),
        left: try fromItem(left), right: try fromItem(right), alias: alias, columnAliases: columnAliases,
        location: body.location, number: body.index))
  }

  func versionNames(of returning: [TargetSyntax]) -> RowVersionNames {
    returning.first?.location.flatMap { clauses.versionNames[$0] } ?? RowVersionNames()
  }

  package mutating func insert(_ body: ParseNode) throws(SQLError) -> InsertSyntax {
    var insert = InsertSyntax(
      relation: relation(body["relation"]), columns: try targets(body.list("cols")), source: nil, onConflict: nil,
      returning: try targets(body.list("returningList")))
    insert.versionNames = versionNames(of: insert.returning)
    if let clause = body["withClause"] { insert.with = try with(clause) }
    if let source = body["selectStmt"]?["SelectStmt"] { insert.source = try select(source) }
    switch body.string("override") {
    case "OVERRIDING_USER_VALUE": insert.overriding = .user
    case "OVERRIDING_SYSTEM_VALUE": insert.overriding = .system
    default: break
    }
    if let clause = body["onConflictClause"] {
      let infer = clause["infer"]
      var elements: [ExpressionSyntax]?
      for element in infer?.list("indexElems") ?? [] {
        elements = try (elements ?? []) + [indexKey(element, at: infer?.location)]
      }
      insert.onConflict = OnConflictSyntax(
        elements: elements, predicate: try optional(infer?["whereClause"]), constraint: infer?.string("conname"),
        assignments: clause.string("action") == "ONCONFLICT_UPDATE" ? try targets(clause.list("targetList")) : nil,
        filter: try optional(clause["whereClause"]), location: clause.location)
    }
    return insert
  }

  package mutating func update(_ body: ParseNode) throws(SQLError) -> UpdateSyntax {
    var update = UpdateSyntax(
      relation: relation(body["relation"]), assignments: try targets(body.list("targetList")),
      filter: try optional(body["whereClause"]), returning: try targets(body.list("returningList")))
    update.versionNames = versionNames(of: update.returning)
    if let clause = body["withClause"] { update.with = try with(clause) }
    for item in body.list("fromClause") { update.from.append(try fromItem(item)) }
    return update
  }

  package mutating func delete(_ body: ParseNode) throws(SQLError) -> DeleteSyntax {
    var delete = DeleteSyntax(
      relation: relation(body["relation"]), filter: try optional(body["whereClause"]),
      returning: try targets(body.list("returningList")))
    delete.versionNames = versionNames(of: delete.returning)
    if let clause = body["withClause"] { delete.with = try with(clause) }
    for item in body.list("usingClause") { delete.using.append(try fromItem(item)) }
    return delete
  }
}
