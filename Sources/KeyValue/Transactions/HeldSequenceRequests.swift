import Coding
import Keys
import Schema

/// Asks the leader that holds a sequence for its next values. It may answer with fewer.
package struct HeldValuesRequest: Sendable {
  var counter: SequenceCache.Counter
  var tablet: TabletID
  var count: UInt16
}

extension HeldValuesRequest: Record {
  package static var blank: Self { Self(counter: .blank, tablet: TabletID(0), count: 0) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&counter)
    try coder.field(&tablet)
    try coder.field(&count)
  }
}

/// Asks a node how many values it has left of the range that ends at `last`. A node without that range answers with no bytes.
package struct LeftValuesRequest: Sendable {
  var counter: SequenceCache.Counter
  var last: Int64
  /// Whether the values pass to the node that asks.
  var takes: Bool
}

extension LeftValuesRequest: Record {
  package static var blank: Self { Self(counter: .blank, last: 0, takes: false) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&counter)
    try coder.field(&last)
    try coder.field(&takes)
  }
}

extension SequenceCache.Counter: Record {
  static var blank: Self { Self(sequence: TableID(0), storage: StorageID(table: 0, index: 0)) }

  mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&sequence)
    try coder.field(&storage)
  }
}
