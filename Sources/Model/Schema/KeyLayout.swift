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

extension ByteWriter {
  mutating func writeLayout(of table: TableDescriptor) {
    writeArray(table.partitionParts) { $0.write($1) }
    write(UInt8(table.keyLayout.distributionColumn == nil ? 0 : 1) | (table.keyLayout.hasProxyLocks ? 2 : 0))
    if let column = table.keyLayout.distributionColumn { writeCount(column) }
    writeArray(table.keyLayout.declaredKey) { $0.writeCount($1) }
    write(table.keyLayout.dumpedSharding)
  }
}

extension ByteReader {
  mutating func readLayout(of table: inout TableDescriptor) throws(CodingError) {
    table.partitionParts = try readArray { reader throws(CodingError) in try reader.readPartitionPart() }
    var layout = KeyLayout()
    let flags = try readByte()
    guard flags < 4 else { throw .malformed(what: "flags of a key's layout") }
    if flags & 1 != 0 { layout.distributionColumn = try readNarrow() as Int }
    layout.hasProxyLocks = flags & 2 != 0
    layout.declaredKey = try readArray { reader throws(CodingError) in try reader.readNarrow() }
    layout.dumpedSharding = try readString()
    let positions = layout.declaredKey + (layout.distributionColumn.map { [$0] } ?? [])
    guard positions.allSatisfy(table.columns.indices.contains) else { throw .malformed(what: "layout of a key") }
    table.keyLayout = layout
  }
}
