import Batches
import Values

/// Numbers the distinct keys that rows have in some columns: 0, 1, 2, … in the order in which they were first met.
///
/// Joins and groupings both stand on it. Keys of integers, dates, times and texts, which most are, lie as integers in one
/// array behind an open hash table; others are found by their values.
package struct KeyIndex: Sendable {
  /// What a NULL in a key means.
  package enum NullRule: Sendable {
    /// It is equal to other NULLs (GROUP BY, DISTINCT).
    case isValue
    /// It is equal to nothing (joins): the row gets no number.
    case matchesNothing
  }

  private let types: [TypeKind]
  private let nulls: NullRule
  private let isIntegral: Bool
  package private(set) var count = 0

  /// What stands for the texts of each column that has texts.
  private var texts: [TextIndex?]
  /// The numbers of keys by their hash; -1 where there is none. Its length is a power of two.
  private var slots = [Int32](repeating: -1, count: 1024)
  /// The columns of key `k` begin at `k * types.count`; a NULL is 0 here and a bit in `nullBits`.
  private var keys: [Int64] = []
  private var nullBits: [UInt64] = []
  private var numbers: [GroupKey: Int32] = [:]

  /// Drawn for each process, so that a client cannot prepare values that all fall into one slot.
  static let seed = UInt64(bitPattern: Int64(Hasher().finalize()))

  package init(types: [TypeKind], nulls: NullRule) {
    self.types = types
    self.nulls = nulls
    isIntegral =
      types.count <= 64
      && types.allSatisfy {
        switch $0.representation {
        case .boolean, .int2, .int4, .int8, .oid, .date, .time, .timestamp, .timestampTZ: true
        case .text: !$0.equatesOtherBytes
        default: false
        }
      }
    texts = types.map { $0.representation == .text ? TextIndex(ignoresPadding: $0 == .char) : nil }
  }

  /// Bytes held, roughly.
  package var memoryEstimate: Int {
    texts.reduce(slots.count * 4 + keys.count * 8 + numbers.count * (64 + types.count * 48)) {
      $0 + ($1?.memoryEstimate ?? 0)
    }
  }

  /// The number of each row's key; -1 for a key without one.
  package func numbers(of columns: [Column], rowCount: Int) -> [Int32] {
    if types.isEmpty { return [Int32](repeating: count > 0 ? 0 : -1, count: rowCount) }
    var parts: [Part] = []
    if isIntegral {
      for (place, column) in columns.enumerated() {
        switch column {
        case .integers(let values, let nulls): parts.append(Part(values: values, nulls: nulls))
        case .texts(let values, let nulls):
          if let index = texts[place] { parts.append(Part(values: index.numbers(of: values), nulls: nulls)) }
        default: break
        }
      }
    }
    guard parts.count == columns.count else {
      return keys(of: columns, rowCount).map { $0.flatMap { numbers[$0] } ?? -1 }
    }
    var result = [Int32](repeating: -1, count: rowCount)
    for row in 0..<rowCount {
      let bits = Self.nullBits(of: parts, row)
      if bits == 0 || nulls == .isValue { result[row] = slots[slot(of: parts, row, bits)] }
    }
    return result
  }

  /// The number of each row's key; keys that are new get one. -1 where a NULL matches nothing.
  package mutating func insert(_ columns: [Column], rowCount: Int) -> [Int32] {
    if types.isEmpty {
      if rowCount > 0 { count = 1 }
      return [Int32](repeating: 0, count: rowCount)
    }
    var parts: [Part] = []
    if isIntegral {
      for (place, column) in columns.enumerated() {
        switch column {
        case .integers(let values, let nulls): parts.append(Part(values: values, nulls: nulls))
        case .texts(let values, let nulls):
          if let numbers = texts[place]?.insert(values) { parts.append(Part(values: numbers, nulls: nulls)) }
        default: break
        }
      }
    }
    var result = [Int32](repeating: -1, count: rowCount)
    guard parts.count == columns.count else {
      for (row, key) in keys(of: columns, rowCount).enumerated() { if let key { result[row] = insert(key) } }
      return result
    }
    for row in 0..<rowCount {
      let bits = Self.nullBits(of: parts, row)
      if bits == 0 || nulls == .isValue { result[row] = insert(parts, row, bits) }
    }
    return result
  }

  // MARK: - Keys of integers

  /// A column of the keys, texts by their numbers.
  private struct Part {
    let values: [Int64]
    let nulls: Nulls
  }

  @inline(__always)
  private static func nullBits(of parts: [Part], _ row: Int) -> UInt64 {
    var bits: UInt64 = 0
    for place in parts.indices where !parts[place].nulls.isEmpty && parts[place].nulls[row] {
      bits |= 1 << UInt64(place)
    }
    return bits
  }

  private mutating func insert(_ parts: [Part], _ row: Int, _ bits: UInt64) -> Int32 {
    let slot = slot(of: parts, row, bits)
    if slots[slot] >= 0 { return slots[slot] }
    for place in parts.indices { keys.append(bits & (1 << UInt64(place)) != 0 ? 0 : parts[place].values[row]) }
    nullBits.append(bits)
    slots[slot] = Int32(count)
    count += 1
    if count * 2 > slots.count { widen() }
    return Int32(count - 1)
  }

  /// Where the number of the row's key is, or would be.
  private func slot(of parts: [Part], _ row: Int, _ bits: UInt64) -> Int {
    var hash = Self.seed ^ bits
    for place in parts.indices {
      hash = Self.mixed(hash, bits & (1 << UInt64(place)) != 0 ? 0 : UInt64(bitPattern: parts[place].values[row]))
    }
    var slot = Int(truncatingIfNeeded: hash) & (slots.count - 1)
    while slots[slot] >= 0, !isKey(Int(slots[slot]), of: parts, row, bits) { slot = (slot + 1) & (slots.count - 1) }
    return slot
  }

  @inline(__always)
  private func isKey(_ key: Int, of parts: [Part], _ row: Int, _ bits: UInt64) -> Bool {
    guard nullBits[key] == bits else { return false }
    for place in parts.indices where bits & (1 << UInt64(place)) == 0 {
      if keys[key * types.count + place] != parts[place].values[row] { return false }
    }
    return true
  }

  private mutating func widen() {
    slots = [Int32](repeating: -1, count: slots.count * 4)
    for key in 0..<count {
      var hash = Self.seed ^ nullBits[key]
      for place in types.indices { hash = Self.mixed(hash, UInt64(bitPattern: keys[key * types.count + place])) }
      var slot = Int(truncatingIfNeeded: hash) & (slots.count - 1)
      while slots[slot] >= 0 { slot = (slot + 1) & (slots.count - 1) }
      slots[slot] = Int32(key)
    }
  }

  @inline(__always)
  static func mixed(_ hash: UInt64, _ value: UInt64) -> UInt64 {
    let product = (hash ^ value).multipliedFullWidth(by: 0x9e37_79b9_7f4a_7c15)
    return product.high ^ product.low
  }

  // MARK: - Other keys

  private mutating func insert(_ key: GroupKey) -> Int32 {
    if let number = numbers[key] { return number }
    numbers[key] = Int32(count)
    count += 1
    return Int32(count - 1)
  }

  /// Nil for a key that matches nothing.
  private func keys(of columns: [Column], _ rowCount: Int) -> [GroupKey?] {
    (0..<rowCount).map { row in
      let values = zip(columns, types).map { $0.datum(row, as: $1).groupable(as: $1) }
      return nulls == .matchesNothing && values.contains(where: \.isNull) ? nil : GroupKey(values)
    }
  }
}
