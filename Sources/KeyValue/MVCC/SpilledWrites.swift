import Keys

/// Which of a store's intents are those of one transaction, and which of them count.
///
/// An intent's key is that of a version: document · the transaction's mark in the place of the time · statement in the
/// place of the write id, so that a transaction's intents of a document stand together, newest first. Its value is the
/// strength of the lock (1 byte), then what a version's value would be.
package struct SpilledWrites: Hashable, Sendable {
  /// The time of the record that spilled first: no other transaction of the tablet has the same.
  package let mark: HybridTime
  /// Holds all documents that they are of. Others may have had intents beside them, and what was deleted takes time to be
  /// stepped over, so nobody looks outside.
  package var range: KeyRange
  /// After a split of a colocation group's tablet, the range also covers intents of the other tablet. Only those in here are committed.
  package var side: TabletSpan?
  /// Statements that were taken back, ascending and apart from each other. Their intents stay until the end, and do not
  /// count.
  package var dropped: [ClosedRange<UInt32>]

  package init(mark: HybridTime, range: KeyRange, dropped: [ClosedRange<UInt32>] = []) {
    self.mark = mark
    self.range = range
    self.dropped = dropped
  }

  /// Statements after `statement` and up to `last` are taken back.
  package mutating func drop(after statement: UInt32, through last: UInt32) {
    dropped.drop(after: statement, through: last)
  }

  /// Those on one side of a split; nil where there are none.
  package func part(in span: TabletSpan) -> SpilledWrites? {
    var part = self
    part.range = span.narrowing(range)
    if GroupID(startOf: range.lower) != nil {
      let earlier = side ?? .everything
      part.side = TabletSpan(
        lower: KeyRange.isLess(earlier.lower, span.lower) ? span.lower : earlier.lower,
        upper: KeyRange.isLess(span.upper, earlier.upper) ? span.upper : earlier.upper)
    }
    return part.range.isEmpty || part.side?.isEmpty == true ? nil : part
  }

  package func counts(_ statement: UInt32) -> Bool { !dropped.contains { $0.contains(statement) } }
}

extension [ClosedRange<UInt32>] {
  /// Adds the numbers after `number` and up to `last` to ascending ranges.
  package mutating func drop(after number: UInt32, through last: UInt32) {
    guard number < last else { return }
    var added = number + 1...last
    removeAll { range in
      // Ranges that touch become one.
      guard range.lowerBound <= added.upperBound, added.lowerBound - 1 <= range.upperBound else { return false }
      added = Swift.min(range.lowerBound, added.lowerBound)...Swift.max(range.upperBound, added.upperBound)
      return true
    }
    insert(added, at: firstIndex { $0.lowerBound > added.upperBound } ?? count)
  }
}
