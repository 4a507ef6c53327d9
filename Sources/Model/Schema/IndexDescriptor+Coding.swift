import Coding
import Expressions
import Keys
import Values

extension ByteWriter {
  package mutating func write(_ index: IndexDescriptor) {
    writeVarint(UInt64(index.relation.rawValue))
    write(index.name)
    write(index.isUnique)
    write(index.nullsAreEqual)
    write(index.isConstraint)
    writeArray(index.keys) { writer, key in
      writer.write(key.expression)
      writer.write(key.sql)
      writer.write(key.isDescending)
      writer.write(key.nullsFirst)
    }
    writeArray(index.includes) { $0.writeCount($1) }
    writeOptional(index.predicate) { writer, predicate in
      writer.write(predicate.expression)
      writer.write(predicate.sql)
    }
    write(index.state.rawValue)
    writeFixed(index.readableFrom.rawValue)
    let methodBit = index.method == nil ? 0 : ByteReader.methodBit
    write(index.deferral.rawValue | (index.isPrimaryKey ? ByteReader.primaryKeyBit : 0) | methodBit)
    if let method = index.method { write(method) }
  }

  package mutating func write(_ key: ForeignKey) {
    write(key, table: { $0.writeVarint(UInt64($1.rawValue)) }, index: { $0.writeVarint(UInt64($1.rawValue)) })
  }

  package mutating func write<Table, Index>(
    _ key: ForeignKeyDefinition<Table, Index>, table: (inout Self, Table) -> Void, index: (inout Self, Index) -> Void
  ) {
    write(key.name)
    writeArray(key.columns) { $0.writeCount($1) }
    table(&self, key.referencedTable)
    writeArray(key.referencedColumns) { $0.writeCount($1) }
    writeOptional(key.referencedIndex, index)
    write(key.onDelete.rawValue)
    write(key.onUpdate.rawValue)
    write(key.isMatchFull)
    write(key.isValidated)
    var bits = key.deferral.rawValue
    if key.scope != nil { bits |= ByteReader.scopeBit }
    if key.referencedPartition != nil { bits |= ByteReader.partitionBit }
    if !key.placesSetOnDelete.isEmpty { bits |= ByteReader.placesBit }
    if !key.enabledIn.isEmpty { bits |= ByteReader.enabledBit }
    if !key.isEnforced { bits |= ByteReader.notEnforcedBit }
    if key.hasPeriod { bits |= ByteReader.periodBit }
    write(bits)
    if !key.enabledIn.isEmpty {
      writeArray(key.enabledIn.referring) { $0.writeVarint(UInt64($1.rawValue)) }
      writeArray(key.enabledIn.referenced) { $0.writeVarint(UInt64($1.rawValue)) }
    }
    if !key.placesSetOnDelete.isEmpty { writeArray(key.placesSetOnDelete) { $0.writeCount($1) } }
    if let scope = key.scope { writeArray(scope.numbers) { $0.writeVarint(UInt64($1)) } }
    guard let partition = key.referencedPartition else { return }
    writeVarint(UInt64(partition.id.rawValue))
    writeVarint(UInt64(partition.number))
  }
}

extension ByteReader {
  package mutating func readIndexDescriptor() throws(CodingError) -> IndexDescriptor {
    var index = IndexDescriptor(
      relation: try readTableID(), name: try readString(), isUnique: try readBool(), nullsAreEqual: try readBool(),
      isConstraint: try readBool(),
      keys: try readArray(minimumSize: 3) { reader throws(CodingError) in
        IndexKey(
          expression: try reader.readExpression(), sql: try reader.readStoredSQL(), isDescending: try reader.readBool(),
          nullsFirst: try reader.readBool())
      },
      includes: try readArray { reader throws(CodingError) in try reader.readNarrow() },
      predicate: try readOptional { reader throws(CodingError) in
        IndexPredicate(expression: try reader.readExpression(), sql: try reader.readStoredSQL())
      },
      state: try readCase("index state"), readableFrom: HybridTime(rawValue: try readFixed()))
    let bits = try readByte()
    index.isPrimaryKey = bits & Self.primaryKeyBit != 0
    guard let deferral = ConstraintDeferral(rawValue: bits & ~(Self.primaryKeyBit | Self.methodBit)) else {
      throw .malformed(what: "deferral")
    }
    index.deferral = deferral
    if bits & Self.methodBit != 0 { index.method = try readIndexMethod() }
    guard (0...1).contains(index.leadingKeyCount) else {
      throw .malformed(what: "index method")
    }
    return index
  }

