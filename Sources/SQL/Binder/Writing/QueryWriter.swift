import Expressions
import Schema
import Syntax
import Values

/// Writes a query as SQL, laid out as PostgreSQL's `pg_get_viewdef` does.
struct QueryWriter {
  var spelling: Spelling
  /// Without brackets where none are needed around a whole expression.
  var isPretty = false
  /// The names of WITH in reach.
  var commonTables: [String] = []

  // MARK: - Queries

  func text(_ query: SelectSyntax, indent: Int = 0) -> String {
    let inner = within(query.with)
    return inner.with(query.with, indent) + inner.body(query, indent: indent)
  }

  /// The query of a view in dialect 18. Where it reads one relation, its own clauses name the columns without that.
  func text(ofView query: SelectSyntax) -> String {
    guard query.with == nil, query.from.count == 1, case .relation(let relation) = query.from[0],
      !hasShadowedKey(query)
    else { return text(query) }
    var inner = self
    inner.spelling.impliedSource = relation.location
    return inner.body(query, indent: 0)
  }

  /// Whether a column in `ORDER BY` or `DISTINCT ON` has the name of another output column, which its name alone would mean.
  private func hasShadowedKey(_ query: SelectSyntax) -> Bool {
    func column(_ value: ExpressionSyntax) -> Spelling.Column? {
      if case .column(let names, let at) = value { spelling.column(names, at: at) } else { nil }
    }
    return (query.orderBy.map { key($0.expression, of: query) } + query.distinctOn).compactMap(column).contains { key in
      query.items.contains { item in
        item.value.isStar || (item.name ?? item.value.columnName) == key.implied && column(item.value)?.sql != key.sql
      }
    }
  }

  func within(_ with: WithSyntax?) -> QueryWriter {
    var inner = self
    inner.spelling.impliedSource = nil
    inner.commonTables += with?.tables.map(\.name) ?? []
    return inner
  }

  private func body(_ query: SelectSyntax, indent: Int) -> String {
    let margin = String(repeating: " ", count: indent)
    var text = ""
    if let operation = query.setOperation {
      let word =
        switch operation.kind {
        case .union: "UNION"
        case .intersect: "INTERSECT"
        case .except: "EXCEPT"
        }
      text += operation.branches.map { branch in
        let inner = self.text(branch, indent: indent)
        let isPlain =
          branch.setOperation == nil && branch.orderBy.isEmpty && branch.limit == nil && branch.offset == nil
          && branch.with == nil && branch.locking.isEmpty
        return isPlain ? inner : "\(margin) (\(inner))"
      }.joined(separator: "\n\(margin)\(word)\(operation.isAll ? " ALL" : "")\n")
    } else if !query.values.isEmpty {
      text += "\(margin) VALUES " + query.values.map { "(\(list($0)))" }.joined(separator: ", ")
    } else {
      text += select(query, margin)
    }
    if !query.orderBy.isEmpty {
      var keys = query.orderBy
      for index in keys.indices { keys[index].expression = key(keys[index].expression, of: query) }
      text += "\n\(margin)  ORDER BY \(order(keys))"
    }
    if let offset = query.offset { text += "\n\(margin) OFFSET \(self.text(offset))" }
    if let limit = query.limit {
      let count = self.text(limit)
      text += "\n\(margin) " + (query.hasTies ? "FETCH FIRST (\(count)) ROWS WITH TIES" : "LIMIT \(count)")
    }
    for lock in query.locking {
      text += "\n\(margin) \(lock.strength.clause)"
      if !lock.relations.isEmpty {
        text += " OF " + lock.relations.map { Deparser.quoted($0.name) }.joined(separator: ", ")
      }
      text += lock.policy == .noWait ? " NOWAIT" : lock.policy == .skipLocked ? " SKIP LOCKED" : ""
    }
    return text
  }

