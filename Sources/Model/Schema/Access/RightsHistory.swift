import Keys

/// What relations and roles have allowed before their last changes. A read of the past needs a right both then and now.
///
/// Each replica of the catalog keeps it in memory. Where it does not reach back far enough, only an object's owner has a right.
package struct RightsHistory: Sendable {
  /// What one version of an object allows.
  private struct Allowance: Equatable, Sendable {
    var grants: [Grant] = []
    var columns: [UInt16: [Grant]] = [:]
    var roles: Set<RoleID> = []
    var inheritedRoles: Set<RoleID> = []
    var isSuperuser = false
    var inherits = false
    var bypassesRowSecurity = false

    init() {}

    init(_ object: TableDescriptor) {
      guard let role = object.role else {
        (grants, columns) = (object.grants, object.access.columns)
        return
      }
      roles = Set(role.roles(by: .membership))
      inheritedRoles = Set(role.roles(by: .privileges))
      (isSuperuser, inherits, bypassesRowSecurity) = (role.isSuperuser, role.inherits, role.bypassesRowSecurity)
    }
  }

  /// The oldest first. Nil stands for a time at which the object did not exist, or of which nothing is known.
  private var earlier = ShardedMap<TableID, [(until: HybridTime, allowance: Allowance?)]>.byID
  package private(set) var lastChange = HybridTime.zero
  private static let versionsMax = 16

  package init() {}

  /// - Parameter old: nil for a new object, and for one whose past is not known.
  package mutating func note(_ id: TableID, from old: TableDescriptor?, to new: TableDescriptor?, at time: HybridTime) {
    guard let new, new.guardsRows else { return earlier[id] = nil }
    let before = old.flatMap { $0.guardsRows ? Allowance($0) : nil }
    if before == Allowance(new) { return }
    var versions = (earlier[id] ?? []) + [(time, before)]
    if versions.count > Self.versionsMax {
      versions.removeFirst()
      versions[0].allowance = nil
    }
    earlier[id] = versions
    lastChange = max(lastChange, time)
  }

  package func hasChanged(_ id: TableID, since time: HybridTime) -> Bool { earlier[id]?.last?.until ?? .zero > time }

  /// The objects with only those of their grants and memberships that they also had at a time.
  package func limiting(_ objects: ObjectTable, to time: HybridTime) -> ObjectTable {
    var limited = objects
    for (id, versions) in earlier {
      guard let version = versions.first(where: { $0.until > time }), var object = objects[id] else { continue }
      var then = version.allowance ?? Allowance()
      if var role = object.role {
        role.memberships.removeAll { !then.roles.contains($0.role) }
        for (place, membership) in role.memberships.enumerated() where !then.inheritedRoles.contains(membership.role) {
          role.memberships[place].inherits = false
        }
        role.isSuperuser = role.isSuperuser && then.isSuperuser
        role.inherits = role.inherits && then.inherits
        role.bypassesRowSecurity = role.bypassesRowSecurity && then.bypassesRowSecurity
        object.role = role
      } else {
        var access = object.access
        if version.allowance == nil { then.grants = object.grants.filter { $0.grantee == access.owner } }
        access.grants = object.grants.limited(to: then.grants)
        for (column, grants) in access.columns {
          access.columns[column] = grants.limited(to: then.grants + (then.columns[column] ?? []))
        }
        object.access = access
      }
      limited[id] = object
    }
    return limited
  }
}

extension TableDescriptor {
  /// Whether its grants or memberships decide who reads rows.
  fileprivate var guardsRows: Bool {
    role != nil || isStored && !isIndex || partition != nil || view != nil || function?.isSecurityDefiner == true
  }
}

extension [Grant] {
  fileprivate func limited(to others: [Grant]) -> [Grant] {
    compactMap { given in
      var grant = given
      let held = others.filter { $0.grantee == given.grantee || $0.grantee == .everyone }
      grant.privileges.formIntersection(held.reduce(into: Privileges()) { $0.formUnion($1.privileges) })
      grant.options.formIntersection(grant.privileges)
      return grant.privileges.isEmpty ? nil : grant
    }
  }
}

extension CatalogSnapshot {
  /// The same catalog for a reader of the past.
  package func limitingRights(to time: HybridTime, by history: RightsHistory) -> CatalogSnapshot {
    guard time < history.lastChange else { return self }
    return CatalogSnapshot(
      version: version, tables: history.limiting(tables, to: time), tablets: tablets, nodes: nodes,
      tablespaces: tablespaces, pending: pending, retired: retired, drawn: drawn, statistics: statistics,
      clusterVersion: clusterVersion, revisions: revisions, incomplete: incomplete)
  }
}
