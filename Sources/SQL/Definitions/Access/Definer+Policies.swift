import Binder
import Executor
import Expressions
import Keys
import Schema
import SessionState
import Syntax
import Values

/// Statements about policies, and what becomes of policies when other objects change.
extension Definer {
  func change(_ syntax: PolicySyntax) async throws(SQLError) {
    // It waits for the table's writers, which were bound under the policies of before.
    let changes = try schemaChanges(syntax.command, isOneStep: false)
    guard let table = try target(syntax.table)?.value else {
      let missing = "relation \"\(syntax.table.name)\" does not exist"
      if case .drop(ifExists: true) = syntax.change { return try await skip(missing) }
      throw SQLError(.undefinedTable, missing)
    }
    guard table.syntaxType == .table else {
      throw SQLError(.wrongObjectType, "\"\(table.name)\" is not a table")
    }
    let shown = "policy \"\(syntax.name)\" for table \"\(table.name)\""
    var policy: Policy
    if case .create(let command, let isPermissive) = syntax.change {
      policy = Policy(name: syntax.name, command: command, isPermissive: isPermissive, roles: [.everyone])
    } else if let known = table.traits.policies.first(where: { $0.name == syntax.name }) {
      policy = known
    } else {
      if case .drop(ifExists: true) = syntax.change { return try await skip("\(shown) does not exist") }
      throw SQLError(.undefinedObject, "\(shown) does not exist")
    }
    do throws(SQLError) { try apply(syntax, to: &policy) } catch { throw error.located(in: sourceText) }

    try await holdRows(of: table, changes)
    try await changes.redefine(table.id) { table throws(SQLError) in
      let part = ObjectPart.policy(syntax.name)
      switch syntax.change {
      case .create: try table.add(policy)
      case .comment(let text): table.comments[part] = text
      case .drop: table.removePolicy(syntax.name)
      case .alter, .rename:
        let (id, comment) = (table.partIDs[part], table.comments[part])
        table.removePolicy(syntax.name)
        try table.add(policy)
        (table.partIDs[.policy(policy.name)], table.comments[.policy(policy.name)]) = (id, comment)
      }
    }
  }

  private func apply(_ syntax: PolicySyntax, to policy: inout Policy) throws(SQLError) {
    if syntax.check != nil, policy.command == .select || policy.command == .delete {
      throw SQLError(.syntaxError, "WITH CHECK cannot be applied to SELECT or DELETE")
    }
    if syntax.using != nil, policy.command == .insert {
      throw SQLError(.syntaxError, "only WITH CHECK expression allowed for INSERT")
    }
    if case .rename(let name) = syntax.change { policy.name = name }
    if !syntax.roles.isEmpty {
      let roles = try syntax.roles.map { named throws(SQLError) -> RoleID in
        if case .everyone = named { .everyone } else { try role(named).id }
      }
      policy.roles = roles.contains(.everyone) ? [.everyone] : roles
    }
    if let using = syntax.using {
      policy.using = try StoredPolicy.condition(using, on: syntax.table, in: bindingContext())
    }
    if let check = syntax.check {
      policy.check = try StoredPolicy.condition(check, on: syntax.table, in: bindingContext())
    }
  }

  /// `DROP OWNED` takes roles out of policies, and drops those that are left without any.
  func removeFromPolicies(_ roles: Set<RoleID>, _ changes: SchemaChanges) async throws(SQLError) {
    for (table, policy) in catalog.policies(where: { !roles.isDisjoint(with: $0.roles) }) {
      try await changes.redefine(table.id) { table in
        guard let place = table.traits.policies.firstIndex(where: { $0.name == policy.name }) else { return }
        table.traits.policies[place].roles.removeAll(where: roles.contains)
        if table.traits.policies[place].roles.isEmpty { table.removePolicy(policy.name) }
      }
    }
  }

  /// Has the policies that name a relation find its column under a new name.
  func renameInPolicies(
    of relation: TableID, _ changes: SchemaChanges, _ rename: (ViewDefinition.Dependency) -> ViewDefinition.Dependency
  ) async throws(SQLError) {
    let catalog = changes.catalog
    func isMeant(_ dependency: ViewDefinition.Dependency) -> Bool {
      dependency.relation == relation || catalog.tables[dependency.relation]?.partition?.table == relation
    }
    func renamed(_ stored: ViewDefinition) -> ViewDefinition {
      ViewDefinition(
        sql: stored.sql, dependencies: stored.dependencies.map { isMeant($0) ? rename($0) : $0 })
    }
    let readers = catalog.policies { $0.dependencies.contains(where: isMeant) }
    for id in Set(readers.map(\.table.id)).sorted() {
      try await changes.redefine(id) { table in
        for (place, policy) in table.traits.policies.enumerated() {
          table.traits.policies[place].using = policy.using.map(renamed)
          table.traits.policies[place].check = policy.check.map(renamed)
        }
      }
    }
  }
}

extension TableDescriptor {
  fileprivate mutating func add(_ policy: Policy) throws(SQLError) {
    guard !traits.policies.contains(where: { $0.name == policy.name }) else {
      throw SQLError(.duplicateObject, "policy \"\(policy.name)\" for table \"\(name)\" already exists")
    }
    traits.policies.append(policy)
    traits.policies.sort { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }
  }

  mutating func removePolicy(_ name: String) {
    traits.policies.removeAll { $0.name == name }
    (partIDs[.policy(name)], comments[.policy(name)]) = (nil, nil)
  }
}
