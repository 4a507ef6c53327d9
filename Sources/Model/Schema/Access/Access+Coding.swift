import Coding
import Keys
import Values

// Owners, grants and shared objects, with the conventions of descriptors. They came with directory format 10.

extension ByteWriter {
  package mutating func write(_ access: ObjectAccess) {
    writeID(access.owner)
    writeOptional(access.grants) { $0.write($1) }
    writeArray(access.columns.sorted { $0.key < $1.key }) { writer, column in
      writer.writeVarint(UInt64(column.key))
      writer.write(column.value)
    }
  }

  mutating func write(_ shared: SharedObject) {
    switch shared {
    case .role(let role):
      write(UInt8(1))
      write(role.isSuperuser)
      write(role.inherits)
      write(UInt8(role.createsRoles ? role.managesOnlyOwnRoles ? 2 : 1 : 0))
      for flag in [role.createsDatabases, role.canLogin, role.replicates, role.bypassesRowSecurity] { write(flag) }
      writeSigned(Int64(role.connectionLimit))
      writeOptional(role.passwordVerifier) { $0.write($1) }
      writeOptional(role.validUntilMicroseconds) { $0.writeSigned($1) }
      writeArray(role.memberships) { writer, membership in
        writer.writeID(membership.role)
        writer.writeID(membership.grantor)
        writer.write(membership.storedOptions)
      }
      write(role.settings)
    case .database(let database):
      if database.hasLocaleOrFlags {
        write(UInt8(201))
        for name in [database.locale.collate, database.locale.characters] { write(name) }
        writeOptional(database.locale.language) { $0.write($1) }
        for flag in [database.locale.isOfICU, database.isTemplate, database.allowsConnections] { write(flag) }
      }
      write(UInt8(database.origin == nil ? 2 : 200))
      if let origin = database.origin {
        write(origin.database)
        writeFixed(origin.time.rawValue)
      }
      writeSigned(Int64(database.connectionLimit))
      write(database.settings)
      writeArray(database.defaults) { writer, defaults in
        writer.writeID(defaults.creator)
        writer.writeOptional(defaults.schema) { $0.writeID($1) }
        writer.write(defaults.objects.rawValue)
        writer.write(defaults.grants)
      }
    case .tablespace(let id):
      write(UInt8(3))
      writeID(id)
    }
  }

  private mutating func writeID(_ id: TableID) { writeVarint(UInt64(id.rawValue)) }

  private mutating func write(_ grants: [Grant]) {
    writeArray(grants) { writer, grant in
      writer.writeVarint(UInt64(grant.privileges.rawValue))
      writer.writeVarint(UInt64(grant.options.rawValue))
      writer.writeID(grant.grantee)
      writer.writeID(grant.grantor)
    }
  }

  private mutating func write(_ settings: [StoredSetting]) {
    writeArray(settings) { writer, setting in
      writer.writeID(setting.role)
      writer.write(setting.name)
      writer.write(setting.value)
    }
  }
}

extension ByteReader {
  package mutating func readObjectAccess() throws(CodingError) -> ObjectAccess {
    var access = ObjectAccess(
      owner: try readTableID(), grants: try readOptional { reader throws(CodingError) in try reader.readGrants() })
    let columns = try readArray { reader throws(CodingError) -> (UInt16, [Grant]) in
      (try reader.readNarrow(), try reader.readGrants())
    }
    for (id, grants) in columns { access.columns[id] = grants }
    return access
  }

  mutating func readSharedObject() throws(CodingError) -> SharedObject {
    switch try readByte() {
    case 1:
      var role = RoleDescriptor()
      role.isSuperuser = try readBool()
      role.inherits = try readBool()
      let reach = try readByte()
      guard reach <= 2 else { throw .malformed(what: "CREATEROLE") }
      role.createsRoles = reach > 0
      role.managesOnlyOwnRoles = reach == 2
      (role.createsDatabases, role.canLogin, role.replicates) = (try readBool(), try readBool(), try readBool())
      role.bypassesRowSecurity = try readBool()
      role.connectionLimit = try readLimit()
      role.passwordVerifier = try readOptional { reader throws(CodingError) in try reader.readString() }
      role.validUntilMicroseconds = try readOptional { reader throws(CodingError) in try reader.readSigned() }
      role.memberships = try readArray { reader throws(CodingError) in
        try RoleDescriptor.Membership(
          role: try reader.readTableID(), grantor: try reader.readTableID(), storedOptions: try reader.readByte())
      }
      role.settings = try readSettings()
      return .role(role)
    case let first where [2, 200, 201].contains(first):
      var (database, tag) = (DatabaseDescriptor(), first)
      if first == 201 {
        (database.locale.collate, database.locale.characters) = (try readString(), try readString())
        database.locale.language = try readOptional { reader throws(CodingError) in try reader.readString() }
        database.locale.isOfICU = try readBool()
        (database.isTemplate, database.allowsConnections) = (try readBool(), try readBool())
        tag = try readByte()
        guard tag == 2 || tag == 200 else { throw .malformed(what: "kind of a database") }
      }
      if tag == 200 { database.origin = (try readString(), HybridTime(rawValue: try readFixed())) }
      database.connectionLimit = try readLimit()
      database.settings = try readSettings()
      database.defaults = try readArray { reader throws(CodingError) in
        let creator = try reader.readTableID()
        let schema = try reader.readOptional { reader throws(CodingError) in try reader.readTableID() }
        guard let objects = AccessClass(rawValue: try reader.readString()) else {
          throw .malformed(what: "class of default privileges")
        }
        return DatabaseDescriptor.DefaultGrants(
          creator: creator, schema: schema, objects: objects, grants: try reader.readGrants())
      }
      return .database(database)
    case 3: return .tablespace(try readTableID())
    default: throw .malformed(what: "kind of a shared object")
    }
  }

  private mutating func readLimit() throws(CodingError) -> Int32 {
    guard let limit = Int32(exactly: try readSigned()) else { throw .malformed(what: "connection limit") }
    return limit
  }

  private mutating func readGrants() throws(CodingError) -> [Grant] {
    try readArray { reader throws(CodingError) in
      Grant(
        Privileges(rawValue: try reader.readNarrow()), options: Privileges(rawValue: try reader.readNarrow()),
        to: try reader.readTableID(), by: try reader.readTableID())
    }
  }

  private mutating func readSettings() throws(CodingError) -> [StoredSetting] {
    try readArray { reader throws(CodingError) in
      StoredSetting(role: try reader.readTableID(), name: try reader.readString(), value: try reader.readString())
    }
  }
}

extension RoleDescriptor.Membership {
  /// Bits: 1 for `ADMIN`, 2 for `INHERIT TRUE`, 4 for `INHERIT FALSE`, 8 for `SET FALSE`.
  fileprivate var storedOptions: UInt8 {
    let inheritance: UInt8 = inherits.map { $0 ? 2 : 4 } ?? 0
    return (isAdmin ? 1 : 0) | inheritance | (maySet ? 0 : 8)
  }

  fileprivate init(role: RoleID, grantor: RoleID, storedOptions options: UInt8) throws(CodingError) {
    guard options < 16, options & 6 != 6 else { throw .malformed(what: "membership") }
    self.init(role: role, grantor: grantor, isAdmin: options & 1 != 0)
    inherits = options & 6 == 0 ? nil : options & 2 != 0
    maySet = options & 8 == 0
  }
}
