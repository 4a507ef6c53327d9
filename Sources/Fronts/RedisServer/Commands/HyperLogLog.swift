import Glibc

/// A string that estimates a count of distinct elements, in Redis's format and with its hash.
///
/// The header is `HYLL`, 0 for dense or 1 for sparse, three unused bytes, and a cached count that is void if its top bit is set.
/// Dense registers have six bits each, the low ones first. Sparse ones are runs, each number less one: `00nnnnnn` and
/// `01nnnnnn nnnnnnnn` of zeros, and `1vvvvvnn` of a value.
struct HyperLogLog {
  private(set) var bytes: Bytes

  static var registerCount: Int { 1 << 14 }
  static var emptyRegisters: Bytes { Bytes(repeating: 0, count: registerCount) }
  private static var headerBytes: Int { 16 }
  private static var denseBytes: Int { headerBytes + registerCount * 6 / 8 }
  private static var sparseBytesMax: Int { 3_000 }
  private static var corrupt: CommandError { CommandError("Corrupted HLL object detected", code: "INVALIDOBJ") }

  /// An empty one where the key does not exist.
  init(_ head: Head, in space: Keyspace) throws {
    bytes =
      head.exists ? try space.string(of: head) : Bytes(text: "HYLL\u{1}\0\0\0\0\0\0\0\0\0\0") + [0x80, 0x7f, 0xff]
    guard bytes.count >= Self.headerBytes, bytes.starts(with: "HYLL".utf8),
      isDense ? bytes.count == Self.denseBytes : bytes[4] == 1
    else { throw CommandError("Key is not a valid HyperLogLog string value.", code: "WRONGTYPE") }
  }

  var isDense: Bool { bytes[4] == 0 }

  private subscript(dense register: Int) -> UInt8 {
    get {
      let (place, shift) = (8 * Self.headerBytes + 6 * register).quotientAndRemainder(dividingBy: 8)
      return (bytes[place] >> shift | (shift > 2 ? bytes[place + 1] << (8 - shift) : 0)) & 63
    }
    set {
      let (place, shift) = (8 * Self.headerBytes + 6 * register).quotientAndRemainder(dividingBy: 8)
      let flipped = self[dense: register] ^ newValue
      bytes[place] ^= flipped << shift
      if shift > 2 { bytes[place + 1] ^= flipped >> (8 - shift) }
    }
  }

  /// Raises each register to the value that it has here.
  func merge(into registers: inout Bytes) throws {
    if isDense {
      for place in registers.indices { registers[place] = max(registers[place], self[dense: place]) }
      return
    }
    var runs = bytes.dropFirst(Self.headerBytes)
    var start = 0
    while let code = runs.popFirst() {
      guard let low = code >> 6 == 1 ? runs.popFirst() : code & (code < 64 ? 63 : 3) else { throw Self.corrupt }
      let end = start + (code >> 6 == 1 ? Int(code & 63) << 8 : 0) + Int(low) + 1
      guard end <= registers.count else { throw Self.corrupt }
      if code >= 128 { for place in start..<end { registers[place] = max(registers[place], (code >> 2 & 31) + 1) } }
      start = end
    }
    guard start == registers.count else { throw Self.corrupt }
  }

  mutating func store(_ registers: Bytes, mayBeSparse: Bool) {
    bytes[15] |= 0x80
    bytes.removeSubrange(Self.headerBytes...)
    var start = 0
    while mayBeSparse, start < registers.count, registers[start] <= 32 {
      let value = registers[start]
      let most = min(registers.count - start - 1, value == 0 ? .max : 3)
      var more = 0
      while more < most, registers[start + more + 1] == value { more += 1 }
      if more >= 64 { bytes.append(0x40 | UInt8(more >> 8)) }
      bytes.append(UInt8(more & 0xff) | (value == 0 ? 0 : 0x80 | (value - 1) << 2))
      start += more + 1
    }
    bytes[4] = start == registers.count && bytes.count <= Self.sparseBytesMax ? 1 : 0
    guard isDense else { return }
    bytes.replaceSubrange(Self.headerBytes..., with: repeatElement(0, count: Self.denseBytes - Self.headerBytes))
    for place in registers.indices where registers[place] > 0 { self[dense: place] = registers[place] }
  }

  /// - Returns: whether a register has changed.
  mutating func add(_ elements: [Bytes]) throws -> Bool {
    var registers = isDense ? [] : Self.emptyRegisters
    if !isDense { try merge(into: &registers) }
    var hasChanged = false
    for hash in elements.lazy.map(Self.hash) {
      let place = Int(hash % UInt64(Self.registerCount))
      let value = UInt8(min(50, (hash >> 14).trailingZeroBitCount) + 1)
      guard value > (isDense ? self[dense: place] : registers[place]) else { continue }
      if isDense { self[dense: place] = value } else { registers[place] = value }
      bytes[15] |= 0x80
      hasChanged = true
    }
    if hasChanged, !isDense { store(registers, mayBeSparse: true) }
    return hasChanged
  }

  /// MurmurHash64A.
  private static func hash(_ element: Bytes) -> UInt64 {
    let factor: UInt64 = 0xc6a4_a793_5bd1_e995
    func folded(_ word: UInt64) -> UInt64 { word ^ word >> 47 }
    var hash = 0xadc8_3b19 ^ (UInt64(element.count) &* factor)
    for place in stride(from: 0, to: element.count, by: 8) {
      let word = element.bigEndian(at: place).byteSwapped
      hash ^= place + 8 <= element.count ? folded(word &* factor) &* factor : word
      hash &*= factor
    }
    return folded(folded(hash) &* factor)
  }

  /// By Ertl, "New cardinality estimation algorithms for HyperLogLog sketches", with its series σ and τ.
  static func estimate(_ registers: Bytes) -> Int {
    var counts = [Double](repeating: 0, count: 64)
    for value in registers { counts[Int(value)] += 1 }
    let all = Double(registers.count)
    if counts[0] == all { return 0 }
    var power = counts[0] / all
    var root = 1 - counts[51] / all
    var sigma = power
    var tau = 1 - root
    for term in 1...64 {
      power *= power
      root.formSquareRoot()
      sigma += power * exp2(Double(term - 1))
      tau -= (1 - root) * (1 - root) * exp2(Double(-term))
    }
    let sum = counts[1...50].reversed().reduce(all * (tau / 3)) { ($0 + $1) / 2 } + all * sigma
    return Int(exactly: (0.5 / M_LN2 * all * all / sum).rounded()) ?? .max
  }
}
