import Keys
import Schema

/// A reader that keeps old row versions from being collected, on all tablets.
package struct HistoryHold: Hashable, Sendable {
  package enum Kind: UInt8, Sendable {
    /// The snapshot of a `REPEATABLE READ` or `SERIALIZABLE` transaction, or of one that reads the past.
    case snapshot
    /// The last statement of a `READ COMMITTED` transaction.
    case statement
    /// A scan that has more rows to deliver, as that of a cursor.
    case scan
    /// A backup or a branch that is being made, or the next increment of a schedule.
    case backup
  }

  package var kind: Kind
  /// The reader's node.
  package var node: NodeID
  /// The reader's session; nil for the node's own work.
  package var processID: Int32?
  package var transaction: TransactionID?
  /// Reads at this time stay possible.
  package var time: HybridTime
  /// How long ago that time is, and the age from which on the hold keeps nothing.
  package var ageMicroseconds: UInt64
  package var limitMicroseconds: UInt64

  package init(
    kind: Kind, node: NodeID, processID: Int32?, transaction: TransactionID?, time: HybridTime,
    ageMicroseconds: UInt64, limitMicroseconds: UInt64
  ) {
    self.kind = kind
    self.node = node
    self.processID = processID
    self.transaction = transaction
    self.time = time
    self.ageMicroseconds = ageMicroseconds
    self.limitMicroseconds = limitMicroseconds
  }

  package var isExpired: Bool { ageMicroseconds > limitMicroseconds }
}
