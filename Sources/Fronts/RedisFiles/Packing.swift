/// The ways in which Redis packs a small collection into one string.
enum Packing {
  case listpack, ziplist, zipmap, intset

  /// Reads the string, and unpacks it. Integers become decimal text.
  func items(from outer: RDBInput) throws -> [Bytes] {
    let packed = try outer.string()
    let input = RDBInput(packed)
    var items: [Bytes] = []
    func add(_ item: Bytes) throws {
      try outer.hold(RDBInput.itemBytes)
      items.append(item)
    }
    switch self {
    case .listpack, .ziplist:
      try require(try input.unsigned(4) == packed.count, else: "a packed collection has a wrong length")
      if self == .ziplist { _ = try input.unsigned(4) }
      let count = try input.unsigned(2)
      while case let first = try input.byte(), first != 0xff {
        try add(self == .ziplist ? Self.ziplistItem(first, input) : Self.listpackItem(first, input))
      }
      try require(count == items.count || count == 0xffff, else: "a packed collection has a wrong count")
    case .zipmap:
      _ = try input.byte()
      while case let first = try input.byte(), first != 0xff {
        let size = first < 254 ? Int(first) : Int(try input.unsigned(4))
        let padding = items.count % 2 == 1 ? Int(try input.byte()) : 0
        try add(try input.bytes(size))
        _ = try input.bytes(padding)
      }
    case .intset:
      let size = try input.signed(4)
      try require([2, 4, 8].contains(size), else: "a set of integers has no known width")
      for _ in 0..<(try input.unsigned(4)) { try add(Bytes(decimal: try input.signed(size))) }
    }
    try require(try input.isAtEnd(), else: "a packed collection has a wrong length")
    return items
  }

  private static func listpackItem(_ first: UInt8, _ input: RDBInput) throws -> Bytes {
    let start = input.offset - 1
    let item =
      switch first {
      case ..<0x80: Bytes(decimal: Int(first))
      case ..<0xc0: try input.bytes(Int(first & 0x3f))
      case ..<0xe0: Bytes(decimal: (Int(first) << 59 | Int(try input.byte()) << 51) >> 51)
      case ..<0xf0: try input.bytes(Int(first & 0xf) << 8 | Int(try input.byte()))
      case 0xf0: try input.bytes(Int(try input.unsigned(4)))
      case 0xf1...0xf3: Bytes(decimal: try input.signed(Int(first - 0xef)))
      case 0xf4: Bytes(decimal: try input.signed(8))
      default: throw RDBError.damaged("a packed item has no known form")
      }
    // The item's size follows in digits of 7 bits, perhaps behind a zero.
    let size = input.offset - start
    var stated = 0
    for _ in 0..<5 where stated < size { stated = stated << 7 | Int(try input.byte() & 0x7f) }
    try require(stated == size, else: "a packed item has a wrong length")
    return item
  }

  private static func ziplistItem(_ previousSize: UInt8, _ input: RDBInput) throws -> Bytes {
    if previousSize == 254 { _ = try input.unsigned(4) }
    let first = try input.byte()
    return switch first {
    case ..<0x40: try input.bytes(Int(first))
    case ..<0x80: try input.bytes(Int(first & 0x3f) << 8 | Int(try input.byte()))
    case 0x80: try input.bytes(Int(try input.bigEndian(4)))
    case 0xc0, 0xd0, 0xe0: Bytes(decimal: try input.signed(2 << Int(first >> 4 & 3)))
    case 0xf0: Bytes(decimal: try input.signed(3))
    case 0xfe: Bytes(decimal: try input.signed(1))
    case 0xf1...0xfd: Bytes(decimal: Int(first - 0xf1))
    default: throw RDBError.damaged("a packed item has no known form")
    }
  }
}

/// Builds a listpack.
struct Listpack {
  private var body = Bytes()
  private var count = 0

  mutating func add(_ number: Int) {
    let start = body.count
    let size = (0..<128).contains(number) ? 1 : Int16(exactly: number) == nil ? 8 : 2
    if size > 1 { body.append(size == 2 ? 0xf1 : 0xf4) }
    body.append(littleEndian: number, size: size)
    endItem(from: start)
  }

  mutating func add(_ string: Bytes) {
    let start = body.count
    body.append(string.count < 64 ? 0x80 | UInt8(string.count) : 0xf0)
    if string.count >= 64 { body.append(littleEndian: string.count, size: 4) }
    body += string
    endItem(from: start)
  }

  private mutating func endItem(from start: Int) {
    let size = body.count - start
    // Redis 7.0 takes another digit from these sizes on.
    let top = [128, 16_383, 2_097_151, 268_435_455].count { size >= $0 }
    for digit in (0...top).reversed() { body.append(UInt8(size >> (7 * digit) & 0x7f) | (digit == top ? 0 : 0x80)) }
    count += 1
  }

  var bytes: Bytes {
    var header = Bytes()
    header.append(littleEndian: body.count + 7, size: 4)
    header.append(littleEndian: min(count, 0xffff), size: 2)
    return header + body + [0xff]
  }
}
