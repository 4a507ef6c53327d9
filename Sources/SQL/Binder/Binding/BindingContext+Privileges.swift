import Expressions
import Keys
import Plan
import Schema
import SessionState
import Synchronization
import Syntax
import Values

/// The roles that count where a statement is being bound, and the first privilege that one of them lacks.
///
/// A plan holds for one version of the catalog and one role, and so does this verdict: checking costs an execution nothing.
package struct BindingRoles: Sendable {
  /// `current_user`.
  package var current = RoleID.superuser
  package var session = RoleID.superuser
  /// The owner of the view whose query is being bound: it needs the privileges on the query's relations.
  var viewOwner: RoleID?
  /// Set in the body of a function that has its own role, or its own search path.
  var (isOfDefiner, hasOwnPath) = (false, false)
  /// Set in a statement that Apus has written (`StatementAuthor.apus`).
  package var codeRoles: CodeRoles?
  /// Whether the next entry of FROM is the table that the statement changes.
  var isTargetNext = false
  /// That table, or the partition that the statement names in its place.
  var target: TableID?
  /// The `UPDATE` or `DELETE` that is being bound, as `TargetReads` knows it.
  var change: Int?
  /// Those that are known to read no column of their tables.
  var blindChanges: Set<Int> = []
  var targetReads = TargetReads()
  /// By their OIDs: the views that the statement writes to and must not read, as their owners lack a privilege for that.
  var unreadableViews: [UInt32: SQLError] = [:]
  /// `row_security`, and `restrict_nonsystem_relation_kind`.
  package var (appliesRowSecurity, forbidsViews) = (true, false)
  /// The tables whose policies are being bound, in the present statement or function.
  var enteredPolicies: [TableID] = []
  var isInPolicy = false
  /// Set in the query that tests given rows, but not in its policies: no user has chosen a cast or an operator for it.
  var isInRowTest = false
  /// In a read of the past, the time that the policy being bound speaks of. Nil outside of such a policy.
  var policyTime: PolicyTime?
  /// Whether the stored condition judges a row that is written, and so chooses none.
  var isInRowCheck = false
  fileprivate var verdict = Verdict()

  /// Later refusals do not reach the copies that were made before.
  mutating func separateVerdict() { verdict = Verdict() }

  func forgetRefusal() { verdict.refusal.withLock { $0 = nil } }

  fileprivate final class Verdict: Sendable {
    let refusal = Mutex<SQLError?>(nil)
  }
}

extension BindingContext {
  package var rights: Rights { facts.rights(of: roles.current, in: catalog) }
  /// For relations.
  var readerRights: Rights { facts.rights(of: roles.viewOwner ?? roles.current, in: catalog) }
  private var checksRelations: Bool { (roles.viewOwner ?? roles.current) != .superuser }

  /// Why nothing that was bound in this context may run; nil if it may.
  package var refusal: SQLError? { roles.verdict.refusal.withLock { $0 } }

  package func requirePrivileges() throws(SQLError) { if let refusal { throw refusal } }

  func refuse(_ error: SQLError) { roles.verdict.refusal.withLock { $0 = $0 ?? error } }

  /// A name with a schema needs `USAGE` on it. The search path has only schemas with that privilege.
  package func requireUsage(ofSchema name: String?, at location: Int? = nil) throws(SQLError) {
    guard roles.current != .superuser, let name, rights.usable([name], in: catalog).isEmpty else { return }
    throw SQLError(.insufficientPrivilege, "permission denied for schema \(name)", at: location)
  }

  // MARK: Reading

  /// An entry of FROM needs `SELECT` on some column, and each column that is read needs it, too.
  func authorized(reading scope: Scope, of object: TableDescriptor) -> Scope {
    guard checksRelations, catalog.tables[object.id] != nil || object.isStored else { return scope }
    let rights = readerRights
    if !rights.has(.select, onAnyColumnOf: object) { refuse(.permissionDenied(for: object)) }
    return marked(scope, of: object, rights)
  }

  /// The scope of the table that a statement changes. It needs `SELECT` only for the columns that the statement reads.
  func authorized(target given: Scope) -> Scope {
    var scope = given
    if let change = roles.change {
      // The binder itself reads the number of a row's partition.
      for place in scope.columns.indices where scope.columns[place].name != Partitioning.columnName {
        scope.columns[place].targetOf = change
      }
    }
    guard checksRelations, let object = roles.target.flatMap({ catalog.tables[$0] }) else { return scope }
    return marked(scope, of: object, readerRights)
  }

