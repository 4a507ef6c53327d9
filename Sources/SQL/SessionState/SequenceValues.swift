import Keys
import Synchronization

/// The values that a session has taken of sequences last, by itself or through a column's default.
package final class SequenceValues: Sendable {
  private struct State {
    var values: [TableID: Int64] = [:]
    var last: TableID?
  }
  private let state = Mutex(State())

  package init() {}

  package func took(_ value: Int64, of sequence: TableID) {
    state.withLock { state in
      state.values[sequence] = value
      state.last = sequence
    }
  }

  /// Sets what `currval` says, as `setval` does; `lastval` goes on with the sequence that was used last.
  package func set(_ value: Int64, of sequence: TableID) { state.withLock { $0.values[sequence] = value } }

  package func value(of sequence: TableID) -> Int64? { state.withLock { $0.values[sequence] } }
  package var last: TableID? { state.withLock { $0.last } }

  /// - Returns: what it had, with the sequence that was used last at the end.
  @discardableResult
  package func removeAll() -> [(sequence: TableID, value: Int64)] {
    let had = state.withLock { exchange(&$0, with: State()) }
    return had.values.map { ($0.key, $0.value) }.sorted { $0.0 != had.last && ($1.0 == had.last || $0.0 < $1.0) }
  }
}
