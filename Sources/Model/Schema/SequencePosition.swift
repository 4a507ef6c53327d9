import Coding
import Keys

/// How far a sequence has counted: PostgreSQL's `last_value` and `is_called`.
package struct SequencePosition: Hashable, Sendable {
  package var value: Int64
  /// Whether `value` was handed out. If not, it comes next.
  package var isCalled: Bool

  package static func before(_ value: Int64) -> Self { Self(value: value, isCalled: false) }
  package static func after(_ value: Int64) -> Self { Self(value: value, isCalled: true) }
}

/// The statement that takes values of a sequence.
package struct SequenceUser: Sendable {
  /// Nil where the statement has none. A transaction sees its own changes of the sequence.
  package var transaction: TransactionID?
  package var lockTimeoutMilliseconds: UInt64
  package var deadline: Deadline?

  package init(transaction: TransactionID?, lockTimeoutMilliseconds: UInt64, deadline: Deadline?) {
    self.transaction = transaction
    self.lockTimeoutMilliseconds = lockTimeoutMilliseconds
    self.deadline = deadline
  }
}

/// A sequence's `storage` names its counter. A new position or new options bring a new counter, and a rollback brings the old
/// one back, with the values that nodes have cached of it. A rename keeps the counter.
extension CatalogSnapshot {
  /// The sequence whose counter has the stored position: as an open transaction has changed it, if one has.
  package func counting(_ sequence: TableID) -> TableDescriptor? {
    pending[sequence]?.states.last { $0.table != nil }?.table ?? tables[sequence]
  }

  /// The counter that a transaction sees.
  package func counter(of sequence: TableID, in transaction: TransactionID?) -> StorageID? {
    let isOwner = transaction != nil && pending[sequence]?.owner == transaction
    return (isOwner ? counting(sequence) : anyTable(sequence))?.storage
  }
}

extension TableDescriptor {
  /// - Returns: whether the mark was lower.
  @discardableResult
  package mutating func raiseMark(to value: Int64) -> Bool {
    if let mark, mark >= value { return false }
    mark = value
    return true
  }
}

extension SequenceDescriptor {
  /// Whether each value is greater than all before it.
  package var ascends: Bool { increment > 0 && !isCyclic }

  /// Whether both yield the same values from a position on.
  package func countsAlike(_ other: SequenceDescriptor) -> Bool {
    (increment, minimum, maximum, cache, isCyclic)
      == (other.increment, other.minimum, other.maximum, other.cache, other.isCyclic)
  }

  /// The next values of a sequence, as many as are asked for and are left.
  /// - Returns: the values, and the position behind them; nil at the end.
  package func values(
    from position: SequencePosition, count: Int64
  ) -> (first: Int64, count: Int64, position: SequencePosition)? {
    var (first, isOver) = position.value.addingReportingOverflow(position.isCalled ? increment : 0)
    if isOver || !(minimum...maximum).contains(first) {
      guard isCyclic else { return nil }
      first = increment > 0 ? minimum : maximum
    }
    // Distances between two Int64 fit UInt64.
    let room = UInt64(bitPattern: increment > 0 ? maximum &- first : first &- minimum) / increment.magnitude
    let steps = Int64(min(UInt64(clamping: count) - 1, room))
    // The last value is within the bounds, so the sum is right even where the product wraps.
    return (first, steps + 1, .after(first &+ increment &* steps))
  }
}

extension SequencePosition: Record {
  package static var blank: Self { .before(0) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&value)
    try coder.field(&isCalled)
  }
}
