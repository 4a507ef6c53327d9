import Expressions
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
  package var reader: any Operator {
    switch self {
    case .memory(let rows): ListedRows(rows)
    case .file(let file): file.reader
    }
  }
}

/// Takes rows to be kept.
package struct RowKeeper {
  private let what: String
  private let limits: ExecutionLimits
  private let memory: MemoryShare
  /// Those in memory: all, until they go to a file.
  private var rows: [Row] = []
  private var size = 0
  private var spilled: SpilledRows?

  /// - Parameter what: takes them, for the error where there is no room for files.
  package init(_ what: String, _ limits: ExecutionLimits) {
    self.what = what
    self.limits = limits
    memory = limits.share()
  }

  package mutating func append(_ more: [Row]) async throws(SQLError) {
    if !add(more) { try await spill() }
  }

  /// - Returns: false where `spill` has to follow.
  mutating func add(_ more: [Row]) -> Bool {
    rows += more
    guard spilled == nil else { return false }
    for row in more { size += row.sizeEstimate }
    return memory.holds(size)
  }

  mutating func spill() async throws(SQLError) {
    guard let space = limits.spillSpace else { throw .tooMuchMemory(what, memory) }
    let file = spilled ?? SpilledRows(in: space, memoryMax: limits.memoryBytesMax)
    try await file.append(rows)
    removeAll()
    spilled = file
  }

  mutating func removeAll() {
    rows = []
    size = 0
    spilled = nil
    memory.hold(0)
  }

  /// All rows; nil where they are in a file.
  var inMemory: [Row]? { spilled == nil ? rows : nil }

  package func finish() async throws(SQLError) -> KeptRows {
    if let spilled { return .file(try await spilled.finish()) }
    return .memory(rows)
  }
}

extension Operator {
  /// Reads all rows that are left.
  /// - Parameter what: reads them, for the error where there is no room for files.
  func kept(by what: String, _ limits: ExecutionLimits) async throws(SQLError) -> KeptRows {
    var keeper = RowKeeper(what, limits)
    while let rows = try await nextRows() { try await keeper.append(rows) }
    return try await keeper.finish()
  }
}
