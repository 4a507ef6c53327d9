import Coding
import Expressions
import Keys
import Values

extension IndexState: Coded {}
extension ConstraintDeferral: Coded {}

extension IndexDescriptor: Record {
  package static var blank: Self { Self(relation: TableID(0), name: "", isUnique: false, keys: [], state: .ready) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&relation)
    try coder.field(&name)
    try coder.field(&isUnique)
    try coder.field(&nullsAreEqual)
    try coder.field(&isConstraint)
    try coder.field(&keys, minimumSize: 3)
    try coder.field(&includes)
    try coder.field(&predicate)
    try coder.field(&state)
    try coder.field(&readableFrom)
    try coder.flags(known: 3 | 16 | 128)
    try coder.bits(&deferral, mask: 3)
    try coder.field(&method, bit: 16)
    coder.flag(&isPrimaryKey, bit: 128)
    try coder.require((0...1).contains(leadingKeyCount), "index method")
  }
}

extension IndexKey: Record {
  package static var blank: Self { Self(expression: .blank, sql: "", isDescending: false) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&expression)
    try coder.storedSQL(&sql)
    try coder.field(&isDescending)
    try coder.field(&nullsFirst)
  }
}

extension IndexPredicate: Record {
  package static var blank: Self { Self(expression: .blank, sql: "") }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&expression)
    try coder.storedSQL(&sql)
  }
}

/// How a foreign key names the table that it refers to. The key of a new table has nil for that table itself.
package protocol ForeignKeyTarget: Coded {
  static var blank: Self { get }
}

extension TableID: ForeignKeyTarget {
  package static var blank: Self { TableID(0) }
}

extension TableID?: ForeignKeyTarget {
  package static var blank: Self { nil }
}

extension ForeignKeyDefinition: Coded, Record where Table: ForeignKeyTarget, Index: Coded {
  package static var blank: Self {
    Self(name: "", columns: [], referencedTable: .blank, referencedColumns: [], referencedIndex: nil)
  }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&name)
    try coder.field(&columns)
    try coder.field(&referencedTable)
    try coder.field(&referencedColumns)
    try coder.field(&referencedIndex)
    try coder.byte(&onDelete)
    try coder.byte(&onUpdate)
    try coder.field(&isMatchFull)
    try coder.field(&isValidated)
    try coder.flags(known: 255)
    try coder.bits(&deferral, mask: 3)
    coder.flag(&isEnforced, unlessBit: 4)
    coder.flag(&hasPeriod, bit: 16)
    if coder.has(bit: 128, if: !enabledIn.isEmpty) {
      try coder.field(&enabledIn.referring)
      try coder.field(&enabledIn.referenced)
    }
    try coder.field(&placesSetOnDelete, bit: 8)
    try coder.field(&scope, bit: 32)
    try coder.field(&referencedPartition, bit: 64)
    try coder.require(!columns.isEmpty && columns.count == referencedColumns.count, "foreign key")
    try coder.require(placesSetOnDelete.allSatisfy(columns.indices.contains), "foreign key")
  }
}

extension PartitionScope: Record {
  package static var blank: Self { Self(numbers: []) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&numbers)
  }
}

extension ReferencedPartition: Record {
  package static var blank: Self { Self(id: TableID(0), number: 0) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&id)
    try coder.field(&number)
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
