import Keys
import Runtime
import SessionRegistry
import Synchronization

/// How much a node's sessions have used each relation in the last 30 to 60 seconds.
final class RecentLoad: Sendable {
  private struct Counts {
    var nanoseconds: UInt64
    var statementCount: UInt64 = 0
    var scans: [TableID: Int] = [:]
    var written: [TableID: Int] = [:]
  }

  private static let periodNanoseconds: UInt64 = 30_000_000_000

  private let sessions: SessionRegistry
  private let clock: any Clock
  /// At the starts of the last period and of this one.
  private let marks: Mutex<(older: Counts, newer: Counts)>

  init(of sessions: SessionRegistry, clock: any Clock, loop: any Loop) {
    (self.sessions, self.clock) = (sessions, clock)
    let start = Counts(nanoseconds: clock.monotonicNanoseconds())
    marks = Mutex((start, start))
    scheduleMark(on: loop)
  }

  var rates: [TableID: RelationLoad] {
    let (before, now) = (marks.withLock { $0.older }, counts())
    let seconds = max(1, Double(now.nanoseconds - before.nanoseconds) / 1e9)
    var rates: [TableID: RelationLoad] = [:]
    for (relation, count) in now.scans where count > before.scans[relation] ?? 0 {
      rates[relation, default: RelationLoad()].scansPerSecond = Double(count - (before.scans[relation] ?? 0)) / seconds
    }
    for (table, count) in now.written where count > before.written[table] ?? 0 {
      rates[table, default: RelationLoad()].rowsWrittenPerSecond =
        Double(count - (before.written[table] ?? 0)) / seconds
    }
    return rates
  }

  private func scheduleMark(on loop: any Loop) {
    loop.schedule(after: Self.periodNanoseconds) { [weak self] in
      guard let self else { return }
      let now = counts()
      marks.withLock { $0 = ($0.newer, now) }
      scheduleMark(on: loop)
    }
  }

  /// An idle node does not go through its tables.
  private func counts() -> Counts {
    var counts = marks.withLock { $0.newer }
    let statementCount = sessions.statements.metrics.durations.reduce(0) { $0 &+ $1.count }
    if statementCount != counts.statementCount {
      (counts.scans, counts.written) = (sessions.scans.byRelation, sessions.rowsChanged.written)
    }
    (counts.statementCount, counts.nanoseconds) = (statementCount, clock.monotonicNanoseconds())
    return counts
  }
}
