import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// How a statement comes to the table that it changes.
struct WrittenRelation {
  /// Whose policies choose the rows.
  var command = Policy.Command.select
  /// Whether it reads values of these rows: then the policies for SELECT apply, too.
  var readsRows = false
  /// Of an `UPDATE` or `DELETE`: how `TargetReads` knows it.
  var change: Int?
  /// The view that it names, and those below it.
  var views: [WrittenView] = []
  /// The partition below these views, or that of `MERGE`: the statement finds no other rows.
  var partition: TableDescriptor?
  /// Whether the statement or its view names a partitioned table with `ONLY`.
  var hasNoRows = false
  /// Set where the table has children.
  var member: WrittenMember?

  private static let systemColumns = ["tableoid", "ctid", "xmin", "xmax"]

  init() {}

  init(_ change: StatementSyntax, _ context: BindingContext) {
    var read: [ExpressionSyntax?] = []
    let target: RelationSyntax
    let versions: RowVersionNames
    switch change {
    case .insert(let insert):
      (command, target) = (.insert, insert.relation)
      versions = insert.versionNames
      read = insert.returning.map(\.value)
      readsRows = insert.onConflict.map { $0.elements != nil || $0.constraint != nil } ?? false
    case .update(let update):
      (command, target) = (.update, update.relation)
      versions = update.versionNames
      read = [update.filter] + (update.assignments + update.returning).map(\.value)
    case .delete(let delete):
      (command, target) = (.delete, delete.relation)
      versions = delete.versionNames
      read = [delete.filter] + delete.returning.map(\.value)
    default: return
    }
    if command != .insert { self.change = target.location }
    if let own = self.change, context.roles.blindChanges.contains(own) { return }
    let object = context.object(target)
    let columns = (object?.partition.flatMap { context.catalog.tables[$0.table] } ?? object)?.columns
    func mayBeTarget(_ names: [String]) -> Bool {
      guard !context.isStored, let columns, let first = names.first, !names.contains(target.alias ?? target.name) else {
        return true
      }
      if context.dialect >= .postgres18, [versions.old ?? "old", versions.new ?? "new"].contains(first) { return true }
      return columns.contains { $0.name == first } || Self.systemColumns.contains(first)
    }
    readsRows = readsRows || read.contains { $0?.mayReadRow(mayBeTarget) ?? false }
  }
}

/// What policies and views ask of the rows that a statement changes.
extension StatementBinder {
  /// The table's policies apply to the owner of the view that names it.
  private var contextOfTable: BindingContext { written.views.last?.context ?? context }

  /// A statement that names a partition follows the policies of that, and not those of its table. One that names a parent follows the parent's.
  private func secured(_ table: TableDescriptor) -> TableDescriptor {
    if let member = written.member { return member.parent }
    guard let object = writtenPartition else { return table }
    var own = table
    (own.id, own.schema, own.name) = (object.id, object.schema, object.name)
    (own.traits, own.storedAccess) = (object.traits, object.storedAccess)
    return own
  }

  private func policies(of given: TableDescriptor, for command: Policy.Command, areNew: Bool) throws(SQLError)
    -> [RowRule]
  {
    let table = secured(given)
    guard context.mayHavePolicies(table) else { return [] }
    var rules = try contextOfTable.rules(of: table, for: command, areNew: areNew)
    if written.readsRows, command != .select {
      let ofReads = try contextOfTable.rules(of: table, for: .select)
      if !ofReads.isEmpty { context.roles.targetReads.noteGuess(for: written.change) }
      rules = rules.adding(ofReads)
    }
    guard let member = written.member else { return rules }
    return rules.map { $0.mappingScopes(member.scope) }
  }

  /// What chooses the rows: the policies, then each view from the table up. Each sees only the rows that those before it leave.
  private func layers(of table: TableDescriptor) throws(SQLError) -> [[RowRule]] {
    let views = written.views.reversed().compactMap(\.filter).map { [RowRule(choices: [$0])] }
    let policies = try policies(of: table, for: written.command, areNew: false)
    var first = written.hasNoRows ? [.noRows] : policies
    if let partition = written.partition {
      let own = StoredCondition(
        syntax: context.condition(of: partition, and: nil, on: RelationSyntax(name: table.name)),
        scope: try Scope(table: table, alias: nil, at: nil),
        context: context.ofStored(ViewDefinition(sql: "", dependencies: [])))
      first.insert(RowRule(choices: [own]), at: 0)
    }
    return first.isEmpty ? views : [first] + views
  }

  /// The rows that the statement may change, for a query that finds them.
  mutating func writtenRows(_ source: RowSource, of table: TableDescriptor) throws(SQLError) -> RowSource {
    var source = source
    for rules in try layers(of: table) { source = try hiding(source, of: table, by: rules) }
    return source
  }

