/// The bits of a string. Bit 0 is the highest one of the first byte.
enum BitCommands {
  static let all: [Command] = [
    .read("getbit", 3, get), .write("setbit", 4, set), .read("bitcount", -2, count), .read("bitpos", -3, find),
    .write("bitop", -4, keys: .trailing(from: 2), combine), .write("bitfield", -2, fields),
    .read("bitfield_ro", -2, fields),
  ]

  // MARK: Fields

  private static func get(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let key = try args.next()
    return try BitField.run([BitField(bitAt: try args.next())], on: key, in: space)[0]
  }

  private static func set(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let key = try args.next()
    var field = try BitField(bitAt: try args.next())
    guard let bit = Numbers.integer(try args.next()), bit == 0 || bit == 1 else {
      throw CommandError("bit is not an integer or out of range")
    }
    field.action = .set(bit)
    return try BitField.run([field], on: key, in: space)[0]
  }

  private static func fields(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let key = try args.next()
    var fields: [BitField] = []
    var overflow = BitField.Overflow.wrap
    while !args.isAtEnd {
      if args.take("overflow", before: 1) {
        guard let chosen = BitField.Overflow(rawValue: try args.next().keyword) else {
          throw CommandError("Invalid OVERFLOW type specified")
        }
        overflow = chosen
      } else {
        fields.append(try BitField(&args, overflow))
      }
    }
    if args.command == "bitfield_ro", fields.contains(where: { $0.action != .get }) {
      throw CommandError("BITFIELD_RO only supports the GET subcommand")
    }
    return .array(try BitField.run(fields, on: key, in: space))
  }

  // MARK: Ranges

  /// The bytes that hold some bits, with the other bits of the first and the last byte cleared.
  /// - Parameter inverts: flips the bits first.
  private static func bytes(with bits: Range<Int>, of head: Head, inverts: Bool = false, in space: Keyspace) throws
    -> Bytes
  {
    if bits.isEmpty { return [] }
    var bytes = try space.string(of: head, in: bits.lowerBound / 8..<(bits.upperBound + 7) / 8)
    if inverts { bytes = bytes.map(~) }
    bytes[0] &= 0xff >> (bits.lowerBound % 8)
    bytes[bytes.count - 1] &= 0xff << (-bits.upperBound & 7)
    return bytes
  }

  /// Reads `BYTE` or `BIT`, if it is there.
  private static func bits(from start: Int, through stop: Int, _ args: inout Arguments, of head: Head) throws -> Range<
    Int
  > {
    let unit = try args.isAtEnd || args.either("byte", or: "bit") ? 8 : 1
    let count = head.length * 8 / unit
    let units = Numbers.positions(from: start, through: stop < 0 ? max(0, count + stop) : stop, among: count)
    return units.lowerBound * unit..<units.upperBound * unit
  }

  private static func count(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let head = try space.head(try args.next(), of: .string)
    guard head.exists else { return .integer(0) }
    guard [0, 2, 3].contains(args.remainingCount) else { throw CommandError.syntax }
    let start = args.isAtEnd ? 0 : try args.integer()
    let stop = args.isAtEnd ? -1 : try args.integer()
    if start < 0, stop < 0, start > stop { return .integer(0) }
    let bytes = try bytes(with: try bits(from: start, through: stop, &args, of: head), of: head, in: space)
    return .integer(bytes.reduce(0) { $0 + $1.nonzeroBitCount })
  }

  private static func find(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let key = try args.next()
    let bit = try args.integer()
    guard bit == 0 || bit == 1 else { throw CommandError("The bit argument must be 1 or 0.") }
    let head = try space.head(key, of: .string)
    guard head.exists else { return .integer(-bit) }
    guard args.remainingCount <= 3 else { throw CommandError.syntax }
    let start = args.isAtEnd ? 0 : try args.integer()
    let stop = args.isAtEnd ? nil : try args.integer()
    let all = try bits(from: start, through: stop ?? -1, &args, of: head)
    var rest = all
    while !rest.isEmpty {
      let part = rest.prefix(max(1 << 16, 8 * (all.count - rest.count)))
      let bytes = try bytes(with: part, of: head, inverts: bit == 0, in: space)
      if let place = bytes.firstIndex(where: { $0 != 0 }) {
        return .integer((part.lowerBound / 8 + place) * 8 + bytes[place].leadingZeroBitCount)
      }
      rest = rest.dropFirst(part.count)
    }
    // Without a stop, zeros follow the string.
    return .integer(bit == 0 && stop == nil && !all.isEmpty ? all.upperBound : -1)
  }

  // MARK: Whole strings

  private enum Operation: String {
    case and, or, xor, not, diff, diff1, andor, one

    var comparesFirstWithOthers: Bool { self == .diff || self == .diff1 || self == .andor }

    /// A shorter operand goes on with zeros.
    func result(of operands: [Bytes]) -> Bytes {
      var result =
        operands[0] + Bytes(repeating: 0, count: operands.reduce(0) { max($0, $1.count) } - operands[0].count)
      func merge(_ operand: Bytes, into bytes: inout Bytes, by combine: (UInt8, UInt8) -> UInt8) {
        for place in operand.indices { bytes[place] = combine(bytes[place], operand[place]) }
      }
      let others = operands.dropFirst()
      switch self {
      case .and:
        let length = result.count
        result.removeLast(length - operands.reduce(length) { min($0, $1.count) })
        for operand in others { merge(Bytes(operand.prefix(result.count)), into: &result, by: &) }
        result += repeatElement(0, count: length - result.count)
      case .or: for operand in others { merge(operand, into: &result, by: |) }
      case .xor: for operand in others { merge(operand, into: &result, by: ^) }
      case .not: result = result.map(~)
      case .diff, .diff1, .andor:
        let union = Operation.or.result(of: [Bytes(repeating: 0, count: result.count)] + others)
        merge(union, into: &result) { self == .diff ? $0 & ~$1 : self == .diff1 ? ~$0 & $1 : $0 & $1 }
      case .one:
        var seen = result
        for operand in others {
          for place in operand.indices {
            result[place] = result[place] & ~operand[place] | operand[place] & ~seen[place]
            seen[place] |= operand[place]
          }
        }
      }
      return result
    }
  }

  private static func combine(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    guard let operation = Operation(rawValue: try args.next().keyword) else { throw CommandError.syntax }
    var target = try space.head(try args.next())
    guard operation != .not || args.remainingCount == 1 else {
      throw CommandError("BITOP NOT must be called with a single source key.")
    }
    guard !operation.comparesFirstWithOthers || args.remainingCount > 1 else {
      throw CommandError("BITOP \(operation.rawValue.uppercased()) must be called with at least two source keys.")
    }
    let heads = try args.rest().map { try space.head($0, of: .string) }
    try StringCommands.reserve(for: heads, in: space)
    let result = operation.result(of: try space.strings(of: heads))
    if !result.isEmpty {
      target.set(result, expiry: nil)
      space.save(target)
    } else if target.exists {
      space.remove(target)
    }
    return .integer(result.count)
  }
}
