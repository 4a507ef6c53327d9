import Expressions
import Plan
import Schema
import SessionState
import Syntax
import Values

extension StatementBinder {
  /// - Parameter literals: what a literal of unknown type becomes in each output column, text where nothing is said; with
  ///   `.unknown` it stays as it is.
  package mutating func bindSelect(_ syntax: SelectSyntax, literals: [SQLType] = []) throws(SQLError) -> SelectPlan {
    // The entries of FROM are joined one after the other.
    let (depth, levels) = (context.depth, BindingDepth.levelsOfQuery + max(0, syntax.from.count - 1))
    try depth.enter(levels)
    defer { depth.leave(levels) }
    let before = self
    do throws(SQLError) {
      return try bindSelect(syntax, literals, isGrouped: false).callingLast
    } catch {
      guard error.cause == .needsGroups else { throw error }
      self = before
      return try bindSelect(syntax, literals, isGrouped: true).callingLast
    }
  }

  /// - Parameter isGrouped: whether it is, even if it has no sign of that itself.
  private mutating func bindSelect(
    _ syntax: SelectSyntax, _ literals: [SQLType], isGrouped: Bool
  ) throws(SQLError) -> SelectPlan {
    if let clause = syntax.unsupportedClause {
      throw .unsupported(
        clause, hint: "Run its parts as statements of their own, or put them together in the client.",
        at: syntax.unsupportedLocation)
    }
    let around = (context.commonTables, subqueries, locksRows)
    (subqueries, locksRows) = ([], !syntax.locking.isEmpty)
    defer { (context.commonTables, subqueries, locksRows) = around }
    let outerLocks = lockedEntries
    defer { lockedEntries = outerLocks }
    lockedEntries = LockedEntries(syntax.locking, in: outerLocks)
    try bindWith(syntax.with)
    if let operation = syntax.setOperation {
      var plan = try bindSetOperation(operation, syntax)
      plan.hasTies = syntax.hasTies
      return plan
    }
    if !syntax.values.isEmpty {
      var plan = try bindValues(syntax)
      plan.hasTies = syntax.hasTies
      try lock(&plan, syntax.locking, syntax, Scopes())
      return plan
    }

    let (source, scopes) = try bindFrom(syntax.from)
    let hasFrom = !syntax.from.isEmpty
    var filter: Expression?
    if let condition = syntax.filter {
      var binder = self.binder(scopes, clause: "WHERE")
      binder.rowsAreMany = hasFrom || !outer.isEmpty
      filter = try binder.bindCondition(condition)
      absorb(binder)
    }

    let items = try expandStars(syntax.items, scopes)
    let isGrouped =
      isGrouped || !syntax.groupBy.isEmpty || syntax.groupingSets != nil || syntax.having != nil
      || items.contains { scopes.findAggregate(in: $0.value, besidesNamesakesIn: context) }
      || syntax.orderBy.contains { scopes.findAggregate(in: $0.expression, besidesNamesakesIn: context) }

    let (keys, keyPlaces, keysOfItems, keyCalls) =
      isGrouped ? try bindGroupKeys(syntax, items, scopes) : ([], [], [:], [])
    let sets = syntax.groupingSets.map { sets in
      let places = sets.map { Set($0.map { keyPlaces[$0] }) }
      return GroupingSets(places, keyCount: keys.count, isDistinct: syntax.isGroupDistinct)
    }
    var binder = self.binder(scopes, clause: "SELECT")
    binder.rowsAreMany =
      hasFrom || !outer.isEmpty || filter != nil || syntax.limit != nil
      || items.contains { context.yieldsSet($0.value) }
    if isGrouped { binder.grouping = GroupingBinder(keys: keys, sets: sets) }
    (binder.windowCalls, binder.windows, binder.setCalls) = ([], syntax.windows, keyCalls)

    var output: [Expression] = []
    var columns: [ResultColumn] = []
    for (place, item) in items.enumerated() {
      // A subquery or a constant that is a key would not be known again.
      var bound =
        if let key = keysOfItems[place],
          sets != nil || item.value.hasSubquery
            || keys[key].hasPlaceholder()
        {
          Expression.placeholder(.groupKey(key), keys[key].type)
        } else {
          try binder.bindUnsettled(item.value)
        }
      let literal = output.count < literals.count ? literals[output.count] : .text
      if bound.type.kind == .unknown, literal.kind != .unknown {
        bound = try binder.coerce(bound, to: literal.forInput, .implicit, at: item.value.location)
      }
      output.append(bound)
      columns.append(resultColumn(item, bound, binder))
    }
    let visibleCount = output.count
    try Self.requireEquality((syntax.isDistinct && syntax.distinctOn.isEmpty ? output + keys : keys).map(\.type))
    var having: Expression?
    if let condition = syntax.having {
      binder.clause = "HAVING"
      let calls = (binder.windowCalls, binder.setCalls)
      (binder.windowCalls, binder.setCalls) = (nil, nil)
      having = try binder.bindCondition(condition)
      (binder.windowCalls, binder.setCalls) = calls
    }
    binder.clause = "ORDER BY"
    var sort = try bindOrder(
      syntax.orderBy, items: items, output: &output, binder: &binder,
      isDistinct: syntax.isDistinct && syntax.distinctOn.isEmpty)
    let distinctOn = try bindDistinctOn(syntax, sort, items, output: &output, binder: &binder)
    for column in distinctOn where !sort.contains(where: { $0.column == column }) {
      sort.append(SortKey(column: column, descending: false, nullsFirst: false))
    }
    absorb(binder)
    var windows = binder.windowCalls ?? []
    var setCalls = binder.setCalls ?? []

    let shape: SelectPlan.Shape
    if var grouping = binder.grouping {
      for (offset, table) in source.keyedTables {
        if grouping.addDependentKeys(at: offset, primaryKey: table.immediateKeyPositions ?? [], types: table.types) {
          context.names?.note(groupedByKey: table.id)
        }
      }
      for scope in binder.scopes.list {
        guard let (table, key) = context.keyedPartition(scope) ?? context.keyedParent(scope) else { continue }
        if grouping.addDependentKeys(at: scope.offset, primaryKey: key, types: scope.columns.map(\.type)) {
          context.names?.note(groupedByKey: table)
        }
      }
      try grouping.checkAllGrouped()
      shape = .grouped(
        by: grouping.keys, aggregates: grouping.aggregates, having: having.map { grouping.settled($0) },
        projection: output.map { grouping.settled($0) })
      for index in (subqueries ?? []).indices { subqueries?[index].settle(by: grouping) }
      windows = windows.map { $0.mapped { grouping.settled($0) } }
      setCalls = setCalls.map { $0.isInKey ? $0 : $0.mapped { grouping.settled($0) } }
    } else {
      shape = .plain(output)
    }
    var plan = SelectPlan(
      source: source, filter: filter, shape: shape, sort: sort, isDistinct: syntax.isDistinct && distinctOn.isEmpty,
      limit: try bindCount(syntax.limit, "LIMIT"), offset: try bindCount(syntax.offset, "OFFSET"),
      hasTies: syntax.hasTies, visibleCount: visibleCount, columns: columns)
    switch source {
    case .table where !context.isInPartition, .common: plan.alias = scopes.list.first?.name
    case .subquery(let query) where query.securedTable != nil: plan.alias = scopes.list.first?.name
    default: break
    }
    plan.subqueries = subqueries ?? []
    (plan.windows, plan.sets, plan.distinctOn, plan.groupingSets) = (windows, setCalls, distinctOn, sets)
    if locksRows { plan = plan.withPlainViewsMerged }
    try lock(&plan, syntax.locking, syntax, scopes)
    return plan
  }

