import Expressions
import Schema
import Syntax
import Values

/// Writes a query as SQL, laid out as PostgreSQL's `pg_get_viewdef` does.
struct QueryWriter {
  /// A relation in FROM, with its alias.
  var relation: (RelationSyntax) -> String
  /// A column's name as an expression, and what it is called in an output without an alias.
  var column: ([String], Int?) -> (sql: String, name: String)
  /// The columns that a star stands for; nil leaves it as it is.
  var star: ([String], Int?) -> [(sql: String, name: String)]?
  /// Without brackets where none are needed around a whole expression.
  var isPretty = false
  /// A type that a user made; nil for all others.
  var ownType: (TypeNameSyntax) -> String? = { _ in nil }
  /// The name of a function that a user wrote.
  var ownFunction: (FunctionCallSyntax) -> String? = { _ in nil }

  // MARK: - Queries

  func text(_ query: SelectSyntax, indent: Int = 0) -> String {
    let margin = String(repeating: " ", count: indent)
    var text = query.with.map { with($0, indent) } ?? ""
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
        return isPlain ? inner : "\(margin) (\(inner))"
      }.joined(separator: "\n\(margin)\(word)\(operation.isAll ? " ALL" : "")\n")
    } else if !query.values.isEmpty {
      text += "\(margin) VALUES " + query.values.map { "(\(list($0)))" }.joined(separator: ", ")
    } else {
      text += select(query, margin)
    }
    if !query.orderBy.isEmpty { text += "\n\(margin)  ORDER BY \(order(query.orderBy))" }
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
      text += "\n\(margin)  GROUP BY \(list(query.groupBy.map { named($0, in: query.items) }))"
    }
    if let having = query.having { text += "\n\(margin) HAVING \(whole(having))" }
    if !query.windows.isEmpty {
      let windows = query.windows.map { "\(Deparser.quoted($0.name)) AS (\(window($0.1)))" }
      text += "\n\(margin)  WINDOW \(windows.joined(separator: ", "))"
    }
    return text
  }

  /// An expression that stands alone in its clause.
  private func whole(_ expression: ExpressionSyntax) -> String {
    isPretty ? text(expression).withoutOuterBrackets : text(expression)
  }

  /// What a number in GROUP BY stands for.
  private func named(_ key: ExpressionSyntax, in items: [TargetSyntax]) -> ExpressionSyntax {
    guard case .constant(.integer(let number), _) = key, items.indices.contains(Int(number) - 1) else { return key }
    let before = items.prefix(Int(number))
    let hasStar = before.contains(where: \.value.isStar)
    return hasStar ? key : before.last?.value ?? key
  }

  private func with(_ with: WithSyntax, _ indent: Int) -> String {
    let margin = String(repeating: " ", count: indent)
    let tables = with.tables.map { table in
      let columns = table.columnAliases.isEmpty ? "" : "(\(names(table.columnAliases)))"
      let how = table.isMaterialized.map { $0 ? " MATERIALIZED" : " NOT MATERIALIZED" } ?? ""
      let query = table.query.map { text($0, indent: indent + 8) } ?? ""
      return "\(Deparser.quoted(table.name))\(columns) AS\(how) (\n\(query)\n\(margin)        )"
    }
    return "\(margin) WITH \(with.isRecursive ? "RECURSIVE " : "")\(tables.joined(separator: ", "))\n"
  }

  private func target(_ item: TargetSyntax) -> [String] {
    if case .star(let names, let at) = item.value {
      guard let columns = star(names, at) else { return [text(item.value)] }
      return columns.map { $0.sql + alias($0.name, unless: $0.name) }
    }
    if case .field(let row, "*", _) = item.value { return ["(\(text(row))).*"] }
    let own: String? = if case .column(let names, let at) = item.value { column(names, at).name } else { nil }
    let name = item.name ?? item.value.columnName ?? "?column?"
    return [whole(item.value) + alias(name, unless: own)]
  }

  private func alias(_ name: String, unless own: String?) -> String {
    name == own ? "" : " AS \(Deparser.quoted(name))"
  }

  private func from(_ item: FromSyntax, _ margin: String) -> String {
    func alias(_ name: String?, _ columns: [String]) -> String {
      guard let name else { return "" }
      return " \(Deparser.quoted(name))" + (columns.isEmpty ? "" : "(\(names(columns)))")
    }
    switch item {
    case .relation(let relation): return self.relation(relation)
    case .functions(let functions, let hasOrdinality, let name, let columns):
      let calls = functions.count == 1 ? text(functions[0]) : "ROWS FROM(\(list(functions)))"
      // The relation keeps its name when a user's function gets another.
      var name = name
      if name == nil, case .call(let call)? = functions.first, ownFunction(call) != nil { name = call.name.last }
      return calls + (hasOrdinality ? " WITH ORDINALITY" : "") + alias(name, columns)
    case .subquery(let query, let name, let columns, let isLateral):
      let inner = text(query, indent: margin.utf8.count + 11)
      return (isLateral ? "LATERAL " : "") + "(\(inner.dropFirst(margin.utf8.count + 11)))" + alias(name, columns)
    case .join(let join):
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
      return (isPretty && join.alias == nil ? text : "(\(text))") + alias(join.alias, join.columnAliases)
    case .unsupported(let what, _): return what
    }
  }

  private func names(_ names: [String]) -> String { names.map(Deparser.quoted).joined(separator: ", ") }

  private func order(_ items: [SortSyntax]) -> String {
    items.map { item in
      var text = self.text(item.expression)
      if let name = item.usingOperator { text += " USING \(name)" }
      if item.isDescending { text += " DESC" }
      if let first = item.nullsFirst, first != item.isDescending { text += first ? " NULLS FIRST" : " NULLS LAST" }
      return text
    }.joined(separator: ", ")
  }

  // MARK: - Expressions

  private func list(_ expressions: [ExpressionSyntax]) -> String { expressions.map(text).joined(separator: ", ") }

  func text(_ expression: ExpressionSyntax) -> String {
    switch expression {
    case .constant(let constant, _): return self.constant(constant)
    case .column(let names, let at): return column(names, at).sql
    case .star(let names, _): return (names.map(Deparser.quoted) + ["*"]).joined(separator: ".")
    case .starColumn(_, _, let name, _): return Deparser.quoted(name)
    case .parameter(let number, _): return "$\(number)"
    case .operation(let name, let operands, _):
      return operands.count == 1
        ? "(\(name) \(text(operands[0])))" : "(\(text(operands[0])) \(name) \(text(operands[1])))"
    case .and(let operands, _): return "(\(operands.map(text).joined(separator: " AND ")))"
    case .or(let operands, _): return "(\(operands.map(text).joined(separator: " OR ")))"
    case .not(let operand, _): return "(NOT \(text(operand)))"
    case .isNull(let operand, let isNegated, _): return "(\(text(operand)) IS \(isNegated ? "NOT " : "")NULL)"
    case .isBool(let operand, let test, _): return "(\(text(operand)) IS \(test.words))"
    case .isDistinct(let a, let b, let isNegated, _):
      return "(\(text(a)) IS \(isNegated ? "NOT " : "")DISTINCT FROM \(text(b)))"
    case .inList(let operand, let elements, let isNegated, _):
      return "(\(text(operand)) \(isNegated ? "NOT " : "")IN (\(list(elements))))"
    case .between(let operand, let low, let high, let isNegated, let isSymmetric, _):
      let words = "\(isNegated ? "NOT " : "")BETWEEN\(isSymmetric ? " SYMMETRIC" : "")"
      return "(\(text(operand)) \(words) \(text(low)) AND \(text(high)))"
    case .quantified(let name, let operand, let array, let isAll, _):
      return "(\(text(operand)) \(name) \(isAll ? "ALL" : "ANY") (\(text(array))))"
    case .caseWhen(let operand, let clauses, let otherwise, _):
      let whens = clauses.map { " WHEN \(text($0.condition)) THEN \(text($0.result))" }.joined()
      return "CASE\(operand.map { " \(text($0))" } ?? "")\(whens)\(otherwise.map { " ELSE \(text($0))" } ?? "") END"
    case .coalesce(let operands, _): return "COALESCE(\(list(operands)))"
    case .extremum(let operands, let isGreatest, _): return "\(isGreatest ? "GREATEST" : "LEAST")(\(list(operands)))"
    case .nullIf(let a, let b, _): return "NULLIF(\(text(a)), \(text(b)))"
    case .cast(.constant(.string(let value), _), let type, _):
      return "\(Deparser.literal(value))::\(ownType(type) ?? Self.type(type))"
    case .cast(let operand, let type, _): return "(\(text(operand)))::\(ownType(type) ?? Self.type(type))"
    case .call(let call): return self.call(call)
    case .valueFunction(let name, let precision, _):
      return name.replacing("_N", with: "") + (precision.map { "(\($0))" } ?? "")
    case .row(let elements, _): return "ROW(\(list(elements)))"
    case .array(let elements, _): return "ARRAY[\(list(elements))]"
    case .subscripts(let operand, let subscripts, _):
      return "(\(text(operand)))" + subscripts.map(self.subscript).joined()
    case .field(let operand, let name, _): return "(\(text(operand))).\(Deparser.quoted(name))"
    case .collate(let operand, let name, _):
      return "(\(text(operand)) COLLATE \(name.map(Deparser.quoted).joined(separator: ".")))"
    case .subquery(let subquery): return self.subquery(subquery)
    case .defaultValue: return "DEFAULT"
    case .unsupported(let what, _): return what
    }
  }

  private func `subscript`(_ part: SubscriptSyntax) -> String {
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

  static func type(_ type: TypeNameSyntax) -> String {
    if let known = try? ExpressionBinder.type(type) { return TypeCatalog.format(known) }
    let modifiers = type.modifiers.isEmpty ? "" : "(\(type.modifiers.map(String.init).joined(separator: ",")))"
    return type.names.map(Deparser.quoted).joined(separator: ".") + modifiers + (type.isArray ? "[]" : "")
  }

  private func call(_ call: FunctionCallSyntax) -> String {
    let name = (call.name.first == "pg_catalog" ? Array(call.name.dropFirst()) : call.name).map(Deparser.quoted)
    var arguments = call.arguments.enumerated().map { index, argument in
      let name = index < call.argumentNames.count ? call.argumentNames[index] : ""
      return (name.isEmpty ? "" : "\(Deparser.quoted(name)) => ") + self.text(argument)
    }
    if call.isVariadic, let last = arguments.popLast() { arguments.append("VARIADIC \(last)") }
    var text = "\(ownFunction(call) ?? name.joined(separator: "."))(\(call.isDistinct ? "DISTINCT " : "")"
    text += call.isStar ? "*" : arguments.joined(separator: ", ")
    if !call.orderBy.isEmpty, !call.isWithinGroup { text += " ORDER BY \(order(call.orderBy))" }
    text += ")"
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
    if window.frame.countsRows || start != "UNBOUNDED PRECEDING" || end != "CURRENT ROW" {
      parts.append("\(window.frame.countsRows ? "ROWS" : "RANGE") BETWEEN \(start) AND \(end)")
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
    case .quantified(let name, let test, let isAll):
      return "(\(text(test)) \(name) \(isAll ? "ALL" : "ANY") (\(query)))"
    }
  }
}

extension ExpressionSyntax.BooleanTest {
  fileprivate var words: String {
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