  /// The same as conditions over the table's row, layer by layer.
  mutating func visibility(of table: TableDescriptor) throws(SQLError) -> [[Expression]] {
    var bound: [[Expression]] = []
    for rules in try layers(of: table) {
      var own: [Expression] = []
      for rule in rules { own += try bind(rule).conjuncts }
      bound.append(own)
    }
    return bound
  }

  /// The condition of an UPDATE or DELETE, for the rows alone that it may change.
  static func restricted(_ condition: Expression?, by layers: [[Expression]], _ subqueries: [BoundSubquery])
    -> Expression?
  {
    if layers.allSatisfy(\.isEmpty) { return condition }
    var all: [Expression] = []
    for conditions in layers + [condition?.conjuncts ?? []] {
      let barrier = Expression.conjunction(all)
      all += conditions.map { condition in
        // The value of a subquery stands for a comparison with its rows.
        guard let barrier, !([condition] + subqueries.inputs(of: [condition])).allSatisfy(\.isLeakproof) else {
          return condition
        }
        return condition.guarded(by: barrier)
      }
    }
    return Expression.conjunction(all)
  }

  // MARK: Checks

  mutating func checks(ofInsertInto table: TableDescriptor, _ conflict: ConflictAction) throws(SQLError) -> [BoundCheck]
  {
    var checks = try self.checks(.proposed, of: table, for: .insert)
    checks += try checkOptions(.inserted)
    guard case .update = conflict else { return checks }
    checks += try self.checks(.stored, of: table, for: .update)
    return try checks + self.checks(.updated, of: table, for: .update) + checkOptions(.updated)
  }

  /// - Returns: none where each row passes them because it passed the same conditions with its old values.
  mutating func checks(ofUpdateOf table: TableDescriptor, _ assignments: [Assignment]) throws(SQLError) -> [BoundCheck]
  {
    let checks = try self.checks(.updated, of: table, for: .update) + checkOptions(.updated)
    let areAlike = secured(table).traits.policies.allSatisfy { policy in
      policy.command == .insert || policy.check == nil || policy.check?.sql == policy.using?.sql
    }
    let assigned = assignments.map(\.column)
    // A trigger can change any column.
    let triggers = context.catalog.withPartitionTriggers(table).triggers(
      for: .update, assigned: assigned, isReplica: context.isReplica)
    if triggers.contains(where: { $0.isForEachRow && $0.timing == .before }) { return checks }
    return areAlike && checks.allSatisfy { $0.columnsUsed.isDisjoint(with: assigned) } ? [] : checks
  }

  /// Those of the table's policies.
  mutating func checks(_ subject: CheckedRow, of table: TableDescriptor, for command: Policy.Command)
    throws(SQLError) -> [BoundCheck]
  {
    var checks: [BoundCheck] = []
    for rule in try policies(of: table, for: command, areNew: subject != .stored) {
      let row = subject == .stored && written.command != .insert ? "target" : "new"
      let policy = (rule.name.map { " \"\($0)\"" } ?? "") + (subject == .stored ? " (USING expression)" : "")
      let message = "\(row) row violates row-level security policy\(policy) for table \"\(secured(table).name)\""
      checks.append(try check(subject, rule, else: SQLError(.insufficientPrivilege, message)))
    }
    return checks
  }

  /// Those of the views that the statement writes through.
  mutating func checkOptions(_ subject: CheckedRow) throws(SQLError) -> [BoundCheck] {
    var (checks, isCascaded): ([BoundCheck], Bool) = ([], false)
    for own in written.views {
      let option = own.view.traits.checkOption
      isCascaded = isCascaded || option == .cascaded
      guard isCascaded || option != nil, let filter = own.filter else { continue }
      let error = SQLError("44000", "new row violates check option for view \"\(own.view.name)\"")
      checks.insert(try check(subject, RowRule(choices: [filter]), else: error), at: 0)
    }
    return checks
  }

  private mutating func check(_ subject: CheckedRow, _ rule: RowRule, else error: SQLError) throws(SQLError)
    -> BoundCheck
  {
    let around = subqueries
    subqueries = []
    defer { subqueries = around }
    var rule = rule
    for place in rule.choices.indices { rule.choices[place].context.roles.isInRowCheck = true }
    let condition = try bind(rule)
    return BoundCheck(subject, condition: condition, subqueries: subqueries ?? [], error: error)
  }
}

extension ExpressionSyntax {
  /// - Parameter mayBeTarget: whether a name may stand for the row or a part of it, and not for a variable or another table's column.
  fileprivate func mayReadRow(_ mayBeTarget: ([String]) -> Bool) -> Bool {
    switch self {
    case .column(let names, _), .star(let names, _): mayBeTarget(names)
    case .starColumn, .subquery: true
    default: parts.contains { $0.mayReadRow(mayBeTarget) }
    }
  }
}
