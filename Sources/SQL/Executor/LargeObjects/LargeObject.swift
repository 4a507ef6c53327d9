import Keys
import Schema
import Values

/// A row of the table `LargeObjectTable.objects`.
package struct LargeObject: Sendable {
  package let id: UInt32
  package var size: Int64 = 0
  package var access: ObjectAccess

  /// PostgreSQL's limit, almost 4 TiB.
  package static let sizeMax = Int64(Int32.max) * 2048

  package init(id: UInt32, owner: RoleID) {
    self.id = id
    access = ObjectAccess(owner: owner)
  }

  package var grants: [Grant] { access.grants ?? AccessClass.largeObject.standardGrants(owner: access.owner) }

  /// As messages name it.
  package var shown: String { "large object \(id)" }

  /// - Throws: 42501 unless the role has all of the privileges.
  package func require(_ wanted: Privileges, of rights: Rights) throws(SQLError) {
    guard !rights.isSuperuser, !rights.privileges(in: grants).isSuperset(of: wanted) else { return }
    throw SQLError(.insufficientPrivilege, "permission denied for \(shown)")
  }

  package func requireOwnership(of rights: Rights) throws(SQLError) {
    guard rights.hasPrivileges(of: access.owner) else {
      throw SQLError(.insufficientPrivilege, "must be owner of \(shown)")
    }
  }

  // MARK: As a row

  private static let letters: [(privilege: Privileges, letter: String)] = [(.select, "r"), (.update, "w")]

  /// Its grants are three arrays of one length. The third has the letters of an `aclitem`.
  var row: Row {
    let front: Row = [.oid(id), .int8(size), .oid(access.owner.rawValue)]
    guard let grants = access.grants else { return front + [.null, .null, .null] }
    let privileges = grants.map { grant -> Datum in
      let held = Self.letters.filter { grant.privileges.contains($0.privilege) }
      return .text(held.map { $0.letter + (grant.options.contains($0.privilege) ? "*" : "") }.joined())
    }
    let grantees = ArrayValue(grants.map { .oid($0.grantee.rawValue) }, of: .regrole)
    let grantors = ArrayValue(grants.map { .oid($0.grantor.rawValue) }, of: .regrole)
    return front + [.array(grantees), .array(grantors), .array(ArrayValue(privileges, of: .text))]
  }

  package init(_ row: Row) throws(SQLError) {
    guard row.count == 6, case .oid(let id) = row[0], case .int8(let size) = row[1], case .oid(let owner) = row[2],
      (0...Self.sizeMax).contains(size)
    else { throw LargeObjectTable.objects.damage }
    self.init(id: id, owner: RoleID(owner))
    self.size = size
    guard case .array(let grantees) = row[3], case .array(let grantors) = row[4], case .array(let privileges) = row[5]
    else { return }
    var grants: [Grant] = []
    for (roles, given) in zip(zip(grantees.elements, grantors.elements), privileges.elements) {
      guard case .oid(let grantee) = roles.0, case .oid(let grantor) = roles.1, case .text(let text) = given else {
        throw LargeObjectTable.objects.damage
      }
      var grant = Grant([], to: RoleID(grantee), by: RoleID(grantor))
      for (privilege, letter) in Self.letters {
        if text.utf8.firstRange(of: letter.utf8) != nil { grant.privileges.formUnion(privilege) }
        if text.utf8.firstRange(of: (letter + "*").utf8) != nil { grant.options.formUnion(privilege) }
      }
      grants.append(grant)
    }
    access.grants = grants
  }
}
