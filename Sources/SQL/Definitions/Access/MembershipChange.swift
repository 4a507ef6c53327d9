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

  /// The members as the statement leaves them.
  func members() async throws(SQLError) -> [TableDescriptor] {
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
    }
    return members
  }

  private func grantor(of group: TableDescriptor) throws(SQLError) -> RoleID {
    // PostgreSQL 15 ignores GRANTED BY in a REVOKE.
    guard let syntax = change.grantor, change.isGrant || tellsGrantorsApart else {
      guard tellsGrantorsApart else { return rights.role }
      let admin = rights.inherited.first { id in
        catalog.roleObject(id)?.role?.memberships.contains { $0.role == group.id && $0.isAdmin } == true
      }
      return rights.isSuperuser ? .superuser : admin ?? rights.role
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
    guard var role = member.role else { return }
    // A grant of dialect 15 leaves the membership alone that only lets a creator administer its role.
    let known = role.memberships.first {
      $0.role == group.id && ($0.grantor == grantor || !tellsGrantorsApart && $0.maySet)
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
    try store(role, in: &member)
  }

  /// Where a grantor has made no grant, a role that manages all roles revokes those of the others, so that no access stays unnoticed.
  private func revoke(_ group: TableDescriptor, from member: inout TableDescriptor, grantedBy grantor: RoleID)
    async throws(SQLError)
  {
    guard var role = member.role else { return }
    let all = role.memberships.indices.filter { role.memberships[$0].role == group.id }
    let own = all.filter { role.memberships[$0].grantor == grantor }
    let managesAll = rights.isSuperuser || rights.managesRoles && !rights.attributes.managesOnlyOwnRoles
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
    try store(role, in: &member)
  }

  private func apply(to membership: inout Membership, of member: RoleDescriptor) {
    membership.isAdmin = change.isAdmin ?? membership.isAdmin
    membership.maySet = change.maySet ?? membership.maySet
    guard let inherits = change.inherits, inherits != membership.inherits ?? member.inherits else { return }
    membership.inherits = inherits
  }

  private func store(_ role: RoleDescriptor, in member: inout TableDescriptor) throws(SQLError) {
    if role.memberships.contains(where: { $0.inherits != nil || !$0.maySet || $0.role == .maintain }) {
      try catalog.requireUpgrade(for: "such memberships", to: ClusterVersion.membershipOptions)
    }
    member.role = role
  }
}
