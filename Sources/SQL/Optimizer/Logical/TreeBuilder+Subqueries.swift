import Expressions
import Keys
import Plan
import Values

/// A subquery becomes a join with the rows that ask for its value, or else a parameter.
extension TreeBuilder {
  func filter(_ block: inout Block, by given: [Expression], mayWaitForRow: Bool = false) {
    let conditions = simplified(given, in: block)
    if !mayWaitForRow || !asksOnceAtMost(conditions, in: block) {
      fixSubqueries(of: conditions, in: &block)
      fixRows(of: conditions, in: &block)
    }
    test(conditions, in: &block, callsMayGuard: true)
  }

  /// Whether one row at most reaches the subqueries of a statement's conditions. They need not choose keys then, and run only if it asks.
  private func asksOnceAtMost(_ conditions: [Expression], in block: Block) -> Bool {
    let subqueries = block.query.subqueries
    guard depth == 1, !subqueries.isEmpty, !subqueries.contains(where: { $0.isCall || $0.hasEffects }) else {
      return false
    }
    let known = conditions.filter(block.knows).map { translated($0, in: block) }
    // A comparison with the value of a subquery may be what keeps another condition from failing.
    return !known.contains(where: \.mayFail) && block.relation.hasOneRowAtMost(where: known, in: planning.catalog)
  }

  /// Leaves out the subqueries that a switch turns off, unless some have effects.
  private func simplified(_ conditions: [Expression], in block: Block) -> [Expression] {
    if block.query.subqueries.contains(where: \.hasEffects) { return conditions }
    return conditions.flatMap { block.knows($0) ? [$0] : Simplifier(planning: planning).conditions([$0]) }
  }

  /// Tests conditions: first those without subqueries, and then each of the others as soon as its subqueries have run.
  /// - Parameter callsMayGuard: whether a cheap volatile call may see the rows that a table's costlier conditions reject.
  func test(_ conditions: [Expression], in block: inout Block, callsMayGuard: Bool = false) {
    var untested = conditions
    func testKnown(_ block: inout Block) {
      let (ready, rest) = untested.divided(by: block.knows)
      block.relation = block.relation.filtered(
        by: Simplifier(planning: planning).conditions(ready.flatMap { translated($0, in: block).conjuncts }))
      untested = rest
    }
    testKnown(&block)
    // Calls run in the order of their costs, and a hashed subquery runs before those that run for each row.
    let asked = block.missingSubqueries(of: untested).map { block.query.subqueries[$0] }
    let isByCost =
      asked.allSatisfy(\.isCall) || !asked.contains(where: \.isCall) && asked.contains(where: \.isValueOfRow)
    if asked.allSatisfy(\.isCall), !asked.isEmpty { block.removeGuards(among: conditions) }
    if isByCost { untested = ConditionOrder(planning, subqueries: block.query.subqueries).sorted(untested) }
    var earlier: [(value: Set<Int>, sources: Set<Int>)] = []
    while let number = block.missingSubqueries(of: isByCost ? Array(untested.prefix(1)) : untested).first {
      if !addSemiJoin(number, taking: &untested, to: &block) {
        // One side of an equality may choose the keys of the other.
        let parts = untested.flatMap { $0.isEquality ? $0.operands : [$0] }
        let places = parts.filter { block.missingSubqueries(of: [$0]).contains(number) }.columnsUsed
        let awaited = places.map { block.row[$0] }.columnsUsed
        let sources = block.sources(of: untested.filter { block.missingSubqueries(of: [$0]).contains(number) })
        addSubquery(number, isOfCondition: true, behind: awaited, to: &block)
        // An earlier subquery on the same tables may be what keeps this one from failing.
        let guards = earlier.filter { $0.sources.isSubset(of: sources) }.flatMap(\.value)
        if !guards.isEmpty, case .join(var join) = block.relation.operation,
          join.mayFail(over: block.relation.input, in: planning.catalog)
        {
          join.awaited.formUnion(guards)
          block.relation = Relation(.join(join), block.relation.inputs)
        }
        earlier.append((block.values[.subquery(number)]?.columnsUsed ?? [], sources))
      }
      testKnown(&block)
      if callsMayGuard, block.query.subqueries[number].isOrderedCall {
        block.relation = GuardingSubqueries(planning).apply(
          toTestOfVolatileCall: block.relation.withInnerJoinsForStrictCall,
          isLimited: block.query.limit != nil || depth > 1)
      }
    }
  }

  // MARK: Parameters

