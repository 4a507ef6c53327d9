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
}

extension QueueReport: Record {
  package static var blank: Self { Self(node: NodeID(0), source: "", database: "") }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.fixed(&node)
    try coder.field(&source)
    try coder.field(&database)
    try coder.field(&waiting)
    try coder.field(&waitingForThread)
    try coder.field(&refused)
    try coder.field(&waitedNanoseconds)
  }
}
