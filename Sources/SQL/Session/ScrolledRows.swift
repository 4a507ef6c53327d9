import Runtime
import Syntax
import Values

/// The rows of a `SCROLL` cursor. It keeps those that it has passed.
final class ScrolledRows {
  private let rows: PortalRows
  private var seen: [Row] = []
  private var isWhole = false
  /// Of the row that was fetched last; 0 before the first, and one more than there are behind the last.
  private var position = 0
  private var size = 0
  private let memory: MemoryShare
  private let bytesMax: Int

  init(_ rows: PortalRows, memory: MemoryBudget?, bytesMax: Int) {
    self.rows = rows
    self.memory = MemoryShare(of: memory)
    self.bytesMax = bytesMax
  }

  /// Moves the cursor.
  /// - Returns: the rows that it passes; of `absolute` and `relative` only the row that it stands on then.
  func go(_ motion: CursorMotion) async throws(SQLError) -> [Row] {
    switch motion {
    case .forward(let count?) where count < 0: return try await go(.backward(-max(count, -Int.max)))
    case .backward(let count?) where count < 0: return try await go(.forward(-max(count, -Int.max)))
    case .forward(0), .backward(0), .relative(0):
      return seen.indices.contains(position - 1) ? [seen[position - 1]] : []
    case .forward(let count):
      let first = position
      let wanted = count.map { first.addingReportingOverflow($0) }.flatMap { $0.overflow ? nil : $0.partialValue }
      try await see(wanted)
      position = min(wanted ?? .max, seen.count + 1)
      return first < seen.count ? Array(seen[first..<min(position, seen.count)]) : []
    case .backward(let count):
      let last = position - 1
      position = count.map { max(0, position - $0) } ?? 0
      return last > 0 ? Array(seen[max(0, position - 1)..<last].reversed()) : []
    case .absolute(let place):
      if place < 0 { try await see(nil) }
      return try await stand(on: place < 0 ? max(0, seen.count + 1 + place) : place)
    case .relative(let distance):
      let (place, isTooFar) = position.addingReportingOverflow(distance)
      return try await stand(on: isTooFar ? .max : max(0, place))
    }
  }

  private func stand(on place: Int) async throws(SQLError) -> [Row] {
    try await see(place)
    position = min(place, seen.count + 1)
    return seen.indices.contains(position - 1) ? [seen[position - 1]] : []
  }

  /// Fetches rows until `count` of them are here; nil: all.
  private func see(_ count: Int?) async throws(SQLError) {
    while !isWhole, seen.count < count ?? .max {
      guard let more = try await rows.take(min((count ?? .max) - seen.count, 1_000)) else {
        isWhole = true
        return
      }
      for row in more { size += row.sizeEstimate }
      seen += more
      guard size <= bytesMax, memory.holds(size) else {
        throw SQLError(
          .outOfMemory, "out of memory",
          detail: "The rows that the cursor has passed take more than \(bytesMax >> 20) MiB.",
          hint: "Declare it with NO SCROLL, and read it forward.")
      }
    }
  }
}
