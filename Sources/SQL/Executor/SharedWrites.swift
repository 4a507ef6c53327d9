import Plan
import Values

/// The rows that one part of a statement updates or deletes, with their new values.
struct FoundWrites: Sendable {
  let plan: JoinedWritePlan
  var keys: [[UInt8]] = []
  /// Of each key.
  var rows: [Row] = []

  init(plan: JoinedWritePlan) { self.plan = plan }

  /// The same without the rows that others have.
  fileprivate func without(_ taken: Set<[UInt8]>) -> FoundWrites {
    var left = FoundWrites(plan: plan)
    for (key, row) in zip(keys, rows) where !taken.contains(key) {
      left.keys.append(key)
      left.rows.append(row)
    }
    return left
  }
}

/// `WITH x AS (UPDATE t …) UPDATE t …`: no part of a statement sees what another changes, so all of them find their rows
/// before the first row is changed.
///
/// A row that several have found is changed once. As in PostgreSQL, the parts of WITH that are read have it first, then the
/// statement behind WITH, then the others, the last of them first.
struct SharedWrites: Sendable {
  private var taken: Set<[UInt8]> = []
  private var ready: [FoundWrites] = []
  private var unread: [FoundWrites] = []

  /// A part of WITH.
  /// - Returns: the rows that it gives to those who read it.
  mutating func add(_ found: FoundWrites, isRead: Bool) -> FoundWrites {
    if isRead { return take(found) }
    unread.append(found)
    return FoundWrites(plan: found.plan)
  }

  /// - Returns: the rows that no other part has yet.
  mutating func take(_ found: FoundWrites) -> FoundWrites {
    let own = found.without(taken)
    taken.formUnion(own.keys)
    ready.append(own)
    return own
  }

  /// All that is to be done.
  mutating func end() -> [FoundWrites] {
    for found in unread.reversed() { _ = take(found) }
    defer { self = SharedWrites() }
    return ready
  }
}

extension StatementPlan.Body {
  /// Whether it is the last part to find rows of a table that others change, too.
  package var isShared: Bool { if case .joinedWrite(let plan) = self { plan.isShared } else { false } }
}
