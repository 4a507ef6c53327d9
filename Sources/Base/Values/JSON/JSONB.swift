/// A value of `jsonb`, in a binary form in which a member or an element is found without reading the others.
///
/// A value has exactly one form for its text. Members are sorted by the length of the name, then by its bytes, and of doubled names the
/// last one stays (PostgreSQL manual, 8.14). The module's page has the layout.
public struct JSONB: Sendable {
  /// A tag, then the body. Never empty.
  let bytes: [UInt8]

  enum Tag {
    static var null: UInt8 { 0 }
    static var `false`: UInt8 { 1 }
    static var `true`: UInt8 { 2 }
    static var string: UInt8 { 3 }
    /// The scale, then the coefficient in little-endian two's complement, as short as keeps its sign.
    static var smallNumber: UInt8 { 4 }
    /// Its text.
    static var largeNumber: UInt8 { 5 }
    /// The two lowest bits of these give the width of the count and of the ends: 0, 1, 2 for 1, 2, 4 bytes.
    static var array: UInt8 { 8 }
    static var object: UInt8 { 12 }
  }

  /// How deep a stored value may nest. New ones keep to `JSONValue.depthMax`, which `jsonb_set` of earlier releases did not.
  static var storedDepthMax: Int { 4 * JSONValue.depthMax }

  init(bytes: [UInt8]) { self.bytes = bytes }

  package static let null = JSONB(bytes: [Tag.null])

  package init(_ value: Bool) { bytes = [value ? Tag.true : Tag.false] }
  package init(string: String) { bytes = [Tag.string] + string.utf8 }

  /// - Parameter number: finite.
  package init(_ number: Numeric) {
    var bytes = [Tag.null]
    bytes[0] = bytes.appendBody(of: number)
    self.bytes = bytes
  }

  /// A copy, so that a small part does not keep a large document in memory.
  package init(_ part: Part) {
    bytes = part.withBody { body in
      [UInt8](unsafeUninitializedCapacity: body.count + 1) { bytes, count in
        bytes[0] = part.tag
        _ = UnsafeMutableBufferPointer(rebasing: bytes[1...]).initialize(fromContentsOf: body)
        count = body.count + 1
      }
    }
  }

  /// - Throws: 22P02 for bad syntax, 22P05 for `\u0000`, 22003 for a number beyond `numeric`, and as `Builder.finish`.
  package init(parsing text: String) throws(SQLError) {
    var builder = Builder()
    try builder.add(parsing: text)
    self = try builder.finish()
  }

  package init(_ tree: JSONValue) throws(SQLError) {
    var builder = Builder()
    try builder.add(tree)
    self = try builder.finish()
  }

  package var root: Part { Part(in: bytes, tag: bytes[0], 1, bytes.count, depth: 0) }
  package var byteCount: Int { bytes.count }
}

extension JSONB: CustomStringConvertible {
  public var description: String { root.description }
}

extension [UInt8] {
  /// - Returns: the tag.
  mutating func appendBody(of number: Numeric) -> UInt8 {
    guard let (coefficient, scale) = number.smallForm else {
      number.write(into: &self)
      return JSONB.Tag.largeNumber
    }
    append(UInt8(truncatingIfNeeded: scale))
    var rest = coefficient
    while true {
      append(UInt8(truncatingIfNeeded: rest))
      if rest == Int64(Int8(truncatingIfNeeded: rest)) { return JSONB.Tag.smallNumber }
      rest >>= 8
    }
  }
}
