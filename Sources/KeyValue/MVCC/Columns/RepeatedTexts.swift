import Batches
import CXXHash

/// Numbers the different texts of a column, in the order of their first rows.
struct RepeatedTexts {
  /// Of each text.
  private(set) var firstRows: [Int32] = []
  /// The number of each row's text.
  private(set) var codes: [Int64] = []

  /// Nil where more than half of the rows bring a new text.
  init?(_ texts: Texts) {
    // An open hash table of the numbers, at most half full. Its length is a power of two, and -1 marks a free slot.
    var slots = [Int](repeating: -1, count: 1 << (Int.bitWidth - texts.count.leadingZeroBitCount))
    codes.reserveCapacity(texts.count)
    for row in 0..<texts.count {
      let slot = texts.withUTF8(of: row) { text in
        let hash = XXH3_64bits_withSeed(text.baseAddress, text.count, HashedKey.seed)
        var slot = Int(truncatingIfNeeded: hash) & (slots.count - 1)
        while slots[slot] >= 0, !texts.withUTF8(of: Int(firstRows[slots[slot]]), { $0.elementsEqual(text) }) {
          slot = (slot + 1) & (slots.count - 1)
        }
        return slot
      }
      if slots[slot] < 0 {
        slots[slot] = firstRows.count
        firstRows.append(Int32(row))
        if 2 * firstRows.count > texts.count { return nil }
      }
      codes.append(Int64(slots[slot]))
    }
  }
}