  /// Those that stand where there is no row run before their query.
  func addFirstValues(of numbers: some Sequence<Int>, to block: inout Block) {
    let subqueries = block.query.subqueries
    let first = numbers.filter { subqueries[$0].runsFirst && !subqueries[$0].isPruned }
    let values = first.map { Expression.placeholder(.subquery($0), subqueries[$0].type) }
    for number in block.missingSubqueries(of: values) { addInitValue(subqueries[number], as: number, to: &block) }
  }

  /// Makes parameters of the subqueries that are the same for all rows, so that their values can choose keys.
  ///
  /// PostgreSQL runs one when a row first asks for it. So one in a branch of CASE, which might fail, is left to the rows.
  func fixSubqueries(of expressions: [Expression], in block: inout Block) {
    let all = block.query.subqueries
    // `GuardingSubqueries` puts a condition behind a volatile call, and the guards of the condition's own calls do not say so.
    let guarded = expressions.flatMap { condition -> Set<Int> in
      guard case .when(let clauses, _, _) = condition, let clause = clauses.first,
        all.asked(by: [clause.condition]).contains(where: { all[$0].isOrderedCall })
      else { return [] }
      return all.asked(by: [clause.result])
    }
    for number in block.missingSubqueries(of: expressions) where !guarded.contains(number) {
      var subquery = block.query.subqueries[number]
      guard subquery.inputs.allSatisfy(block.knows), !subquery.isVolatile else { continue }
      if subquery.isCall {
        guard planning.context.optimizes, subquery.routineCall != nil || subquery.isReadingCall else { continue }
      }
      func isFixed(_ input: Expression) -> Bool {
        let value = translated(input, in: block)
        return !value.isVolatile && value.readsOnlySubqueryRow
      }
      let isKeyValue =
        subquery.routineCall != nil
        && !subquery.outer.contains { planning.values.lacksParameter(of: translated($0.value, in: block)) }
        && expressions.contains { $0.comparesColumn(withSubquery: number) }
      if subquery.hasEffects || isKeyValue { subquery.guards = subquery.guards.filter(isFixed) }
      if subquery.inputs.allSatisfy(isFixed) { addInitValue(subquery, as: number, to: &block) }
    }
  }

  /// The same for the columns of a row, as in `(at, id) < (SELECT at, id FROM t WHERE id = $1)`. The subquery runs for each column, so
  /// it must have no choice of rows. And `x IN (VALUES (1))` is `x = 1`.
  private func fixRows(of conditions: [Expression], in block: inout Block) {
    for number in block.missingSubqueries(of: conditions) where planning.context.optimizes {
      let subquery = block.query.subqueries[number]
      let query = subquery.query
      if let comparison = subquery.comparison, !subquery.isCorrelated, block.knows(comparison), !comparison.isVolatile,
        let values = query.constantRow
      {
        block.values[.subquery(number)] = translated(comparison, in: block, results: values)
        continue
      }
      guard let comparison = subquery.comparison, query.isSingleRow, case .table = query.source,
        case .plain(let output) = query.shape, query.limit == nil, query.offset == nil, query.distinctOn.isEmpty,
        query.windows.isEmpty, query.subqueries.isEmpty, query.locking == nil, !query.isVolatile,
        subquery.guards.isEmpty, !subquery.isCorrelated, block.knows(comparison), !comparison.isVolatile
      else { continue }
      var scalar = subquery
      scalar.kind = .scalar
      let values = (0..<query.visibleCount).map { place -> Expression in
        scalar.type = output[place].type
        return initValue(of: scalar, column: place, in: block)
      }
      block.values[.subquery(number)] = translated(comparison, in: block, results: values)
    }
  }

  func addInitValue(_ subquery: BoundSubquery, as number: Int, to block: inout Block) {
    block.values[.subquery(number)] = initValue(of: subquery, in: block)
  }

  private func initValue(of subquery: BoundSubquery, column: Int = 0, in block: Block) -> Expression {
    let rows = joining(subquery, column: column, to: .oneRow, in: block, isOfCondition: false)
    let parameter = planning.newParameter()
    initValues.append(InitValue(parameter: parameter, rows: rows))
    return .parameter(parameter, subquery.type)
  }

