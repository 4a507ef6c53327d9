import Batches

/// Numbers distinct keys of some words each: 0, 1, 2, … in the order in which they were first met.
///
/// Keys of one word that lie close together, as ids do, have a slot each. Others are found by an open hash table.
struct WordIndex: Sendable {
  private(set) var width: Int
  private(set) var count = 0
  /// Key `k` begins at `k * width`.
  private var keys: [Int64] = []
  /// The numbers of keys; -1 where there is none. The length of a hash table is a power of two.
  private var slots: [Int32] = []
  /// The key of the first slot; nil for a hash table.
  private var base: Int64?
  /// Of keys of one word.
  private var bounds: ClosedRange<Int64>?

  /// Drawn for each process, so that a client cannot prepare values that all fall into one slot.
  static let seed = UInt64(bitPattern: Int64(Hasher().finalize()))
  private static let slotsForEachKeyMax = 8

  init(width: Int) { self.width = width }

  var memoryEstimate: Int { slots.count * 4 + keys.count * 8 }

  /// The number of each key; -1 for one that is not there.
  /// - Parameter words: key after key.
  func numbers(of words: [Int64]) -> [Int32] {
    if slots.isEmpty { return [Int32](repeating: -1, count: words.count / width) }
    return slots.withUnsafeBufferPointer { slots in
      if let base {
        return words.mapped { word in
          let slot = UInt(truncatingIfNeeded: word &- base)
          return slot < UInt(slots.count) ? slots[Int(slot)] : -1
        }
      }
      return keys.withUnsafeBufferPointer { keys in
        words.withUnsafeBufferPointer { words in
          let seed = Self.seed
          return Self.specialized(for: width) { width in
            [Int32](count: words.count / width) { slots[Self.slot(of: words, $0 &* width, width, seed, slots, keys)] }
          }
        }
      }
    }
  }

  /// The same, where a key that is new gets a number.
  mutating func insert(_ words: [Int64]) -> [Int32] {
    let rowCount = words.count / width
    if width == 1, let new = words.bounds { cover(new, adding: rowCount) }
    var numbers: [Int32] = []
    for start in stride(from: 0, to: rowCount, by: Batch.usualCount) {
      let rows = start..<min(rowCount, start + Batch.usualCount)
      if base == nil, 2 * (count + rows.count) > slots.count { makeHashTable(for: count + rows.count) }
      let part = insert(words, rows)
      if start == 0 { numbers = part } else { numbers += part }
    }
    return numbers
  }

  /// Gives each key further words of 0.
  mutating func widen(to wider: Int) {
    keys = [Int64](count: count * wider) { $0 % wider < width ? keys[$0 / wider * width + $0 % wider] : 0 }
    width = wider
    makeHashTable(for: count)
  }

  /// The table has room for all of these.
  private mutating func insert(_ words: [Int64], _ rows: Range<Int>) -> [Int32] {
    let (width, base, seed) = (width, base, Self.seed)
    var count = count
    keys += repeatElement(0, count: rows.count * width)
    let numbers = keys.withUnsafeMutableBufferPointer { [words] keys in
      let keys = keys
      return slots.withUnsafeMutableBufferPointer { slots in
        let slots = slots
        return words.withUnsafeBufferPointer { words in
          Self.specialized(for: width) { width in
            [Int32](count: rows.count) { row in
              let start = (rows.lowerBound &+ row) &* width
              let slot =
                base.map { Int(truncatingIfNeeded: words[start] &- $0) }
                ?? Self.slot(of: words, start, width, seed, UnsafeBufferPointer(slots), UnsafeBufferPointer(keys))
              if slots[slot] < 0 {
                for word in 0..<width { keys[count &* width &+ word] = words[start &+ word] }
                slots[slot] = Int32(count)
                count &+= 1
              }
              return slots[slot]
            }
          }
        }
      }
    }
    self.count = count
    keys.removeLast(keys.count - count * width)
    return numbers
  }

