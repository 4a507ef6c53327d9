import Values

/// A range, the span of a multirange, or a network, mapped in order to 64-bit numbers.
///
/// Its one term is its class of length and its start. An interval that meets `[a, b]` and is shorter than `n` starts between `a - n` and
/// `b`, so a look-up reads one short range of terms for each class.
struct IntervalTerms {
  private var low: UInt64
  private var high: UInt64

  /// Lengths have so many bits at most, by their class.
  private static let lengthBits = stride(from: 0, through: 64, by: 2)

  /// Nil for an empty range. A single value is an interval, too.
  init?(_ value: Datum) {
    if case .record = value {
      guard let span = try? Multirange(value).span() else { return nil }
      self.init(plain: .range(span))
      return
    }
    self.init(plain: value)
  }

  private init?(plain value: Datum) {
    if case .range(let range) = value {
      if range.isEmpty { return nil }
      (low, high) = (
        range.lower.flatMap { Self.place(of: $0.value) } ?? 0, range.upper.flatMap { Self.place(of: $0.value) } ?? .max
      )
    } else if case .bytes(let held) = value, let address = NetworkAddress(held: held) {
      func place(_ address: NetworkAddress) -> UInt64 { address.address.prefix(8).reduce(0) { $0 << 8 | UInt64($1) } }
      (low, high) = (place(address.network), place(address.broadcast))
    } else {
      (low, high) = (Self.place(of: value) ?? 0, Self.place(of: value) ?? .max)
    }
  }

  private static func place(of value: Datum) -> UInt64? {
    switch value {
    case .int4(let number), .date(let number): return place(of: .int8(Int64(number)))
    case .int8(let number), .timestamp(let number), .timestampTZ(let number):
      return UInt64(bitPattern: number) ^ (1 << 63)
    case .int2(let number): return place(of: .int8(Int64(number)))
    case .time(let number): return place(of: .int8(number))
    case .uuid(let id): return id.high
    case .text(let text):
      return (Array(text.utf8.prefix(8)) + [UInt8](repeating: 0, count: 8)).prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    case .numeric(let number): return number.isNaN ? .max : place(of: .float8(number.toDouble))
    case .float4(let number): return place(of: .float8(Double(number)))
    case .float8(let number):
      let bits = (number + 0).bitPattern
      return number.isNaN ? .max : bits >> 63 == 0 ? bits | 1 << 63 : ~bits
    default: return nil
    }
  }

  var term: IndexTerm {
    let bits = 64 - (high &- low).leadingZeroBitCount
    return [UInt8(bits + bits % 2)] + IndexTerm(bigEndian: low)
  }

  /// The terms of all intervals that have a point in common with this one; also those that only touch it.
  var meeting: [TermRange] {
    Self.lengthBits.map { bits in
      let longest = UInt64.max >> (64 - bits)
      return TermRange(
        first: [UInt8(bits)] + IndexTerm(bigEndian: low - min(low, longest)),
        last: [UInt8(bits)] + IndexTerm(bigEndian: high))
    }
  }

  static func query(_ name: String, _ interval: IntervalTerms?) -> TermQuery {
    // The empty range lies in every range.
    guard var interval else { return name == "@>" ? .all : name == "<@" || name == "=" ? .term([]) : .nothing }
    if name == "@>" || name == ">>=" || name == "=" { interval.high = interval.low }
    return .or([.any(interval.meeting)] + (name == "<@" ? [.term([])] : []))
  }
}