  private func select(_ query: SelectSyntax, _ margin: String) -> String {
    var text = "\(margin) SELECT "
    if !query.distinctOn.isEmpty {
      text += "DISTINCT ON (\(list(query.distinctOn))) "
    } else if query.isDistinct {
      text += "DISTINCT "
    }
    text += query.items.flatMap(target).joined(separator: ",\n\(margin)    ")
    if !query.from.isEmpty {
      text += "\n\(margin)   FROM " + query.from.map { from($0, margin) }.joined(separator: ",\n\(margin)    ")
    }
    if let filter = query.filter { text += "\n\(margin)  WHERE \(whole(filter))" }
    if let sets = query.groupingSets {
      let shown = sets.map { set in "(\(list(set.map { query.groupBy[$0] })))" }
      text +=
        "\n\(margin)  GROUP BY \(query.isGroupDistinct ? "DISTINCT " : "")GROUPING SETS (\(shown.joined(separator: ", ")))"
    } else if !query.groupBy.isEmpty {
      text += "\n\(margin)  GROUP BY \(list(query.groupBy.map { key($0, of: query, isOfGroups: true) }))"
    }
    if let having = query.having { text += "\n\(margin) HAVING \(whole(having))" }
    if !query.windows.isEmpty {
      let windows = query.windows.map { "\(Deparser.quoted($0.name)) AS (\(window($0.1)))" }
      text += "\n\(margin)  WINDOW \(windows.joined(separator: ", "))"
    }
    return text
  }

  /// An expression that stands alone in its clause.
  func whole(_ expression: ExpressionSyntax) -> String {
    if case .subquery(let subquery) = expression, case .scalar = subquery.kind { return text(expression) }
    return isPretty ? text(expression).withoutOuterBrackets : text(expression)
  }

  /// What the number or name of an output column stands for, where writing that out means the same.
  private func key(_ key: ExpressionSyntax, of query: SelectSyntax, isOfGroups: Bool = false) -> ExpressionSyntax {
    guard query.groupingSets == nil, !query.items.contains(where: \.value.isStar) else { return key }
    let item: TargetSyntax?
    switch key {
    case .constant(.integer(let number), _):
      item = query.items.indices.contains(Int(number) - 1) ? query.items[Int(number) - 1] : nil
    case .column(let names, let at) where names.count == 1 && spelling.column(names, at: at) == nil:
      item = query.items.first { ($0.name ?? $0.value.columnName) == names[0] }
    default: item = nil
    }
    switch item?.value {
    // A name alone could be that of another output column.
    case .column(let names, let at)?:
      return spelling.column(names, at: at)?.isQualified == true ? .column(names, at: at) : key
    case .constant?, .row?, nil: return key
    case let value?: return isOfGroups && !value.hasSubquery ? value : key
    }
  }

  func with(_ with: WithSyntax?, _ indent: Int) -> String {
    guard let with else { return "" }
    let margin = String(repeating: " ", count: indent)
    let tables = with.tables.map { table in
      let how = table.isMaterialized.map { $0 ? " MATERIALIZED" : " NOT MATERIALIZED" } ?? ""
      let query = table.query.map { text($0, indent: indent + 8) } ?? table.change.map { text($0) } ?? ""
      return "\(Spelling.alias(table.name, table.columnAliases)) AS\(how) (\n\(query)\n\(margin)        )"
    }
    return "\(margin) WITH \(with.isRecursive ? "RECURSIVE " : "")\(tables.joined(separator: ", "))\n"
  }

  func target(_ item: TargetSyntax) -> [String] {
    if item.value.isStar {
      return expansion(of: item.value)?.map { $0.sql + alias($0.name, unless: $0.implied) } ?? [text(item.value)]
    }
    var implied: String?
    if case .column(let names, let at) = item.value {
      implied = spelling.column(names, at: at)?.implied
    }
    return [whole(item.value) + alias(item.name ?? item.value.columnName ?? "?column?", unless: implied)]
  }

  /// The columns that a star stands for; nil where it is a whole row, or has to stay.
  private func expansion(of star: ExpressionSyntax) -> [Spelling.Column]? {
    guard star.isStar else { return nil }
    guard let fields = star.location.flatMap({ spelling.findings.fields[$0] }) else {
      if case .star(_, let at) = star { return spelling.star(at: at) }
      return nil
    }
    var row = star
    if case .field(let operand, _, _) = star { row = operand }
    if case .star(let names, let at) = star { row = .column(names, at: at) }
    return fields.map { Spelling.Column(sql: text(.field(row, $0, at: nil)), name: $0, isQualified: true) }
  }

