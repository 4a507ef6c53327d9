import Schema
import Values

/// Reads libpg_query's tree into our own syntax types, and says what of it is not supported.
///
/// Everything here follows the raw parse nodes of PostgreSQL 15 (`src/include/nodes/parsenodes.h`), and says where 16
/// and 17 differ. What a later stage does not understand becomes `.unsupported`, so that the refusal names it. A member that it
/// neither reads nor skips has its statement refused, too (`ParseNode.unreadClause`).
package struct TreeReader {
  /// The text that locations refer to.
  package let source: [UInt8]
  let clauses: Clauses
  let statementStart: Int
  let statementEnd: Int
  /// Of the subqueries in `FROM` that have no alias.
  var unnamedCount = 0
  package private(set) var parameterCount = 0
  private var depth = 0

  init(source: [UInt8], clauses: Clauses, statementStart: Int, statementEnd: Int) {
    self.source = source
    self.clauses = clauses
    self.statementStart = statementStart
    self.statementEnd = statementEnd
  }

  /// Whether an offset of the text lies in this statement.
  func holds(_ offset: Int) -> Bool { (statementStart..<statementEnd).contains(offset) }

  // MARK: - Expressions

  /// Goes down in the tree, by one level or by what a larger node is worth; `leave` comes back.
  /// - Throws: 54001 where it is too deep for our own recursion.
  mutating func enter(levels: Int = 1) throws(SQLError) {
    guard depth + levels <= Nesting.treeDepthMax else { throw Nesting.tooDeep }
    depth += levels
  }

  mutating func leave(levels: Int = 1) { depth -= levels }

  package mutating func expression(_ node: ParseNode) throws(SQLError) -> ExpressionSyntax {
    try enter()
    defer { leave() }
    let expression = try read(expression: node)
    if case .unsupported = expression { node.skip() }
    return expression
  }

  /// PostgreSQL's limit. Rows are compared by an expression that is as deep as they are long.
  private static let rowLengthMax = 1_664

  private mutating func read(expression node: ParseNode) throws(SQLError) -> ExpressionSyntax {
    let (tag, body) = node.tagged
    let at = body.location
    switch tag {
    case "A_Const": return .constant(try constant(body), at: at)
    case "ColumnRef": return columnReference(body)
    case "ParamRef":
      let number = body.int("number")
      guard (1...65_535).contains(number) else {
        throw SQLError(.undefinedParameter, "there is no parameter $\(number)", at: at)
      }
      parameterCount = max(parameterCount, number)
      return .parameter(number, at: at)
    case "A_Expr": return try operatorExpression(body)
    case "BoolExpr":
      let operands = try expressions(body.list("args"))
      switch body.string("boolop") {
      case "AND_EXPR": return .and(operands, at: at)
      case "OR_EXPR": return .or(operands, at: at)
      default: return .not(operands.first ?? .constant(.null, at: at), at: at)
      }
    case "NullTest":
      if let json = at.flatMap({ clauses.jsonCalls[$0] }) {
        // The clauses say whether it is negated.
        body["nulltesttype"]?.skip()
        return try json.expression(FunctionCallSyntax(name: [], arguments: [try child(body, "arg")], location: at))
      }
      return .isNull(try child(body, "arg"), isNegated: body.string("nulltesttype") == "IS_NOT_NULL", at: at)
    case "BooleanTest": return .isBool(try child(body, "arg"), booleanTest(body.string("booltesttype")), at: at)
    case "CaseExpr":
      var whens: [(condition: ExpressionSyntax, result: ExpressionSyntax, at: Int?)] = []
      for clause in body.list("args") {
        guard let when = clause["CaseWhen"] else { continue }
        whens.append((try child(when, "expr"), try child(when, "result"), when.location))
      }
      return .caseWhen(
        try optional(body["arg"]), whens, otherwise: try optional(body["defresult"]), at: at)
    case "CoalesceExpr": return .coalesce(try expressions(body.list("args")), at: at)
    case "MinMaxExpr":
      return .extremum(try expressions(body.list("args")), isGreatest: body.string("op") != "IS_LEAST", at: at)
    case "TypeCast":
      return .cast(try child(body, "arg"), typeName(body["typeName"]), at: at)
    case "FuncCall":
      var call = try functionCall(body)
      if let at, clauses.localZones.contains(at) { call.arguments.removeFirst() }
      return try at.flatMap { clauses.jsonCalls[$0] }?.expression(call) ?? .call(call)
    case "SQLValueFunction":
      let name = body.string("op")?.dropFirst("SVFOP_".count) ?? ""
      let typmod = body.int("typmod")
      return .valueFunction(String(name), precision: typmod < 0 ? nil : typmod, at: at)
    case "RowExpr":
      let elements = body.list("args")
      guard elements.count <= Self.rowLengthMax else {
        throw SQLError("54011", "ROW expressions can have at most \(Self.rowLengthMax) entries", at: at)
      }
      return .row(try expressions(elements), at: at)
    case "A_ArrayExpr": return .array(try expressions(body.list("elements")), at: at)
    case "CollateClause": return .collate(try child(body, "arg"), body.qualifiedName("collname"), at: at)
    case "SetToDefault": return .defaultValue(at: at)
    case "MultiAssignRef": return try multipleAssignment(body)
    case "SubLink": return try subquery(body)
    case "A_Indirection": return try indirection(body)
    case "GroupingFunc":
      return .call(FunctionCallSyntax(name: ["grouping"], arguments: try expressions(body.list("args")), location: at))
    case "CurrentOfExpr":
      guard let cursor = body.string("cursor_name") else { return .unsupported("WHERE CURRENT OF a parameter", at: at) }
      return .call(
        FunctionCallSyntax(
          name: [CurrentOf.conditionName], arguments: [.constant(.string(cursor), at: nil)], location: at))
    case "XmlExpr", "XmlSerialize": return .unsupported("XML", at: at)
    default: return .unsupported("this expression (\(tag))", at: at)
    }
  }

  /// `a[1]`, `a[1:2]`, `(a).b`, and several of them in a row.
  private mutating func indirection(_ body: ParseNode) throws(SQLError) -> ExpressionSyntax {
    var value = try child(body, "arg")
    let at = value.location
    var subscripts: [SubscriptSyntax] = []
    func closed() -> ExpressionSyntax { subscripts.isEmpty ? value : .subscripts(value, subscripts, at: at) }
    let items = body.list("indirection")
    try enter(levels: items.count - 1)
    defer { leave(levels: items.count - 1) }
    for item in items {
      if let bounds = item["A_Indices"] {
        subscripts.append(try subscriptBounds(bounds))
        continue
      }
      value = closed()
      subscripts = []
      guard let name = item["String"]?.string("sval") else {
        // `(t).*`
        guard item.index == items.last?.index else { throw SQLError(.syntaxError, "improper use of \"*\"", at: at) }
        if case .column(let names, let at) = value { return .star(names, at: at) }
        return .field(value, "*", at: at)
      }
      value = .field(value, name, at: at)
    }
    return closed()
  }

  mutating func subscriptBounds(_ bounds: ParseNode) throws(SQLError) -> SubscriptSyntax {
    SubscriptSyntax(
      isSlice: bounds.bool("is_slice"), lower: try optional(bounds["lidx"]), upper: try optional(bounds["uidx"]))
  }

  private mutating func child(_ node: ParseNode, _ name: StaticString) throws(SQLError) -> ExpressionSyntax {
    guard let child = node[name] else { return .constant(.null, at: nil) }
    return try expression(child)
  }

  package mutating func optional(_ node: ParseNode?) throws(SQLError) -> ExpressionSyntax? {
    guard let node else { return nil }
    return try expression(node)
  }

  package mutating func expressions(_ nodes: [ParseNode]) throws(SQLError) -> [ExpressionSyntax] {
    var result: [ExpressionSyntax] = []
    result.reserveCapacity(nodes.count)
    for node in nodes { result.append(try expression(node)) }
    return result
  }

  package func constant(_ body: ParseNode) throws(SQLError) -> ConstantSyntax {
    if let node = body["ival"] {
      guard let value = node.integer.flatMap({ Int32(exactly: $0) }) else {
        throw SQLError(.internalError, "the parser gave no value for an integer", at: body.location)
      }
      return .integer(value)
    }
    if let value = body["sval"] { return .string(value.string("sval") ?? "") }
    if let value = body["fval"] { return .number(value.string("fval") ?? "0") }
    if let value = body["boolval"] { return .boolean(value.bool("boolval")) }
    if let value = body["bsval"] { return .bitString(value.string("bsval") ?? "") }
    return .null
  }

  private func columnReference(_ body: ParseNode) -> ExpressionSyntax {
    let fields = body.list("fields")
    let isStar = fields.last.map { $0["A_Star"] != nil } ?? false
    let names = body.qualifiedName("fields", partsMax: isStar ? 2 : 3)
    return isStar ? .star(names, at: body.location) : .column(names, at: body.location)
  }

  private func booleanTest(_ name: String?) -> ExpressionSyntax.BooleanTest {
    switch name {
    case "IS_NOT_TRUE": .isNotTrue
    case "IS_FALSE": .isFalse
    case "IS_NOT_FALSE": .isNotFalse
    case "IS_UNKNOWN": .isUnknown
    case "IS_NOT_UNKNOWN": .isNotUnknown
    default: .isTrue
    }
  }

  /// `+`, or `schema.+` for `OPERATOR(schema.+)`.
  func operatorName(_ names: [String], at location: Int?) throws(SQLError) -> String? {
    names.count < 2 ? names.last : names.suffix(2).joined(separator: ".")
  }

  private mutating func operatorExpression(_ body: ParseNode) throws(SQLError) -> ExpressionSyntax {
    let at = body.location
    let name = try operatorName(body.qualifiedName("name"), at: at) ?? ""
    switch body.string("kind") {
    case "AEXPR_OP_ANY":
      return .quantified(name, try child(body, "lexpr"), try child(body, "rexpr"), isAll: false, at: at)
    case "AEXPR_OP_ALL":
      return .quantified(name, try child(body, "lexpr"), try child(body, "rexpr"), isAll: true, at: at)
    case "AEXPR_DISTINCT", "AEXPR_NOT_DISTINCT":
      return .isDistinct(
        try child(body, "lexpr"), try child(body, "rexpr"), isNegated: body.string("kind") == "AEXPR_NOT_DISTINCT",
        at: at)
    case "AEXPR_NULLIF": return .nullIf(try child(body, "lexpr"), try child(body, "rexpr"), at: at)
    case "AEXPR_IN":
      let elements = try expressions(body["rexpr"]?["List"]?.list("items") ?? [])
      return .inList(try child(body, "lexpr"), elements, isNegated: name == "<>", at: at)
    case "AEXPR_BETWEEN", "AEXPR_NOT_BETWEEN", "AEXPR_BETWEEN_SYM", "AEXPR_NOT_BETWEEN_SYM":
      let bounds = try expressions(body["rexpr"]?["List"]?.list("items") ?? [])
      guard bounds.count == 2 else { return .unsupported("this BETWEEN", at: at) }
      let kind = body.string("kind") ?? ""
      return .between(
        try child(body, "lexpr"), bounds[0], bounds[1], isNegated: kind.hasPrefix("AEXPR_NOT"),
        isSymmetric: kind.hasSuffix("SYM"), at: at)
    default:
      var operands: [ExpressionSyntax] = []
      if let left = body["lexpr"] { operands.append(try expression(left)) }
      if let right = body["rexpr"] { operands.append(try expression(right)) }
      return .operation(name, operands, at: at)
    }
  }

  package mutating func functionCall(_ body: ParseNode) throws(SQLError) -> FunctionCallSyntax {
    var call = FunctionCallSyntax(
      name: body.qualifiedName("funcname"), arguments: [], location: body.location)
    for argument in body.list("args") {
      guard let named = argument["NamedArgExpr"] else {
        call.arguments.append(try expression(argument))
        continue
      }
      while call.argumentNames.count < call.arguments.count { call.argumentNames.append("") }
      call.argumentNames.append(named.string("name") ?? "")
      call.arguments.append(try child(named, "arg"))
    }
    call.isStar = body.bool("agg_star")
    call.isDistinct = body.bool("agg_distinct")
    call.filter = try optional(body["agg_filter"])
    call.orderBy = try sortItems(body.list("agg_order"))
    if let over = body["over"] {
      var window = try window(over)
      // `OVER w` comes as a window of that name, `OVER (w …)` as one that refers to it.
      if let name = over.string("name") { (window.base, window.isNameAlone) = (name, true) }
      call.window = window
    }
    call.isWithinGroup = body.bool("agg_within_group")
    if call.isWithinGroup, call.window != nil { call.unsupportedPart = "OVER for an ordered-set aggregate" }
    call.isVariadic = body.bool("func_variadic")
    return call
  }

  /// `(a, b) = (x, y)` comes as one reference per column, each with the whole row.
  private mutating func multipleAssignment(_ body: ParseNode) throws(SQLError) -> ExpressionSyntax {
    let (column, count) = (body.int("colno"), body.int("ncolumns"))
    let row = body["source"]?["RowExpr"]
    let values = row?.list("args") ?? []
    if row == nil, let link = body["source"]?["SubLink"], case .subquery(var subquery) = try self.subquery(link) {
      guard subquery.query.columnCount.map({ $0 == count }) ?? true else { throw Self.otherColumns(at: link.location) }
      // Each column has a query of its own for its part of the row.
      let names = (1...max(1, count)).map { "column\($0)" }
      subquery.query = SelectSyntax(
        items: [TargetSyntax(value: .column(["column\(column)"], at: nil))],
        from: [.subquery(subquery.query, alias: SubquerySyntax.assignedRow, columnAliases: names, isLateral: false)])
      (subquery.writing, subquery.assignedColumn) = ([], column)
      return .subquery(subquery)
    }
    if values.count == 1, count > 1, case let star = try expression(values[0]), star.isStar {
      return .field(.row([star], at: row?.location), "f\(column)", at: row?.location)
    }
    guard values.count == count, values.indices.contains(column - 1) else {
      throw Self.otherColumns(at: row?.location)
    }
    for place in values.indices where place != column - 1 { values[place].skip() }
    return try expression(values[column - 1])
  }

  private static func otherColumns(at location: Int?) -> SQLError {
    SQLError(.syntaxError, "number of columns does not match number of values", at: location)
  }

  package func typeName(_ node: ParseNode?) -> TypeNameSyntax {
    guard let node else { return TypeNameSyntax(names: [], modifiers: [], isArray: false, location: nil) }
    let body = node["TypeName"] ?? node
    var modifiers: [Int] = []
    var word: String?
    // Any other modifier stays unread.
    for (place, modifier) in body.list("typmods").enumerated() {
      if place == 0, let name = modifier["ColumnRef"] {
        word = name.qualifiedName("fields", partsMax: 1).first
        _ = name.location
      }
      guard let constant = modifier["A_Const"] else { continue }
      if let value = constant["ival"]?.integer {
        modifiers.append(value)
      } else if let text = constant["sval"], let value = text.peek("sval")?.string.flatMap({ Int($0) }) {
        text.skip()
        modifiers.append(value)
      } else if place == 0, let text = constant["sval"] {
        word = text["sval"]?.string ?? ""
      }
    }
    // As in PostgreSQL, the bounds of an array type mean nothing.
    body["arrayBounds"]?.skip()
    // `%TYPE` names a column.
    let names = body.qualifiedName("names", partsMax: body.peek("pct_type") == nil ? 2 : 3)
    var type = TypeNameSyntax(
      names: names, modifiers: modifiers, isArray: body["arrayBounds"] != nil,
      location: body.location)
    type.word = word
    return type
  }

  mutating func sortItems(_ nodes: [ParseNode]) throws(SQLError) -> [SortSyntax] {
    var items: [SortSyntax] = []
    for node in nodes {
      guard let body = node["SortBy"] else { continue }
      let nulls: Bool? =
        switch body.string("sortby_nulls") {
        case "SORTBY_NULLS_FIRST": true
        case "SORTBY_NULLS_LAST": false
        default: nil
        }
      let direction = body.string("sortby_dir")
      items.append(
        SortSyntax(
          expression: try child(body, "node"), isDescending: direction == "SORTBY_DESC", nullsFirst: nulls,
          usingOperator: direction == "SORTBY_USING"
            ? try operatorName(body.qualifiedName("useOp"), at: body.location) : nil))
    }
    return items
  }

  package func option(_ node: ParseNode) -> OptionSyntax? {
    guard let body = node["DefElem"], let name = body.string("defname") else { return nil }
    // PostgreSQL keeps long values in a second table, which takes the options of the first.
    if let space = body.peek("defnamespace"), space.string == "toast" { space.skip() }
    return OptionSyntax(name: name, value: optionValue(body["arg"]), location: body.location)
  }

  private func optionValue(_ node: ParseNode?) -> OptionSyntax.Value {
    guard let node else { return .none }
    let (tag, body) = node.tagged
    switch tag {
    case "String": return .text(body.string("sval") ?? "")
    case "Integer": return body.integer.map { .number($0) } ?? .none
    case "Float": return .text(body.string("fval") ?? "")
    case "Boolean": return .text(body.bool("boolval") ? "true" : "false")
    case "A_Const":
      switch try? constant(body) {
      case .integer(let value)?: return .number(Int(value))
      case .number(let text)?, .string(let text)?, .bitString(let text)?: return .text(text)
      case .boolean(let value)?: return .text(value ? "true" : "false")
      case .null?, nil: return .none
      }
    case "TypeName": return .text(body.names("names").last ?? "")
    case "List": return .list(body.names("items"))
    case "A_Star": return .star
    default: return .text(tag)
    }
  }

  package func options(_ nodes: [ParseNode]) -> [OptionSyntax] { nodes.compactMap(option) }

  /// Skips the options that say how PostgreSQL is to use its pages. Any other stays unread.
  func skipStorageOptions(_ nodes: [ParseNode]) {
    for node in nodes {
      let option = node.peek("DefElem")
      let name = option?.peek("defname")?.string ?? ""
      let value = name == "oids" ? optionValue(option?.peek("arg")) : .none
      if name.hasPrefix("autovacuum_") || Self.storageOptions.contains(name) || value == .text("false") { node.skip() }
    }
  }

  package static let storageOptions: Set<String> = [
    "fillfactor", "deduplicate_items", "toast_tuple_target", "parallel_workers", "vacuum_index_cleanup",
    "vacuum_truncate", "log_autovacuum_min_duration", "user_catalog_table",
  ]

  /// The name of a relation to be made: in `pg_temp` where that is to be temporary.
  func newRelation(_ node: ParseNode?, _ what: String) throws(SQLError) -> RelationSyntax {
    var relation = relation(node)
    let persistence = (node?["RangeVar"] ?? node)?.string("relpersistence")
    relation.isUnlogged = persistence == "u"
    if relation.isUnlogged, what == "view" { throw .unsupported("an unlogged \(what)", at: relation.location) }
    guard persistence == "t" else { return relation }
    guard relation.schema?.hasPrefix(TemporarySchema.alias) ?? true else {
      throw SQLError(
        .invalidTableDefinition, "cannot create temporary relation in non-temporary schema", at: relation.location)
    }
    relation.schema = TemporarySchema.alias
    return relation
  }

  package func relation(_ node: ParseNode?) -> RelationSyntax {
    guard let outer = node else { return RelationSyntax(schema: nil, name: "", location: nil) }
    let body = outer["RangeVar"] ?? outer
    let alias = body["alias"]
    if let database = body.string("catalogname") { body.tree.note(database: database) }
    return RelationSyntax(
      schema: body.string("schemaname"), name: body.string("relname") ?? "", alias: alias?.string("aliasname"),
      columnAliases: alias?.names("colnames") ?? [], isOnly: !body.bool("inh"), location: body.location)
  }
}
