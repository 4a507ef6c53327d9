import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// A condition over the row of one table that the catalog keeps as SQL: of a policy, or of a view that is written to.
struct StoredCondition {
  var syntax: ExpressionSyntax
  var scope: Scope
  var context: BindingContext
}

/// A reader of the past gets the rows that pass two sets of policies.
enum PolicyTime {
  /// Today's policies, whose subqueries read today's rows.
  case now
  /// Those of the time of the read, whose subqueries read the rows of that time.
  case then
}

/// What a row has to meet: one of these conditions. Without any, no row does.
struct RowRule {
  static var noRows: RowRule { RowRule(choices: []) }

  var choices: [StoredCondition]
  /// Of a restrictive policy.
  var name: String?
  /// The policies whose `USING` the choices are.
  var policies: [String] = []
}

extension [RowRule] {
  /// These, and those of the others that do not follow from them: a policy for ALL is tested once.
  func adding(_ others: [RowRule]) -> [RowRule] {
    self
      + others.filter { other in
        !contains { $0.policies.count == $0.choices.count && $0.policies.allSatisfy(other.policies.contains) }
      }
  }
}

extension BindingContext {
  /// False rules out that any policy applies, without a look at a role.
  func mayHavePolicies(_ table: TableDescriptor) -> Bool { table.traits.hasRowSecurity || catalog.past != nil }

  /// Whether the policies of a table apply here.
  package func isLimited(byPoliciesOf table: TableDescriptor) -> Bool {
    guard mayHavePolicies(table), !isForDefinition, readerRights.isLimited(byPoliciesOf: table) else {
      return false
    }
    if table.id == facts.expiringTable, readerRights.owns(table) { return false }
    if !roles.appliesRowSecurity {
      refuse(
        SQLError(
          .insufficientPrivilege, "query would be affected by row-level security policy for table \"\(table.name)\""))
    }
    return true
  }

  /// What the policies of a table ask of the rows of a command.
  /// - Parameter areNew: whether the command writes these rows; else it finds them.
  func rules(of table: TableDescriptor, for command: Policy.Command, areNew: Bool = false) throws(SQLError) -> [RowRule]
  {
    guard isLimited(byPoliciesOf: table) else { return [] }
    let rights = readerRights
    guard let both = rights.past else {
      return try rules(by: rights.policies(of: table, for: command), of: table, areNew: areNew, at: nil)
    }
    // A subscriber's changes are tested by one query for each time.
    let time = roles.policyTime ?? (facts.testsGivenRows ? .then : nil)
    var found: [RowRule] = []
    if time != .then, both.now.isLimited(byPoliciesOf: table) {
      found += try rules(by: both.now.policies(of: table, for: command), of: table, areNew: areNew, at: .now)
    }
    if time != .now, command == .select, let policies = try both.formerPolicies(of: table) {
      found += try rules(by: policies, of: table, areNew: false, at: .then)
    }
    return found
  }

  private func rules(by policies: [Policy], of table: TableDescriptor, areNew: Bool, at time: PolicyTime?)
    throws(SQLError) -> [RowRule]
  {
    var rules = [RowRule(choices: [])]
    for policy in policies {
      guard let stored = areNew ? policy.check ?? policy.using : policy.using else { continue }
      var condition = try self.condition(stored, of: table)
      condition.context.roles.policyTime = time
      let own = stored.sql == policy.using?.sql && time != .then ? [policy.name] : []
      if policy.isPermissive {
        rules[0].choices.append(condition)
        rules[0].policies += own
      } else {
        rules.append(RowRule(choices: [condition], name: policy.name, policies: own))
      }
    }
    return rules
  }

  private func condition(_ stored: ViewDefinition, of table: TableDescriptor) throws(SQLError) -> StoredCondition {
    let query = try StoredQuery.parse(stored.sql)
    guard case .relation(let relation)? = query.from.first, let syntax = query.filter else {
      throw SQLError(.internalError, "a policy is no condition")
    }
    if syntax.hasSubquery, roles.enteredPolicies.contains(table.id) {
      throw SQLError("42P17", "infinite recursion detected in policy for relation \"\(table.name)\"")
    }
    var inner = ofStored(stored)
    inner.roles.enteredPolicies.append(table.id)
    inner.roles.isInPolicy = true
    let scope = try inner.entry(try Scope(table: table, alias: relation.alias, at: nil), for: relation, table.id)
    return StoredCondition(syntax: syntax, scope: scope, context: inner)
  }

  /// The context of stored SQL, which sees no name of the statement.
  func ofStored(_ stored: ViewDefinition) -> BindingContext {
    var inner = self
    (inner.commonTables, inner.names, inner.arguments) = ([:], nil, nil)
    inner.roles.isTargetNext = false
    inner.beginStored(stored.dependencies)
    return inner
  }
}

