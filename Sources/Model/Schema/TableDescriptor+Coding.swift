import Coding
import Expressions
import Keys
import Values

/// The first byte of every descriptor. A node that meets a greater one was not made for it and says so.
package enum SchemaFormat {
  package static let version = Format.descriptor.version
}

extension ByteWriter {
  package mutating func write(_ table: TableDescriptor) {
    write(SchemaFormat.version)
    writeVarint(UInt64(table.id.rawValue))
    write(table.schema)
    write(table.name)
    writeVarint(UInt64(table.version))
    writeArray(table.columns) { $0.write($1) }
    write(table.primaryKey)
    writeArray(table.checks) { $0.write($1) }
    write(table.storage)
    writeArray(table.sequences) { $0.write($1) }
    write(table.isFrozen)
    writeArray(table.indexes) { $0.write($1) }
    writeArray(table.foreignKeys) { $0.write($1) }
    writeOptional(table.indexedTable) { $0.writeVarint(UInt64($1.rawValue)) }
    writeFixed(table.readableFrom.rawValue)
    writeVarint(UInt64(table.tablespace.rawValue))
    write(table.kind)
    writeParts(table.partIDs) { $0.writeFixed($1) }
    writeParts(table.comments) { $0.write($1) }
    writeOptional(table.partitioning) { $0.write($1) }
    // Directory format 9 has only the first of these bits.
    var flags: UInt8 = table.skipsForeignKeys ? 1 : 0
    if table.storedAccess != nil { flags |= 2 }
    if !table.triggers.isEmpty { flags |= 4 }
    if !table.traits.isStandard { flags |= 8 }
    // A second byte of flags follows all the rest.
    var laterFlags: UInt8 = (table.partPlaces.isEmpty ? 0 : 1) | (table.mark == nil ? 0 : 2)
    if !table.traits.parents.isEmpty { laterFlags |= 4 }
    if laterFlags != 0 { flags |= 16 }
    if table.hasLayout { flags |= 32 }
    if table.keyLayout.colocation != nil { flags |= 64 }
    if table.hasPartitionStorages { flags |= 128 }
    write(flags)
    if let access = table.storedAccess { write(access) }
    if flags & 4 != 0 { writeArray(table.triggers) { $0.write($1) } }
    if flags & 8 != 0 { write(table.traits) }
    if flags & 32 != 0 { writeLayout(of: table) }
    if let colocation = table.keyLayout.colocation {
      writeVarint(UInt64(colocation.number))
      writeCount(colocation.defaultCount)
    }
    if flags & 128 != 0 { write(table.partitionStorages) }
    if laterFlags != 0 { write(laterFlags) }
    if laterFlags & 1 != 0 { writeArray(table.partPlaces) { $0.write($1) } }
    if let mark = table.mark { writeSigned(mark) }
    if laterFlags & 4 != 0 { writeArray(table.traits.parents) { $0.writeVarint(UInt64($1.rawValue)) } }
  }

  package mutating func write(_ storage: StorageID) {
    writeVarint(UInt64(storage.table))
    writeVarint(UInt64(storage.index))
  }

  package mutating func write(_ column: ColumnDescriptor) {
    writeVarint(UInt64(column.id))
    write(column.name)
    write(column.type)
    write(column.isNotNull)
    writeOptional(column.defaultValue) { $0.write($1) }
    let isFilled = column.readableFrom != .zero
    var marks = (column.isHidden ? ColumnDescriptor.hiddenMark : 0) | (isFilled ? ColumnDescriptor.filledMark : 0)
    if column.isInherited { marks |= ColumnDescriptor.inheritedMark }
    write(
      marks | (column.notNullName == nil ? 0 : ColumnDescriptor.notNullNameMark)
        | (column.isVirtual ? ColumnDescriptor.virtualMark : 0))
    if isFilled { writeFixed(column.readableFrom.rawValue) }
    if let name = column.notNullName { write(name) }
    writeOptional(column.missingValue) { $0.write($1) }
    writeOptional(column.domain) { $0.write($1) }
    writeOptional(column.collation) { $0.writeVarint(UInt64($1)) }
  }

