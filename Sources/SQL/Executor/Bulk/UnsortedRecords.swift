/// Records in memory, which are taken out in order once they are sorted.
final class UnsortedRecords {
  private struct Slot {
    /// The eight bytes of the key that the sort looks at.
    var word: UInt64
    var record: Record
  }

  private var buffers: [RecordBuffer] = []
  private var slots: [Slot] = []
  private var takenCount = 0
  private let bufferByteCount: Int
  private var recordBytes = 0

  /// Fewer records are compared whole.
  private static let fewRecords = 16

  init(bufferByteCount: Int) { self.bufferByteCount = bufferByteCount }

  /// With what the sort needs.
  var byteCount: Int { recordBytes + slots.count * 2 * MemoryLayout<Slot>.stride }

  func add(key: ArraySlice<UInt8>, row: [UInt8], ordinal: Int) {
    let count = Record.headerByteCount + key.count + row.count
    if buffers.last?.room ?? 0 < count { buffers.append(RecordBuffer(capacity: max(count, bufferByteCount))) }
    slots.append(Slot(word: 0, record: buffers[buffers.count - 1].append(key: key, row: row, ordinal: ordinal)))
    recordBytes += count
  }

  /// Sorts by the first eight bytes of the keys, then each group of equal ones by the next eight, and so on. So a comparison seldom
  /// leaves the array, however long a beginning the keys share. The sort is stable, and no key is the beginning of another.
  func sort() {
    takenCount = 0
    slots.withUnsafeMutableBufferPointer { slots in
      if slots.indices.dropFirst().allSatisfy({ slots[$0 - 1].record.isBefore(slots[$0].record) }) { return }
      var groups = [(range: slots.indices, offset: 0)]
      while let (range, offset) = groups.popLast() {
        var group = UnsafeMutableBufferPointer(rebasing: slots[range])
        if group.count < Self.fewRecords || group[0].record.key.count <= offset {
          group.sort { $0.record.isBefore($1.record) }
          continue
        }
        for index in group.indices { group[index].word = group[index].record.word(at: offset) }
        group.sort { $0.word < $1.word }
        var start = range.lowerBound
        for end in start + 1...range.upperBound where end == range.upperBound || slots[end].word != slots[start].word {
          if end - start > 1 { groups.append((start..<end, offset + 8)) }
          start = end
        }
      }
    }
  }

  /// A copy of the next records; nil at the end.
  func next() -> RecordBuffer? {
    guard takenCount < slots.count else { return nil }
    let buffer = RecordBuffer(capacity: max(slots[takenCount].record.byteCount, bufferByteCount))
    while takenCount < slots.count, slots[takenCount].record.byteCount <= buffer.room {
      buffer.append(slots[takenCount].record)
      takenCount += 1
    }
    return buffer
  }
}
