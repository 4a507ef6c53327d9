import Coding
import Keys
import Values

// Owners, grants and shared objects, with the conventions of descriptors. They came with directory format 10.

extension Privileges: Coded {}
extension AccessClass: Coded {}

extension ObjectAccess: Record {
  package static var blank: Self { .standard }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&owner)
    try coder.field(&grants)
    try coder.field(&columns)
  }
}

extension Grant: Record {
  package static var blank: Self { Self([], to: .everyone, by: .everyone) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&privileges)
    try coder.field(&options)
    try coder.field(&grantee)
    try coder.field(&grantor)
  }
}

extension StoredSetting: Record {
  package static var blank: Self { Self(role: .everyone, name: "", value: "") }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&role)
    try coder.field(&name)
    try coder.field(&value)
  }
}

extension DatabaseDescriptor.DefaultGrants: Record {
  package static var blank: Self { Self(creator: .everyone, schema: nil, objects: .table, grants: []) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&creator)
    try coder.field(&schema)
    try coder.field(&objects)
    try coder.field(&grants)
  }
}

extension RoleDescriptor: Record {
  package static var blank: Self { Self() }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&isSuperuser)
    try coder.field(&inherits)
    var reach: UInt8 = createsRoles ? managesOnlyOwnRoles ? 2 : 1 : 0
    try coder.field(&reach)
    try coder.require(reach <= 2, "CREATEROLE")
    createsRoles = reach > 0
    managesOnlyOwnRoles = reach == 2
    try coder.field(&createsDatabases)
    try coder.field(&canLogin)
    try coder.field(&replicates)
    try coder.field(&bypassesRowSecurity)
    try coder.field(&connectionLimit)
    try coder.field(&passwordVerifier)
    try coder.field(&validUntilMicroseconds)
    try coder.field(&memberships)
    try coder.field(&settings)
  }
}

extension RoleDescriptor.Membership: Record {
  package static var blank: Self { Self(role: .everyone, grantor: .everyone, isAdmin: false) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&role)
    try coder.field(&grantor)
    try coder.flags(known: 15)
    coder.flag(&isAdmin, bit: 1)
    let saysInherit = coder.has(bit: 2, if: inherits == true)
    let saysNoInherit = coder.has(bit: 4, if: inherits == false)
    try coder.require(!saysInherit || !saysNoInherit, "membership")
    inherits = saysInherit || saysNoInherit ? saysInherit : nil
    coder.flag(&maySet, unlessBit: 8)
  }
}

extension SharedObject: Coded {
  package init(from reader: inout ByteReader) throws(CodingError) {
    switch try reader.readByte() {
    case 1: self = .role(try reader.read())
    case let first where [2, 200, 201].contains(first):
      var (database, tag) = (DatabaseDescriptor(), first)
      if first == 201 {
        database.locale.collate = try reader.read()
        database.locale.characters = try reader.read()
        database.locale.language = try reader.read()
        database.locale.isOfICU = try reader.read()
        database.isTemplate = try reader.read()
        database.allowsConnections = try reader.read()
        tag = try reader.readByte()
        guard tag == 2 || tag == 200 else { throw .malformed(what: "kind of a database") }
      }
      if tag == 200 { database.origin = (try reader.readString(), try HybridTime(from: &reader)) }
      database.connectionLimit = try reader.read()
      database.settings = try reader.read()
      database.defaults = try reader.read()
      self = .database(database)
    case 3: self = .tablespace(try reader.read())
    default: throw .malformed(what: "kind of a shared object")
    }
  }

  package func write(to writer: inout ByteWriter) {
    switch self {
    case .role(let role): writer.write(tag: 1, role)
    case .database(let database):
      if database.hasLocaleOrFlags {
        let locale = database.locale
        writer.write(tag: 201, locale.collate, locale.characters, locale.language, locale.isOfICU)
        writer.write(database.isTemplate)
        writer.write(database.allowsConnections)
      }
      if let origin = database.origin {
        writer.write(tag: 200, origin.database, origin.time)
      } else {
        writer.write(tag: 2)
      }
      writer.write(database.connectionLimit)
      writer.write(database.settings)
      writer.write(database.defaults)
    case .tablespace(let id): writer.write(tag: 3, id)
    }
  }
}
