import Values

extension TreeReader {
  package mutating func statement(_ node: ParseNode) throws(SQLError) -> StatementSyntax {
    try enter(levels: Nesting.levelsOfQuery)
    defer { leave(levels: Nesting.levelsOfQuery) }
    let statement = try read(statement: node)
    switch statement {
    case .unsupported, .transaction(.twoPhase): node.skip()
    // There are no pages to tidy.
    case .needless, .reindex, .maintain: node.skip()
    default: break
    }
    return statement
  }

  private mutating func read(statement node: ParseNode) throws(SQLError) -> StatementSyntax {
    let (tag, body) = node.tagged
    if let policy = try policy(tag, body) { return .policy(policy) }
    if let definition = try typeDefinition(tag, body) { return .typeDefinition(definition) }
    if let statement = try procedural(tag, body) { return statement }
    if let access = try largeObject(tag, body) { return .access(access) }
    switch tag {
    case "ClusterStmt": return .needless(command: "CLUSTER", notice: "rows stay in the order of their primary key")
    case "MergeStmt": return try merge(body)
    case "DefineStmt" where body.peek("kind")?.string == "OBJECT_AGGREGATE": return createAggregate(body)
    case "SelectStmt" where Self.into(of: body) != nil: return try createTableAs(body)
    case "SelectStmt": return .select(try select(body))
    case "InsertStmt": return .insert(try insert(body))
    case "UpdateStmt": return .update(try update(body))
    case "DeleteStmt": return .delete(try delete(body))
    case "CreateStmt": return .createTable(try createTable(body))
    case "IndexStmt": return .createIndex(try createIndex(body))
    case "DropStmt": return drop(body)
    case "AlterTableStmt": return try alterTable(body)
    case "CreateTableSpaceStmt": return try createTablespace(body)
    case "AlterTableSpaceOptionsStmt":
      return try alterTablespace(body, isCreation: clauses.tablespaceCreations.contains(where: holds))
    case "DropTableSpaceStmt":
      return .tablespace(body.string("tablespacename") ?? "", .drop, ifExists: body.bool("missing_ok"))
    case "CreatedbStmt": return .createDatabase(body.string("dbname") ?? "", options(body.list("options")))
    case "DropdbStmt":
      let isForced = options(body.list("options")).contains { $0.name == "force" }
      return .dropDatabase(body.string("dbname") ?? "", ifExists: body.bool("missing_ok"), isForced: isForced)
    case "TruncateStmt":
      return .truncate(
        body.list("relations").map { relation($0) }, cascade: isCascade(body),
        restartsIdentity: body.bool("restart_seqs"))
    case "CreateTableAsStmt", "RefreshMatViewStmt", "ViewStmt", "CreateSchemaStmt", "CreateSeqStmt", "AlterSeqStmt",
      "RenameStmt",
      "AlterObjectSchemaStmt", "CommentStmt", "CreateEnumStmt", "AlterEnumStmt", "AlterOwnerStmt":
      return try definition(tag, body)
    case "CreateDomainStmt": return try createDomain(body)
    case "AlterDomainStmt": return try alterDomain(body)
    case "AlterFunctionStmt": return try alterFunction(body)
    case "CreateFunctionStmt": return try createFunction(body)
    case "CopyStmt": return .copy(try copy(body))
    case "ExplainStmt":
      guard let query = body["query"] else { return .unsupported("this EXPLAIN", hint: nil) }
      return .explain(try statement(query), options(body.list("options")))
    case "VariableSetStmt": return .set(try set(body))
    case "VariableShowStmt": return .show(body.string("name") ?? "")
    case "PrepareStmt":
      guard let query = body["query"] else { return .unsupported("this PREPARE", hint: nil) }
      return .prepare(
        name: body.string("name") ?? "", types: body.list("argtypes").map { typeName($0) }, try statement(query))
    case "ExecuteStmt": return .execute(name: body.string("name") ?? "", try expressions(body.list("params")))
    case "DeallocateStmt":
      // Version 17 sets this where there is no name.
      body["isall"]?.skip()
      return .deallocate(name: body.string("name"))
    case "DiscardStmt":
      switch body.string("target") {
      case "DISCARD_PLANS": return .discard(.plans)
      case "DISCARD_SEQUENCES": return .discard(.sequences)
      case "DISCARD_TEMP": return .discard(.temp)
      default: return .discard(.all)
      }
    case "VacuumStmt":
      let isVacuum = body.bool("is_vacuumcmd")
      let options = options(body.list("options"))
      let known = Self.upkeepOptions.union(clauses.dialect >= .postgres18 ? Self.upkeepOptionsOf18 : [])
      if let unknown = options.first(where: { !known.contains($0.name) }) {
        throw SQLError(
          .syntaxError, "unrecognized \(isVacuum ? "VACUUM" : "ANALYZE") option \"\(unknown.name)\"",
          at: unknown.location)
      }
      let analyzes = options.contains { $0.name == "analyze" }
      return .maintain(
        command: isVacuum ? "VACUUM" : "ANALYZE", analyzes: !isVacuum || analyzes,
        body.list("rels").compactMap { $0["VacuumRelation"] }.map { item in
          var named = relation(item["relation"])
          named.columnAliases = item.names("va_cols")
          return named
        })
    case "TransactionStmt": return transaction(body)
    case "LockStmt":
      return .lockTables(
        body.list("relations").map { relation($0) }, mode: body.int("mode"), isNoWait: body.bool("nowait"))
    case "ConstraintsSetStmt":
      let names = body.list("constraints").map { relation($0) }
      return .setConstraints(names.isEmpty ? nil : names, isDeferred: body.bool("deferred"))
    case "ListenStmt": return .listen(body.string("conditionname") ?? "")
    case "UnlistenStmt": return .unlisten(body.string("conditionname").flatMap { $0.isEmpty ? nil : $0 })
    case "NotifyStmt":
      return .notify(body.string("conditionname") ?? "", payload: body.string("payload") ?? "")
    case "DeclareCursorStmt": return try declareCursor(body)
    case "FetchStmt": return fetch(body)
    case "ClosePortalStmt": return .closeCursor(name: body.string("portalname"))
    case "DefineStmt": return .unsupported("CREATE \(words(of: body.string("kind")))", hint: nil)
    default: return try administration(tag, body) ?? .unsupported(Self.commandName(of: tag), hint: nil)
    }
  }