  fileprivate static let primaryKeyBit: UInt8 = 1 << 7
  fileprivate static let methodBit: UInt8 = 1 << 4
  /// Of a foreign key.
  fileprivate static let scopeBit: UInt8 = 1 << 5
  fileprivate static let partitionBit: UInt8 = 1 << 6
  fileprivate static let placesBit: UInt8 = 1 << 3
  fileprivate static let enabledBit: UInt8 = 1 << 7
  fileprivate static let notEnforcedBit: UInt8 = 1 << 2
  fileprivate static let periodBit: UInt8 = 1 << 4

  /// - Throws: `malformed` unless as many columns refer as are referred to.
  package mutating func readForeignKey() throws(CodingError) -> ForeignKey {
    func id(_ reader: inout Self) throws(CodingError) -> TableID { try reader.readTableID() }
    return try readForeignKey(table: id, index: id)
  }

  package mutating func readForeignKey<Table, Index>(
    table: (inout Self) throws(CodingError) -> Table, index: (inout Self) throws(CodingError) -> Index
  ) throws(CodingError) -> ForeignKeyDefinition<Table, Index> {
    var key = ForeignKeyDefinition(
      name: try readString(), columns: try readPositions(), referencedTable: try table(&self),
      referencedColumns: try readPositions(), referencedIndex: try readOptional(index),
      onDelete: try readCase("referential action"), onUpdate: try readCase("referential action"),
      isMatchFull: try readBool(), isValidated: try readBool())
    let bits = try readByte()
    let flags =
      Self.scopeBit | Self.partitionBit | Self.placesBit | Self.enabledBit | Self.notEnforcedBit | Self.periodBit
    guard let deferral = ConstraintDeferral(rawValue: bits & ~flags) else { throw .malformed(what: "deferral") }
    key.deferral = deferral
    key.isEnforced = bits & Self.notEnforcedBit == 0
    key.hasPeriod = bits & Self.periodBit != 0
    if bits & Self.enabledBit != 0 {
      key.enabledIn.referring = try readArray { reader throws(CodingError) in try reader.readTableID() }
      key.enabledIn.referenced = try readArray { reader throws(CodingError) in try reader.readTableID() }
    }
    if bits & Self.placesBit != 0 { key.placesSetOnDelete = try readPositions() }
    if bits & Self.scopeBit != 0 {
      key.scope = PartitionScope(numbers: try readArray { reader throws(CodingError) in try reader.readNarrow() })
    }
    if bits & Self.partitionBit != 0 {
      key.referencedPartition = ReferencedPartition(id: try readTableID(), number: try readNarrow())
    }
    guard !key.columns.isEmpty, key.columns.count == key.referencedColumns.count,
      key.placesSetOnDelete.allSatisfy(key.columns.indices.contains)
    else {
      throw .malformed(what: "foreign key")
    }
    return key
  }

  private mutating func readPositions() throws(CodingError) -> [Int] {
    try readArray { reader throws(CodingError) in try reader.readNarrow() }
  }

  private mutating func readCase<Value: RawRepresentable<UInt8>>(_ what: String) throws(CodingError) -> Value {
    guard let value = Value(rawValue: try readByte()) else { throw .malformed(what: what) }
    return value
  }
}

extension IndexDescriptor {
  /// Whether it has keys, and they and the rest read only so many columns.
  package func isConsistent(withColumnCount count: Int) -> Bool {
    func fits(_ expression: Expression) -> Bool { expression.columnsUsed.allSatisfy { (0..<count).contains($0) } }
    return !keys.isEmpty && keys.allSatisfy { fits($0.expression) } && includes.allSatisfy { (0..<count).contains($0) }
      && (predicate.map { fits($0.expression) } ?? true)
  }
}
