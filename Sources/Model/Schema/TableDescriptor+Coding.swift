import Coding
import Expressions
import Keys
import Values

/// The first byte of every descriptor. A node that meets a greater one was not made for it and says so.
package enum SchemaFormat {
  package static let version = Format.descriptor.version
}

extension TableDescriptor: Record {
  package static var blank: Self {
    Self(
      id: TableID(0), schema: "", name: "", version: 0, columns: [], primaryKey: .blank, checks: [],
      storage: StorageID(table: 0), sequences: [])
  }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.version(SchemaFormat.version, of: "table")
    try coder.field(&id)
    try coder.field(&schema)
    try coder.field(&name)
    try coder.field(&version)
    try coder.field(&columns)
    try coder.field(&primaryKey)
    try coder.field(&checks)
    try coder.field(&storage)
    try coder.field(&sequences)
    try coder.field(&isFrozen)
    try coder.field(&indexes)
    try coder.field(&foreignKeys)
    try coder.field(&indexedTable)
    try coder.field(&readableFrom)
    try coder.field(&tablespace)
    try coder.field(&kind)
    try coder.parts(&partIDs, blank: 0) { coder, id throws(CodingError) in try coder.fixed(&id) }
    if let renumbering = coder.renumbering { partIDs = partIDs.mapValues(renumbering.id) }
    try coder.comments(&comments)
    try coder.field(&partitioning)
    // Directory format 9 has only the first of these bits.
    try coder.flags(known: 255)
    coder.flag(&skipsForeignKeys, bit: 1)
    try coder.field(&storedAccess, bit: 2)
    try coder.field(&triggers, bit: 4)
    if coder.has(bit: 8, if: !traits.isStandard) { try coder.field(&traits) }
    if coder.has(bit: 32, if: hasLayout) {
      try coder.field(&partitionParts)
      try coder.field(&keyLayout)
    }
    try coder.field(&keyLayout.colocation, bit: 64)
    if coder.has(bit: 128, if: hasPartitionStorages) { try coder.field(&partitionStorages) }
    if coder.has(bit: 16, if: !partPlaces.isEmpty || mark != nil || !traits.parents.isEmpty) {
      try coder.flags(known: 7)
      let hasAny = coder.has(bit: 7, if: false)
      try coder.require(hasAny, "flags of a table")
      try coder.field(&partPlaces, bit: 1)
      try coder.field(&mark, bit: 2)
      try coder.field(&traits.parents, bit: 4)
    }
    if coder.isReading { try requireConsistency(coder) }
  }

  /// Its keys, indexes and rules have to name columns that it has, and its columns need ids of their own.
  private func requireConsistency(_ coder: Coder) throws(CodingError) {
    if case .sequence = kind { try coder.require(sequences.count == 1, "sequence") }
    try coder.require(!isStored || primaryKey.isConsistent(withColumnCount: columns.count), "primary key")
    // Stored rows name their columns by id.
    let ids = Set(columns.map(\.id))
    try coder.require(ids.count == columns.count && !ids.contains(0), "column ids")
    try coder.require(indexes.allSatisfy { $0.isConsistent(withColumnCount: columns.count) }, "index")
    let positions = columns.indices
    try coder.require(foreignKeys.allSatisfy { $0.columns.allSatisfy(positions.contains) }, "foreign key")
    let laidOut = keyLayout.declaredKey + (keyLayout.distributionColumn.map { [$0] } ?? [])
    try coder.require(laidOut.allSatisfy(positions.contains), "layout of a key")
    let ruled = regionalRule.map { $0.positions + $0.numberedKeys.map(\.position) } ?? []
    try coder.require(ruled.allSatisfy(positions.contains), "rule of a regional table")
  }
}

extension ColumnDescriptor: Record {
  package static var blank: Self { Self(id: 0, name: "", type: .unknown, isNotNull: false, defaultValue: nil) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&id)
    try coder.field(&name)
    try coder.field(&type)
    try coder.field(&isNotNull)
    try coder.field(&defaultValue)
    try coder.flags(known: 1 | 2 | 4 | 32 | 64)
    coder.flag(&isHidden, bit: 1)
    if coder.has(bit: 2, if: readableFrom != .zero) { try coder.field(&readableFrom) }
    coder.flag(&isInherited, bit: 4)
    coder.flag(&isVirtual, bit: 32)
    try coder.field(&notNullName, bit: 64)
    try coder.field(&missingValue)
    try coder.field(&domain)
    try coder.objectID(&collation)
  }
}

extension CheckConstraint: Record {
  package static var blank: Self { Self(name: "", expression: .blank, sql: "") }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&name)
    try coder.field(&expression)
    try coder.storedSQL(&sql)
    try coder.flags(known: 31)
    coder.flag(&isValidated, bit: 1)
    coder.flag(&isInherited, bit: 2)
    coder.flag(&isInheritable, unlessBit: 4)
    coder.flag(&isEnforced, unlessBit: 8)
    coder.flag(&isNotNull, bit: 16)
  }
}

extension SequenceDescriptor: Record {
  package static var blank: Self { Self() }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&type)
    try coder.field(&start)
    try coder.field(&increment)
    try coder.field(&minimum)
    try coder.field(&maximum)
    // Earlier releases have stored the standard size where none was named. So 0 stands for that size by name.
    var size = cache == Self.cacheStandard ? 0 : cache ?? Self.cacheStandard
    try coder.field(&size)
    cache = size == 0 ? Self.cacheStandard : size == Self.cacheStandard ? nil : size
    try coder.field(&isCyclic)
    try coder.require(increment != 0 && minimum <= maximum, "sequence")
  }
}

extension KeyColumn: Record {
  package static var blank: Self { Self(column: 0, descending: false) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&column)
    try coder.field(&descending)
  }
}

extension PrimaryKey: Record {
  package static var blank: Self { Self(constraintName: "", hashColumnCount: 0, columns: []) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&constraintName)
    var marked = hashColumnCount | (includes.isEmpty ? 0 : Self.includesMark) | (hashesTags ? Self.tagsMark : 0)
    try coder.field(&marked)
    hashColumnCount = marked & ~(Self.includesMark | Self.tagsMark)
    hashesTags = marked & Self.tagsMark != 0
    try coder.field(&columns, minimumSize: 2)
    if marked & Self.includesMark != 0 { try coder.field(&includes) }
  }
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

extension Expression {
  /// What a blank record has in the place of an expression.
  package static var blank: Self { .constant(.null, .unknown) }
}

extension Coder {
  package mutating func comments(_ comments: inout [ObjectPart: String]) throws(CodingError) {
    try parts(&comments, blank: "") { coder, text throws(CodingError) in try coder.field(&text) }
  }

  /// In the order of the parts' bytes, so that equal descriptors are equal bytes.
  fileprivate mutating func parts<Value>(
    _ values: inout [ObjectPart: Value], blank: Value, _ code: (inout Coder, inout Value) throws(CodingError) -> Void
  ) throws(CodingError) {
    var entries = values.map { (order: $0.key.encoded(), part: $0.key, value: $0.value) }
      .sorted { $0.order.lexicographicallyPrecedes($1.order) }
    try array(&entries, blank: ([], .whole, blank)) { coder, entry throws(CodingError) in
      try coder.field(&entry.part)
      try code(&coder, &entry.value)
    }
    for entry in entries where isReading { values[entry.part] = entry.value }
  }
}