  mutating func write(_ value: DefaultValue) {
    switch value {
    case .expression(let expression, let sql):
      write(UInt8(1))
      write(expression)
      write(sql)
    case .nextValue(let sequence):
      write(UInt8(2))
      writeVarint(UInt64(sequence.rawValue))
    case .identity(let always, let sequence):
      write(UInt8(3))
      write(always)
      writeVarint(UInt64(sequence.rawValue))
    case .rowID: write(UInt8(4))
    case .generated(let expression, let sql):
      write(UInt8(5))
      write(expression)
      write(sql)
    }
  }

  package mutating func write(_ key: PrimaryKey) {
    write(key.constraintName)
    let marks = (key.includes.isEmpty ? 0 : PrimaryKey.includesMark) | (key.hashesTags ? PrimaryKey.tagsMark : 0)
    writeCount(key.hashColumnCount | marks)
    writeArray(key.columns) { writer, column in
      writer.writeCount(column.column)
      writer.write(column.descending)
    }
    if !key.includes.isEmpty { writeArray(key.includes) { $0.writeCount($1) } }
  }

  package mutating func write(_ check: CheckConstraint) {
    write(check.name)
    write(check.expression)
    write(check.sql)
    var marks = check.isValidated ? CheckConstraint.validatedMark : 0
    if check.isInherited { marks |= CheckConstraint.inheritedMark }
    if !check.isInheritable { marks |= CheckConstraint.noInheritMark }
    if !check.isEnforced { marks |= CheckConstraint.notEnforcedMark }
    if check.isNotNull { marks |= CheckConstraint.notNullMark }
    write(marks)
  }

  package mutating func write(_ sequence: SequenceDescriptor) {
    write(sequence.type)
    writeSigned(sequence.start)
    writeSigned(sequence.increment)
    writeSigned(sequence.minimum)
    writeSigned(sequence.maximum)
    // Earlier releases have stored the standard size where none was named. So 0 stands for that size by name.
    writeSigned(
      sequence.cache == SequenceDescriptor.cacheStandard ? 0 : sequence.cache ?? SequenceDescriptor.cacheStandard)
    write(sequence.isCyclic)
  }
}

