import Values

/// Where FETCH and MOVE go (PostgreSQL manual, FETCH). Nil: all.
package enum CursorMotion: Hashable, Sendable {
  case forward(Int?)
  case backward(Int?)
  /// Counted from 1; below 0 from the end.
  case absolute(Int)
  case relative(Int)
}

/// `WHERE CURRENT OF`, which the parser and the binder write as calls.
package enum CurrentOf {
  /// The condition is a call of this with the cursor's name.
  package static let conditionName = "current of"
  /// Gives one column of the key of the cursor's row.
  package static let keyName = "apus_cursor_key"
}