  private func marked(_ scope: Scope, of object: TableDescriptor, _ rights: Rights) -> Scope {
    if rights.has(.select, on: object) { return scope }
    var scope = scope
    let shape = catalog.shape(of: object)
    for position in scope.columns.indices {
      let name = scope.columns[position].name
      // The binder itself reads these, and they tell no more than the relation's name does.
      if scope.columns[position].isHidden, name == Partitioning.columnName || name == "tableoid" { continue }
      scope.columns[position].isForbidden = !rights.has(.select, on: object, column: shape.column(named: name)?.id)
    }
    return scope
  }

  func authorize(reading column: ScopeColumn) {
    roles.targetReads.note(read: column)
    if let refusal = roles.unreadableViews[column.tableOID] { refuse(refusal) }
    if column.needsSubquery {
      refuse(.unsupported("reading the column \"\(column.name)\" of a view that is written to, which has a subquery,"))
    }
    guard column.isForbidden else { return }
    let object = catalog.tables[TableID(column.tableOID)]
    let name = virtualTables.table(oid: column.tableOID).map { " " + $0.name } ?? ""
    refuse(
      object.map { .permissionDenied(for: $0) }
        ?? SQLError(.insufficientPrivilege, "permission denied for table\(name)"))
  }

  func authorized(reading scope: Scope, of view: VirtualTable) -> Scope {
    var (scope, rights) = (scope, readerRights)
    for (place, column) in view.columns.enumerated()
    where !rights.allowsReading(column: column.name, ofSystemRelation: view.name) {
      scope.columns[place].isForbidden = true
    }
    return scope
  }

  /// A system view as the role that reads it sees it.
  func authorized(_ view: VirtualTable) -> VirtualTable {
    if !readerRights.allowsReading(systemRelation: view.name, in: view.schema) {
      let kind = view.hiddenCount > 0 ? "table" : "view"
      refuse(SQLError(.insufficientPrivilege, "permission denied for \(kind) \(view.name)"))
    }
    guard roles.isOfDefiner else { return view }
    var own = view
    own.rows = { [role = roles.current] input in
      var input = input
      input.settings.function.role = role
      return await view.rows(input)
    }
    return own
  }

  /// `FOR UPDATE` and its kin need `UPDATE` on some column of each relation that they lock.
  /// - Parameter names: of `OF`; none for all.
  func authorize(locking items: [FromSyntax], of names: [String]) {
    for item in items {
      switch item {
      case .relation(let relation):
        guard names.isEmpty || names.contains(relation.alias ?? relation.name),
          relation.schema != nil || commonTables[relation.name] == nil, let object = object(relation)
        else { continue }
        authorize(locking: object, as: readerRights)
      case .join(let join): authorize(locking: [join.left, join.right], of: names)
      case .subquery(let query, let alias, _, _) where names.isEmpty || names.contains(alias ?? ""):
        authorize(locking: query.from, of: [])
      default: continue
      }
    }
  }

  private func authorize(locking object: TableDescriptor, as rights: Rights) {
    if !rights.has(.update, onAnyColumnOf: object) { refuse(.permissionDenied(for: object)) }
    guard case .view(let view) = object.kind else { return }
    for read in view.dependencies.compactMap({ catalog.tables[$0.relation] }) where read.accessClass == .table {
      authorize(
        locking: read, as: object.traits.isSecurityInvoker == true ? self.rights : rights.of(object.access.owner))
    }
  }

  // MARK: Writing

  /// Checks what an INSERT, UPDATE or DELETE writes, and notes its table for what it reads of that.
  mutating func authorize(change: StatementSyntax) {
    switch change {
    case .insert(let insert):
      guard let object = target(insert.relation) else { return }
      authorize(.insert, on: insert.columns.compactMap(\.name), of: object)
      if let set = insert.onConflict?.assignments { authorize(.update, on: set.compactMap(\.name), of: object) }
    case .update(let update):
      if let object = target(update.relation) {
        authorize(.update, on: update.assignments.compactMap(\.name), of: object)
      }
    case .delete(let delete):
      if let object = target(delete.relation), !readerRights.has(.delete, on: object) {
        refuse(.permissionDenied(for: object))
      }
    default: break
    }
  }

  /// For an INSERT without a list of columns, once its source is bound.
  func authorize(insertIntoFirst count: Int) {
    guard checksRelations, let object = roles.target.flatMap({ catalog.tables[$0] }), !object.isMaterializedView else {
      return
    }
    authorize(.insert, on: catalog.columns(of: object).visibleColumns.prefix(count).map(\.name), of: object)
  }

