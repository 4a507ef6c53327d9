import Runtime
import Values

/// Rows that are read more than once: in memory, or in a file where that does not hold them.
package enum KeptRows: Sendable {
  case memory([Row])
  case file(SpilledFile)

  package var isEmpty: Bool {
    switch self {
    case .memory(let rows): rows.isEmpty
    case .file(let file): file.rowCount == 0
    }
  }

  /// All of them, from the first on.
  package var cursor: any RowCursor {
    switch self {
    case .memory(let rows): ListCursor(rows)
    case .file(let file): FileCursor(file)
    }
  }
}

/// Takes rows to be kept.
package struct RowKeeper {
  private let what: String
  private let limits: ExecutionLimits
  private let memory: MemoryShare
  /// Those in memory: all, until they go to a file.
  private(set) var rows: [Row] = []
  private var size = 0
  private var spilled: SpilledRows?

  /// - Parameter what: takes them, for the error where there is no room for files.
  package init(_ what: String, _ limits: ExecutionLimits) {
    self.what = what
    self.limits = limits
    memory = limits.share()
  }

  package mutating func append(_ more: [Row]) async throws(SQLError) {
    if let spilled { return try await spilled.append(more) }
    for row in more { size += row.sizeEstimate }
    rows += more
    if memory.holds(size) { return }
    guard let space = limits.spillSpace else { throw .tooMuchMemory(what, memory) }
    let file = SpilledRows(in: space, memoryMax: limits.memoryBytesMax)
    try await file.append(rows)
    spilled = file
    rows = []
    memory.hold(0)
  }

  package func finish() async throws(SQLError) -> KeptRows {
    if let spilled { return .file(try await spilled.finish()) }
    return .memory(rows)
  }
}

private final class FileCursor: RowCursor {
  private let file: SpilledFile
  private var piecesRead = 0
  init(_ file: SpilledFile) { self.file = file }

  func next() async throws(SQLError) -> [Row]? {
    guard piecesRead < file.pieces.count else { return nil }
    piecesRead += 1
    return try await file.rows(of: file.pieces[piecesRead - 1])
  }
}
