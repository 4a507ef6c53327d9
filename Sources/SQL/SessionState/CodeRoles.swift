import Keys
import Schema
import Syntax
import Values

/// Chooses the role of users' code that runs without a client. The code gets no right that one of its authors lacks.
///
/// A role is weaker than another one if the other can `SET ROLE` to it, and not the reverse. `PUBLIC` is weaker than all.
package final class CodeRoles: Sendable {
  /// Of the running statement's role.
  private let rights: Rights
  /// Whether that role has written the statement, and so has called the code that it reaches.
  private let isCalled: Bool
  private let database: TableDescriptor

  package init(_ role: RoleID, isCalled: Bool, _ facts: SessionFacts, in catalog: CatalogSnapshot) {
    rights = facts.rights(of: role, in: catalog)
    self.isCalled = isCalled
    database = facts.databaseObject(in: catalog)
  }

  /// - Parameters:
  ///   - authors: the roles that may have written a part of the code.
  ///   - caller: the role that PostgreSQL would run it as, where that is not the statement's.
  package func role(forCodeOf authors: [RoleID], caller: RoleID?) -> RoleID {
    let lowest = authors.reduce(caller ?? rights.role) { weaker(of: $0, and: $1) }
    if isCalled { return lowest }
    return ([lowest] + authors).first { role in authors.allSatisfy { canBecome($0, role) } } ?? .everyone
  }

  /// The first role, unless the second is weaker.
  package func weaker(of role: RoleID?, and other: RoleID) -> RoleID {
    let role = role ?? rights.role
    return canBecome(role, other) && !canBecome(other, role) ? other : role
  }

  /// Whether a role is weaker than the statement's.
  package func lowers(to role: RoleID) -> Bool { weaker(of: nil, and: role) != rights.role }

  /// Keeps code that runs as another role than its statement apart from the session, in both directions.
  package func context(as role: RoleID) -> FunctionContext {
    if role == rights.role { return FunctionContext() }
    let isWeaker = canBecome(rights.role, role)
    var context = FunctionContext(role: role)
    context.isRestricted = isWeaker || !isCalled
    // With the session's path, the statement's role could put its objects in the place of those that the code names.
    if !isWeaker, !isCalled { context.searchPath = searchPath(of: role) }
    return context
  }

  private func canBecome(_ role: RoleID, _ other: RoleID) -> Bool {
    other == .everyone || rights.of(role).maySet(role: other)
  }

  /// The path with which the role's own sessions begin. Temporary objects come last.
  private func searchPath(of role: RoleID) -> [String] {
    let ofDatabase = database.database?.settings ?? []
    let stored =
      ofDatabase.filter { $0.role == .everyone } + rights.of(role).attributes.settings
      + ofDatabase.filter { $0.role == role }
    let text = stored.last { $0.name.lowercased() == Settings.pathKey }?.value
    let path = text.flatMap { SQLText.names(in: $0, separator: ",") } ?? ["$user", "public"]
    return path.filter { $0 != TemporarySchema.alias } + [TemporarySchema.alias]
  }
}

extension TriggerDescriptor {
  /// The catalog does not record who has created a trigger. So its authors are the owners of its table and of its functions. Where its
  /// creator has written code or data of its own, they are also the roles that may create triggers on the table.
  /// - Parameter isOfCondition: whether `WHEN` is to run, and not the function.
  package func authors(on table: TableDescriptor, isOfCondition: Bool, in catalog: CatalogSnapshot) -> [RoleID] {
    let holder = catalog.tables[owner?.partition ?? table.id] ?? table
    let called = isOfCondition ? functions : [function]
    let owners = [holder.access.owner] + called.compactMap { catalog.tables[$0]?.access.owner }
    guard isOfCondition || builtIn == nil && !arguments.isEmpty else { return owners }
    return owners + holder.grants.filter { $0.privileges.contains(.trigger) }.map(\.grantee)
  }
}