  /// - Throws: 42883 where values of one of the types cannot be compared.
  static func requireEquality(_ types: [SQLType]) throws(SQLError) {
    for type in types { try FunctionCatalog.requireCollation(of: type.kind) }
    guard let type = types.first(where: \.kind.isIncomparable) else { return }
    throw SQLError(.undefinedFunction, "could not identify an equality operator for type \(TypeCatalog.format(type))")
  }

  /// The output columns that DISTINCT ON names.
  private func bindDistinctOn(
    _ syntax: SelectSyntax, _ sort: [SortKey], _ items: [TargetSyntax], output: inout [Expression],
    binder: inout ExpressionBinder
  ) throws(SQLError) -> [Int] {
    if syntax.distinctOn.isEmpty { return [] }
    binder.clause = "SELECT DISTINCT ON"
    let keys = syntax.distinctOn.map {
      SortSyntax(expression: $0, isDescending: false, nullsFirst: nil, usingOperator: nil)
    }
    let columns = try bindOrder(keys, items: items, output: &output, binder: &binder, isDistinct: false).map(\.column)
    let distinct = Set(columns)
    guard sort.prefix(distinct.count).allSatisfy({ distinct.contains($0.column) }) else {
      throw SQLError(
        .invalidColumnReference, "SELECT DISTINCT ON expressions must match initial ORDER BY expressions",
        at: syntax.distinctOn[0].location)
    }
    // Here PostgreSQL calls the functions after it has chosen the rows. A plan calls them before.
    if !sort.isEmpty, output.contains(where: \.readsSets),
      !(columns + sort.map(\.column)).contains(where: { output[$0].readsSets })
    {
      throw .unsupported(
        "DISTINCT ON with a set-returning function outside of ORDER BY",
        hint: "Put DISTINCT ON into a subquery, and call the function in the query around it.",
        at: syntax.distinctOn[0].location)
    }
    return columns
  }

