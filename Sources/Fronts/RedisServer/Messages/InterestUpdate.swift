import Coding
import Keys

/// What a node tells a publishing node of its interests.
package struct InterestUpdate: Sendable {
  var node: NodeID
  /// By the hybrid clock.
  var time: UInt64
  /// The time of the update that this one follows; 0 where it has all interests.
  var previous: UInt64
  var added: [UInt64]
  var removed: [UInt64]

  package init(node: NodeID, time: UInt64, previous: UInt64, added: [UInt64], removed: [UInt64]) {
    self.node = node
    self.time = time
    self.previous = previous
    self.added = added
    self.removed = removed
  }
}

extension InterestUpdate: Record {
  package static var blank: Self { Self(node: NodeID(0), time: 0, previous: 0, added: [], removed: []) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&node)
    try coder.fixed(&time)
    try coder.fixed(&previous)
    try coder.fixed(&added)
    try coder.fixed(&removed)
  }
}
