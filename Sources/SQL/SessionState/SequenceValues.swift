import Keys
import Synchronization

/// The values that a session has taken of sequences last, by itself or through a column's default.
package final class SequenceValues: Sendable {
  private struct Value {
    var newest: Int64
    /// The value at the mark with that number, if there was one.
    var former: Int64?
    var mark: UInt64
  }

  /// What the running attempt of a statement has replaced.
  private struct Attempt {
    var replaced: [(sequence: TableID, value: Value?)] = []
    var last: TableID?
  }

  private struct State {
    var values = SmallDictionary<TableID, Value>()
    /// By the number of functions around their statements. They keep their arrays, so that a statement allocates nothing.
    var attempts: [Attempt] = []
    var attemptCount = 0
    var last: TableID?
    var mark: UInt64 = 0
    var lastAtMark: TableID?

    mutating func set(_ value: Int64, of sequence: TableID) {
      let known = values[sequence]
      for depth in 0..<attemptCount where !attempts[depth].replaced.contains(where: { $0.sequence == sequence }) {
        attempts[depth].replaced.append((sequence, known))
      }
      values[sequence] = Value(newest: value, former: known?.mark == mark ? known?.former : known?.newest, mark: mark)
    }
  }

  /// Those of the session's transaction.
  package let draws: Draws
  private let state = Mutex(State())

  package init(draws: Draws = Draws()) { self.draws = draws }

  package func took(_ value: Int64, of sequence: TableID) {
    state.withLock { state in
      state.set(value, of: sequence)
      state.last = sequence
    }
  }

  /// Sets what `currval` says, as `setval` does; `lastval` goes on with the sequence that was used last.
  package func set(_ value: Int64, of sequence: TableID) { state.withLock { $0.set(value, of: sequence) } }

  /// Remembers the present values for `rewind`.
  package func mark() {
    state.withLock { state in
      state.mark += 1
      state.lastAtMark = state.last
    }
  }

  package func rewind() {
    state.withLock { state in
      for (sequence, value) in state.values where value.mark == state.mark {
        state.values[sequence] = value.former.map { Value(newest: $0, former: $0, mark: value.mark) }
      }
      state.last = state.lastAtMark
    }
  }

  /// Remembers the present values for `undoAttempt`.
  /// - Parameter depth: how many functions run around the statement.
  package func beginAttempt(at depth: Int) {
    state.withLock { state in
      while state.attempts.count <= depth { state.attempts.append(Attempt()) }
      if !state.attempts[depth].replaced.isEmpty { state.attempts[depth].replaced.removeAll(keepingCapacity: true) }
      state.attempts[depth].last = state.last
      state.attemptCount = depth + 1
    }
  }

  /// The statement runs again, and its `currval` and `lastval` must not show what the first attempt has taken.
  package func undoAttempt(at depth: Int) {
    state.withLock { state in
      guard depth < state.attemptCount else { return }
      for (sequence, value) in state.attempts[depth].replaced { state.values[sequence] = value }
      state.last = state.attempts[depth].last
    }
  }

  package func value(of sequence: TableID) -> Int64? { state.withLock { $0.values[sequence]?.newest } }
  package var last: TableID? { state.withLock { $0.last } }

  /// - Returns: what it had, with the sequence that was used last at the end.
  @discardableResult
  package func removeAll() -> [(sequence: TableID, value: Int64)] {
    let (values, last) = state.withLock { state in
      state.attemptCount = 0
      state.lastAtMark = nil
      return (exchange(&state.values, with: SmallDictionary()), state.last.take())
    }
    var had: [(sequence: TableID, value: Int64)] = values.map { ($0.key, $0.value.newest) }
    if had.count > 1 { had.sort { $0.sequence != last && ($1.sequence == last || $0.sequence < $1.sequence) } }
    return had
  }
}