  /// Nil where nothing is to be checked. `REFRESH` alone writes to a materialized view, and has checked its owner.
  private mutating func target(_ relation: RelationSyntax) -> TableDescriptor? {
    guard checksRelations else { return nil }
    do throws(SQLError) { try requireUsage(ofSchema: relation.schema) } catch { refuse(error) }
    let object = object(relation)
    roles.target = object?.id
    return object?.isMaterializedView == true ? nil : object
  }

  /// - Parameter columns: none for any one of them.
  package func authorize(_ privilege: Privileges, on columns: [String], of object: TableDescriptor) {
    let (rights, shape) = (readerRights, catalog.shape(of: object))
    let isAllowed =
      columns.isEmpty
      ? rights.has(privilege, onAnyColumnOf: object)
      : columns.allSatisfy { rights.has(privilege, on: object, column: shape.column(named: $0)?.id) }
    if !isAllowed { refuse(.permissionDenied(for: object)) }
  }

  /// The default of a `serial` column calls `nextval`. An identity column needs no privilege on its sequence.
  /// - Parameter columns: those that take their defaults.
  package func authorize(defaultsOf columns: some Sequence<ColumnDescriptor>) {
    guard roles.current != .superuser else { return }
    for column in columns where column.insertedDefault?.isIdentity != true {
      for id in ColumnSource(defaultOf: column).sequences {
        guard let sequence = catalog.tables[id], !rights.has([.usage, .update], on: sequence) else { continue }
        refuse(.permissionDenied(for: sequence))
      }
    }
  }

  func authorize(defaultsOf source: BoundInsert.Source, in table: TableDescriptor) {
    guard roles.current != .superuser else { return }
    let rows: [[ColumnSource]] =
      switch source {
      case .values(let rows): rows
      case .query(_, let row): [row]
      }
    let numbered = table.columns.indices.filter { position in
      rows.contains { !$0[position].sequences.isEmpty }
    }
    authorize(defaultsOf: numbered.map { table.columns[$0] })
  }

  // MARK: Views and functions

  /// From here on it binds the query of a view. That of a partition, a sequence or a system view is the system's own.
  mutating func enter(view: TableDescriptor) {
    if case .view = view.kind {
      roles.viewOwner = view.traits.isSecurityInvoker == true ? nil : view.access.owner
      if roles.forbidsViews, catalog.tables[view.id] != nil {
        refuse(SQLError(.objectNotInPrerequisiteState, "access to non-system view \"\(view.name)\" is restricted"))
      }
    } else {
      (roles.current, roles.viewOwner, roles.isOfDefiner) = (
        .superuser, nil, roles.current != .superuser || roles.isOfDefiner
      )
    }
  }

  /// From here on it binds the body of a function.
  /// - Throws: 42501 for an expression that a descriptor is to keep: no later statement checks that.
  mutating func enter(function object: TableDescriptor) throws(SQLError) {
    if !rights.has(.execute, on: object) {
      if calledFunctions != nil { throw .permissionDenied(for: object) }
      refuse(.permissionDenied(for: object))
    }
    (roles.viewOwner, roles.enteredPolicies) = (nil, [])
    enter(FunctionContext(of: object))
  }

  package mutating func enter(_ function: FunctionContext) {
    if let role = function.role { (roles.current, roles.isOfDefiner) = (role, true) }
    if let changed = changedPath.take() { searchPath = changed }
    if function == FunctionContext() { return }
    searchPath = facts.searchPath(
      function.searchPath ?? searchPath.written, of: roles.current, temporarySchema: temporarySchema, in: catalog)
    if function.searchPath != nil { roles.hasOwnPath = true }
  }

  /// What differs from the session's here.
  var function: FunctionContext {
    FunctionContext(
      role: roles.isOfDefiner ? roles.current : nil,
      searchPath: roles.hasOwnPath ? (changedPath ?? searchPath).written : nil)
  }
}

extension ExpressionBinder {
  /// `current_user` or `session_user`. An expression that a descriptor keeps asks the session that computes it.
  func user(isOfSession: Bool) throws(SQLError) -> Expression {
    if context.calledFunctions != nil || followsSettings() && (isOfSession || !context.roles.isOfDefiner) {
      return try FunctionCatalog.resolveFunction(isOfSession ? "session_user" : "current_user", []).expression([])
    }
    let role = isOfSession ? context.roles.session : context.roles.current
    return .constant(.text(context.facts.shownName(of: role, in: context.catalog)), SQLType(.name))
  }
}
