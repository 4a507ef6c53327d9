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
  /// The last of the rows that were taken so far.
  private var kept: [Row] = []
  private var keptBytes = 0
  /// Of the row that was fetched last; 0 before the first, and one more than there are behind the last.
  private var position: Int
  private var isWhole = false
  private let memory: MemoryShare
  private let bytesMax: Int

  init(_ rows: PortalRows, history: History, memory: MemoryBudget?, bytesMax: Int) {
    self.rows = rows
    self.history = history
    self.memory = MemoryShare(of: memory)
    self.bytesMax = bytesMax
    position = rows.takenCount
  }

  var isOnRow: Bool { position > 0 && position <= rows.takenCount }
  private var forgottenCount: Int { rows.takenCount - kept.count }

  /// Moves forward by at most `count` rows, which is at least 1.
  /// - Returns: these rows; nil at the end.
  func advance(_ count: Int) async throws(SQLError) -> [Row]? {
    let passed: [Row]
    if position < rows.takenCount {
      passed = Array(kept[(position - forgottenCount)...].prefix(min(count, Self.batchRowsMax)))
    } else if !isWhole, let more = try await rows.take(history == .none ? count : min(count, Self.batchRowsMax)) {
      try keep(more)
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
    case .forward(let count): return try goBack(-max(count ?? 0, -Int.max))
    case .backward(let count): return try goBack(count ?? .max)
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

  private func goBack(_ count: Int) throws(SQLError) -> [Row] {
    let (last, place) = (position - 1, max(0, position - count))
    try requireHistory(from: place)
    position = place
    return last > 0 ? Array(kept[(max(0, place - 1) - forgottenCount)..<(last - forgottenCount)].reversed()) : []
  }

  private func stand(on place: Int) async throws(SQLError) -> [Row] {
    guard place > position else {
      try requireHistory(from: place)
      position = place
      return isOnRow ? [kept[place - 1 - forgottenCount]] : []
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

  private func keep(_ more: [Row]) throws(SQLError) {
    if history == .none { return }
    for row in more { keptBytes += row.sizeEstimate }
    kept += more
    while keptBytes > (history == .all ? bytesMax : Self.recentBytesMax) || !memory.holds(keptBytes), !kept.isEmpty {
      guard history == .recent else {
        throw SQLError(
          .outOfMemory, "out of memory",
          detail: "The rows that the cursor has passed take more than \(bytesMax >> 20) MiB.",
          hint: "Declare it with NO SCROLL, and read it forward.")
      }
      let older = kept.prefix((kept.count + 1) / 2)
      for row in older { keptBytes -= row.sizeEstimate }
      kept = Array(kept[older.endIndex...])
    }
  }
}
