import Keys

/// A whole statement that changes or locks rows, for the leader of their tablet: it finds the rows, maintains the indexes and checks
/// the foreign keys in one call. Where it cannot do all of that it declines, and has done nothing.
package struct LeaderWrite: Sendable {
  package indirect enum Action: Sendable {
    case change(TableMutation)
    /// The rows are the result's `returned`.
    case lock(TableRead, RowLocking)
  }

  package var action: Action
  package var lookup: IndexLookup?

  package init(_ action: Action, lookup: IndexLookup? = nil) {
    self.action = action
    self.lookup = lookup
  }
}

/// How indexes say which rows a statement means.
package indirect enum IndexLookup: Sendable {
  /// A read of entries that yields primary keys. These take the place of the statement's own selection.
  case rows(TableRead)
  /// The relations of the unique indexes of `ON CONFLICT`.
  case arbiters([TableID], hasPrimaryKey: Bool)
}
