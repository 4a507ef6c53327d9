/// A `tsvector` that is read where it lies. A search steps over the lexemes before its last word, and unpacks none.
package struct HeldVector {
  /// Where a lexeme lies: its word, a zero, the count of its positions in two bytes, and two bytes for each.
  package struct Entry {
    package let start: Int
    fileprivate let wordEnd: Int
    package let positionCount: Int

    fileprivate var end: Int { wordEnd + 3 + 2 * positionCount }
  }

  /// A lexeme, and the place of the operand that it matches.
  package typealias Found = (operand: Int, entry: Entry)

  private let bytes: [UInt8]
  package let count: Int
  private static var firstStart: Int { 4 }

  package init(_ held: [UInt8]) throws(SQLError) {
    guard held.count >= Self.firstStart else { throw .badBinarySearchValue }
    (bytes, count) = (held, Int(held[0]) << 24 | Int(held[1]) << 16 | Int(held[2]) << 8 | Int(held[3]))
  }

  package func word(of entry: Entry) -> ArraySlice<UInt8> { bytes[entry.start..<entry.wordEnd] }

  package func position(_ index: Int, of entry: Entry) -> TextVector.Position {
    let offset = entry.wordEnd + 3 + 2 * index
    return TextVector.Position(
      (Int(bytes[offset]) << 8 | Int(bytes[offset + 1])) & TextVector.placeMax, weight: bytes[offset] >> 6)
  }

  package func entries() throws(SQLError) -> [Entry] {
    var entries: [Entry] = []
    entries.reserveCapacity(min(count, bytes.count))
    while let entry = try entry(at: entries.last?.end ?? Self.firstStart) { entries.append(entry) }
    guard entries.count == count else { throw .badBinarySearchValue }
    return entries
  }

  /// The lexemes of each operand, whatever their weights, in one pass.
  /// - Parameter operands: in the order of their words.
  package func find(_ operands: [TextQuery.Operand]) throws(SQLError) -> [Found] {
    var found: [Found] = []
    var start = Self.firstStart
    for place in operands.indices {
      let operand = operands[place]
      try operand.word.withUnsafeBufferPointer { word throws(SQLError) in
        var next = try firstEntry(from: &start, notBefore: word)
        while let entry = next, order(entry, word) == 0, operand.isPrefix || entry.wordEnd - entry.start == word.count {
          if found.isEmpty { found.reserveCapacity(operands.count) }
          found.append((place, entry))
          next = operand.isPrefix ? try self.entry(at: entry.end) : nil
        }
      }
    }
    return found
  }

  private func firstEntry(from start: inout Int, notBefore word: UnsafeBufferPointer<UInt8>) throws(SQLError) -> Entry?
  {
    while let entry = try entry(at: start) {
      if order(entry, word) >= 0 { return entry }
      start = entry.end
    }
    return nil
  }

  /// Nil behind the last one.
  @inline(__always)
  private func entry(at start: Int) throws(SQLError) -> Entry? {
    if start == bytes.count { return nil }
    let wordEnd = firstZero(from: start)
    guard wordEnd > start, wordEnd &+ 3 <= bytes.count else { throw .badBinarySearchValue }
    let entry = Entry(
      start: start, wordEnd: wordEnd, positionCount: Int(bytes[wordEnd + 1]) << 8 | Int(bytes[wordEnd + 2]))
    guard entry.end <= bytes.count else { throw .badBinarySearchValue }
    return entry
  }

  /// It tests eight bytes at a time, so the length of a word decides no branch.
  /// - Returns: the end of the bytes where there is none.
  @inline(__always)
  private func firstZero(from start: Int) -> Int {
    bytes.withUnsafeBytes { bytes in
      var place = start
      while place &+ 8 <= bytes.count {
        let word = UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: place, as: UInt64.self))
        let zeros = (word &- 0x0101_0101_0101_0101) & ~word & 0x8080_8080_8080_8080
        if zeros != 0 { return place &+ zeros.trailingZeroBitCount >> 3 }
        place &+= 8
      }
      while place < bytes.count, bytes[place] != 0 { place &+= 1 }
      return place
    }
  }

  /// 0 where the lexeme begins with the word.
  @inline(__always)
  private func order(_ entry: Entry, _ word: UnsafeBufferPointer<UInt8>) -> Int {
    var offset = entry.start
    for byte in word {
      if offset == entry.wordEnd { return -1 }
      if bytes[offset] != byte { return Int(bytes[offset]) - Int(byte) }
      offset &+= 1
    }
    return 0
  }
}
