import Expressions
import Values

/// The hash by which PostgreSQL assigns rows to partitions, so that a dump of either system restores into the other.
///
/// Each value is hashed with Bob Jenkins' lookup3 under a fixed seed. NULL adds nothing.
enum PartitionHash {
  private static let seed: UInt64 = 0x7A5B_2236_7996_DCFD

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
    switch value {
    case .float4(let number): return try hash(of: .float8(Double(number)))
    case .float8(let number):
      if number == 0 { return seed }
      let bits = number.isNaN ? Double.nan.bitPattern : number.bitPattern
      return Lookup3.hash((0..<8).map { UInt8(truncatingIfNeeded: bits >> (8 * $0)) }, seed: seed)
    case .numeric:
      guard let (digits, weight) = digits(of: TextFormat.text(value, as: .numeric)) else { return seed }
      if digits.isEmpty { return seed - 1 }
      let bytes: [UInt8] = digits.flatMap { [UInt8(truncatingIfNeeded: $0), UInt8($0 >> 8)] }
      return Lookup3.hash(bytes, seed: seed) ^ UInt64(truncatingIfNeeded: weight)
    default: return Lookup3.hash(try bytes(of: value), seed: seed)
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
}