  /// Has a slot for each value within some bounds, if that takes few enough.
  private mutating func cover(_ new: ClosedRange<Int64>, adding rowCount: Int) {
    let old = bounds ?? new
    let (least, greatest) = (min(old.lowerBound, new.lowerBound), max(old.upperBound, new.upperBound))
    bounds = least...greatest
    let distance = UInt64(bitPattern: greatest &- least)
    if let base, distance < slots.count, UInt64(bitPattern: least &- base) < UInt64(slots.count) - distance { return }
    guard distance < max(256, Self.slotsForEachKeyMax * (count + rowCount)) else {
      if base != nil { makeHashTable(for: count) }
      return
    }
    // As much room again on each side where keys have grown, so that the slots are made anew only a few times.
    let (below, above) = (least < old.lowerBound ? Int(distance) : 0, greatest > old.upperBound ? Int(distance) : 0)
    let first = least &- Int64(below)
    (base, slots) = (first, [Int32](repeating: -1, count: below + Int(distance) + 1 + above))
    for number in 0..<count { slots[Int(keys[number] &- first)] = Int32(number) }
  }

  private mutating func makeHashTable(for keyCount: Int) {
    var length = 16
    while length < 3 * keyCount { length *= 2 }
    let (width, count, seed) = (width, count, Self.seed)
    var table = [Int32](repeating: -1, count: length)
    table.withUnsafeMutableBufferPointer { table in
      keys.withUnsafeBufferPointer { keys in
        for number in 0..<count {
          table[Self.slot(of: keys, number * width, width, seed, UnsafeBufferPointer(table), keys)] = Int32(number)
        }
      }
    }
    (base, slots) = (nil, table)
  }

  /// Has the compiler make loops of their own for the usual widths.
  @inline(__always)
  private static func specialized(for width: Int, _ loop: (Int) -> [Int32]) -> [Int32] {
    switch width {
    case 1: loop(1)
    case 2: loop(2)
    default: loop(width)
    }
  }

  /// Where the number of the key at `start` is, or would be.
  @inline(__always)
  private static func slot(
    of words: UnsafeBufferPointer<Int64>, _ start: Int, _ width: Int, _ seed: UInt64,
    _ slots: UnsafeBufferPointer<Int32>, _ keys: UnsafeBufferPointer<Int64>
  ) -> Int {
    var hash = seed
    for word in 0..<width { hash = mixed(hash, UInt64(bitPattern: words[start &+ word])) }
    var slot = Int(truncatingIfNeeded: hash) & (slots.count &- 1)
    while slots[slot] >= 0 {
      var difference: Int64 = 0
      for word in 0..<width { difference |= keys[Int(slots[slot]) &* width &+ word] ^ words[start &+ word] }
      if difference == 0 { break }
      slot = (slot &+ 1) & (slots.count &- 1)
    }
    return slot
  }

  @inline(__always)
  static func mixed(_ hash: UInt64, _ value: UInt64) -> UInt64 {
    let product = (hash ^ value).multipliedFullWidth(by: 0x9e37_79b9_7f4a_7c15)
    return product.high ^ product.low
  }
}

extension [Int32] {
  /// Of numbers that were given in the order of first meetings: the rows that were the first of theirs.
  /// - Parameter first: the least number that was new.
  package func firstRows(from first: Int = 0) -> [Int32] {
    var next = Int32(first)
    return places { number in
      let isNew = number == next
      next &+= isNew ? 1 : 0
      return isNew
    }
  }
}

extension Column {
  /// Its different values, and for each row the place of its own among them. Nil where finding them would cost what it saves.
  var different: (values: Column, places: [Int32])? {
    var words: [Int64]
    switch self {
    case .integers(let values, _), .decimals(let values, _, _): words = values
    case .doubles(let values, _): words = values.mapped { Int64(bitPattern: $0.bitPattern) }
    case .texts(let texts, _):
      guard let codes = texts.codes else { return nil }
      words = codes.mapped { Int64($0) }
    case .bytes, .values: return nil
    }
    guard count >= 64 else { return nil }
    let nulls = nulls
    if !nulls.isEmpty {
      words = [Int64](count: 2 * count) { nulls[$0 / 2] ? 0 : $0.isMultiple(of: 2) ? words[$0 / 2] : 1 }
    }
    var index = WordIndex(width: nulls.isEmpty ? 1 : 2)
    let places = index.insert(words)
    return index.count < count ? (taking(places.firstRows()), places) : nil
  }
}
