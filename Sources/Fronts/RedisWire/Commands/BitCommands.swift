/// Single bits of a string. Bit 0 is the highest one of the first byte.
enum BitCommands {
  static let all: [Command] = [.read("getbit", 3, get), .write("setbit", 4, set), .read("bitcount", -2, count)]

  private static func offset(_ args: inout Arguments) throws -> Int {
    let message = "bit offset is not an integer or out of range"
    let offset = try args.integer(from: 0, else: message)
    guard offset < 1 << 32 else { throw CommandError(message) }
    return offset
  }

  private static func isSet(_ offset: Int, in value: Bytes) -> Bool {
    offset / 8 < value.count && value[offset / 8] & (0x80 >> (offset % 8)) != 0
  }

  private static func get(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let (key, offset) = (try args.next(), try offset(&args))
    return .flag(isSet(offset, in: try space.head(key, of: .string).value))
  }

  private static func set(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let (key, offset) = (try args.next(), try offset(&args))
    guard let bit = Numbers.integer(try args.next()), bit == 0 || bit == 1 else {
      throw CommandError("bit is not an integer or out of range")
    }
    var head = try space.head(key, of: .string)
    guard offset / 8 < RedisLimits.valueBytesMax else { throw CommandError.valueTooLong }
    var value = head.value + Bytes(repeating: 0, count: max(0, offset / 8 + 1 - head.value.count))
    let wasSet = isSet(offset, in: value)
    if wasSet != (bit == 1) { value[offset / 8] ^= 0x80 >> (offset % 8) }
    if value != head.value {
      head.update(value)
      space.save(head)
    }
    return .flag(wasSet)
  }

  private static func count(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let head = try space.head(try args.next(), of: .string)
    guard head.exists else { return .integer(0) }
    var bits = 0..<head.value.count * 8
    if !args.isAtEnd {
      guard (2...3).contains(args.remainingCount) else { throw CommandError.syntax }
      let (start, stop) = (try args.integer(), try args.integer())
      if start < 0, stop < 0, start > stop { return .integer(0) }
      let unit = try args.isAtEnd || args.either("byte", or: "bit") ? 8 : 1
      let units = StringCommands.positions(from: start, through: stop, among: bits.count / unit)
      bits = units.lowerBound * unit..<units.upperBound * unit
    }
    if bits.isEmpty { return .integer(0) }
    let (first, last) = (bits.lowerBound / 8, (bits.upperBound - 1) / 8)
    var count = head.value[first...last].reduce(0) { $0 + $1.nonzeroBitCount }
    for outside in [first * 8..<bits.lowerBound, bits.upperBound..<last * 8 + 8] {
      count -= outside.count { isSet($0, in: head.value) }
    }
    return .integer(count)
  }
}
