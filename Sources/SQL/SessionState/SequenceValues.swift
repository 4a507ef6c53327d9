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

  private struct State {
    var values: [TableID: Value] = [:]
    var last: TableID?
    var mark: UInt64 = 0
    var lastAtMark: TableID?

    mutating func set(_ value: Int64, of sequence: TableID) {
      let known = values[sequence]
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

  package func value(of sequence: TableID) -> Int64? { state.withLock { $0.values[sequence]?.newest } }
  package var last: TableID? { state.withLock { $0.last } }

  /// - Returns: what it had, with the sequence that was used last at the end.
  @discardableResult
  package func removeAll() -> [(sequence: TableID, value: Int64)] {
    let had = state.withLock { exchange(&$0, with: State()) }
    return had.values.map { ($0.key, $0.value.newest) }.sorted { $0.0 != had.last && ($1.0 == had.last || $0.0 < $1.0) }
  }
}
