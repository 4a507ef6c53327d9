import Keys
import Schema
import Syntax
import Values

/// `GRANT role TO member` and `REVOKE role FROM member`.
///
/// Dialect 15 gives a member each role once. In dialect 18 each grantor's grant is a membership of its own.
struct MembershipChange {
  private typealias Membership = RoleDescriptor.Membership

  private let change: MembershipSyntax
  private let definer: Definer

  init(_ change: MembershipSyntax, by definer: Definer) {
    self.change = change
    self.definer = definer
  }

  private var rights: Rights { definer.rights }
  private var catalog: CatalogSnapshot { definer.catalog }

  /// A role with the `CREATEROLE` of PostgreSQL 16 takes these rules into each database, as its own memberships need them.
  private var tellsGrantorsApart: Bool {
    definer.facts.dialect >= .postgres18 || !rights.isSuperuser && rights.attributes.managesOnlyOwnRoles
  }

  private var managesAll: Bool { rights.isSuperuser || rights.managesRoles && !rights.attributes.managesOnlyOwnRoles }

  /// The members as the statement leaves them.
  func members() async throws(SQLError) -> [TableDescriptor] {
    if change.isGrant { try definer.requireNoBearer(to: "grant a role") }
    var members: [TableDescriptor] = []
    for syntax in change.members {
      let member = try definer.role(syntax)
      if !members.contains(where: { $0.id == member.id }) { members.append(member) }
    }
    for syntax in change.roles {
      let group = try definer.role(syntax)
      if group.role?.isSuperuser == true { try rights.requireSuperuser(to: "alter superusers") }
      guard rights.manages(group.id) || rights.isAdmin(of: group.id) else {
        throw .denied("must have admin option on role \"\(group.name)\"")
      }
      let grantor = try grantor(of: group)
      for place in members.indices {
        if change.isGrant {
          try await grant(group, to: &members[place], by: grantor)
        } else {
          try await revoke(group, from: &members[place], grantedBy: grantor)
        }
      }
      if tellsGrantorsApart { try revokeDependents(of: group, among: &members) }
    }
    return members
  }

  /// The memberships that a role has granted rest on its `ADMIN OPTION`.
  /// - Parameter changed: gets the further roles that lose a membership.
  private func revokeDependents(of group: TableDescriptor, among changed: inout [TableDescriptor]) throws(SQLError) {
    func isDependent(_ membership: Membership) -> Bool {
      guard membership.role == group.id, membership.grantor != .superuser,
        catalog.isDirectAdmin(membership.grantor, of: group.id),
        let grantor = changed.first(where: { $0.id == membership.grantor })?.role
      else { return false }
      return !grantor.memberships.contains { $0.role == group.id && $0.isAdmin }
    }
    while true {
      let others = catalog.roleObjects.filter { object in !changed.contains { $0.id == object.id } }
      guard var member = (changed + others).first(where: { $0.role?.memberships.contains(where: isDependent) == true })
      else { return }
      guard change.cascade else {
        throw SQLError("2BP01", "dependent privileges exist", hint: "Use CASCADE to revoke them too.")
      }
      member.role?.memberships.removeAll(where: isDependent)
      changed.removeAll { $0.id == member.id }
      changed.append(member)
    }
  }

  /// Whether a grantor would keep its `ADMIN OPTION` without those of some roles.
  private func isAdmin(_ grantor: RoleID, of group: RoleID, without others: [RoleID]) -> Bool {
    if others.contains(grantor) { return false }
    let own = catalog.roleObject(grantor)?.role?.memberships.filter { $0.role == group && $0.isAdmin } ?? []
    return own.isEmpty || own.contains { isAdmin($0.grantor, of: group, without: others + [grantor]) }
  }

