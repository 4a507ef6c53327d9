import Values

/// How much one mutation may change in one tablet; it becomes one entry of the Raft log.
package struct MutationLimits: Sendable {
  /// A row with its key. It travels in one entry, and the entry in one frame of the transport.
  package static let rowBytesMax = 32 << 20
  package var writesMax = 50_000
  package var bytesMax = 16 << 20
  /// Bytes of memory for rows that wait to be written or returned, roughly.
  package var memoryMax = 128 << 20
  /// Of what it returns, roughly: the entry has that, too.
  package var resultBytesMax = 4 << 20
  package init() {}

  /// For a statement of a transaction: what it writes is counted there, and staged in pieces.
  package static var ofTransaction: MutationLimits {
    var limits = MutationLimits()
    limits.writesMax = 5_000_000
    (limits.bytesMax, limits.resultBytesMax) = (.max, limits.memoryMax)
    return limits
  }

  package var error: SQLError {
    SQLError(
      .programLimitExceeded, "statement changes too much of one tablet at once",
      detail: "One statement may change \(writesMax) rows or \(bytesMax) bytes of a tablet.",
      hint: "Change fewer rows at a time.")
  }
}
