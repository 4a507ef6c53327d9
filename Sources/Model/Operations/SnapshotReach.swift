import Keys
import Values

/// What a session knows of the keys that a snapshot will be used for. The keys are sorted and disjoint.
package enum SnapshotReach: Sendable {
  /// No other keys will be read.
  case only([KeyRange])
  /// The first statement reads these. A later read in another region may fail with `SQLError.snapshotMiss`.
  case beginning([KeyRange])
}

extension SQLError {
  /// A snapshot of one region cannot tell whether a commit in another one came before it.
  package static var snapshotMiss: SQLError {
    SQLError(
      .serializationFailure, "could not serialize access because rows in another region have changed",
      hint: "Run the transaction again."
    ).with(.snapshotMiss)
  }

  package var isSnapshotMiss: Bool { cause == .snapshotMiss }
}