  private func grantor(of group: TableDescriptor) throws(SQLError) -> RoleID {
    // PostgreSQL 15 ignores GRANTED BY in a REVOKE.
    guard let syntax = change.grantor, change.isGrant || tellsGrantorsApart else {
      guard tellsGrantorsApart else { return rights.role }
      if rights.isSuperuser { return .superuser }
      if let admin = rights.inherited.first(where: { catalog.isDirectAdmin($0, of: group.id) }) { return admin }
      guard managesAll else { throw .denied("permission denied to grant role \"\(group.name)\"") }
      return .superuser
    }
    let named = try definer.role(syntax).id
    if named != rights.role, !tellsGrantorsApart || !rights.hasPrivileges(of: named) {
      try rights.requireSuperuser(to: "set grantor")
    }
    return named
  }

  private func grant(_ group: TableDescriptor, to member: inout TableDescriptor, by grantor: RoleID)
    async throws(SQLError)
  {
    if group.id == .databaseOwner { throw SQLError("0LP01", "role \"\(group.name)\" cannot have explicit members") }
    if member.id == .databaseOwner { throw SQLError("0LP01", "role \"\(member.name)\" cannot be a member of any role") }
    if catalog.roles(of: group.id, by: .membership).contains(member.id) {
      throw SQLError("0LP01", "role \"\(group.name)\" is a member of role \"\(member.name)\"")
    }
    if tellsGrantorsApart, change.isAdmin == true, !isAdmin(grantor, of: group.id, without: [member.id]) {
      throw SQLError("0LP01", "ADMIN option cannot be granted back to your own grantor")
    }
    guard var role = member.role else { return }
    // A grant of dialect 15 leaves the membership alone that only lets a creator administer its role.
    let known = role.memberships.first {
      $0.role == group.id
        && ($0.grantor == grantor || (tellsGrantorsApart ? catalog.laterGrantor(of: $0) == grantor : $0.maySet))
    }
    var membership = known ?? Membership(role: group.id, grantor: grantor, isAdmin: false)
    apply(to: &membership, of: role)
    if !tellsGrantorsApart, !change.namesOption, !membership.maySet {
      membership.inherits = nil
      membership.maySet = true
    }
    if membership == known {
      let text = "role \"\(member.name)\" is already a member of role \"\(group.name)\""
      return try await definer.notice(SQLError("00000", text), .notice)
    }
    membership.grantor = grantor
    role.memberships.removeAll {
      $0 == known || $0.role == group.id && $0.grantor == grantor || catalog.roleObject($0.role) == nil
    }
    role.memberships.append(membership)
    member.role = role
  }

  /// Where a grantor has made no grant, a role that manages all roles revokes those of the others, so that no access stays unnoticed.
  private func revoke(_ group: TableDescriptor, from member: inout TableDescriptor, grantedBy grantor: RoleID)
    async throws(SQLError)
  {
    guard var role = member.role else { return }
    let all = role.memberships.indices.filter { role.memberships[$0].role == group.id }
    let own = all.filter { catalog.laterGrantor(of: role.memberships[$0]) == grantor }
    let places = !tellsGrantorsApart || own.isEmpty && managesAll && change.grantor == nil ? all : own
    if places.isEmpty {
      let origin = tellsGrantorsApart ? " by a grant of \"\(catalog.roleObject(grantor)?.name ?? "")\"" : ""
      let text = "role \"\(member.name)\" is not a member of role \"\(group.name)\"\(origin)"
      return try await definer.notice(SQLError("01000", text), .warning)
    }
    for place in places.reversed() {
      var membership = role.memberships.remove(at: place)
      guard change.namesOption else { continue }
      apply(to: &membership, of: role)
      role.memberships.insert(membership, at: place)
    }
    member.role = role
  }

  private func apply(to membership: inout Membership, of member: RoleDescriptor) {
    membership.isAdmin = change.isAdmin ?? membership.isAdmin
    membership.maySet = change.maySet ?? membership.maySet
    guard let inherits = change.inherits, inherits != membership.inherits ?? member.inherits else { return }
    membership.inherits = inherits
  }

}