  /// Puts some of the latest subqueries that run once above a relation, with all that read their values. The others wait for a place
  /// further up, where they run less often and stand in the way of no join.
  func placingInitValues(from mark: Int, over rows: Rows, where stays: (Relation) -> Bool) -> Rows {
    var placed: [InitValue] = []
    for value in exchange(&initValues, with: Array(initValues[..<mark]))[mark...] {
      let relation = value.rows.relation
      let read = relation.parameters.union(value.rows.output.parametersUsed)
      if stays(relation) || placed.contains(where: { read.contains($0.parameter) }) {
        placed.append(value)
      } else {
        initValues.append(value)
      }
    }
    if placed.isEmpty { return rows }
    let body = materialized(rows)
    let values = placed.map { OuterValue(parameter: $0.parameter, value: $0.rows.output[0]) }
    return Rows(
      relation: Relation(.initPlan(values), placed.map(\.rows.relation) + [body.relation]), output: body.output)
  }

  // MARK: Joins

  /// Each one is computed a second time.
  private static var premisesMax: Int { 16 }

  /// - Parameters:
  ///   - isBelowJoin: whether one side of an outer join computes it, without the other side and the join's other conditions.
  ///   - awaited: see `Relation.Join.awaited`.
  func addSubquery(
    _ number: Int, isOfCondition: Bool, isBelowJoin: Bool = false, behind awaited: Set<Int> = [], to block: inout Block
  ) {
    var subquery = block.query.subqueries[number]
    if subquery.guards.isEmpty, !subquery.isCall {
      let premises = block.premises(of: number).prefix { premise in
        let own = translated(premise, in: block)
        return own.reads(only: block.relation.ids) && !(isBelowJoin && own.mayFail)
      }
      subquery.guards = Array(premises.prefix(Self.premisesMax))
    }
    // A volatile function may write to the tables that its query reads.
    if subquery.hasEffects, subquery.routineCall != nil || !subquery.isOrderedCall {
      block.relation = block.relation.readingAhead
    }
    let rows = joining(subquery, to: block.relation, in: block, isOfCondition: isOfCondition, behind: awaited)
    block.relation = rows.relation
    block.values[.subquery(number)] = rows.output[0]
  }

  /// A relation with the value of a subquery for each of its rows.
  private func joining(
    _ subquery: BoundSubquery, column: Int = 0, to left: Relation, in block: Block, isOfCondition: Bool,
    behind awaited: Set<Int> = []
  ) -> Rows {
    if subquery.isCall {
      let column = planning.newColumn(subquery.type)
      let call = subquery.mappingInputs { translated($0, in: block) }
      return Rows(relation: Relation(.call(call, column), [left]), output: [column.value])
    }
    var (right, join) = inner(subquery, in: block)
    join.awaited = awaited
    join.isMovable = isOfCondition && !right.relation.isVolatile
    // AND would go on behind a NULL.
    join.premise = subquery.guards.map { translated($0, in: block) }.filter {
      !$0.isSame(as: .constant(.bool(true), .boolean))
    }
    .reduce(nil) { before, own in before.map { own.guarded(by: $0) } ?? own }
    var value = right.output.dropFirst(column).first ?? .constant(.null, subquery.type)
    switch subquery.kind {
    case .scalar, .call: join.type = .single
    case .exists: join.type = .exists(planning.newColumn(.boolean))
    case .array:
      join.type = .array(planning.newColumn(subquery.type))
      join.element = value
    case .quantified(let comparison, let isAll):
      let test = translated(comparison, in: block, results: right.output)
      let column = planning.newColumn(.boolean)
      // `<> ALL` is `NOT (= ANY)`, which a hash table can answer.
      if isAll, let equality = test.asEquality {
        join.type = .quantified(column, equality, isAll: false)
        return Rows(relation: Relation(.join(join), [left, right.relation]), output: [.not(column.value)])
      }
      join.type = .quantified(column, test, isAll: isAll)
    }
    value = join.type.value?.value ?? value
    return Rows(relation: Relation(.join(join), [left, right.relation]), output: [value])
  }

  /// Takes a condition that is `EXISTS`, `NOT EXISTS` or `ANY` off a list, and tests it by a join.
  /// - Returns: false where this subquery is no such condition.
  private func addSemiJoin(_ number: Int, taking conditions: inout [Expression], to block: inout Block) -> Bool {
    let subquery = block.query.subqueries[number]
    let value = Expression.placeholder(.subquery(number), .boolean)
    guard !subquery.isVolatile, subquery.guards.isEmpty || subquery.hasEffects && !subquery.isCorrelated,
      !subquery.inputs.contains(where: \.isVolatile),
      let place = conditions.firstIndex(where: { $0.isSame(as: value) || $0.isSame(as: .not(value)) })
    else { return false }
    let isNegated = !conditions[place].isSame(as: value)
    switch subquery.kind {
    case .exists: break
    case .quantified(_, isAll: false) where !isNegated: break
    default: return false
    }
    var (right, join) = inner(subquery, in: block)
    join.type = isNegated ? .anti : .semi
    join.mayTestAllRows = subquery.isPlainExists
    join.conditions = subquery.comparison.map { translated($0, in: block, results: right.output).conjuncts } ?? []
    block.relation = Relation(.join(join), [block.relation, right.relation])
    conditions.remove(at: place)
    return true
  }

