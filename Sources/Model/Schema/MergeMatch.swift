/// Which sides a row of the join of `MERGE` has.
package enum MergeMatch: Sendable {
  case both
  /// `NOT MATCHED`.
  case source
  /// `NOT MATCHED BY SOURCE`.
  case target
}