  // MARK: - VALUES

  mutating func bindValues(_ syntax: SelectSyntax) throws(SQLError) -> SelectPlan {
    let (rows, types) = try bindValueRows(syntax.values)
    let scope = Scope(
      name: "*VALUES*",
      columns: types.enumerated().map { ScopeColumn(name: "column\($0.offset + 1)", type: $0.element) })
    let scopes = Scopes([scope])
    let items = scope.columns.map { TargetSyntax(name: $0.name, value: .column([$0.name], at: nil), location: nil) }
    var output = types.enumerated().map { Expression.column($0.offset, $0.element) }
    var binder = self.binder(scopes, clause: "ORDER BY")
    var columns = zip(items, output).map { resultColumn($0, $1, binder) }
    let ofValues = rowFreeBinder(clause: "VALUES")
    for place in columns.indices {
      columns[place].domain = .common(
        syntax.values.lazy.map { place < $0.count ? ofValues.domain(of: $0[place]) : nil })
    }
    let sort = try bindOrder(syntax.orderBy, items: items, output: &output, binder: &binder, isDistinct: false)
    absorb(binder)
    return SelectPlan(
      source: .values(rows), filter: nil, shape: .plain(output), sort: sort, isDistinct: false,
      limit: try bindCount(syntax.limit, "LIMIT"), offset: try bindCount(syntax.offset, "OFFSET"),
      visibleCount: columns.count, columns: columns, subqueries: subqueries ?? [])
  }