  /// The rows of a subquery, and a join that gives them their parameters.
  private func inner(_ subquery: BoundSubquery, in block: Block) -> (Rows, Relation.Join) {
    let readsPresent = subquery.isOfPolicy && planning.context.readsPast
    let outer = subquery.outer.map { OuterValue(parameter: $0.parameter, value: translated($0.value, in: block)) }
    let mark = initValues.count
    let parameters = bind(outer, of: [subquery.query])
    var rows = rows(of: subquery.query)
    if case .exists = subquery.kind { rows.output = rows.output.filter(\.isVolatile) }
    let isGuarded = !subquery.guards.isEmpty || subquery.isVolatile
    rows = placingInitValues(from: mark, over: materialized(rows)) { relation in
      // Further up it would run for rows that do not ask. An error can wait for its reader, and an effect cannot.
      let wouldShow = relation.isVolatile || relation.callsSession
      return isGuarded && wouldShow || readsPresent
        || parameters.contains { relation.parameters.contains($0.parameter) }
    }
    if readsPresent { rows.relation = Relation(.present, [rows.relation]) }
    var join = Relation.Join(type: .inner, parameters: parameters)
    join.runsForEachRow = subquery.isVolatile
    return (rows, join)
  }

  /// Notes the values that stand for their parameters in some queries.
  /// - Returns: the others, which a join has to set.
  func bind(_ outer: [OuterValue], of queries: [SelectPlan]) -> [OuterValue] {
    // A table of WITH has a plan of its own, which reads the parameters themselves.
    let keepsAll = !outer.isEmpty && queries.contains(where: \.readsVaryingTable)
    latestOuterParameters = outer.map(\.parameter)
    return outer.filter { own in
      let isSet = keepsAll || own.value.readsColumns || own.value.isVolatile
      substitutes[own.parameter] = isSet ? nil : own.value
      return isSet
    }
  }
}

extension SelectPlan {
  /// Its values, if it has exactly one row and reads no relation.
  fileprivate var constantRow: [Expression]? {
    let row: [Expression]?
    switch source {
    case .nothing: row = []
    case .values(let rows): row = rows.count == 1 ? rows[0] : nil
    case .subquery(let query): row = query.constantRow
    default: row = nil
    }
    guard let row, filter == nil, subqueries.isEmpty, isMergeable else { return nil }
    let values = Dictionary(uniqueKeysWithValues: zip(row.indices, row))
    return shape.projection.map { $0.putting(columns: values) }
  }

  fileprivate var readsVaryingTable: Bool {
    containsQuery { if case .common(let table) = $0.source { table.varies && table.inlined == nil } else { false } }
  }
}

extension BoundSubquery {
  /// Whether it is an `EXISTS` without `HAVING` that reads the outer row only outside of its FROM.
  fileprivate var isPlainExists: Bool {
    guard case .exists = kind else { return false }
    if case .grouped(_, _, _?, _) = query.shape { return false }
    return !query.source.reads(Set(outer.map(\.parameter)))
  }

  /// Whether it yields a value for each outer row, and is no `EXISTS`.
  fileprivate var isValueOfRow: Bool { if case .exists = kind { false } else { isCorrelated } }
}

extension RowSource {
  /// Whether a query in it, or a condition of its joins, reads one of these parameters.
  fileprivate func reads(_ parameters: Set<Int>) -> Bool {
    if case .common = self { return false }
    var expressions = queries.flatMap { $0.ownExpressions + $0.subqueries.flatMap(\.inputs) }
    if case .joined(let tree) = self { expressions += tree.conditions }
    return !expressions.parametersUsed.isDisjoint(with: parameters) || queries.contains { $0.source.reads(parameters) }
  }
}

extension Expression {
  /// `a = b` for `a <> b`; nil for any other expression.
  fileprivate var asEquality: Expression? {
    guard case .call(let function, let operands, _) = self, operands.count == 2, Comparison(function) == .notEqual,
      operands[0].type.kind == operands[1].type.kind, KeyPlanner.hasExactKeys(operands[0].type.kind),
      let equals = FunctionCatalog.comparison("=", of: operands[0].type.kind)
    else { return nil }
    return .call(equals, operands, .boolean)
  }
}
