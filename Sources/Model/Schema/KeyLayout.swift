import Coding

/// What is said of a table's keys beside their definitions.
package struct KeyLayout: Hashable, Sendable {
  /// The position of the column whose hash leads the key of the rows, whichever primary key the table has
  /// (`create_distributed_table`).
  package var distributionColumn: Int?
  /// Nil for a table that is not distributed, or was before cluster version 12.
  package var colocation: Colocation?
  /// The positions of the primary key's columns as they were declared, where the rows lie in another order of them.
  package var declaredKey: [Int] = []
  /// How keys and indexes are to be sharded that a dump adds later: SQL that is read, and never executed.
  package var dumpedSharding = ""
  /// Whether foreign keys that refer to the table lock its keys in their own tables' tablets (`ProxyLocks`).
  package var hasProxyLocks = false

  package init() {}
}

extension TableDescriptor {
  /// The positions of the primary key's columns, in the order in which the user named them.
  package var declaredKeyPositions: [Int] { keyLayout.declaredKey.isEmpty ? userKeyPositions : keyLayout.declaredKey }

  /// Whether its bytes have `partitionParts` and `keyLayout`.
  var hasLayout: Bool { !partitionParts.isEmpty || keyLayout != KeyLayout() }
}

extension KeyLayout: Record {
  package static var blank: Self { Self() }

  /// The table's descriptor stores the colocation.
  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.flags(known: 3)
    try coder.field(&distributionColumn, bit: 1)
    coder.flag(&hasProxyLocks, bit: 2)
    try coder.field(&declaredKey)
    try coder.field(&dumpedSharding)
  }
}

extension Colocation: Record {
  package static var blank: Self { Self(number: 0, defaultCount: 0) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&number)
    try coder.field(&defaultCount)
  }
}