  /// The rows of VALUES, each column brought to one type.
  mutating func bindValueRows(_ rows: [[ExpressionSyntax]]) throws(SQLError) -> ([[Expression]], [SQLType]) {
    let rows = try rows.map { row throws(SQLError) in
      guard row.contains(where: \.isStar) else { return row }
      return try expandStars(row.map { TargetSyntax(value: $0) }, Scopes(outer: outer)).map(\.value)
    }
    let width = rows.first?.count ?? 0
    var binder = rowFreeBinder(clause: "VALUES")
    var bound: [[Expression]] = []
    for row in rows {
      guard row.count == width else {
        throw SQLError(.syntaxError, "VALUES lists must all be the same length", at: row.first?.location)
      }
      bound.append(try binder.unsettled(row))
    }
    var types: [SQLType] = []
    for column in 0..<width {
      let (values, type) = try binder.unified(
        bound.map { $0[column] }, rows.map { $0[column].location }, "VALUES", at: rows[0][column].location)
      for index in bound.indices { bound[index][column] = values[index] }
      types.append(type)
    }
    absorb(binder)
    return (bound, types)
  }

  // MARK: - GROUP BY, ORDER BY, LIMIT

  /// - Returns: each key once, for each item which it is, which of the targets are keys, and the keys' set-returning calls.
  private mutating func bindGroupKeys(
    _ query: SelectSyntax, _ targets: [TargetSyntax], _ scopes: Scopes
  ) throws(SQLError) -> ([Expression], [Int], [Int: Int], [SetCall]) {
    var binder = self.binder(scopes, clause: "GROUP BY")
    (binder.setCalls, binder.rowsAreMany) = ([], true)
    var (keys, places, keysOfTargets): ([Expression], [Int], [Int: Int]) = ([], [], [:])
    for item in query.groupBy {
      var syntax = item
      var chosen: Int?
      switch item {
      case .constant(.integer(let ordinal), let at):
        syntax = try target(ordinal, of: targets, clause: "GROUP BY", at: at).value
        chosen = Int(ordinal) - 1
      case .constant(_, let at):
        throw SQLError(.syntaxError, "non-integer constant in GROUP BY", at: at)
      case .column(let names, _) where names.count == 1:
        // An input column goes before an output column of the same name.
        let isInput = scopes.list.contains { $0.isOpen && $0.position(of: names[0]) != nil }
        if !isInput, let place = targets.firstIndex(where: { $0.name ?? $0.value.columnName == names[0] }) {
          syntax = targets[place].value
          chosen = place
        }
      default: break
      }
      let bound = try binder.bind(syntax)
      if query.groupBy.count == 1 { try SurrogateUses(binder).requireGroups(of: [syntax]) }
      let key = binder.withFirstSubqueries(bound)
      if !key.isSame(as: bound) {
        // A subquery that now stands for others, too, has to run for their rows.
        for number in binder.subqueries?.asked(by: [key]) ?? [] { binder.subqueries?[number].guards = [] }
      }
      var known = keys.firstIndex { $0.isSame(as: key) }
      if query.groupingSets != nil {
        // Equal output columns are separate keys: a set may have one and lack the other. An expression names the first.
        let equal = targets.indices.filter { place in
          var copy = binder
          return !targets[place].value.hasSubquery && (try? copy.bind(targets[place].value))?.isSame(as: key) == true
        }
        if equal.count > 1 {
          let place = chosen ?? equal[0]
          (chosen, known) = (place, keysOfTargets[place])
        }
      }
      places.append(known ?? keys.count)
      if let chosen { keysOfTargets[chosen] = known ?? keys.count }
      if known == nil { keys.append(key) }
    }
    absorb(binder)
    return (keys, places, keysOfTargets, binder.setCalls ?? [])
  }

  private func target(
    _ ordinal: Int32, of targets: [TargetSyntax], clause: String, at location: Int?
  ) throws(SQLError) -> TargetSyntax {
    guard ordinal >= 1, Int(ordinal) <= targets.count else {
      throw SQLError(
        .invalidColumnReference, "\(clause) position \(ordinal) is not in select list", at: location)
    }
    return targets[Int(ordinal) - 1]
  }

