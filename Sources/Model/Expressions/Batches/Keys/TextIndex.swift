import Batches
import Glibc

/// Numbers distinct texts: 0, 1, 2, … in the order in which they were first met. So keys with texts are keys of integers.
struct TextIndex: Sendable {
  /// Whether trailing blanks do not count, as in `char(n)`.
  private let ignoresPadding: Bool
  private var texts = Texts()
  private var hashes: [UInt64] = []
  /// The numbers of texts by their hash; -1 where there is none. Its length is a power of two.
  private var slots = [Int32](repeating: -1, count: 256)

  init(ignoresPadding: Bool) { self.ignoresPadding = ignoresPadding }

  /// Bytes held, roughly.
  var memoryEstimate: Int { texts.bytes.count + texts.count * 16 + slots.count * 4 }

  /// The number of each text; -1 for one that is not there.
  func numbers(of texts: Texts) -> [Int64] {
    texts.numbers { text in
      let text = significant(text)
      return Int64(slots[slot(of: text, Self.hash(text))])
    }
  }

  /// The number of each text; those that are new get one.
  mutating func insert(_ texts: Texts) -> [Int64] { texts.numbers { Int64(insert(significant($0))) } }

  private mutating func insert(_ text: UnsafeBufferPointer<UInt8>) -> Int32 {
    let hash = Self.hash(text)
    let slot = slot(of: text, hash)
    if slots[slot] >= 0 { return slots[slot] }
    let number = Int32(texts.count)
    slots[slot] = number
    texts.append(utf8: text)
    hashes.append(hash)
    if texts.count * 2 > slots.count { widen() }
    return number
  }

  /// Where the text's number is, or would be.
  private func slot(of text: UnsafeBufferPointer<UInt8>, _ hash: UInt64) -> Int {
    var slot = Int(truncatingIfNeeded: hash) & (slots.count - 1)
    while slots[slot] >= 0 {
      let candidate = Int(slots[slot])
      if hashes[candidate] == hash, texts.withUTF8(of: candidate, { $0.isEqual(to: text) }) { return slot }
      slot = (slot + 1) & (slots.count - 1)
    }
    return slot
  }

  private mutating func widen() {
    slots = [Int32](repeating: -1, count: slots.count * 4)
    for (number, hash) in hashes.enumerated() {
      var slot = Int(truncatingIfNeeded: hash) & (slots.count - 1)
      while slots[slot] >= 0 { slot = (slot + 1) & (slots.count - 1) }
      slots[slot] = Int32(number)
    }
  }

  private func significant(_ text: UnsafeBufferPointer<UInt8>) -> UnsafeBufferPointer<UInt8> {
    ignoresPadding ? text.withoutTrailingBlanks : text
  }

  private static func hash(_ text: UnsafeBufferPointer<UInt8>) -> UInt64 {
    let bytes = UnsafeRawBufferPointer(text)
    var hash = WordIndex.mixed(WordIndex.seed, UInt64(bytes.count))
    var offset = 0
    while offset + 8 <= bytes.count {
      hash = WordIndex.mixed(hash, bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self))
      offset += 8
    }
    var last: UInt64 = 0
    while offset < bytes.count {
      last = last << 8 | UInt64(bytes[offset])
      offset += 1
    }
    return WordIndex.mixed(hash, last)
  }
}

extension UnsafeBufferPointer<UInt8> {
  func isEqual(to other: Self) -> Bool {
    guard count == other.count else { return false }
    guard let own = baseAddress, let theirs = other.baseAddress else { return true }
    return memcmp(own, theirs, count) == 0
  }

  /// Negative, 0 or positive, by the bytes.
  func compared(to other: Self) -> Int {
    if let own = baseAddress, let theirs = other.baseAddress {
      let order = memcmp(own, theirs, Swift.min(count, other.count))
      if order != 0 { return Int(order) }
    }
    return count - other.count
  }

  /// Without the blanks (U+0020 only) at the end.
  var withoutTrailingBlanks: Self {
    var count = self.count
    while count > 0, self[count - 1] == UInt8(ascii: " ") { count -= 1 }
    return Self(rebasing: self[..<count])
  }
}