extension ByteReader {
  /// A table whose key names columns that it has, and whose columns have ids of their own.
  package mutating func readTableDescriptor() throws(CodingError) -> TableDescriptor {
    try readFormat(SchemaFormat.version, of: "table")
    var table = TableDescriptor(
      id: try readTableID(), schema: try readString(), name: try readString(), version: try readNarrow(),
      columns: try readArray { reader throws(CodingError) in try reader.readColumnDescriptor() },
      primaryKey: try readPrimaryKey(),
      checks: try readArray { reader throws(CodingError) in try reader.readCheckConstraint() },
      storage: try readStorageID(),
      sequences: try readArray { reader throws(CodingError) in try reader.readSequenceDescriptor() },
      isFrozen: try readBool(),
      indexes: try readArray { reader throws(CodingError) in try reader.readIndexDescriptor() },
      foreignKeys: try readArray { reader throws(CodingError) in try reader.readForeignKey() },
      indexedTable: try readOptional { reader throws(CodingError) in try reader.readTableID() })
    table.readableFrom = HybridTime(rawValue: try readFixed())
    table.tablespace = try readTableID()
    table.kind = try readObjectKind()
    table.partIDs = try readParts { reader throws(CodingError) in try reader.readFixed() }
    if let renumbering { table.partIDs = table.partIDs.mapValues(renumbering.id) }
    table.comments = try readParts { reader throws(CodingError) in try reader.readString() }
    table.partitioning = try readOptional { reader throws(CodingError) in try reader.readPartitioning() }
    let flags = try readByte()
    table.skipsForeignKeys = flags & 1 != 0
    if flags & 2 != 0 { table.storedAccess = try readObjectAccess() }
    if flags & 4 != 0 { table.triggers = try readArray { reader throws(CodingError) in try reader.readTrigger() } }
    if flags & 8 != 0 { table.traits = try readObjectTraits() }
    if flags & 32 != 0 { try readLayout(of: &table) }
    if flags & 64 != 0 {
      table.keyLayout.colocation = Colocation(number: try readNarrow(), defaultCount: try readNarrow())
    }
    if flags & 128 != 0 { table.partitionStorages = try readPartitionStorages() }
    let laterFlags = flags & 16 == 0 ? 0 : try readByte()
    guard laterFlags < 8, (laterFlags == 0) == (flags & 16 == 0) else { throw .malformed(what: "flags of a table") }
    if laterFlags & 1 != 0 {
      table.partPlaces = try readArray { reader throws(CodingError) in try reader.readPartPlace() }
    }
    if laterFlags & 2 != 0 { table.mark = try readSigned() }
    if laterFlags & 4 != 0 {
      table.traits.parents = try readArray { reader throws(CodingError) in try reader.readTableID() }
    }
    if case .sequence = table.kind, table.sequences.count != 1 { throw .malformed(what: "sequence") }
    guard !table.isStored || table.primaryKey.isConsistent(withColumnCount: table.columns.count) else {
      throw .malformed(what: "primary key")
    }
    // Stored rows name their columns by id.
    let ids = Set(table.columns.map(\.id))
    guard ids.count == table.columns.count, !ids.contains(0) else { throw .malformed(what: "column ids") }
    guard table.indexes.allSatisfy({ $0.isConsistent(withColumnCount: table.columns.count) }) else {
      throw .malformed(what: "index")
    }
    let positions = table.columns.indices
    guard table.foreignKeys.allSatisfy({ $0.columns.allSatisfy(positions.contains) }) else {
      throw .malformed(what: "foreign key")
    }
    let ruled = table.regionalRule.map { $0.positions + $0.numberedKeys.map(\.position) } ?? []
    guard ruled.allSatisfy(positions.contains) else { throw .malformed(what: "rule of a regional table") }
    return table
  }

  @usableFromInline package mutating func readTableID() throws(CodingError) -> TableID {
    let id: UInt32 = try readNarrow()
    return TableID(renumbering?.id(id) ?? id)
  }

  /// One whose keys lie in the key space (`KeyRange.everything`).
  package mutating func readStorageID() throws(CodingError) -> StorageID {
    let storage = StorageID(table: try readNarrow(), index: try readNarrow())
    guard storage.table < 0xff00_0000 else { throw .malformed(what: "storage id") }
    return storage
  }

  package mutating func readColumnDescriptor() throws(CodingError) -> ColumnDescriptor {
    var column = ColumnDescriptor(
      id: try readNarrow(), name: try readString(), type: try readSQLType(), isNotNull: try readBool(),
      defaultValue: try readOptional { reader throws(CodingError) in try reader.readDefaultValue() })
    let marks = try readByte()
    let known =
      ColumnDescriptor.hiddenMark | ColumnDescriptor.virtualMark | ColumnDescriptor.filledMark
      | ColumnDescriptor.notNullNameMark
    guard marks & ~(known | ColumnDescriptor.inheritedMark) == 0 else { throw .malformed(what: "column") }
    column.isInherited = marks & ColumnDescriptor.inheritedMark != 0
    column.isVirtual = marks & ColumnDescriptor.virtualMark != 0
    column.isHidden = marks & ColumnDescriptor.hiddenMark != 0
    if marks & ColumnDescriptor.filledMark != 0 { column.readableFrom = HybridTime(rawValue: try readFixed()) }
    if marks & ColumnDescriptor.notNullNameMark != 0 { column.notNullName = try readString() }
    column.missingValue = try readOptional { reader throws(CodingError) in try reader.readDatum() }
    column.domain = try readOptional { reader throws(CodingError) in try reader.readColumnDomain() }
    column.collation = try readOptional { reader throws(CodingError) in try reader.readTableID().rawValue }
    return column
  }