  private func alias(_ name: String, unless implied: String?) -> String {
    name == implied ? "" : " AS \(Deparser.quoted(name))"
  }

  func from(_ item: FromSyntax, _ margin: String) -> String {
    func alias(_ name: String?, _ columns: [String]) -> String {
      name.map { " " + Spelling.alias($0, columns) } ?? ""
    }
    func defining(_ function: FunctionCallSyntax, _ name: String?, _ columns: [JSONRecords.Column]) -> String {
      let definitions = columns.map { "\(Deparser.quoted($0.name)) \(type($0.type))" }
      return call(function) + alias(name, []) + "(\(definitions.joined(separator: ", ")))"
    }
    switch item {
    case .relation(let relation):
      let (name, alias) = spelling.relation(relation, commonTables: commonTables)
      return name + (alias.map { " " + $0 } ?? "")
    case .functions(let functions, let hasOrdinality, let name, let columns):
      if case .call(let function)? = functions.first, !function.columnDefinitions.isEmpty {
        return defining(function, name ?? function.name.last, function.columnDefinitions)
      }
      let all = functions.map { function in
        guard case .cast(let operand, let type, _) = function else { return text(function) }
        return "CAST(\(text(operand)) AS \(self.type(type)))"
      }
      let calls = all.count == 1 ? all[0] : "ROWS FROM(\(all.joined(separator: ", ")))"
      let columns = spelling.columnAliases(ofFunctionAt: functions.first?.location) ?? columns
      // The relation keeps its name when a user's function or type gets another.
      return calls + (hasOrdinality ? " WITH ORDINALITY" : "") + alias(name ?? functions.first?.columnName, columns)
    case .subquery(let query, let name, let columns, let isLateral):
      if let records = query.records { return defining(records.call, name, records.columns) }
      if let table = query.jsonTable { return JSONWriter(writer: self).table(table) + alias(name, columns) }
      let inner = text(query, indent: margin.utf8.count + 11)
      return (isLateral ? "LATERAL " : "") + "(\(Substring(inner.utf8.dropFirst(margin.utf8.count + 11))))"
        + alias(name, columns)
    case .join(var join):
      if let common = spelling.findings.commonNames[join.number] {
        (join.isNatural, join.using) = (false, common)
        if common.isEmpty, join.kind != .inner { join.condition = .constant(.boolean(true), at: nil) }
      }
      let word =
        switch join.kind {
        case .inner: join.condition == nil && join.using.isEmpty && !join.isNatural ? "CROSS JOIN" : "JOIN"
        case .left: "LEFT JOIN"
        case .right: "RIGHT JOIN"
        case .full: "FULL JOIN"
        }
      var text = "\(from(join.left, margin))\n\(margin)     \(join.isNatural ? "NATURAL " : "")\(word) "
      let right = from(join.right, margin)
      if case .join(let inner) = join.right, isPretty, inner.alias == nil {
        text += "(\(right))"
      } else {
        text += right
      }
      if !join.using.isEmpty {
        text += " USING (\(names(join.using)))" + (join.usingAlias.map { " AS \(Deparser.quoted($0))" } ?? "")
      }
      if let condition = join.condition {
        text += isPretty ? " ON \(whole(condition))" : " ON (\(self.text(condition)))"
      }
      return (isPretty && join.alias == nil ? text : "(\(text))") + alias(join.alias, spelling.columnAliases(of: join))
    case .unsupported(let what, _): return what
    }
  }

  private func names(_ names: [String]) -> String { names.map(Deparser.quoted).joined(separator: ", ") }

  private func order(_ items: [SortSyntax]) -> String {
    items.map { item in
      var text = self.text(item.expression)
      if let name = item.usingOperator { text += " USING \(name.withoutSchema)" }
      if item.isDescending { text += " DESC" }
      if let first = item.nullsFirst, first != item.isDescending { text += first ? " NULLS FIRST" : " NULLS LAST" }
      return text
    }.joined(separator: ", ")
  }

  // MARK: - Expressions

  func list(_ expressions: [ExpressionSyntax]) -> String {
    expressions.flatMap { expansion(of: $0)?.map(\.sql) ?? [text($0)] }.joined(separator: ", ")
  }

