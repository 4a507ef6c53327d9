typealias Bytes = [UInt8]

/// Reads the numbers and strings of the format. It allocates only for bytes that have arrived, whatever a length claims.
final class RDBInput {
  /// Called with about the memory that the next item takes.
  let hold: (Int) throws -> Void
  private let more: () throws -> Bytes
  private var chunk: Bytes
  private var place = 0
  private var earlierCount = 0
  private var earlierSum = Checksum()

  static var itemBytes: Int { 48 }

  /// - Parameter more: yields the bytes that follow, and none at the end.
  init(_ bytes: Bytes, hold: @escaping (Int) throws -> Void = { _ in }, more: @escaping () throws -> Bytes = { [] }) {
    chunk = bytes
    self.hold = hold
    self.more = more
  }

  var offset: Int { earlierCount + place }

  /// Of all bytes that were read.
  var checksum: UInt64 {
    var sum = earlierSum
    sum.add(chunk[..<place])
    return sum.value
  }

  func isAtEnd() throws -> Bool {
    if place < chunk.count { return false }
    let next = try more()
    if next.isEmpty { return true }
    earlierSum.add(chunk[...])
    earlierCount += place
    chunk = next
    place = 0
    return false
  }

  func byte() throws -> UInt8 {
    if try isAtEnd() { throw RDBError.truncated }
    place += 1
    return chunk[place - 1]
  }

  func bytes(_ count: Int) throws -> Bytes {
    var all = Bytes()
    while all.count < count {
      if try isAtEnd() { throw RDBError.truncated }
      let part = chunk[place...].prefix(count - all.count)
      all += part
      place += part.count
    }
    return all
  }

  func bigEndian(_ size: Int) throws -> UInt64 {
    var number: UInt64 = 0
    for _ in 0..<size { number = number << 8 | UInt64(try byte()) }
    return number
  }

  /// In little-endian order, like `signed`.
  func unsigned(_ size: Int) throws -> UInt64 { try bigEndian(size).byteSwapped >> (64 - 8 * size) }

  func signed(_ size: Int) throws -> Int { Int(truncatingIfNeeded: try bigEndian(size).byteSwapped) >> (64 - 8 * size) }

  /// A number of 1, 2, 5 or 9 bytes.
  func number() throws -> UInt64 { try number(after: try byte()) }

  func count() throws -> Int { Int(clamping: try number()) }

  func skipNumbers(_ count: Int) throws { for _ in 0..<count { _ = try number() } }

  private func number(after first: UInt8) throws -> UInt64 {
    switch first {
    case ..<0x40: UInt64(first)
    case ..<0x80: UInt64(first & 0x3f) << 8 | UInt64(try byte())
    case 0x80: try bigEndian(4)
    case 0x81: try bigEndian(8)
    default: throw RDBError.damaged("a length has no known form")
    }
  }

  /// A count, and so many items.
  func list<Item>(_ item: () throws -> Item) throws -> [Item] {
    var items: [Item] = []
    for _ in 0..<(try count()) {
      try hold(Self.itemBytes)
      items.append(try item())
    }
    return items
  }

  func string() throws -> Bytes {
    let first = try byte()
    switch first {
    case 0xc0...0xc2: return Bytes(decimal: try signed(1 << Int(first & 3)))
    case 0xc3:
      let packedSize = try count()
      let size = try count()
      return try decompressed(try bytes(packedSize), size: size)
    default:
      let string = try bytes(Int(clamping: try number(after: first)))
      try hold(string.count)
      return string
    }
  }

  /// LZF has runs of literal bytes, and references to earlier output. Three bytes yield 264 at most.
  private func decompressed(_ packed: Bytes, size: Int) throws -> Bytes {
    try require(size <= packed.count * 88, else: "a compressed string has a wrong length")
    try hold(size)
    let input = RDBInput(packed)
    var output = Bytes()
    while try !input.isAtEnd(), output.count <= size {
      let control = Int(try input.byte())
      if control < 32 {
        output += try input.bytes(control + 1)
        continue
      }
      let length = 2 + control >> 5 + (control >> 5 == 7 ? Int(try input.byte()) : 0)
      let start = output.count - 1 - ((control & 31) << 8 | Int(try input.byte()))
      try require(start >= 0, else: "a compressed string refers to bytes before its start")
      for place in start..<start + length { output.append(output[place]) }
    }
    try require(output.count == size, else: "a compressed string has a wrong length")
    return output
  }
}

extension [UInt8] {
  init(decimal number: Int) { self.init(String(number).utf8) }

  var text: String { String(decoding: self, as: UTF8.self) }

  mutating func append(littleEndian number: Int, size: Int) {
    for place in 0..<size { append(UInt8(truncatingIfNeeded: number >> (8 * place))) }
  }

  mutating func append(bigEndian number: UInt64, size: Int) {
    for place in (0..<size).reversed() { append(UInt8(truncatingIfNeeded: number >> (8 * place))) }
  }
}
