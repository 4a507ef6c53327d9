import Values

/// Rows that can be read while more are added: the newest in memory, the older ones in files.
struct GrowingRows {
  private let what: String
  private let limits: ExecutionLimits
  private var files: [(start: Int, file: SpilledFile)] = []
  private var newest: RowKeeper
  private(set) var count = 0

  /// - Parameter what: adds the rows, for the error where there is no room for files.
  init(_ what: String, _ limits: ExecutionLimits) {
    self.what = what
    self.limits = limits
    newest = RowKeeper(what, limits)
  }

  mutating func append(_ rows: [Row]) async throws(SQLError) {
    try await newest.append(rows)
    count += rows.count
    guard case .file(let file) = try await newest.finish() else { return }
    files.append((count - file.rowCount, file))
    newest = RowKeeper(what, limits)
  }

  /// All of them, in order.
  var pieces: [KeptRows] { files.map { .file($0.file) } + [.memory(newest.rows)] }

  /// At least one row, from a position below `count` on.
  func rows(from position: Int) async throws(SQLError) -> [Row] {
    guard let (start, file) = files.last(where: { $0.start <= position }), position < start + file.rowCount,
      let piece = file.pieces.last(where: { start + $0.firstRow <= position })
    else { return Array(newest.rows.suffix(count - position).prefix(1_024)) }
    return Array(try await file.rows(of: piece).dropFirst(position - start - piece.firstRow))
  }
}
