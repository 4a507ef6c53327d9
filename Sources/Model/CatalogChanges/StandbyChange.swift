import Coding
import Keys
import Schema
import Values

/// What a standby changes in its catalog. Objects and tablespaces have their ids on the source; storages are the standby's own.
package enum StandbyChange: Sendable {
  /// Makes the cluster a standby.
  case begin
  /// Within the transaction that also writes the rows.
  case mirror(Mirror)
  case tablespaces([TablespaceDescriptor], dropping: [TableID])
  /// Moves sequences forward, and never back.
  case advance([TableID: SequencePosition])
  /// Lets the cluster take writes.
  /// - Parameters:
  ///   - lastID: the greatest id that the source has allocated.
  ///   - skipping: how many values each sequence leaves out, at most.
  case end(lastID: UInt32, skipping: Int64)

  /// The difference between the source's objects and the standby's.
  package struct Mirror: Sendable {
    /// New and changed ones, as the source has them.
    package var objects: [TableDescriptor] = []
    package var dropped: [TableID] = []
    /// The standby's storage for each one of the source whose rows it has. The others get new, empty ones.
    package var storages: [StorageID: StorageID] = [:]
    package var positions: [TableID: SequencePosition] = [:]
    /// As `Adoption.splits`.
    package var splits: [TableID: [[UInt8]]] = [:]
    package var lastID: UInt32 = 0

    package init() {}

    package var isEmpty: Bool { objects.isEmpty && dropped.isEmpty }
  }
}

extension SQLError {
  package static var writeOnStandby: SQLError { SQLError("25006", "cannot write to a standby cluster") }
}

extension StandbyChange.Mirror: Record {
  package static var blank: Self { Self() }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&objects)
    try coder.field(&dropped)
    try coder.field(&storages)
    try coder.field(&positions)
    try coder.field(&splits)
    try coder.fixed(&lastID)
  }
}
