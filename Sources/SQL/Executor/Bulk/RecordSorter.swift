import Runtime
import Values

/// Sorts records by their keys in bounded memory: what `work_mem` does not hold goes to a file, sorted, and is merged at the end.
final class RecordSorter {
  /// Sorted records, in the file or in memory.
  private final class Source {
    /// Where the buffers lie in the file that are still to be read.
    var pieces: ArraySlice<Range<Int>> = []
    var held: UnsortedRecords?
    var buffer = RecordBuffer(capacity: 0)
    var offset = 0

    var record: Record { buffer.record(at: offset) }
  }

  private let space: SpillSpace?
  private let memory: MemoryShare
  private let bufferByteCount: Int
  private var held: UnsortedRecords
  private var spilled: [Source] = []
  /// While it merges: a heap, with the source of the next record first.
  private var merging: [Source]?

  private let path: String
  private let cipher = SpillCipher()
  private var file: (any AppendFile)?
  private var fileByteCount = 0

  /// A merge has a buffer of each source in memory.
  private static let sourcesMax = 1_024

  init(_ limits: ExecutionLimits) {
    space = limits.spillSpace
    memory = limits.share()
    bufferByteCount = min(max(limits.memoryBytesMax / 256, 4 << 10), 256 << 10)
    held = UnsortedRecords(bufferByteCount: bufferByteCount)
    path = space?.newPath() ?? ""
  }

  deinit {
    file?.close()
    if fileByteCount > 0 { space?.remove(path, byteCount: fileByteCount) }
  }

  func add(key: ArraySlice<UInt8>, row: [UInt8], ordinal: Int) { held.add(key: key, row: row, ordinal: ordinal) }

  /// Spills where its memory is used up.
  /// - Returns: false where the disk has no room either. It has lost nothing then, and can only be read.
  func makeRoom() async throws(SQLError) -> Bool {
    if memory.holds(held.byteCount) { return true }
    guard let space, spilled.count < Self.sourcesMax else { return false }
    held.sort()
    let source = Source()
    do throws(SQLError) {
      while let buffer = held.next() {
        let start = fileByteCount
        try space.reserve(buffer.byteCount)
        fileByteCount += buffer.byteCount
        file = try await space.append(try cipher.apply(to: buffer.bytes, at: start), to: file, at: path)
        source.pieces.append(start..<fileByteCount)
      }
    } catch  where error.state == .diskFull {
      return false
    }
    spilled.append(source)
    held = UnsortedRecords(bufferByteCount: bufferByteCount)
    memory.hold(0)
    return true
  }

  /// The next records in order; nil at the end. Nothing can be added after the first call.
  func next() async throws(SQLError) -> RecordBuffer? {
    try await Pace.yieldIfDue()
    if merging == nil { try await beginMerge() }
    guard var heap = merging, let first = heap.first else { return nil }
    defer { merging = heap }
    let merged = RecordBuffer(capacity: max(first.record.byteCount, bufferByteCount))
    while let source = heap.first, source.record.byteCount <= merged.room {
      merged.append(source.record)
      source.offset += source.record.byteCount
      if source.offset == source.buffer.byteCount, try await !refill(source) {
        heap.swapAt(0, heap.count - 1)
        heap.removeLast()
      }
      Self.sink(firstOf: &heap)
    }
    return merged
  }

  private func beginMerge() async throws(SQLError) {
    held.sort()
    let last = Source()
    last.held = held
    var sources: [Source] = []
    for source in spilled + [last] where try await refill(source) { sources.append(source) }
    // A sorted array is a heap.
    merging = sources.sorted { $0.record.isBefore($1.record) }
  }

  /// - Returns: false at the source's end.
  private func refill(_ source: Source) async throws(SQLError) -> Bool {
    source.offset = 0
    if let buffer = source.held?.next() {
      source.buffer = buffer
      return true
    }
    guard let space, let piece = source.pieces.popFirst() else { return false }
    let stored = try await space.read(path, offset: piece.lowerBound, count: piece.count)
    source.buffer = RecordBuffer(try cipher.apply(to: stored, at: piece.lowerBound))
    // The counts in the records lead to raw memory.
    var end = 0
    while end + Record.headerByteCount <= source.buffer.byteCount { end += source.buffer.record(at: end).byteCount }
    guard end == piece.count, stored.count == end else { throw SQLError(.dataCorrupted, "a temporary file is damaged") }
    return true
  }

  private static func sink(firstOf heap: inout [Source]) {
    var place = 0
    while case var child = 2 * place + 1, child < heap.count {
      if child + 1 < heap.count, heap[child + 1].record.isBefore(heap[child].record) { child += 1 }
      guard heap[child].record.isBefore(heap[place].record) else { return }
      heap.swapAt(place, child)
      place = child
    }
  }
}
