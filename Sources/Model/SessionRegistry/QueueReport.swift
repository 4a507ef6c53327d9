import Coding
import Keys

/// What waits on a node for one database, or as background work.
package struct QueueReport: Hashable, Sendable {
  package var node: NodeID
  /// `sql`, `redis`, `peers` or `background`.
  package var source: String
  /// Empty where the work belongs to none, or the node does not know to which.
  package var database: String
  package var waiting = 0
  package var waitingForThread = 0
  /// These two count from the node's start.
  package var refused = 0
  package var waitedNanoseconds: UInt64 = 0

  package init(node: NodeID, source: String, database: String) {
    self.node = node
    self.source = source
    self.database = database
  }

  package func write(to writer: inout ByteWriter) {
    writer.writeFixed(node.rawValue)
    for text in [source, database] { writer.write(text) }
    for count in [waiting, waitingForThread, refused] { writer.writeCount(count) }
    writer.writeVarint(waitedNanoseconds)
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    node = NodeID(try reader.readFixed())
    source = try reader.readString()
    database = try reader.readString()
    waiting = try reader.readNarrow()
    waitingForThread = try reader.readNarrow()
    refused = try reader.readNarrow()
    waitedNanoseconds = try reader.readVarint()
  }
}
