import Keys

/// A rule of row-level security: which rows of its table some roles see and write.
package struct Policy: Sendable {
  /// With the letters of `pg_policy.polcmd`.
  package enum Command: String, Sendable {
    case all = "*"
    case select = "r"
    case insert = "a"
    case update = "w"
    case delete = "d"
    /// No rule of security: see `Expiry`.
    case expiry = "x"
  }

  package var name: String
  package var command: Command
  /// A row has to pass one of the permissive policies, and all others.
  package var isPermissive: Bool
  package var roles: [RoleID]
  /// For stored rows. A condition is kept like a view: `SELECT FROM table WHERE condition`.
  package var using: ViewDefinition?
  /// For new rows, in the place of `using`.
  package var check: ViewDefinition?
  /// Set for the command `expiry`.
  package var expiry: Expiry?

  package init(name: String, command: Command, isPermissive: Bool, roles: [RoleID]) {
    self.name = name
    self.command = command
    self.isPermissive = isPermissive
    self.roles = roles
  }

  package var dependencies: [ViewDefinition.Dependency] { (using?.dependencies ?? []) + (check?.dependencies ?? []) }

  package func reads(_ relation: TableID, column: UInt16) -> Bool {
    dependencies.contains { $0.relation == relation && $0.columns.contains(column) }
  }

  package func shown(on table: TableDescriptor) -> String {
    expiry == nil ? "policy \(name) on table \(table.name)" : "\(Expiry.expressionOption) of table \(table.name)"
  }
}

extension Rights {
  /// Whether the policies of a table limit the role.
  package func isLimited(byPoliciesOf table: TableDescriptor) -> Bool {
    if let past { return past.isLimited(byPoliciesOf: table) }
    guard table.traits.hasRowSecurity, !isSuperuser, !attributes.bypassesRowSecurity else { return false }
    return table.traits.forcesRowSecurity || !owns(table)
  }

  package func policies(of table: TableDescriptor, for command: Policy.Command) -> [Policy] {
    if let past { return past.now.policies(of: table, for: command) }
    return table.traits.policies.filter { policy in
      (policy.command == .all || policy.command == command)
        && policy.roles.contains { $0 == .everyone || inherits(from: $0) }
    }
  }
}

extension CatalogSnapshot {
  /// The policies of all tables that pass a test, in the order of the tables' ids.
  package func policies(where isMeant: (Policy) -> Bool) -> [(table: TableDescriptor, policy: Policy)] {
    tables.objects(.hasPolicies).flatMap { table in
      table.traits.policies.filter(isMeant).map { (table, $0) }
    }
  }
}
