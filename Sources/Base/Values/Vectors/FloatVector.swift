extension TypeKind {
  /// These two are held as `FloatVector` says.
  @inlinable public static var vector: Self { Self(16_000, .bytes) }
  @inlinable public static var halfvec: Self { Self(16_002, .bytes) }
  /// Held as `SparseVector` says.
  @inlinable public static var sparsevec: Self { Self(16_004, .bytes) }

  /// Whether it is one of pgvector's types.
  package var isFloatVector: Bool { isDenseVector || self == .sparsevec }
  package var isDenseVector: Bool { self == .vector || self == .halfvec }

  /// The most dimensions of such a type.
  var dimensionsMax: Int { self == .sparsevec ? 1_000_000_000 : 16_000 }
}

/// A value of `vector` or `halfvec`.
///
/// It is held as its elements, end to end, big-endian, with the sign bit of a positive number set and all bits of a negative one inverted.
/// So bytes compare as pgvector compares vectors. Only −0 has to become 0 for that (`withoutNegativeZeros`).
package struct FloatVector: Sendable {
  package let kind: TypeKind
  /// Finite. Those of a `halfvec` are rounded when it is held.
  package var elements: [Float]

  /// - Throws: pgvector's errors for what is no value of the type.
  package init(_ elements: [Float], as kind: TypeKind) throws(SQLError) {
    try VectorRules(kind).require(dimensions: elements.count)
    for element in elements where !(element.magnitude < Self.halfLimit) {
      try VectorRules(kind).require(element: element)
      if kind == .halfvec { throw VectorRules(kind).outOfRange(FloatText.shortest(element)) }
    }
    (self.kind, self.elements) = (kind, elements)
  }

  /// From here on a number rounds to an infinite half.
  package static let halfLimit: Float = 65_520

  package init(held: [UInt8], as kind: TypeKind) {
    self.kind = kind
    elements = held.withUnsafeBytes { bytes in
      (0..<Self.dimensions(of: held, as: kind)).map { place in
        guard kind == .halfvec else {
          return Float(ordered: UInt32(bigEndian: bytes.loadUnaligned(fromByteOffset: 4 * place, as: UInt32.self)))
        }
        let ordered = UInt16(bigEndian: bytes.loadUnaligned(fromByteOffset: 2 * place, as: UInt16.self))
        return Float(Float16(bitPattern: ordered >= 0x8000 ? ordered ^ 0x8000 : ~ordered))
      }
    }
  }

  package var held: [UInt8] {
    // The compiler leaves a key path of two steps to the runtime, which takes 500 ns for each element.
    guard kind == .halfvec else { return elements.map { $0.ordered.bigEndian }.withUnsafeBytes { Array($0) } }
    return elements.map { element -> UInt16 in
      let bits = Float16(element).bitPattern
      return (bits >= 0x8000 ? ~bits : bits | 0x8000).bigEndian
    }.withUnsafeBytes { Array($0) }
  }

  /// The same bytes for all vectors that are equal.
  package static func withoutNegativeZeros(_ held: [UInt8], as kind: TypeKind) -> [UInt8] {
    kind == .halfvec ? withoutNegativeZeros(held, UInt16.self) : withoutNegativeZeros(held, UInt32.self)
  }

  private static func withoutNegativeZeros<Word: FixedWidthInteger & BitwiseCopyable>(_ held: [UInt8], _: Word.Type)
    -> [UInt8]
  {
    var bytes = held
    let width = MemoryLayout<Word>.size
    for place in 0..<held.count / width where held.bigEndian(Word.self, at: place &* width) == .max >> 1 {
      for offset in place * width..<(place + 1) * width { bytes[offset] = ~held[offset] }
    }
    return bytes
  }

  /// Of a value of any of the three types.
  package static func dimensions(of held: [UInt8], as kind: TypeKind) -> Int {
    kind == .sparsevec ? SparseVector.dimensions(of: held) : held.count / (kind == .halfvec ? 2 : 4)
  }

  // MARK: - Formats

  /// `[1,2,3]`.
  init(parsing text: String, as kind: TypeKind) throws(SQLError) {
    var scanner = VectorScanner(text, as: kind)
    guard scanner.take("[") else { throw scanner.malformed("Vector contents must start with \"[\".") }
    var elements: [Float] = []
    if scanner.take("]") { try VectorRules(kind).require(dimensions: 0) }
    repeat {
      if elements.count == kind.dimensionsMax { try VectorRules(kind).require(dimensions: elements.count + 1) }
      elements.append(try scanner.element())
    } while scanner.take(",")
    guard scanner.take("]") else { throw scanner.malformed() }
    guard scanner.isAtEnd else { throw scanner.malformed("Junk after closing right brace.") }
    (self.kind, self.elements) = (kind, elements)
  }

  var text: [UInt8] {
    var bytes = [UInt8(ascii: "[")]
    bytes.reserveCapacity(13 * elements.count)
    for element in elements {
      if bytes.count > 1 { bytes.append(UInt8(ascii: ",")) }
      var number = FloatText.shortest(element)
      number.withUTF8 { bytes.append(contentsOf: $0) }
    }
    bytes.append(UInt8(ascii: "]"))
    return bytes
  }

  /// The dimensions in two bytes, two bytes of zeros, and the elements.
  init(binary bytes: [UInt8], as kind: TypeKind) throws(SQLError) {
    let rules = VectorRules(kind)
    try rules.require(4, in: bytes)
    let (count, width) = (Int(bytes.bigEndian(Int16.self, at: 0)), kind == .halfvec ? 2 : 4)
    try rules.require(dimensions: count)
    try rules.require(unused: Int(bytes.bigEndian(Int16.self, at: 2)))
    try rules.require(4 + count * width, in: bytes, isWhole: true)
    let elements = (0..<count).map { place in
      kind == .halfvec
        ? Float(Float16(bitPattern: bytes.bigEndian(UInt16.self, at: 4 + 2 * place)))
        : Float(bitPattern: bytes.bigEndian(UInt32.self, at: 4 + 4 * place))
    }
    try self.init(elements, as: kind)
  }

  var binary: [UInt8] {
    var bytes: [UInt8] = []
    bytes.appendBigEndian(UInt32(truncatingIfNeeded: elements.count << 16))
    guard kind == .halfvec else {
      return bytes + elements.map { $0.bitPattern.bigEndian }.withUnsafeBytes { Array($0) }
    }
    return bytes + elements.map { Float16($0).bitPattern.bigEndian }.withUnsafeBytes { Array($0) }
  }
}

extension Float {
  init(ordered: UInt32) { self.init(bitPattern: ordered >= 0x8000_0000 ? ordered ^ 0x8000_0000 : ~ordered) }

  /// A number in the order of the floats.
  var ordered: UInt32 { bitPattern ^ (UInt32(bitPattern: Int32(bitPattern: bitPattern) >> 31) | 0x8000_0000) }
}

extension [UInt8] {
  /// - Precondition: the bytes are there.
  func bigEndian<T: FixedWidthInteger & BitwiseCopyable>(_ type: T.Type, at offset: Int) -> T {
    withUnsafeBytes { T(bigEndian: $0.loadUnaligned(fromByteOffset: offset, as: T.self)) }
  }
}