  func text(_ expression: ExpressionSyntax) -> String {
    switch expression {
    case .constant(.string(let value), let at):
      let (sql, type) = spelling.literal(value, at: at)
      return sql + (type.map { "::" + Deparser.name(ofConstant: $0) } ?? "")
    case .constant(let constant, _): return self.constant(constant)
    case .column(let names, let at): return column(names, at: at)
    case .star(let names, _): return (names.map(Deparser.quoted) + ["*"]).joined(separator: ".")
    case .starColumn(_, _, let name, _): return Deparser.quoted(name)
    case .parameter(let number, _): return "$\(number)"
    case .operation(let written, let operands, let at):
      let areRows = operands.count { if case .row = $0 { true } else { false } } == 2
      let isMixed = areRows && spelling.findings.ownOperators[at ?? -1] != nil
      // The fields of a row may have several operators.
      let name = isMixed ? written.withoutSchema : spelling.operator(written, at: at)
      return operands.count == 1
        ? "(\(name) \(text(operands[0])))" : "(\(text(operands[0])) \(name) \(text(operands[1])))"
    case .and(let operands, _): return "(\(operands.map(text).joined(separator: " AND ")))"
    case .or(let operands, _): return "(\(operands.map(text).joined(separator: " OR ")))"
    case .not(let operand, _): return "(NOT \(text(operand)))"
    case .isNull(let operand, let isNegated, _): return "(\(text(operand)) IS \(isNegated ? "NOT " : "")NULL)"
    case .isBool(let operand, let test, _): return "(\(text(operand)) IS \(test.words))"
    case .isDistinct(let a, let b, let isNegated, _):
      return "(\(text(a)) IS \(isNegated ? "NOT " : "")DISTINCT FROM \(text(b)))"
    case .inList(let operand, let elements, let isNegated, let at):
      if spelling.spellsOperatorOut(at: at) {
        if isNegated, spelling.findings.ownOperators[at ?? -1]?["<>"] != nil {
          return text(.and(elements.map { .operation("<>", [operand, $0], at: at) }, at: at))
        }
        let test = ExpressionSyntax.or(elements.map { .operation("=", [operand, $0], at: at) }, at: at)
        return text(isNegated ? .not(test, at: at) : test)
      }
      return "(\(text(operand)) \(isNegated ? "NOT " : "")IN (\(list(elements))))"
    case .between(let operand, let low, let high, let isNegated, let isSymmetric, let at):
      if spelling.spellsOperatorOut(at: at) {
        let test = ExpressionSyntax.between(operand, low, high, isNegated: false, isSymmetric: isSymmetric, at: at)
        return text(isNegated ? .not(test.asComparisons, at: at) : test.asComparisons)
      }
      let words = "\(isNegated ? "NOT " : "")BETWEEN\(isSymmetric ? " SYMMETRIC" : "")"
      return "(\(text(operand)) \(words) \(text(low)) AND \(text(high)))"
    case .quantified(_, let operand, .array(let elements, _), let isAll, let at?)
    where spelling.findings.ownOperators[at] != nil:
      return text(.inList(operand, elements, isNegated: isAll, at: at))
    case .quantified(let name, let operand, let array, let isAll, let at):
      return "(\(text(operand)) \(spelling.operator(name, at: at)) \(isAll ? "ALL" : "ANY") (\(text(array))))"
    case .caseWhen(let operand?, let clauses, let otherwise, let at)
    where clauses.contains(where: {
      spelling.findings.ownOperators[$0.0.location ?? -1]?["="] != nil && $0.0.children.count < 2
    }):
      let tests = clauses.map { (ExpressionSyntax.operation("=", [operand, $0.0], at: $0.0.location), $0.1, $0.2) }
      return text(.caseWhen(nil, tests, otherwise: otherwise, at: at))
    case .caseWhen(let operand, let clauses, let otherwise, _):
      let whens = clauses.map { " WHEN \(text($0.condition)) THEN \(text($0.result))" }.joined()
      return "CASE\(operand.map { " \(text($0))" } ?? "")\(whens)\(otherwise.map { " ELSE \(text($0))" } ?? "") END"
    case .coalesce(let operands, _): return "COALESCE(\(list(operands)))"
    case .extremum(let operands, let isGreatest, _): return "\(isGreatest ? "GREATEST" : "LEAST")(\(list(operands)))"
    case .nullIf(let a, let b, _): return "NULLIF(\(text(a)), \(text(b)))"
    case .cast(.constant(.string(let value), let at), let type, _):
      let (sql, known) = spelling.literal(value, at: at)
      // A copy of the database could not tell that a domain's value is the id of an object.
      if let known, (known.kind.element ?? known.kind).namesObject, spelling.object(at: type.location) != nil {
        return "(\(sql)::\(Deparser.name(ofConstant: known)))::\(self.type(type))"
      }
      return "\(sql)::\(self.type(type))"
    case .cast(let operand, let type, _): return "(\(text(operand)))::\(self.type(type))"
    case .call(let call): return self.call(call)
    case .valueFunction(let name, let precision, _):
      return name.replacing("_N", with: "") + (precision.map { "(\($0))" } ?? "")
    case .row(let elements, _): return "ROW(\(list(elements)))"
    case .array(let elements, _): return "ARRAY[\(list(elements))]"
    case .subscripts(let operand, let subscripts, _):
      return "(\(text(operand)))" + subscripts.map(self.subscript).joined()
    case .field(let operand, let name, _):
      // A relation's name stands for its row.
      if case .column(let names, let at) = operand, spelling.column(names, at: at) == nil,
        let column = spelling.column(names + [name], at: at)
      {
        return column.sql
      }
      return "(\(text(operand))).\(name == "*" ? name : Deparser.quoted(name))"
    case .collate(let operand, let name, _):
      return "(\(text(operand)) COLLATE \(spelling.collation(name)))"
    case .subquery(let subquery): return self.subquery(subquery)
    case .defaultValue: return "DEFAULT"
    case .unsupported(let what, _): return what
    }
  }

