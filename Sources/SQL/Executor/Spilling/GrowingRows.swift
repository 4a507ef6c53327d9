import Expressions
import Runtime
import Values

/// Rows that can be read by their positions while more are added: the newest in memory, the older ones in files.
package final class GrowingRows {
  private let what: String
  private let limits: ExecutionLimits
  private let memory: MemoryShare
  private var files: [(start: Int, file: SpilledFile)] = []
  private var newest: [Row] = []
  private var newestStart = 0
  private var size = 0
  /// Pieces of the files, the one that was read last at the end.
  private var loaded: [(start: Int, rows: [Row])] = []

  private static let loadedMax = 8

  /// - Parameter what: adds the rows, for the error where there is no room for files.
  package init(_ what: String, _ limits: ExecutionLimits) {
    self.what = what
    self.limits = limits
    memory = limits.share()
  }

  package var count: Int { newestStart + newest.count }

  package func append(_ rows: [Row]) async throws(SQLError) {
    if !add(rows[...]) { try await spill() }
  }

  /// - Returns: false where `spill` has to follow.
  func add(_ rows: ArraySlice<Row>) -> Bool {
    for row in rows { size += row.sizeEstimate }
    if newest.capacity == 0 { newest = Array(rows) } else { newest += rows }
    return memory.holds(size)
  }

  func spill() async throws(SQLError) {
    guard let space = limits.spillSpace else { throw .tooMuchMemory(what, memory) }
    let writer = SpilledRows(in: space, memoryMax: limits.memoryBytesMax)
    try await writer.append(newest)
    files.append((newestStart, try await writer.finish()))
    newestStart = count
    newest = []
    size = 0
    memory.hold(0)
  }

  func removeAll() {
    files = []
    loaded = []
    newest.removeAll(keepingCapacity: true)
    newestStart = 0
    size = 0
  }

  /// All of them, in order.
  var pieces: [KeptRows] { files.map { .file($0.file) } + CollectionOfOne(.memory(newest)) }

  /// Nil for a row in a file that `rows(from:)` has not read lately.
  subscript(position: Int) -> Row? {
    position >= newestStart ? newest[position - newestStart] : loadedRows(from: position)?.first
  }

  /// At least one row, from a position below `count` on.
  package func rows(from position: Int, atMost countMax: Int = 1_024) async throws(SQLError) -> [Row] {
    if let rows = loadedRows(from: position) { return Array(rows.prefix(countMax)) }
    guard position < newestStart, let (start, file) = files.last(where: { $0.start <= position }),
      let piece = file.pieces.last(where: { start + $0.firstRow <= position })
    else { return Array(newest[(position - newestStart)...].prefix(countMax)) }
    let rows = try await file.rows(of: piece)
    if loaded.count == Self.loadedMax { loaded.removeFirst() }
    loaded.append((start + piece.firstRow, rows))
    return Array(rows[(position - start - piece.firstRow)...].prefix(countMax))
  }

  private func loadedRows(from position: Int) -> ArraySlice<Row>? {
    guard let place = loaded.lastIndex(where: { $0.rows.indices.contains(position - $0.start) }) else { return nil }
    let piece = loaded[place]
    if place < loaded.count - 1 { loaded.append(loaded.remove(at: place)) }
    return piece.rows[(position - piece.start)...]
  }
}