  private static let upkeepOptions: Set<String> = [
    "analyze", "verbose", "skip_locked", "freeze", "full", "disable_page_skipping", "index_cleanup", "process_toast",
    "truncate", "parallel",
  ]
  private static let upkeepOptionsOf18 = [
    "process_main", "skip_database_stats", "only_database_stats", "buffer_usage_limit",
  ]

  private mutating func copy(_ body: ParseNode) throws(SQLError) -> CopySyntax {
    var query: StatementSyntax?
    if let node = body["query"] { query = try statement(node) }
    let file = body.string("filename")
    return CopySyntax(
      relation: body["relation"].map { relation($0) }, query: query, columns: body.names("attlist"),
      isFrom: body.bool("is_from"),
      file: body.bool("is_program") ? "PROGRAM" : file, options: options(body.list("options")),
      filter: try optional(body["whereClause"]))
  }

  mutating func set(_ body: ParseNode) throws(SQLError) -> SetSyntax {
    let name = body.string("name") ?? ""
    var set = SetSyntax(name: name, change: .toDefault, isLocal: body.bool("is_local"), isReset: false)
    switch body.string("kind") {
    case "VAR_SET_MULTI" where name == SetSyntax.snapshotName:
      set.change = .value(try body.list("args").map { argument throws(SQLError) in try settingValue(argument) })
    case "VAR_SET_MULTI":
      guard name == "TRANSACTION" || name == "SESSION CHARACTERISTICS" else {
        throw .unsupported("SET \(name)")
      }
      set.change = .transaction(session: name != "TRANSACTION", options(body.list("args")))
    case "VAR_RESET": set.isReset = true
    case "VAR_RESET_ALL":
      set.isReset = true
      set.change = .resetAll
    case "VAR_SET_VALUE", nil:
      var values: [String] = []
      for argument in body.list("args") { values.append(try settingValue(argument)) }
      set.change = .value(values)
    case "VAR_SET_CURRENT": throw .unsupported("SET … FROM CURRENT", hint: "Give the value.")
    default: break
    }
    return set
  }

