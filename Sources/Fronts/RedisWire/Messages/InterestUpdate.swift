import Coding
import Keys

/// What a node tells a publishing node of its interests.
package struct InterestUpdate: Sendable {
  let node: NodeID
  /// By the hybrid clock.
  let time: UInt64
  /// The time of the update that this one follows; 0 where it has all interests.
  let previous: UInt64
  let added: [UInt64]
  let removed: [UInt64]

  package init(node: NodeID, time: UInt64, previous: UInt64, added: [UInt64], removed: [UInt64]) {
    self.node = node
    self.time = time
    self.previous = previous
    self.added = added
    self.removed = removed
  }

  init(from reader: inout ByteReader) throws(CodingError) {
    try self.init(
      node: NodeID(reader.readNarrow()), time: reader.readFixed(), previous: reader.readFixed(),
      added: reader.readArray { r throws(CodingError) in try r.readFixed() },
      removed: reader.readArray { r throws(CodingError) in try r.readFixed() })
  }

  func write(to writer: inout ByteWriter) {
    writer.writeVarint(UInt64(node.rawValue))
    writer.writeFixed(time)
    writer.writeFixed(previous)
    writer.writeArray(added) { $0.writeFixed($1) }
    writer.writeArray(removed) { $0.writeFixed($1) }
  }
}