  private func column(_ names: [String], at location: Int?) -> String {
    if let column = spelling.column(names, at: location) { return column.sql }
    // `t.f` for `f(t)`.
    if let function = spelling.object(at: location) { return "\(function)(\(Deparser.quoted(names[0])).*)" }
    // `argument.field` in the body of a function.
    if names.count == 2, let row = spelling.column([names[0]], at: location) {
      return "(\(row.sql)).\(Deparser.quoted(names[1]))"
    }
    return names.map(Deparser.quoted).joined(separator: ".")
  }

  func `subscript`(_ part: SubscriptSyntax) -> String {
    let upper = part.upper.map(text) ?? ""
    return part.isSlice ? "[\(part.lower.map(text) ?? ""):\(upper)]" : "[\(upper)]"
  }

  private func constant(_ constant: ConstantSyntax) -> String {
    switch constant {
    // A minus in front of digits would be an operator to whatever stands before it.
    case .integer(let value): value < 0 ? "(\(value))" : "\(value)"
    case .number(let text): text.hasPrefix("-") ? "(\(text))" : text
    case .string(let text): Deparser.literal(text)
    case .bitString(let text): "\(text.prefix(1))'\(text.dropFirst())'"
    case .boolean(let value): value ? "true" : "false"
    case .null: "NULL"
    }
  }

  func type(_ type: TypeNameSyntax) -> String {
    let word = type.word.map { (try? ShapeModifier.type(.geometry, word: $0, numbers: []))?.shapeModifier?.word ?? $0 }
    let listed = [word].compactMap { $0 } + type.modifiers.map(String.init)
    let modifiers = listed.isEmpty ? "" : "(\(listed.joined(separator: ",")))"
    if let own = spelling.object(at: type.location) { return own + modifiers + (type.isArray ? "[]" : "") }
    if let known = try? ExpressionBinder.type(type) { return TypeCatalog.format(known) }
    return type.names.map(Deparser.quoted).joined(separator: ".") + modifiers + (type.isArray ? "[]" : "")
  }

  private func call(_ call: FunctionCallSyntax) -> String {
    // `f(t)` for `t.f`.
    if let column = spelling.column(call.name, at: call.location) { return column.sql }
    if call.name == ["grouping"] { return "GROUPING(\(list(call.arguments)))" }
    let arguments = call.arguments.enumerated().map { index, argument in
      guard let type = spelling.conversion(ofArgument: index, at: call.location), !argument.isString else {
        return text(argument)
      }
      return "(\(text(argument)))::\(Deparser.name(ofConstant: type))"
    }
    return self.call(call, arguments: arguments)
  }

