import Batches
import Values

/// An input of a hash join or a grouping, as batches. Its columns have their places in a row that may be wider.
final class BatchInput {
  private let input: any Operator
  let places: Range<Int>
  let types: [TypeKind]
  /// Those that were read and not taken yet.
  private(set) var batches: ArraySlice<Batch> = []
  private(set) var rowCount = 0
  private(set) var bytes = 0
  /// Whether the input has no more than these.
  private(set) var isOver = false
  /// All rows, for a join in parts.
  private var copy: Copy?
  private var unwritten: [Row] = []

  private enum Copy {
    case memory(ArraySlice<Batch>)
    case file(SpilledRows, isWhole: Bool)
  }

  init(_ input: any Operator, at places: Range<Int>, of types: [TypeKind]) {
    self.input = input
    self.places = places
    self.types = types
  }

  /// Reads at least one batch, and more while a condition holds.
  /// - Returns: what it has to wait for first.
  func gather(while hasRoom: (BatchInput) -> Bool) throws(SQLError) -> Step? {
    while !isOver, batches.isEmpty || hasRoom(self) {
      if case .file(let file, false)? = copy, !unwritten.isEmpty {
        return .wait { [rows = exchange(&unwritten, with: [])] () throws(SQLError) in try await file.append(rows) }
      }
      switch try input.next() {
      case .rows(let rows): add(Batch(rows, types: Array(types[places])))
      case .columns(let batch): add(batch)
      case .end:
        isOver = true
        guard case .file(let file, false)? = copy else { break }
        return .wait { () throws(SQLError) in try await file.finish() }
      case let other: return other
      }
    }
    return nil
  }

  private func add(_ own: Batch) {
    var columns = [Column?](repeating: nil, count: types.count)
    for (place, column) in zip(places, own.columns) { columns[place] = column }
    batches.append(Batch(count: own.count, columns: columns))
    rowCount += own.count
    bytes += own.sizeEstimate
    if case .file(_, false)? = copy { unwritten += own.rows(types: Array(types[places])) }
  }

  func take() -> Batch? {
    guard let batch = batches.popFirst() else { return nil }
    rowCount -= batch.count
    bytes -= batch.sizeEstimate
    return batch
  }

  /// Several batches where threads are to share them, and otherwise one; none at the end. `gather` has to come first.
  func take(_ round: SharedBatches.Round) -> [Batch] {
    let before = (rowCount: rowCount, bytes: bytes)
    var taken: [Batch] = []
    while taken.isEmpty || round.hasRoom(rows: before.rowCount - rowCount, bytes: before.bytes - bytes),
      let batch = take()
    {
      taken.append(batch)
    }
    return taken
  }

  func gather(_ round: SharedBatches.Round) throws(SQLError) -> Step? {
    try gather { round.hasRoom(rows: $0.rowCount, bytes: $0.bytes) }
  }

  /// The batches that it has, as one.
  func takeAll() -> Batch {
    var all: [Batch] = []
    while let batch = take() { all.append(batch) }
    var none = BatchBuilder(types: types, places: Array(places))
    return all.isEmpty ? none.finish() : Batch.concatenating(all, types: types)
  }

  /// To be called before any batch is taken.
  func keepForReplay(_ limits: ExecutionLimits?) throws(SQLError) {
    if isOver { return copy = .memory(batches) }
    guard let limits, let space = limits.spillSpace else { throw .tooMuchMemory("A join", limits?.memoryBytesMax ?? 0) }
    copy = .file(SpilledRows(in: space, memoryMax: limits.memoryBytesMax), isWhole: false)
    for batch in batches {
      unwritten += Batch(count: batch.count, columns: Array(batch.columns[places])).rows(types: Array(types[places]))
    }
  }

  /// The same rows from the first on.
  func replayed() -> BatchInput {
    switch copy {
    case .file(let file, _)?:

      let side = BatchInput(file.written?.reader ?? ListedRows([]), at: places, of: types)
      side.copy = .file(file, isWhole: true)
      return side
    case .memory(let all)?:
      batches = all
      rowCount = all.reduce(0) { $0 + $1.count }
      bytes = all.reduce(0) { $0 + $1.sizeEstimate }
      return self
    case nil: return self
    }
  }
}