  private func settingValue(_ node: ParseNode) throws(SQLError) -> String {
    if let cast = node["TypeCast"] {
      let inner = cast["arg"]?["A_Const"]?["sval"]?.string("sval") ?? ""
      // The grammar lets a time zone's interval be one of HOUR or HOUR TO MINUTE: a plain number counts the last of them.
      let unit = typeName(cast["typeName"]).modifiers.first.map { $0 == 1 << 10 ? " hours" : " minutes" }
      return "INTERVAL '\(inner)\(Double(inner) == nil ? "" : unit ?? "")'"
    }
    guard let constant = node["A_Const"] else { throw .unsupported("this value of a setting") }
    switch try self.constant(constant) {
    case .integer(let value): return String(value)
    case .number(let text), .string(let text), .bitString(let text): return text
    case .boolean(let value): return value ? "true" : "false"
    case .null: return ""
    }
  }

  private func transaction(_ body: ParseNode) -> StatementSyntax {
    let options = options(body.list("options"))
    let savepoint = body.string("savepoint_name") ?? ""
    let chain = body.bool("chain")
    return switch body.string("kind") {
    case "TRANS_STMT_START": .transaction(.begin(command: "START TRANSACTION", options))
    case "TRANS_STMT_COMMIT": .transaction(.commit(chain: chain))
    case "TRANS_STMT_ROLLBACK": .transaction(.rollback(chain: chain))
    case "TRANS_STMT_SAVEPOINT": .transaction(.savepoint(savepoint))
    case "TRANS_STMT_RELEASE": .transaction(.release(savepoint))
    case "TRANS_STMT_ROLLBACK_TO": .transaction(.rollbackTo(savepoint))
    case "TRANS_STMT_PREPARE": .transaction(.twoPhase("PREPARE TRANSACTION"))
    case "TRANS_STMT_COMMIT_PREPARED": .transaction(.twoPhase("COMMIT PREPARED"))
    case "TRANS_STMT_ROLLBACK_PREPARED": .transaction(.twoPhase("ROLLBACK PREPARED"))
    default: .transaction(.begin(command: "BEGIN", options))
    }
  }

  // MARK: - Cursors

  private mutating func declareCursor(_ body: ParseNode) throws(SQLError) -> StatementSyntax {
    guard let query = body["query"] else { return .unsupported("this DECLARE CURSOR", hint: nil) }
    // `CURSOR_OPT_…` of parsenodes.h.
    let options = body.int("options")
    if options & 0x06 == 0x06 { throw SQLError(SQLState(code: "42P11"), "cannot specify both SCROLL and NO SCROLL") }
    return .declareCursor(
      DeclareCursorSyntax(
        name: body.string("portalname") ?? "", query: try statement(query),
        isHeld: options & 0x20 != 0, isScrolled: options & 0x06 == 0 ? nil : options & 0x02 != 0,
        isBinary: options & 0x01 != 0))
  }

  private func fetch(_ body: ParseNode) -> StatementSyntax {
    let count = body["howMany"]?.string.flatMap { Int($0) } ?? body.int("howMany")
    let number = count == .max ? nil : count
    let motion: CursorMotion =
      switch body.string("direction") {
      case "FETCH_BACKWARD": .backward(number)
      case "FETCH_ABSOLUTE": .absolute(count)
      case "FETCH_RELATIVE": .relative(count)
      default: .forward(number)
      }
    return .fetch(
      FetchSyntax(cursor: body.string("portalname") ?? "", motion: motion, isMove: body.bool("ismove")))
  }

  /// `CreateExtensionStmt` to `CREATE EXTENSION`.
  private static func commandName(of tag: String) -> String {
    switch tag {
    case "RuleStmt": return "CREATE RULE"
    case "SecLabelStmt": return "SECURITY LABEL"
    case "CreatePLangStmt": return "CREATE LANGUAGE"
    default: break
    }
    var words: [String] = []
    for character in tag.hasSuffix("Stmt") ? tag.dropLast(4) : Substring(tag) {
      if character.isUppercase || words.isEmpty { words.append("") }
      words[words.count - 1].append(contentsOf: character.uppercased())
    }
    return words.joined(separator: " ")
  }

}
