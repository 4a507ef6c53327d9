import Keys
import Operations
import Schema
import Synchronization

/// What the sessions of a node have learned by sending their statements to homes.
final class HomeRecords: Sendable {
  struct Key: Hashable {
    /// That of `pg_stat_statements`.
    var statement: Int64
    var table: TableID
    /// A statement with deferred constraints can run at its home only if it is all of its transaction.
    var isAlone: Bool
  }

  private struct Record {
    var draws: [TableID: Int] = [:]
    /// How many executions stay at their gateway after one that was sent in vain, and how many of them are left.
    var pause = 0
    var pauseLeft = 0
  }

  private let records = Mutex(RecentlyUsed<Key, Record>(weightMax: 8_192))

  private static let pauseMax = 1_024

  /// How many values of each sequence the statement took last time; nil where this execution should not be sent.
  func draws(of key: Key) -> [TableID: Int]? {
    records.withLock { records in
      guard var record = records.value(of: key) else { return [:] }
      if record.pauseLeft == 0 { return record.draws }
      record.pauseLeft -= 1
      records.set(record, of: key, weight: 1)
      return nil
    }
  }

  func note(_ outcome: HomeOutcome, of key: Key) {
    if case .missed = outcome { return }
    records.withLock { records in
      var record = records.value(of: key) ?? Record()
      if case .answered(let answer) = outcome, answer.hasSavedTrips {
        if record.pause == 0, record.draws == answer.draws { return }
        record = Record(draws: answer.draws, pause: record.pause / 2)
      } else {
        if case .answered(let answer) = outcome { record.draws = answer.draws }
        record.pauseLeft = record.pause
        record.pause = min(2 * record.pause + 1, Self.pauseMax)
      }
      records.set(record, of: key, weight: 1)
    }
  }
}