  func bindOrder(
    _ items: [SortSyntax], items targets: [TargetSyntax], output: inout [Expression], binder: inout ExpressionBinder,
    isDistinct: Bool
  ) throws(SQLError) -> [SortKey] {
    var keys: [SortKey] = []
    let visibleCount = targets.count
    for item in items {
      var position: Int
      switch item.expression {
      case .constant(.integer(let ordinal), let at):
        _ = try target(ordinal, of: targets, clause: "ORDER BY", at: at)
        position = Int(ordinal) - 1
      case .constant(_, let at):
        throw SQLError(.syntaxError, "non-integer constant in ORDER BY", at: at)
      case .column(let names, let at) where names.count == 1 && targets.contains { Self.outputName($0) == names[0] }:
        // An output column goes before an input column of the same name.
        let matches = targets.indices.filter { Self.outputName(targets[$0]) == names[0] }
        let first = matches[0]
        if matches.contains(where: { !output[$0].isSame(as: output[first]) }) {
          throw SQLError(.ambiguousColumn, "ORDER BY \"\(names[0])\" is ambiguous", at: at)
        }
        position = first
      default:
        let bound = try binder.bind(item.expression)
        let sought = binder.withFirstSubqueries(bound)
        if let existing = output.firstIndex(where: { binder.withFirstSubqueries($0).isSame(as: sought) }) {
          position = existing
        } else {
          if isDistinct {
            throw SQLError(
              .invalidColumnReference, "for SELECT DISTINCT, ORDER BY expressions must appear in select list",
              at: item.expression.start)
          }
          output.append(bound)
          position = output.count - 1
        }
      }
      guard position < output.count, visibleCount <= output.count else { continue }
      try SurrogateUses(binder).requireOrder(
        of: position < visibleCount ? targets[position].value : item.expression, as: output[position].type,
        after: keys.map { output[$0.column] })
      let (key, isDescending) = try item.key(output[position])
      if !key.type.kind.hasSameOrder(as: output[position].type.kind) {
        position = output.count
        output.append(key)
      }
      try FunctionCatalog.requireCollation(of: output[position].type.kind)
      if case let type = output[position].type, type.kind.isIncomparable, type.kind.element != .json {
        throw SQLError(
          .undefinedFunction, "could not identify an ordering operator for type \(TypeCatalog.format(type))",
          hint: "Use an explicit ordering operator or modify the query.", at: item.expression.location)
      }
      var column = position
      if let ordered = try context.orderedJSON(output[position]) {
        // The key computes its value again.
        if ordered.isVolatile {
          throw .unsupportedOrderOfJSON(in: "ORDER BY a volatile value with jsonb", at: item.expression.location)
        }
        column = output.firstIndex { $0.isSame(as: ordered) } ?? output.count
        if column == output.count { output.append(ordered) }
      }
      keys.append(SortKey(column: column, descending: isDescending, nullsFirst: item.nullsFirst ?? isDescending))
    }
    return keys
  }

  private static func outputName(_ target: TargetSyntax) -> String? { target.name ?? target.value.columnName }

  mutating func bindCount(_ syntax: ExpressionSyntax?, _ clause: String) throws(SQLError) -> Expression? {
    guard let syntax else { return nil }
    var binder = rowFreeBinder(clause: clause)
    if case .column(let names, let at) = syntax,
      context.arguments?.names.target(names, hasFields: { _ in true }) == nil,
      (try? binder.scopes.resolve(names, at: at)) == nil
    {
      throw SQLError(.invalidColumnReference, "argument of \(clause) must not contain variables", at: at)
    }
    let bound = try binder.bindUnsettled(syntax)
    guard bound.type.kind == .unknown || FunctionCatalog.canCoerce(bound.type.kind, to: .int8, .assignment) else {
      throw SQLError(
        .datatypeMismatch,
        "argument of \(clause) must be type bigint, not type \(TypeCatalog.format(bound.type))", at: syntax.location)
    }
    let count = try binder.coerce(bound, to: .int8, .assignment, at: syntax.location)
    absorb(binder)
    return count
  }
}
