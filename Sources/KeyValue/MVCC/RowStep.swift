import Keys
import Schema
import Storage

/// One write of a row among the writes of its transaction. Streams of changes send these in their order.
///
/// A *record* lists steps of one document, newest first. Each is its row (0 for that of the version or intent that has the record,
/// 1 for a deletion, or 2 and the packed row), then its flags, transaction, number and place, and the new key if it has one.
package struct RowStep: Hashable, Sendable {
  /// The start of its transaction, as a hybrid time. A write outside of transactions has a number from its request id.
  package var transaction: UInt64
  /// Ascends within the transaction. Rows that were written together have the same.
  package var number: UInt32
  /// Of a new row among those that were written together.
  package var place: UInt32 = 0
  /// Whether no statement has asked for it, as where a new column is filled.
  package var isInternal = false
  /// Set where the row leaves for this key.
  package var newKey: [UInt8]?
  /// Whether the row has come from another key.
  package var isArrival = false

  package init(transaction: UInt64, number: UInt32) {
    self.transaction = transaction
    self.number = number
  }
}

extension WriteBatch {
  /// Puts a record of steps behind the version of its commit. That version has `VersionedKey.writeIDOverSteps`, so it hides the
  /// record from every read, and compactions drop the record with the rest of the history.
  mutating func put(steps: [UInt8], of document: [UInt8], time: HybridTime, writeID: UInt32) {
    precondition(writeID < VersionedKey.writeIDOverSteps, "a record of steps would hide its row")
    putVersion(.regular, of: document.span, time: time, writeID: writeID, tag: VersionTag.steps, body: steps.span)
  }
}
