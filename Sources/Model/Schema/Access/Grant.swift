import Keys
import Values

/// The privileges that one role has given to another: an `aclitem`.
package struct Grant: Hashable, Sendable {
  package var grantee: RoleID
  package var grantor: RoleID
  package var privileges: Privileges
  /// Those that the grantee may pass on.
  package var options: Privileges

  package init(_ privileges: Privileges, options: Privileges = [], to grantee: RoleID, by grantor: RoleID) {
    self.grantee = grantee
    self.grantor = grantor
    self.privileges = privileges
    self.options = options
  }
}

extension [Grant] {
  package mutating func add(_ grant: Grant) {
    guard let place = place(of: grant) else {
      if !grant.privileges.isEmpty { append(grant) }
      return
    }
    self[place].privileges.formUnion(grant.privileges)
    self[place].options.formUnion(grant.options)
  }

  /// Takes privileges and grant options away. What the grantee has passed on goes with its last option.
  /// - Parameter optionsLeft: the grant options that a role has in a list, through any grantor.
  /// - Throws: 2BP01 where privileges were passed on, without `cascade`.
  package mutating func remove(
    _ grant: Grant, cascade: Bool, optionsLeft: (RoleID, [Grant]) -> Privileges
  ) throws(SQLError) {
    guard let place = place(of: grant) else { return }
    let before = self[place].options
    self[place].privileges.subtract(grant.privileges)
    self[place].options.subtract(grant.privileges.union(grant.options))
    let removed = before.subtracting(self[place].options)
    if self[place].privileges.isEmpty { remove(at: place) }
    let lost = removed.subtracting(optionsLeft(grant.grantee, self))
    while let passed = first(where: { $0.grantor == grant.grantee && !$0.privileges.isDisjoint(with: lost) }) {
      guard cascade else {
        throw SQLError("2BP01", "dependent privileges exist", hint: "Use CASCADE to revoke them too.")
      }
      try remove(Grant(lost, to: passed.grantee, by: passed.grantor), cascade: true, optionsLeft: optionsLeft)
    }
  }

  package func replacing(role old: RoleID, by new: RoleID) -> [Grant] {
    reduce(into: []) { grants, grant in
      var grant = grant
      if grant.grantee == old { grant.grantee = new }
      if grant.grantor == old { grant.grantor = new }
      grants.add(grant)
    }
  }

  package func mention(_ role: RoleID) -> Bool { contains { $0.grantee == role || $0.grantor == role } }

  private func place(of grant: Grant) -> Int? {
    firstIndex { $0.grantee == grant.grantee && $0.grantor == grant.grantor }
  }
}

/// The owner of an object, and the privileges on it.
package struct ObjectAccess: Hashable, Sendable {
  package var owner: RoleID
  /// Nil stands for the standard grants of the object's class.
  package var grants: [Grant]?
  /// By `ColumnDescriptor.id`.
  package var columns: [UInt16: [Grant]] = [:]

  package init(owner: RoleID, grants: [Grant]? = nil) {
    self.owner = owner
    self.grants = grants
  }

  package static let standard = ObjectAccess(owner: .superuser)

  /// The database's owner creates objects in the schema `public`; all roles look into it.
  package static let publicSchema = ObjectAccess(
    owner: .databaseOwner,
    grants: [
      Grant([.usage, .create], to: .databaseOwner, by: .databaseOwner),
      Grant(.usage, to: .everyone, by: .databaseOwner),
    ])

  /// The new owner takes the old one's place in all grants.
  package mutating func changeOwner(to new: RoleID) {
    grants = grants?.replacing(role: owner, by: new)
    columns = columns.mapValues { [owner] in $0.replacing(role: owner, by: new) }
    owner = new
  }
}

extension TableDescriptor {
  /// An index has none of its own: see `CatalogSnapshot.owningRole(of:)`.
  package var access: ObjectAccess {
    get {
      storedAccess ?? (isSchema && (name == "public" || name.hasSuffix("\u{1f}public")) ? .publicSchema : .standard)
    }
    set { storedAccess = newValue == .standard && !isSchema ? nil : newValue }
  }

  package var accessClass: AccessClass {
    switch kind {
    case .table, .view, .materializedView, .partition: .table
    case .sequence: .sequence
    case .schema: .schema
    case .enumeration, .domain, .composite, .range, .collation, .installedExtension, .auxiliary: .type
    case .function: .function
    case .shared(.tablespace): .tablespace
    case .shared: .database
    }
  }

  package var grants: [Grant] {
    let access = access
    return access.grants ?? accessClass.standardGrants(owner: access.owner)
  }

  /// What PostgreSQL's messages call its kind.
  package var kindName: String {
    switch kind {
    case .table: isIndex ? "index" : "table"
    case .partition: "table"
    case .view: "view"
    case .materializedView: "materialized view"
    case .sequence: "sequence"
    case .schema: "schema"
    case .enumeration, .domain, .composite, .range: "type"
    case .auxiliary(let own): own.kind.rawValue
    case .collation: "collation"
    case .installedExtension: "extension"
    case .function(let function): function.traits.isProcedure ? "procedure" : "function"
    case .shared(.role): "role"
    case .shared(.database): "database"
    case .shared(.tablespace): "tablespace"
    }
  }
}
