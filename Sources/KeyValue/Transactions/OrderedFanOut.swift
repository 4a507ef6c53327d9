import Keys
import Operations
import Schema
import Tablet
import Values

/// How many tablets an ordered read asks at a time.
///
/// The answer of a later tablet is of use only if those before it are complete, and is dropped otherwise. So a read asks several where each
/// is likely to have few rows. One that may stop early asks one at a time: it must not wait for a tablet that it does not need.
struct OrderedFanOut {
  private(set) var count: Int
  private let countMax: Int

  init(of read: TableRead, countMax: Int) {
    let mayStopEarly = read.rowLimit != nil || read.expectedRows != nil
    let isScan = if case .ranges(let ranges) = read.selection { ranges.count == 1 } else { false }
    self.countMax = mayStopEarly || read.wantsColumns ? 1 : countMax
    count = isScan ? 1 : self.countMax
  }

  /// How many of the first answers follow one another without a gap.
  /// - Parameter isResumed: whether the first tablet has answered before.
  mutating func usableCount(of answers: [Result<TabletAnswer<ReadAnswer>, SQLError>], isResumed: Bool) -> Int {
    let complete = answers.prefix { answer in
      if case .success(.done(let batch)) = answer { batch.resume == nil && batch.columns.isEmpty } else { false }
    }
    count = complete.count == answers.count && !isResumed ? min(4 * count, countMax) : 1
    return max(1, complete.count)
  }
}
