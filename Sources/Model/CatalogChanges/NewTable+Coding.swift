import Coding
import Expressions
import Keys
import Schema

extension TableName: Record {
  package static var blank: Self { Self(schema: "", name: "") }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&schema)
    try coder.field(&name)
  }
}

extension NewTable: Record {
  package static var blank: Self {
    Self(
      name: .blank, columns: [], primaryKey: .blank, checks: [], sequences: [], sharding: .hash(tabletCount: nil),
      indexes: [], foreignKeys: [], tablespace: TableID(0))
  }

  /// `CatalogChange` stores the owners and grants.
  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&name)
    try coder.field(&columns)
    try coder.field(&primaryKey)
    try coder.field(&checks)
    try coder.field(&sequences)
    try coder.field(&sharding)
    try coder.field(&indexes)
    try coder.field(&foreignKeys)
    try coder.field(&tablespace)
    try coder.comments(&comments)
    try coder.field(&partitioning)
    try coder.require(primaryKey.isConsistent(withColumnCount: columns.count), "primary key")
    try coder.require(
      indexes.allSatisfy {
        $0.descriptor(relation: TableID(0), state: .ready).isConsistent(withColumnCount: columns.count)
      } && foreignKeys.allSatisfy { $0.columns.allSatisfy(columns.indices.contains) }, "constraint of a table")
  }
}

extension NewSequence: Record {
  package static var blank: Self { Self(name: "", column: 0, sequence: .blank) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&name)
    try coder.varint(&column)
    try coder.field(&sequence)
  }
}

extension NewIndex: Record {
  package static var blank: Self { Self(stored: .blank) }

  /// What a descriptor has is stored as a descriptor; the placement service chooses its relation and state anew.
  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    var index = descriptor(relation: TableID(0), state: .deleteOnly)
    try coder.field(&index)
    if coder.isReading { self = Self(stored: index) }
    try coder.field(&hashColumnCount)
    try coder.field(&sharding)
    try coder.field(&tablespace)
    try coder.field(&emptyTable)
    try coder.require(!keys.isEmpty && (0...keys.count).contains(hashColumnCount), "index")
  }

  private init(stored index: IndexDescriptor) {
    self.init(
      name: index.name, isUnique: index.isUnique, nullsAreEqual: index.nullsAreEqual, isConstraint: index.isConstraint,
      keys: index.keys, includes: index.includes, predicate: index.predicate, hashColumnCount: 0,
      sharding: .hash(tabletCount: nil), tablespace: nil)
    deferral = index.deferral
    isPrimaryKey = index.isPrimaryKey
    method = index.method
  }
}

extension NewIndex.EmptyTable: Record {
  package static var blank: Self { Self(catalogVersion: 0, time: .zero) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&catalogVersion)
    var number = time.rawValue
    try coder.field(&number)
    time = HybridTime(rawValue: number)
  }
}
