import Expressions
import Values

/// The rows of a window's current partition that have come so far, by their places in its order.
final class PartitionRows {
  /// Why a window function cannot go on now. It keeps what it has done, and is called again for the same row.
  enum Obstacle: Error {
    case moreRows
    case rowInFile(Int)
    case pause
  }

  let stored: GrowingRows
  /// Whether all rows of the partition have come.
  var isWhole = false
  private let run: Run
  private var stepCount = 0

  init(_ run: Run) {
    self.run = run
    stored = GrowingRows("A window function", run.limits ?? ExecutionLimits())
  }

  var count: Int { get throws { try count(upTo: .max) } }

  func count(upTo countMax: Int) throws -> Int {
    guard isWhole || countMax <= stored.count else { throw Obstacle.moreRows }
    return min(countMax, stored.count)
  }

  func has(_ place: Int) throws -> Bool { try place >= 0 && place < count(upTo: place + 1) }

  func row(_ place: Int) throws -> Row {
    guard let row = stored[place] else { throw Obstacle.rowInFile(place) }
    return row
  }

  /// For a loop over the rows, once it has noted its progress.
  func pace() throws {
    stepCount += 1
    guard stepCount & 0xff == 0 else { return }
    try run.charge(0x40)
    if run.takesPause() { throw Obstacle.pause }
  }
}
