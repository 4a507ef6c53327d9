/// An integer of up to 64 bits within a string, and what a command does with it.
struct BitField {
  enum Action: Equatable {
    case get
    case set(Int)
    case add(Int)
  }

  enum Overflow: String { case wrap, sat, fail }

  var action = Action.get
  private let offset: Int
  private var width = 1
  private var isSigned = false
  private var overflow = Overflow.wrap

  init(bitAt text: Bytes) throws { offset = try Self.offset(text, unit: 1) }

  /// Reads a subcommand of `BITFIELD`.
  init(_ args: inout Arguments, _ overflow: Overflow) throws {
    let verb = try args.next().keyword
    guard ["get", "set", "incrby"].contains(verb), args.remainingCount >= (verb == "get" ? 2 : 3) else {
      throw CommandError.syntax
    }
    let type = try args.next()
    isSigned = type.starts(with: "i".utf8)
    width = Numbers.integer(Bytes(type.dropFirst())) ?? 0
    guard isSigned || type.starts(with: "u".utf8), (1...(isSigned ? 64 : 63)).contains(width) else {
      throw CommandError("Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.")
    }
    let place = try args.next()
    offset =
      try place.starts(with: "#".utf8)
      ? Self.offset(Bytes(place.dropFirst()), unit: width) : Self.offset(place, unit: 1)
    self.overflow = overflow
    if verb != "get" { action = verb == "set" ? .set(try args.integer()) : .add(try args.integer()) }
  }

  private static func offset(_ text: Bytes, unit: Int) throws -> Int {
    guard let number = Numbers.integer(text), (0...Int(UInt32.max) / unit).contains(number) else {
      throw CommandError("bit offset is not an integer or out of range")
    }
    return number * unit
  }

  private var bytes: Range<Int> { offset / 8..<(offset + width + 7) / 8 }

  static func run(_ fields: [BitField], on key: Bytes, in space: Keyspace) throws -> [Reply] {
    let head = try space.head(key, of: .string)
    let end = fields.filter { $0.action != .get }.map(\.bytes.upperBound).max() ?? 0
    guard end <= RedisLimits.valueBytesMax else { throw CommandError.valueTooLong }
    var string = try StoredString(head, parts: fields.map(\.bytes), in: space)
    // The string grows also for a write that overflows and fails.
    var isChanged = end > head.length
    if isChanged { string.write([], at: end) }
    let replies = fields.map { $0.run(on: &string, &isChanged) }
    if isChanged { try string.save() }
    return replies
  }

  private func run(on string: inout StoredString, _ isChanged: inout Bool) -> Reply {
    let around = bytes.reduce(Int128(0)) { $0 << 8 | Int128(string[$1]) }
    let shift = bytes.upperBound * 8 - offset - width
    let mask = Int128(1) << width - 1
    let lowest = isSigned ? -(Int128(1) << (width - 1)) : 0
    func wrapped(_ number: Int128) -> Int128 { (number - lowest) & mask + lowest }
    let old = wrapped(around >> shift)
    let wanted: Int128
    switch action {
    case .get: return .integer(Int(old))
    // For an unsigned field, Redis takes a negative number for a large one.
    case .set(let number): wanted = isSigned ? Int128(number) : Int128(UInt(bitPattern: number))
    case .add(let number): wanted = old + Int128(number)
    }
    let new = overflow == .sat ? min(max(wanted, lowest), lowest + mask) : wrapped(wanted)
    if overflow == .fail, new != wanted { return .null }
    if new != old {
      let changed = around ^ ((old ^ new) & mask) << shift
      string.write(
        bytes.map { UInt8(truncatingIfNeeded: changed >> (8 * (bytes.upperBound - 1 - $0))) }, at: bytes.lowerBound)
      isChanged = true
    }
    if case .set = action { return .integer(Int(old)) }
    return .integer(Int(new))
  }
}
