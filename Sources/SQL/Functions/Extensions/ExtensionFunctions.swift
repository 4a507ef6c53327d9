import Expressions
import Values

/// The functions of `uuid-ossp`, and those of `pgcrypto` for digests and random bytes.
extension BuiltinFunction {
  static let ofExtensions: [FunctionSignature] = {
    func make(
      _ function: FunctionID, _ name: String, _ arguments: [TypeKind], _ result: TypeKind = .uuid,
      _ volatility: Volatility = .immutable
    ) -> FunctionSignature {
      FunctionSignature(
        id: function, name: name, kind: .function, argumentTypes: arguments, variadicType: nil, returnType: result,
        isStrict: true, volatility: volatility)
    }
    return [
      make(.timeID, "uuid_generate_v1", [], .uuid, .volatile),
      make(.anonymousTimeID, "uuid_generate_v1mc", [], .uuid, .volatile),
      make(.md5ID, "uuid_generate_v3", [.uuid, .text]),
      make(.randomID, "uuid_generate_v4", [], .uuid, .volatile),
      make(.sha1ID, "uuid_generate_v5", [.uuid, .text]),
      make(.noID, "uuid_nil", []), make(.dnsSpace, "uuid_ns_dns", []), make(.urlSpace, "uuid_ns_url", []),
      make(.objectIDSpace, "uuid_ns_oid", []), make(.x500Space, "uuid_ns_x500", []),
      make(.digestOfText, "digest", [.text, .text], .bytea), make(.digestOfBytes, "digest", [.bytea, .text], .bytea),
      make(.hmacOfText, "hmac", [.text, .text, .text], .bytea),
      make(.hmacOfBytes, "hmac", [.bytea, .bytea, .text], .bytea),
      make(.randomBytes, "gen_random_bytes", [.int4], .bytea, .volatile),
      // A `BuiltInTrigger`.
      make(FunctionID(15_960), "moddatetime", [], TypeCatalog.kind(oid: 2279) ?? .record, .volatile),
    ]
  }()
}

extension FunctionID {
  fileprivate static let timeID = FunctionID(15_900)
  fileprivate static let anonymousTimeID = FunctionID(15_901)
  fileprivate static let md5ID = FunctionID(15_902)
  fileprivate static let sha1ID = FunctionID(15_904)
  fileprivate static let noID = FunctionID(15_905)
  fileprivate static let dnsSpace = FunctionID(15_906)
  fileprivate static let urlSpace = FunctionID(15_907)
  fileprivate static let objectIDSpace = FunctionID(15_908)
  fileprivate static let x500Space = FunctionID(15_909)
  fileprivate static let digestOfText = FunctionID(15_910)
  fileprivate static let digestOfBytes = FunctionID(15_911)
  fileprivate static let hmacOfText = FunctionID(15_912)
  fileprivate static let hmacOfBytes = FunctionID(15_913)
  fileprivate static let randomBytes = FunctionID(15_914)
}

extension FunctionLibrary {
  mutating func defineExtensionFunctions() {
    defineGeneratedIDs()
    define(.digestOfText, .general(digest))
    define(.digestOfBytes, .general(digest))
    define(.hmacOfText, .general(hmac))
    define(.hmacOfBytes, .general(hmac))
    general(.id(FunctionID.randomBytes.rawValue)) { (arguments, context) throws(SQLError) in
      let count = try arguments.argument(0).int4()
      guard (1...1024).contains(count) else { throw SQLError("39000", "Length not in range") }
      return .bytes((0..<count).map { _ in UInt8(truncatingIfNeeded: context.random()) })
    }
  }

  private mutating func defineGeneratedIDs() {
    // RFC 4122, appendix C.
    let spaces: [(FunctionID, UInt64)] = [
      (.dnsSpace, 0x6ba7_b810_9dad_11d1), (.urlSpace, 0x6ba7_b811_9dad_11d1), (.objectIDSpace, 0x6ba7_b812_9dad_11d1),
      (.x500Space, 0x6ba7_b814_9dad_11d1),
    ]
    for (function, high) in spaces {
      define(function, .general { _, _ in .uuid(UUIDValue(high: high, low: 0x80b4_00c0_4fd4_30c8)) })
    }
    define(.noID, .general { _, _ in .uuid(UUIDValue(high: 0, low: 0)) })
    define(
      .randomID, .general { _, context in .uuid(UUIDValue(high: context.random(), low: context.random()).versioned(4)) }
    )
    for function in [FunctionID.timeID, .anonymousTimeID] {
      define(function, .general { _, context in .uuid(timeID(at: context.clock(), random: context.random())) })
    }
    for (function, digest, version) in [(FunctionID.md5ID, DigestAlgorithm.md5, 3), (.sha1ID, .sha1, 5)] {
      define(
        function,
        .general { (arguments, _) throws(SQLError) in
          guard case .uuid(let space) = try arguments.argument(0) else { throw Datum.mismatch("uuid") }
          let spaceBytes = [space.high, space.low].flatMap { half in
            (0..<8).map { UInt8(truncatingIfNeeded: half >> UInt64(56 - 8 * $0)) }
          }
          let hash = try digest(spaceBytes + Array(try arguments.argument(1).string().utf8))
          func half(_ part: ArraySlice<UInt8>) -> UInt64 { part.reduce(0) { $0 << 8 | UInt64($1) } }
          return .uuid(UUIDValue(high: half(hash[..<8]), low: half(hash[8..<16])).versioned(UInt64(version)))
        })
    }
  }
}

private func digest(_ arguments: [Datum], _: EvaluationContext) throws(SQLError) -> Datum {
  .bytes(try DigestAlgorithm(named: try arguments.argument(1).string())(try arguments.argument(0).contents()))
}

private func hmac(_ arguments: [Datum], _: EvaluationContext) throws(SQLError) -> Datum {
  let digest = try DigestAlgorithm(named: try arguments.argument(2).string())
  return .bytes(
    try digest.authenticating(try arguments.argument(0).contents(), key: try arguments.argument(1).contents()))
}

/// RFC 4122, 4.2: intervals of 100 ns since 1582-10-15, and chance in the place of an address of the machine.
/// - Parameter time: microseconds since 2000-01-01 UTC.
private func timeID(at time: Int64, random: UInt64) -> UUIDValue {
  let ticks = UInt64(bitPattern: time &+ 13_165_977_600_000_000) &* 10
  let high = ticks << 32 | (ticks >> 32 & 0xffff) << 16 | ticks >> 48 & 0x0fff
  // The bit of a group address says that it is none of a machine.
  return UUIDValue(high: high, low: random | 1 << 40).versioned(1)
}

extension UUIDValue {
  /// With the version, and the variant of RFC 4122.
  fileprivate func versioned(_ version: UInt64) -> UUIDValue {
    UUIDValue(high: high & ~0xf000 | version << 12, low: low & ~(3 << 62) | 1 << 63)
  }
}

extension DigestAlgorithm {
  /// - Throws: 22023 for a name that `pgcrypto` does not know either.
  fileprivate init(named name: String) throws(SQLError) {
    guard let known = DigestAlgorithm(rawValue: name.lowercased()) else {
      throw SQLError(.invalidParameterValue, "Cannot use \"\(name)\": No such hash algorithm")
    }
    self = known
  }
}

extension Datum {
  /// The bytes of a text or of a bytea.
  func contents() throws(SQLError) -> [UInt8] {
    if case .text(let text) = self { return Array(text.utf8) }
    return try byteArray()
  }
}
