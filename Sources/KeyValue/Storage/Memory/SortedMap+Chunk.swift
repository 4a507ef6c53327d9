extension SortedMap {
  /// Neighbouring entries, end to end in one array: a scan reads them as one stream of memory.
  struct Chunk: RandomAccessCollection, Sendable {
    /// Where an entry lies in `bytes`. Its value follows its key.
    struct Slot: Sendable {
      var start: Int
      var keyCount: Int
      var valueCount: Int

      var key: Range<Int> { start..<start + keyCount }
      var value: Range<Int> { start + keyCount..<start + keyCount + valueCount }
    }

    private(set) var bytes: [UInt8] = []
    private(set) var slots: [Slot] = []

    init(_ entries: some Sequence<Entry>) {
      for entry in entries { replace(count..<count, with: entry) }
    }

    /// For reading only: the lengths stay between the entries.
    init(listed: [UInt8]) {
      bytes = listed
      slots.reserveCapacity(listed.count / 48)
      var start = 4
      while start < listed.count {
        let slot = Slot(
          start: start, keyCount: Int(listed[start - 4]) | Int(listed[start - 3]) << 8,
          valueCount: Int(listed[start - 2]) | Int(listed[start - 1]) << 8)
        slots.append(slot)
        start = slot.value.upperBound + 4
      }
    }

    var startIndex: Int { 0 }
    var endIndex: Int { slots.count }

    /// A copy of the entry.
    subscript(index: Int) -> Entry {
      Entry(key: Array(bytes[slots[index].key]), value: Array(bytes[slots[index].value]))
    }

    /// Whether a change would move too much.
    var isOverfull: Bool { count > 64 || count > 1 && bytes.count > 64 << 10 }

    func isKey(of slot: Slot, before key: [UInt8]) -> Bool { bytes.span.extracting(slot.key).isBefore(key.span) }

    /// Puts an entry, or none, in the place of some.
    mutating func replace(_ range: Range<Int>, with entry: Entry?) {
      let old = offset(of: range.lowerBound)..<offset(of: range.upperBound)
      let new = entry.map { $0.key + $0.value } ?? []
      bytes.replaceSubrange(old, with: new)
      // Gives back the room of large values that are gone.
      if bytes.capacity > 3 * bytes.count + 1_024 { bytes = bytes.map(\.self) }
      for index in range.upperBound..<count { slots[index].start += new.count - old.count }
      slots.removeSubrange(range)
      guard let entry else { return }
      slots.insert(
        Slot(start: old.lowerBound, keyCount: entry.key.count, valueCount: entry.value.count), at: range.lowerBound)
    }

    private func offset(of index: Int) -> Int { index < count ? slots[index].start : bytes.count }
  }
}
