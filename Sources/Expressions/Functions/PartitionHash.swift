import Values

/// The hash by which PostgreSQL assigns rows to partitions, so that a dump of either system restores into the other.
///
/// Each value is hashed with Bob Jenkins' lookup3 under a fixed seed. NULL adds nothing.
struct PartitionHash {
  private static let seed: (high: UInt32, low: UInt32) = (0x7A5B_2236, 0x7996_DCFD)
  private var a: UInt32
  private var b: UInt32
  private var c: UInt32

  /// - Parameter arguments: the modulus, the remainder, and the values of the partition key.
  static func isInPartition(_ arguments: [Datum]) throws(SQLError) -> Datum {
    guard case .int4(let modulus) = try arguments.argument(0), case .int4(let remainder) = try arguments.argument(1),
      modulus > 0
    else { throw SQLError(.invalidParameterValue, "modulus for hash partition must be greater than zero") }
    var sum: UInt64 = 0
    for value in arguments.dropFirst(2) where !value.isNull {
      sum ^= try hash(of: value) &+ 0x49A0_F4DD_15E5_A8E3 &+ (sum << 54) &+ (sum >> 7)
    }
    return .bool(Int64(sum % UInt64(modulus)) == Int64(remainder))
  }

  private static func hash(of value: Datum) throws(SQLError) -> UInt64 {
    let whole = UInt64(seed.high) << 32 | UInt64(seed.low)
    switch value {
    case .float4(let number): return try hash(of: .float8(Double(number)))
    case .float8(let number):
      if number == 0 { return whole }
      let bits = number.isNaN ? Double.nan.bitPattern : number.bitPattern
      return hash((0..<8).map { UInt8(truncatingIfNeeded: bits >> (8 * $0)) })
    case .numeric:
      guard let (digits, weight) = digits(of: TextFormat.text(value, as: .numeric)) else { return whole }
      if digits.isEmpty { return whole - 1 }
      let bytes: [UInt8] = digits.flatMap { [UInt8(truncatingIfNeeded: $0), UInt8($0 >> 8)] }
      return hash(bytes) ^ UInt64(truncatingIfNeeded: weight)
    default: return hash(try bytes(of: value))
    }
  }

  /// The digits of a number in base 10,000, without zeros at either end, and the power of the first; nil unless it is finite.
  private static func digits(of text: String) -> (digits: [Int], weight: Int)? {
    let halves = text.utf8.drop { $0 == UInt8(ascii: "-") }.split(separator: UInt8(ascii: "."))
      .map { half in half.map { Int($0) - 0x30 } }
    guard let whole = halves.first, halves.joined().allSatisfy((0...9).contains) else { return nil }
    let lead = [Int](repeating: 0, count: (4 - whole.count % 4) % 4)
    let decimals: [Int] = lead + halves.joined() + [0, 0, 0]
    var digits: [Int] = stride(from: 0, to: decimals.count - 3, by: 4).map { start in
      decimals[start..<start + 4].reduce(0) { $0 * 10 + $1 }
    }
    while digits.last == 0 { digits.removeLast() }
    let zeros = digits.prefix { $0 == 0 }.count
    return (Array(digits[zeros...]), (lead.count + whole.count) / 4 - 1 - zeros)
  }

  private static func bytes(of value: Datum) throws(SQLError) -> [UInt8] {
    // Equal integers hash alike, whatever their width.
    func folded(_ integer: Int64) -> [UInt8] {
      let high = UInt32(truncatingIfNeeded: integer >> 32)
      let word = UInt32(truncatingIfNeeded: integer) ^ (integer < 0 ? ~high : high)
      return (0..<4).map { UInt8(truncatingIfNeeded: word >> (8 * $0)) }
    }
    switch value {
    case .int2(let integer): return folded(Int64(integer))
    case .int4(let integer): return folded(Int64(integer))
    case .int8(let integer): return folded(integer)
    case .oid(let id): return folded(Int64(id))
    case .date(let days): return folded(Int64(days))
    case .timestamp(let instant), .timestampTZ(let instant), .time(let instant): return folded(instant)
    case .bool(let truth): return folded(truth ? 1 : 0)
    case .bytes(let bytes): return bytes
    case .text(let text): return Array(text.utf8)
    case .uuid(let id):
      return [id.high, id.low].flatMap { half in (0..<8).map { UInt8(truncatingIfNeeded: half >> (56 - 8 * $0)) } }
    default: throw SQLError(.featureNotSupported, "a partition by the hash of this type is not supported")
    }
  }

  private static func hash(_ bytes: [UInt8]) -> UInt64 {
    func word(at start: Int) -> UInt32 {
      bytes.dropFirst(start).prefix(4).reversed().reduce(0) { $0 << 8 | UInt32($1) }
    }
    let initial = 0x9E37_79B9 &+ UInt32(truncatingIfNeeded: bytes.count) &+ 3_923_095
    var state = PartitionHash(a: initial &+ seed.high, b: initial &+ seed.low, c: initial)
    state.mix()
    let tail = bytes.count - bytes.count % 12
    for start in stride(from: 0, to: tail, by: 12) {
      state.add(word(at: start), word(at: start + 4), word(at: start + 8))
      state.mix()
    }
    state.add(word(at: tail), word(at: tail + 4), word(at: tail + 8) << 8)
    state.finish()
    return UInt64(state.b) << 32 | UInt64(state.c)
  }

  private mutating func add(_ x: UInt32, _ y: UInt32, _ z: UInt32) { (a, b, c) = (a &+ x, b &+ y, c &+ z) }

  /// Each round changes two of the words, and the three change places.
  private mutating func mix() {
    for distance in [4, 6, 8, 16, 19, 4] { (a, b, c) = (b, c &+ b, (a &- c) ^ c.rotated(by: distance)) }
  }

  private mutating func finish() {
    c = (c ^ b) &- b.rotated(by: 14)
    for distance in [11, 25, 16, 4, 14, 24] { (a, b, c) = (b, c, (a ^ c) &- c.rotated(by: distance)) }
  }
}

extension UInt32 {
  fileprivate func rotated(by distance: Int) -> UInt32 { self << distance | self >> (32 - distance) }
}
