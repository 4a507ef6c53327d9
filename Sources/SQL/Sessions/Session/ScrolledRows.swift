import Executor
import Runtime
import Syntax
import Values

/// A cursor's position in its rows. It keeps rows that it has passed, in order to go back.
final class ScrolledRows {
  enum History {
    /// `NO SCROLL`.
    case none
    /// Without either option most cursors only go forward, through any number of rows.
    case recent
    /// `SCROLL`.
    case all
  }

  private static let recentBytesMax = 4 << 20
  private static let batchRowsMax = 1_000

  let history: History
  private let rows: PortalRows
  /// With `SCROLL`: the rows that were taken so far.
  private let all: GrowingRows?
  /// Otherwise the last of them.
  private var kept: [Row] = []
  private var keptBytes = 0
  /// Of the row that was fetched last; 0 before the first, and one more than there are behind the last.
  private var position: Int
  private var isWhole = false
  private let memory: MemoryShare

  init(_ rows: PortalRows, history: History) {
    self.rows = rows
    self.history = history
    memory = MemoryShare(of: rows.limits?.memory)
    all = history == .all ? rows.limits.map { GrowingRows("A cursor", $0) } : nil
    position = rows.takenCount
  }

  var isOnRow: Bool { position > 0 && position <= rows.takenCount }
  private var forgottenCount: Int { rows.takenCount - (all?.count ?? kept.count) }

  /// Rows that it has passed, counted from 0.
  private func passedRows(_ places: Range<Int>) async throws(SQLError) -> [Row] {
    guard let all else { return Array(kept[(places.lowerBound - forgottenCount)...].prefix(places.count)) }
    var found: [Row] = []
    var bytes = 0
    let memory = MemoryShare(of: rows.limits?.memory)
    while found.count < places.count {
      let more = try await all.rows(from: places.lowerBound + found.count, atMost: places.count - found.count)
      for row in more { bytes += row.sizeEstimate }
      guard memory.holds(bytes) else { throw .tooMuchMemory("FETCH", memory) }
      found += more
    }
    return found
  }

  /// Moves forward by at most `count` rows, which is at least 1.
  /// - Returns: these rows; nil at the end.
  func advance(_ count: Int) async throws(SQLError) -> [Row]? {
    let passed: [Row]
    if position < rows.takenCount {
      passed = try await passedRows((position..<rows.takenCount).prefix(min(count, Self.batchRowsMax)))
    } else if !isWhole, let more = try await rows.take(history == .none ? count : min(count, Self.batchRowsMax)) {
      try await all?.append(more)
      if history == .recent { keepRecent(more) }
      passed = more
    } else {
      (isWhole, position) = (true, rows.takenCount + 1)
      return nil
    }
    position += passed.count
    return passed
  }

  /// Moves in any way but forward by a number of rows.
  /// - Returns: the rows that it passes; of `absolute` and `relative` only the row that it stands on then.
  func go(_ motion: CursorMotion) async throws(SQLError) -> [Row] {
    switch motion {
    case .forward(0), .backward(0), .relative(0): return isOnRow ? try await stand(on: position) : []
    case .forward(let count): return try await goBack(-max(count ?? 0, -Int.max))
    case .backward(let count): return try await goBack(count ?? .max)
    case .absolute(0) where position == 0: return []
    case .absolute(let place) where place < 0:
      try requireHistory(from: nil)
      while try await advance(.max) != nil {}
      return try await stand(on: max(0, position + place))
    case .absolute(let place): return try await stand(on: place)
    case .relative(let distance):
      let (place, isTooFar) = position.addingReportingOverflow(distance)
      return try await stand(on: isTooFar ? .max : max(0, place))
    }
  }

  private func goBack(_ count: Int) async throws(SQLError) -> [Row] {
    let (last, place) = (position - 1, max(0, position - count))
    try requireHistory(from: place)
    position = place
    return last > 0 ? try await passedRows(max(0, place - 1)..<last).reversed() : []
  }

  private func stand(on place: Int) async throws(SQLError) -> [Row] {
    guard place > position else {
      try requireHistory(from: place)
      position = place
      return isOnRow ? try await passedRows(place - 1..<place) : []
    }
    var last: Row?
    while position < place, let passed = try await advance(place - position) { last = passed.last }
    return isOnRow ? last.map { [$0] } ?? [] : []
  }

  private func requireHistory(from place: Int?) throws(SQLError) {
    let hint = "Declare it with SCROLL option to enable backward scan."
    if history == .none { throw SQLError(.objectNotInPrerequisiteState, "cursor can only scan forward", hint: hint) }
    guard let place, max(0, place - 1) < forgottenCount else { return }
    throw .unsupported("going back this far in a cursor without SCROLL", hint: hint)
  }

  private func keepRecent(_ more: [Row]) {
    for row in more { keptBytes += row.sizeEstimate }
    kept += more
    while keptBytes > Self.recentBytesMax || !memory.holds(keptBytes), !kept.isEmpty {

      let older = kept.prefix((kept.count + 1) / 2)
      for row in older { keptBytes -= row.sizeEstimate }
      kept = Array(kept[older.endIndex...])
    }
  }
}
