import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// One table of a family, while an UPDATE or DELETE of the parent is bound for it.
struct WrittenMember {
  let parent: TableDescriptor
  let member: TableFamily.Member

  /// Only the parent's statement triggers fire.
  var table: TableDescriptor {
    var table = member.table
    if table.id != parent.id, table.triggers.contains(where: { !$0.isForEachRow }) {
      table.triggers.removeAll { !$0.isForEachRow }
    }
    return table
  }

  /// The table as `SET` sees it: `DEFAULT` is the parent's.
  var assigned: TableDescriptor {
    var table = member.table
    for case (let column, let position?) in zip(parent.columns, member.positions)
    where !column.isGenerated && !table.columns[position].isGenerated {
      table.columns[position].defaultValue = column.defaultValue
    }
    return table
  }

  /// An entry of the parent, whose names stand for the columns of this table.
  func scope(_ given: Scope) -> Scope {
    var scope = given.withTableOID(of: parent)
    for (place, position) in member.positions.enumerated() {
      let type = scope.columns[place].type
      scope.columns[place].value = position.map { .column($0, type) } ?? .constant(.null, type)
    }
    scope.columns[member.positions.count].value = member.oid
    scope.witness = nil
    return scope
  }
}

/// An UPDATE or DELETE of a parent is bound once for each table of its family. The parts read one snapshot, as the changes of WITH do.
extension StatementBinder {
  /// The family whose rows a statement changes, also through views; nil for a table without children.
  func family(writtenAs relation: RelationSyntax) -> TableFamily? {
    guard let table = written.views.last?.source ?? context.object(relation) else { return nil }
    return TableFamily(table, named: written.views.last?.relation ?? relation, in: context)
  }

  /// - Parameter syntax: an UPDATE or a DELETE whose WITH is bound already.
  /// - Returns: the parent's change. It leaves those of the other tables in `childChanges`.
  mutating func bindChange(_ syntax: StatementSyntax, of family: TableFamily) throws(SQLError)
    -> (BoundStatement.Body, [ResultColumn]?)
  {
    let (operation, filter): (TriggerDescriptor.Operation, ExpressionSyntax?) =
      switch syntax {
      case .update(let update): (.update, update.filter)
      case .delete(let delete): (.delete, delete.filter)
      default: preconditionFailure("only UPDATE and DELETE change the rows of children")
      }
    let parent = family.parent
    if case .call(let call)? = filter, call.name == [CurrentOf.conditionName] {
      throw .unsupported("WHERE CURRENT OF for a table with children", hint: "Name the row by tableoid and its key.")
    }
    let triggers = parent.triggers.filter { $0.operations.contains(operation) }
    if triggers.contains(where: \.hasTransitionTable) {
      throw .unsupported("changing the children of a table whose trigger has a transition table", hint: "Use ONLY.")
    }

    let changed = context.changedTables
    var parts: [BoundChange] = []
    var columns: [ResultColumn]?
    for member in family.members {
      // Its subqueries may lock rows of any table of the family.
      context.changedTables = changed.subtracting(family.members.map(\.table.id))
      let (part, returned) = try bindChange(syntax, of: WrittenMember(parent: parent, member: member))
      parts.append(part)
      columns = columns ?? returned
    }
    context.changedTables = changed.union(family.members.map(\.table.id))
    try Self.shareQueries(among: &parts)
    // The parent's AFTER STATEMENT triggers follow the last part that names it, so a part without rows comes behind the children.
    if triggers.contains(where: { !$0.isForEachRow && $0.timing == .after }) {
      var last = parts[0]
      last.search.limit = .constant(.int8(0), .int8)
      parts.append(last)
    }
    childChanges = Array(parts.dropFirst())
    return (.change(parts[0]), columns)
  }

  private mutating func bindChange(_ syntax: StatementSyntax, of member: WrittenMember) throws(SQLError)
    -> (BoundChange, [ResultColumn]?)
  {
    let bound: (body: BoundStatement.Body, columns: [ResultColumn]?)
    switch try beginWrite(syntax, of: member) {
    case .update(let update): bound = try bindUpdate(update)
    case .delete(let delete): bound = try bindDelete(delete)
    default: preconditionFailure("a change has become another statement")
    }
    guard case .change(let plan) = bound.body else { preconditionFailure("UPDATE or DELETE is bound as no change") }
    return (plan, bound.columns)
  }