extension StatementBinder {
  /// Adds its subqueries to those of the query that is being bound.
  mutating func bind(_ rule: RowRule) throws(SQLError) -> Expression {
    var choices: [Expression] = []
    for choice in rule.choices { choices.append(try bind(choice)) }
    return choices.count > 1 ? .or(choices) : choices.first ?? .constant(.bool(false), .boolean)
  }

  private mutating func bind(_ condition: StoredCondition) throws(SQLError) -> Expression {
    var binder = ExpressionBinder(context: condition.context, scopes: Scopes([condition.scope]), parameters: parameters)
    let first = subqueries?.count ?? 0
    (binder.clause, binder.subqueries, binder.rowsAreMany) = ("POLICY", subqueries ?? [], true)
    let bound: Expression
    do throws(SQLError) {
      bound = try binder.bindCondition(condition.syntax)
    } catch {
      // A place in its text is none in the user's.
      var error = error
      error.position = nil
      throw error
    }
    absorb(binder)
    for number in (subqueries ?? []).indices.dropFirst(first) {
      subqueries?[number].isOfPolicy = condition.context.roles.policyTime != .then
    }
    // With `(SELECT auth.uid())` as a plain value, the condition merges into the query, which keeps its order and limit.
    let values = (subqueries ?? []).dropFirst(first).map(\.plainValue)
    guard !values.isEmpty, values.allSatisfy({ $0 != nil }) else { return bound }
    subqueries?.removeLast(values.count)
    return bound.putting([Expression?](repeating: nil, count: first) + values)
  }

  /// The rows of a table that meet some rules. The conditions of the query around it see no others.
  mutating func hiding(_ source: RowSource, of table: TableDescriptor, by rules: [RowRule]) throws(SQLError)
    -> RowSource
  {
    if rules.isEmpty { return source }
    var plan = try barrier(over: source, table.columns.map { ResultColumn(name: $0.name, type: $0.type) }, by: rules)
    plan.securedTable = table.partition == nil ? table : nil
    return .subquery(plan)
  }

  /// - Parameter columns: those of the source, which begin with those of the rules' table.
  mutating func barrier(over source: RowSource, _ columns: [ResultColumn], by rules: [RowRule]) throws(SQLError)
    -> SelectPlan
  {
    let around = subqueries
    subqueries = []
    defer { subqueries = around }
    var conditions: [Expression] = []
    for rule in rules { conditions += try bind(rule).conjuncts }
    var plan = SelectPlan(allOf: source, columns)
    (plan.filter, plan.subqueries) = (Expression.conjunction(conditions), subqueries ?? [])
    plan.isBarrier = true
    return plan
  }

  /// The rows of an entry of FROM that the role may see.
  mutating func visibleRows(
    _ source: RowSource, of table: TableDescriptor, named relation: RelationSyntax, isTarget: Bool
  )
    throws(SQLError) -> RowSource
  {
    if isTarget { return try writtenRows(source, of: table) }
    if context.namesNoRows(relation) { return try hiding(source, of: table, by: [.noRows]) }
    guard context.mayHavePolicies(table) else { return source }
    let locked = lockedEntries.contains(relation.alias ?? table.name) ? try context.rules(of: table, for: .update) : []
    if table.partition != nil, !locked.isEmpty {
      throw .unsupported(
        "locking rows of a partition under its own policies", hint: "Lock them through the partitioned table.")
    }
    return try hiding(source, of: table, by: try context.rules(of: table, for: .select).adding(locked))
  }
}

/// The entries of FROM whose rows a query locks. The policies for UPDATE apply to them.
struct LockedEntries {
  var isAll = false
  var names: [String] = []
  /// Whether the next query is such an entry itself.
  var isNextLocked = false

  init() {}

  init(_ clauses: [LockingSyntax], in outer: LockedEntries) {
    isAll = outer.isNextLocked || clauses.contains(where: \.relations.isEmpty)
    names = clauses.flatMap(\.relations).map(\.name)
  }

  func contains(_ name: String) -> Bool { isAll || names.contains(name) }
}

extension BoundSubquery {
  /// What it computes, if it reads no rows.
  fileprivate var plainValue: Expression? {
    guard case .scalar = kind, !isCorrelated, case .nothing = query.source, case .plain(let output) = query.shape,
      query.filter == nil, query.limit == nil, query.offset == nil, query.subqueries.isEmpty, query.windows.isEmpty,
      query.sets.isEmpty, !query.isVolatile
    else { return nil }
    return output.first
  }
}
