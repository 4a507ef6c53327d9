import Histograms
import Synchronization
import Values

/// The label `kind` of the metrics of statements.
package enum StatementKind: Int, CaseIterable, Sendable {
  case select, insert, update, delete, copy, transaction, schema, other
}

/// What sessions have counted since the start of their node.
package struct StatementMetrics: Sendable {
  /// By the raw value of `StatementKind`.
  package var durations = StatementKind.allCases.map { _ in Histogram() }
  package var commits = Histogram()
  /// By SQLSTATE.
  package var errors: [String: UInt64] = [:]

  package init() {}

  static func + (one: Self, other: Self) -> Self {
    var sum = one
    sum.durations = zip(one.durations, other.durations).map(+)
    sum.commits = one.commits + other.commits
    sum.errors.merge(other.errors, uniquingKeysWith: &+)
    return sum
  }
}

/// Counts the statements of the sessions of one event loop. Other threads take its lock only to read or reset it.
package final class StatementMeter: Sendable {
  package static let rowCountMax = 5_000
  package static let textBytesMax = 2 << 20

  private struct Row {
    var totals: StatementTotals
    /// Grows with each call and decays at each eviction, so that a statement that is no longer used goes some day.
    var usage = 0.0

    mutating func add(nanoseconds: UInt64, rows: Int, roundTrips: Int?, isNewCall: Bool) {
      totals.add(nanoseconds: nanoseconds, rows: rows, isNewCall: isNewCall)
      if let roundTrips { totals.roundTrips.add(UInt64(roundTrips), calls: 1) }
      usage += 1
    }
  }

  private struct State {
    var metrics = StatementMetrics()
    var rows: [StatementTotals.Key: Row] = [:]
    var textBytes = 0

    /// Keeps the most used rows, in nine tenths of the space.
    mutating func evict() {
      let ranked = rows.values.sorted { ($0.usage, $0.totals.total) > ($1.usage, $1.totals.total) }
      rows.removeAll(keepingCapacity: true)
      textBytes = 0
      for var row in ranked.prefix(rowCountMax / 10 * 9) where textBytes < textBytesMax / 10 * 9 {
        row.usage *= 0.95
        rows[row.totals.key] = row
        textBytes += row.totals.text.utf8.count
      }
    }
  }

  private let state = Mutex(State())

  package init() {}

  /// Counts a statement that has succeeded.
  /// - Parameters:
  ///   - kind: nil for a Redis command, which the metrics of SQL leave out.
  ///   - roundTrips: nil where they were not counted.
  ///   - isNewCall: false for a further Execute of a portal.
  package func count(
    _ kind: StatementKind?, _ key: StatementTotals.Key, text: String, nanoseconds: UInt64, rows: Int,
    roundTrips: Int? = nil, isNewCall: Bool
  ) {
    state.withLock { state in
      if isNewCall, let kind { state.metrics.durations[kind.rawValue].add(nanoseconds: nanoseconds) }
      if let index = state.rows.index(forKey: key) {
        state.rows.values[index].add(nanoseconds: nanoseconds, rows: rows, roundTrips: roundTrips, isNewCall: isNewCall)
      } else if isNewCall {
        if state.rows.count >= Self.rowCountMax || state.textBytes >= Self.textBytesMax { state.evict() }
        var row = Row(totals: StatementTotals(key: key, text: text))
        row.add(nanoseconds: nanoseconds, rows: rows, roundTrips: roundTrips, isNewCall: true)
        state.rows[key] = row
        state.textBytes += text.utf8.count
      }
    }
  }

  /// Counts a statement that gets no row in `pg_stat_statements`.
  package func count(_ kind: StatementKind, nanoseconds: UInt64) {
    state.withLock { $0.metrics.durations[kind.rawValue].add(nanoseconds: nanoseconds) }
  }

  package func count(_ error: SQLError) { state.withLock { $0.metrics.errors[error.state.code, default: 0] &+= 1 } }

  package func countCommit(nanoseconds: UInt64) { state.withLock { $0.metrics.commits.add(nanoseconds: nanoseconds) } }

  var metrics: StatementMetrics { state.withLock(\.metrics) }

  package var totals: [StatementTotals] { state.withLock { $0.rows.values.map(\.totals) } }

  func reset(_ filter: StatementFilter) {
    state.withLock { state in
      state.rows = state.rows.filter { !filter.matches($0.key) }
      state.textBytes = state.rows.values.reduce(0) { $0 + $1.totals.text.utf8.count }
    }
  }
}
