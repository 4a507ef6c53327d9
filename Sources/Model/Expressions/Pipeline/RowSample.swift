import Glibc
import Values

/// Keeps some of the rows that come by, each with the same chance (algorithm L: Li 1994).
///
/// How many rows pass until the next one is kept is known before they come, so that they need not be unpacked. The numbers
/// are the same in each run: equal rows in equal order give an equal sample.
struct RowSample: Sendable {
  /// Wide rows make the sample smaller.
  private static let bytesMax = 8 << 20
  private var size: Int
  private var rows: [Row] = []
  private var seenCount = 0
  /// The number of the next row to keep, once the sample is full.
  private var next = 0
  private var weight = 1.0
  private var state: UInt64 = 0x9e37_79b9_7f4a_7c15
  private(set) var memoryEstimate = 0

  init(size: Int) { self.size = max(1, size) }

  /// Whether the next row is not to be kept: then it is counted.
  mutating func skips() -> Bool {
    if seenCount < size || seenCount == next { return false }
    seenCount += 1
    return true
  }

  /// Keeps a row that `skips` did not skip.
  mutating func keep(_ row: Row) {
    memoryEstimate += row.sizeEstimate
    if rows.count < size {
      rows.append(row)
    } else {
      let place = Int(truncatingIfNeeded: random() >> 1) % size
      memoryEstimate -= rows[place].sizeEstimate
      rows[place] = row
    }
    seenCount += 1
    if memoryEstimate > Self.bytesMax, rows.count > 1 { halve() }
    if rows.count == size { jump() }
  }

  private mutating func halve() {
    size = rows.count / 2
    while rows.count > size {
      rows.swapAt(Int(truncatingIfNeeded: random() >> 1) % rows.count, rows.count - 1)
      memoryEstimate -= rows.removeLast().sizeEstimate
    }
    weight = Double(size) / Double(seenCount)
  }

  private mutating func jump() {
    weight *= exp(log(fraction()) / Double(size))
    let skipped = (log(fraction()) / log1p(-weight)).rounded(.down)
    next = skipped < 1e15 ? seenCount + Int(skipped) : .max
  }

  /// The rows, each with the number of rows that it stands for behind its columns.
  mutating func takeRows() -> [Row] {
    let share = Datum.float8(Double(seenCount) / Double(max(1, rows.count)))
    defer { rows = [] }
    return rows.map { $0 + [share] }
  }

  /// SplitMix64 (Steele, Lea and Flood 2014).
  private mutating func random() -> UInt64 {
    state &+= 0x9e37_79b9_7f4a_7c15
    var mixed = state
    mixed = (mixed ^ (mixed >> 30)) &* 0xbf58_476d_1ce4_e5b9
    mixed = (mixed ^ (mixed >> 27)) &* 0x94d0_49bb_1331_11eb
    return mixed ^ (mixed >> 31)
  }

  /// Above 0, and below 1.
  private mutating func fraction() -> Double { (Double(random() >> 11) + 0.5) / Double(1 << 53) }
}
