import Expressions
import Values

extension FunctionLibrary {
  /// `hashtext` and its kin. Applications make keys of advisory locks and numbers of shards with them, so the values are PostgreSQL's.
  mutating func defineHashFunctions() {
    let integers: [String] = ["hashint2", "hashint4", "hashint8", "hashoid"]
    for name in integers + ["hashtext", "hashname", "uuid_hash"] {
      unary(Routine(name: name)) { (value) throws(SQLError) in
        .int4(Int32(truncatingIfNeeded: Lookup3.hash(try value.hashedBytes(), seed: 0)))
      }
      binary(Routine(name: name + (name == "uuid_hash" ? "_extended" : "extended"))) { (value, seed) throws(SQLError) in
        .int8(Int64(bitPattern: Lookup3.hash(try value.hashedBytes(), seed: UInt64(bitPattern: try seed.integer()))))
      }
    }
  }
}

extension Datum {
  fileprivate func hashedBytes() throws(SQLError) -> [UInt8] {
    switch self {
    case .text(let text): return Array(text.utf8)
    case .uuid(let id):
      return [id.high, id.low].flatMap { half in (0..<8).map { UInt8(truncatingIfNeeded: half >> (56 - 8 * $0)) } }
    default:
      // Equal integers hash alike, whatever their width.
      let value = try integer()
      let word = value ^ (value < 0 ? ~value : value) >> 32
      return (0..<4).map { UInt8(truncatingIfNeeded: word >> (8 * $0)) }
    }
  }
}

/// Bob Jenkins' lookup3, as PostgreSQL seeds it. The low half of a hash is the hash of 32 bits.
struct Lookup3 {
  private var a: UInt32
  private var b: UInt32
  private var c: UInt32

  static func hash(_ bytes: [UInt8], seed: UInt64) -> UInt64 {
    func word(at start: Int) -> UInt32 {
      bytes.dropFirst(start).prefix(4).reversed().reduce(0) { $0 << 8 | UInt32($1) }
    }
    let initial = 0x9E37_79B9 &+ UInt32(truncatingIfNeeded: bytes.count) &+ 3_923_095
    var state = Lookup3(a: initial, b: initial, c: initial)
    if seed != 0 { state.mix(UInt32(seed >> 32), UInt32(truncatingIfNeeded: seed), 0) }
    let tail = bytes.count - bytes.count % 12
    for start in stride(from: 0, to: tail, by: 12) {
      state.mix(word(at: start), word(at: start + 4), word(at: start + 8))
    }
    state.finish(word(at: tail), word(at: tail + 4), word(at: tail + 8) << 8)
    return UInt64(state.b) << 32 | UInt64(state.c)
  }

  private static func rotated(_ word: UInt32, by distance: Int) -> UInt32 { word << distance | word >> (32 - distance) }

  /// Each round changes two of the words, and the three change places.
  private mutating func mix(_ x: UInt32, _ y: UInt32, _ z: UInt32) {
    (a, b, c) = (a &+ x, b &+ y, c &+ z)
    for distance in [4, 6, 8, 16, 19, 4] { (a, b, c) = (b, c &+ b, (a &- c) ^ Self.rotated(c, by: distance)) }
  }

  private mutating func finish(_ x: UInt32, _ y: UInt32, _ z: UInt32) {
    (a, b, c) = (a &+ x, b &+ y, c &+ z)
    c = (c ^ b) &- Self.rotated(b, by: 14)
    for distance in [11, 25, 16, 4, 14, 24] { (a, b, c) = (b, c, (a ^ c) &- Self.rotated(c, by: distance)) }
  }
}