  func call(_ call: FunctionCallSyntax, arguments: [String]) -> String {
    let name = (call.name.first == "pg_catalog" ? Array(call.name.dropFirst()) : call.name).map(Deparser.quoted)
    var arguments = arguments
    for (index, name) in zip(arguments.indices, call.argumentNames) where !name.isEmpty {
      arguments[index] = "\(Deparser.quoted(name)) => \(arguments[index])"
    }
    if call.isVariadic, let last = arguments.popLast() { arguments.append("VARIADIC \(last)") }
    let sorted = call.orderBy.isEmpty || call.isWithinGroup ? "" : " ORDER BY \(order(call.orderBy))"
    var text: String
    if let json = call.json, !json.isPlainCall {
      text = JSONWriter(writer: self).call(json, arguments: arguments, order: sorted)
    } else {
      text =
        "\(spelling.function(name.joined(separator: "."), at: call.location))(\(call.isDistinct ? "DISTINCT " : "")"
      text += (call.isStar ? "*" : arguments.joined(separator: ", ")) + sorted + ")"
    }
    if call.isWithinGroup { text += " WITHIN GROUP (ORDER BY \(order(call.orderBy)))" }
    if let filter = call.filter { text += " FILTER (WHERE \(self.text(filter)))" }
    if let window = call.window {
      text += window.isNameAlone ? " OVER \(Deparser.quoted(window.base ?? ""))" : " OVER (\(self.window(window)))"
    }
    return text
  }

  private func window(_ window: WindowSyntax) -> String {
    var parts = window.base.map { [Deparser.quoted($0)] } ?? []
    if !window.partition.isEmpty { parts.append("PARTITION BY \(list(window.partition))") }
    if !window.order.isEmpty { parts.append("ORDER BY \(order(window.order))") }
    let (start, end) = (bound(window.frame.start, "PRECEDING"), bound(window.frame.end, "FOLLOWING"))
    let unit = window.frame.countsRows ? "ROWS" : window.frame.countsGroups ? "GROUPS" : "RANGE"
    let exclusion = window.frame.exclusion.map { " EXCLUDE \($0.rawValue)" } ?? ""
    if unit != "RANGE" || start != "UNBOUNDED PRECEDING" || end != "CURRENT ROW" || !exclusion.isEmpty {
      parts.append("\(unit) BETWEEN \(start) AND \(end)\(exclusion)")
    }
    return parts.joined(separator: " ")
  }

  private func bound(_ bound: WindowFrameSyntax.Bound, _ side: String) -> String {
    switch bound {
    case .unbounded: "UNBOUNDED \(side)"
    case .currentRow: "CURRENT ROW"
    case .preceding(let rows): "\(text(rows)) PRECEDING"
    case .following(let rows): "\(text(rows)) FOLLOWING"
    }
  }

  private func subquery(_ subquery: SubquerySyntax) -> String {
    let query = text(subquery.query).dropFirst()
    switch subquery.kind {
    case .exists: return "(EXISTS (\(query)))"
    case .scalar: return "(\(query))"
    case .array: return "ARRAY(\(query))"
    case .quantified(let written, let test, let isAll):
      // The fields of a row may have operators of several schemas.
      let name =
        if case .row = test { written.withoutSchema } else { spelling.operator(written, at: subquery.location) }
      return "(\(text(test)) \(name) \(isAll ? "ALL" : "ANY") (\(query)))"
    }
  }
}

extension ExpressionSyntax {
  fileprivate var isString: Bool { if case .constant(.string, _) = self { true } else { false } }
}

extension ExpressionSyntax.BooleanTest {
  var words: String {
    switch self {
    case .isTrue: "TRUE"
    case .isNotTrue: "NOT TRUE"
    case .isFalse: "FALSE"
    case .isNotFalse: "NOT FALSE"
    case .isUnknown: "UNKNOWN"
    case .isNotUnknown: "NOT UNKNOWN"
    }
  }
}
