/// A stream with its consumer groups. Times are in milliseconds since the Unix epoch.
package struct RDBStream: Equatable, Sendable {
  /// The time in the upper half, and the sequence number in the lower one.
  package typealias ID = UInt128

  package struct Entry: Equatable, Sendable {
    package let id: ID
    /// Each field is followed by its value.
    package let items: [[UInt8]]

    package init(id: ID, items: [[UInt8]]) {
      self.id = id
      self.items = items
    }
  }

  package struct Group: Equatable, Sendable {
    package let name: [UInt8]
    package let lastID: ID
    /// Nil where it is not known.
    package var readCount: Int?
    package var consumers: [Consumer]

    package init(name: [UInt8], lastID: ID, readCount: Int?, consumers: [Consumer]) {
      self.name = name
      self.lastID = lastID
      self.readCount = readCount
      self.consumers = consumers
    }
  }

  package struct Consumer: Equatable, Sendable {
    package let name: [UInt8]
    package let seenTime: Int
    package let pending: [Delivery]

    package init(name: [UInt8], seenTime: Int, pending: [Delivery]) {
      self.name = name
      self.seenTime = seenTime
      self.pending = pending
    }
  }

  /// An entry that is not acknowledged. The stream may have deleted it.
  package struct Delivery: Equatable, Sendable {
    package let id: ID
    package let time: Int
    package let count: Int

    package init(id: ID, time: Int, count: Int) {
      self.id = id
      self.time = time
      self.count = count
    }
  }

  package var entries: [Entry] = []
  package var lastID: ID = 0
  package var greatestDeletedID: ID = 0
  package var addedCount = 0
  package var groups: [Group] = []

  package init() {}
}

extension RDBStream.ID {
  package init(time: UInt64, sequence: UInt64) { self = Self(time) << 64 | Self(sequence) }

  package var time: UInt64 { UInt64(self >> 64) }
  package var sequence: UInt64 { UInt64(truncatingIfNeeded: self) }
}
