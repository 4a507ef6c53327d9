/// A value of `sparsevec`.
///
/// It is held as eight bytes for each element: its index, inverted if the element is positive, and the element as `FloatVector` holds it.
/// The number of dimensions and four zeros end it. So bytes compare as the dense vectors would.
package struct SparseVector: Sendable {
  package typealias Element = (index: Int, value: Float)

  package let dimensions: Int
  /// Ascending, counted from 0, and without zeros.
  package let elements: [Element]

  private static let elementsMax = 16_000
  private static let rules = VectorRules(.sparsevec)

  /// Leaves zeros out.
  /// - Throws: pgvector's errors for what is no value of the type.
  package init(_ given: [Element], dimensions: Int) throws(SQLError) {
    try Self.rules.require(dimensions: dimensions)
    for (place, element) in given.enumerated() {
      guard (0..<dimensions).contains(element.index) else { throw .ofVector("sparsevec index out of bounds") }
      let before = place > 0 ? given[place - 1].index : -1
      if element.index < before { throw .ofVector("sparsevec indices must be in ascending order") }
      if element.index == before { throw .ofVector("sparsevec indices must not contain duplicates") }
      try Self.rules.require(element: element.value)
    }
    (self.dimensions, elements) = (dimensions, given.filter { $0.value != 0 })
    try Self.require(count: elements.count)
  }

  package init(dense: [Float]) throws(SQLError) {
    try self.init(dense.enumerated().map { ($0.offset, $0.element) }, dimensions: dense.count)
  }

  package init(held: [UInt8]) {
    dimensions = Self.dimensions(of: held)
    elements = stride(from: 0, to: held.count - 15, by: 8).map { offset in
      let index = held.bigEndian(Int32.self, at: offset)
      return (Int(index < 0 ? ~index : index), Float(ordered: held.bigEndian(UInt32.self, at: offset + 4)))
    }
  }

  package var held: [UInt8] {
    var bytes: [UInt8] = []
    for (index, value) in elements {
      bytes.appendBigEndian(UInt32(truncatingIfNeeded: value < 0 ? index : ~index))
      bytes.appendBigEndian(value.ordered)
    }
    bytes.appendBigEndian(UInt64(dimensions) << 32)
    return bytes
  }

  static func dimensions(of held: [UInt8]) -> Int {
    held.count < 8 ? 0 : Int(held.bigEndian(UInt32.self, at: held.count - 8))
  }

  /// - Parameter kind: `vector` or `halfvec`.
  package func dense(as kind: TypeKind) throws(SQLError) -> FloatVector {
    try VectorRules(kind).require(dimensions: dimensions)
    var dense = [Float](repeating: 0, count: dimensions)
    for (index, value) in elements where index < dimensions { dense[index] = value }
    return try FloatVector(dense, as: kind)
  }

  private static func require(count: Int) throws(SQLError) {
    guard count > elementsMax else { return }
    throw SQLError(.programLimitExceeded, "sparsevec cannot have more than \(elementsMax) non-zero elements")
  }

  // MARK: - Formats

  /// `{1:1.5,3:2}/5`, counted from 1 and in any order.
  init(parsing text: String) throws(SQLError) {
    try Self.require(count: 1 + text.utf8.count { $0 == UInt8(ascii: ",") })
    var scanner = VectorScanner(text, as: .sparsevec)
    guard scanner.take("{") else { throw scanner.malformed("Vector contents must start with \"{\".") }
    var elements: [Element] = []
    if !scanner.take("}") {
      repeat {
        guard let index = scanner.integer(), scanner.take(":") else { throw scanner.malformed() }
        let value = try scanner.element()
        if value != 0 { elements.append((index - 1, value)) }
      } while scanner.take(",")
      guard scanner.take("}") else { throw scanner.malformed() }
    }
    guard scanner.take("/") else { throw scanner.malformed("Unexpected end of input.") }
    guard let dimensions = scanner.integer() else { throw scanner.malformed() }
    guard scanner.isAtEnd else { throw scanner.malformed("Junk after closing.") }
    try self.init(elements.sorted { $0.index < $1.index }, dimensions: dimensions)
  }

  var text: [UInt8] {
    let pairs = elements.map { "\($0.index + 1):\(FloatText.shortest($0.value))" }
    return Array("{\(pairs.joined(separator: ","))}/\(dimensions)".utf8)
  }

  /// The dimensions, the number of elements and a zero in four bytes each, then the indexes, then the elements.
  init(binary bytes: [UInt8]) throws(SQLError) {
    func number(_ place: Int) -> Int { Int(bytes.bigEndian(Int32.self, at: 4 * place)) }
    try Self.rules.require(12, in: bytes)
    let (dimensions, count) = (number(0), number(1))
    try Self.rules.require(dimensions: dimensions)
    if count < 0 { throw .ofVector("sparsevec cannot have negative number of elements") }
    try Self.require(count: count)
    if count > dimensions {
      throw SQLError(.programLimitExceeded, "sparsevec cannot have more elements than dimensions")
    }
    try Self.rules.require(unused: number(2))
    try Self.rules.require(12 + 8 * count, in: bytes, isWhole: true)
    let given: [Element] = (0..<count).map {
      (number(3 + $0), Float(bitPattern: UInt32(truncatingIfNeeded: number(3 + count + $0))))
    }
    try self.init(given, dimensions: dimensions)
    if elements.count < count { throw .ofVector("binary representation of sparsevec cannot contain zero values") }
  }

  var binary: [UInt8] {
    var bytes: [UInt8] = []
    for number in [dimensions, elements.count, 0] + elements.map(\.index) {
      bytes.appendBigEndian(UInt32(truncatingIfNeeded: number))
    }
    for element in elements { bytes.appendBigEndian(element.value.bitPattern) }
    return bytes
  }
}