  mutating func readDefaultValue() throws(CodingError) -> DefaultValue {
    switch try readByte() {
    case 1: .expression(try readExpression(), sql: try readStoredSQL())
    case 2: .nextValue(of: try readTableID())
    case 3: .identity(always: try readBool(), sequence: try readTableID())
    case 4: .rowID
    case 5: .generated(try readExpression(), sql: try readStoredSQL())
    default: throw .malformed(what: "default value")
    }
  }

  package mutating func readPrimaryKey() throws(CodingError) -> PrimaryKey {
    let (name, count): (String, Int) = (try readString(), try readNarrow())
    var key = PrimaryKey(
      constraintName: name, hashColumnCount: count & ~(PrimaryKey.includesMark | PrimaryKey.tagsMark),
      columns: try readArray(minimumSize: 2) { reader throws(CodingError) in
        KeyColumn(column: try reader.readNarrow(), descending: try reader.readBool())
      })
    key.hashesTags = count & PrimaryKey.tagsMark != 0
    if count & PrimaryKey.includesMark != 0 {
      key.includes = try readArray { reader throws(CodingError) in try reader.readNarrow() }
    }
    return key
  }

  package mutating func readCheckConstraint() throws(CodingError) -> CheckConstraint {
    var check = CheckConstraint(name: try readString(), expression: try readExpression(), sql: try readStoredSQL())
    let marks = try readByte()
    guard marks < 2 * CheckConstraint.notNullMark else { throw .malformed(what: "check") }
    check.isValidated = marks & CheckConstraint.validatedMark != 0
    check.isInherited = marks & CheckConstraint.inheritedMark != 0
    check.isInheritable = marks & CheckConstraint.noInheritMark == 0
    check.isEnforced = marks & CheckConstraint.notEnforcedMark == 0
    check.isNotNull = marks & CheckConstraint.notNullMark != 0
    return check
  }

  package mutating func readSequenceDescriptor() throws(CodingError) -> SequenceDescriptor {
    let type = try readTypeKind()
    let sequence = SequenceDescriptor(
      type: type, start: try readSigned(), increment: try readSigned(), minimum: try readSigned(),
      maximum: try readSigned(), cache: try readSequenceCache(), isCyclic: try readBool())
    guard sequence.increment != 0, sequence.minimum <= sequence.maximum else { throw .malformed(what: "sequence") }
    return sequence
  }

  private mutating func readSequenceCache() throws(CodingError) -> Int64? {
    switch try readSigned() {
    case 0: SequenceDescriptor.cacheStandard
    case SequenceDescriptor.cacheStandard: nil
    case let named: named
    }
  }
}

extension ColumnDescriptor {
  fileprivate static let hiddenMark: UInt8 = 1
  fileprivate static let filledMark: UInt8 = 2
  fileprivate static let inheritedMark: UInt8 = 4
  fileprivate static let virtualMark: UInt8 = 32
  fileprivate static let notNullNameMark: UInt8 = 64
}

extension CheckConstraint {
  fileprivate static let validatedMark: UInt8 = 1
  fileprivate static let inheritedMark: UInt8 = 2
  fileprivate static let noInheritMark: UInt8 = 4
  fileprivate static let notEnforcedMark: UInt8 = 8
  fileprivate static let notNullMark: UInt8 = 16
}

extension PrimaryKey {
  /// Bits of the stored count of hashed columns.
  fileprivate static let includesMark = 1 << 20
  fileprivate static let tagsMark = 1 << 21

  /// Whether every key column is one of so many columns, and no more are hashed than there are.
  package func isConsistent(withColumnCount count: Int) -> Bool {
    !columns.isEmpty && (0...columns.count).contains(hashColumnCount) && (!hashesTags || hashColumnCount > 0)
      && columns.allSatisfy { (0..<count).contains($0.column) }
  }
}