  /// Has all parts read one run of each query that could yield other rows the second time.
  private static func shareQueries(among parts: inout [BoundChange]) throws(SQLError) {
    let first = parts[0]
    for (number, subquery) in first.subqueries.enumerated() {
      guard let kept = subquery.shared else { continue }
      for place in parts.indices {
        // A default may call a routine in one table, and be a generated column in another.
        guard parts[place].subqueries.count == first.subqueries.count else {
          throw .unsupported("a subquery beside assignments that differ among the children of a table")
        }
        parts[place].subqueries[number].query = kept
        if number < parts[place].search.subqueries.count { parts[place].search.subqueries[number].query = kept }
      }
    }
    for (number, subquery) in (first.returning?.subqueries ?? []).enumerated() {
      guard let kept = subquery.shared else { continue }
      for place in parts.indices { parts[place].returning?.subqueries[number].query = kept }
    }

    guard case .joined(let tree) = first.search.source else { return }
    let refusal = SQLError.unsupported(
      "a volatile function in FROM or USING, for a table with children", hint: "Call it in a query of WITH.")
    if first.search.subqueries.contains(where: { $0.runsFirst && $0.isCall && $0.hasEffects }) { throw refusal }
    // The target is the first leaf.
    var shared: [SelectPlan?] = [nil]
    for leaf in tree.leaves.dropFirst() {
      switch leaf.source {
      case .subquery(let query) where leaf.lateral.isEmpty:
        shared.append(query.mayDifferBetweenRuns ? query.keptForStatement : nil)
      // A table of WITH that several parts read is computed once.
      case .common: shared.append(nil)
      default:
        if SelectPlan(allOf: leaf.source, []).isVolatile { throw refusal }
        shared.append(nil)
      }
    }
    for place in parts.indices {
      guard case .joined(let own) = parts[place].search.source else { preconditionFailure("a part lacks the join") }
      var rest = shared[...]
      parts[place].search.source = .joined(
        own.mappingLeaves { given in
          var leaf = given
          if let kept = rest.removeFirst() { leaf.source = .subquery(kept) }
          return leaf
        })
    }
  }

  /// The target of the part that is being bound: the columns of its table, which the statement cannot name, and then the parent's.
  mutating func entry(of written: WrittenMember, named relation: RelationSyntax) throws(SQLError) -> (RowSource, Scope)
  {
    let parent = written.parent
    let named = context.authorized(target: try Scope(table: parent, alias: relation.alias, at: nil))
    var scope = written.scope(try context.entry(named, for: relation, parent.id))
    let table = written.table
    let padding: [Expression] = scope.columns.map { .constant(.null, $0.type) }
    scope.columns.insert(
      contentsOf: table.types.map { ScopeColumn(name: "", type: $0, isHidden: true, tableOID: parent.id.rawValue) },
      at: 0)
    scope.storedPositions = nil
    let output: [Expression] = table.types.enumerated().map { .column($0, $1) }
    return (.subquery(SelectPlan(output + padding, over: try writtenRows(.table(table), of: table))), scope)
  }

  // MARK: The parts in their statement

  /// Has the changes of the children run behind the statement's body.
  mutating func addChildChangesToBody() {
    for var part in exchange(&childChanges, with: []) {
      part.continuesBody = true
      changes.append(
        CommonTable(name: part.table.name, columns: [], rows: .change(.change(part)), isMaterialized: true))
    }
  }

  /// Makes the changes of the children tables of WITH, too.
  /// - Parameter parent: the last of `changes`.
  /// - Returns: the rows that all of them return.
  mutating func addChildChanges(to parent: CommonTable) -> CommonTable {
    let parts = exchange(&childChanges, with: [])
    guard !parts.isEmpty, case .change(let body) = parent.rows else { return parent }
    let tables = parts.map {
      CommonTable(name: parent.name, columns: parent.columns, rows: .change(.change($0)), isMaterialized: true)
    }
    // What no query has read runs from the last table to the first.
    changes.insert(contentsOf: tables.reversed(), at: changes.count - 1)
    if parent.columns.isEmpty { return parent }
    let read = [parent] + zip(parts, tables).filter { $0.0.table.id != body.changedTable?.id }.map(\.1)
    let types = parent.columns.map(\.type)
    let row: [Expression] = types.enumerated().map { .column($0, $1) }
    let branches = read.map { SelectPlan(row, over: .common($0)) }
    let union = SetOperationPlan(kind: .union, isAll: true, branches: branches, types: types)
    return CommonTable(
      name: parent.name, columns: parent.columns, rows: .query(SelectPlan(row, over: .setOperation(union))),
      isMaterialized: false)
  }
}

extension SelectPlan {
  fileprivate var mayDifferBetweenRuns: Bool {
    isVolatile || callsVolatile || innermostLocking != nil || containsQuery { $0.limit != nil || $0.offset != nil }
  }
}

extension BoundSubquery {
  /// Its query as one that runs once for all parts; nil where each part may run its own.
  fileprivate var shared: SelectPlan? {
    !isCorrelated && !isCall && !isPruned && query.mayDifferBetweenRuns ? query.keptForStatement : nil
  }
}
