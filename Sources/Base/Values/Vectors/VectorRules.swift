/// What pgvector asks of the values of one of its types, with its errors.
package struct VectorRules: Sendable {
  private let kind: TypeKind

  package init(_ kind: TypeKind) { self.kind = kind }

  var name: String { kind == .halfvec ? "halfvec" : kind == .sparsevec ? "sparsevec" : "vector" }

  package func require(dimensions: Int) throws(SQLError) {
    if dimensions < 1 { throw .ofVector("\(name) must have at least 1 dimension") }
    guard dimensions > kind.dimensionsMax else { return }
    throw SQLError(.programLimitExceeded, "\(name) cannot have more than \(kind.dimensionsMax) dimensions")
  }

  /// Of the operands of an operator.
  package func require(dimensions: Int, and others: Int) throws(SQLError) {
    if dimensions != others { throw .ofVector("different \(name) dimensions \(dimensions) and \(others)") }
  }

  /// Of a value on its way into a column, or into an average.
  package func require(dimensions: Int, expected: Int) throws(SQLError) {
    if dimensions != expected { throw .ofVector("expected \(expected) dimensions, not \(dimensions)") }
  }

  func require(element: Float) throws(SQLError) {
    if !element.isFinite { throw .ofVector("\(element.isNaN ? "NaN" : "infinite value") not allowed in \(name)") }
  }

  func require(unused: Int) throws(SQLError) {
    if unused != 0 { throw .ofVector("expected unused to be 0, not \(unused)") }
  }

  /// Of the binary format.
  func require(_ count: Int, in bytes: [UInt8], isWhole: Bool = false) throws(SQLError) {
    if bytes.count < count { throw SQLError(.protocolViolation, "insufficient data left in message") }
    if isWhole, bytes.count > count { throw SQLError(.invalidBinaryRepresentation, "incorrect binary data format") }
  }

  func outOfRange(_ text: String) -> SQLError {
    SQLError(.numericValueOutOfRange, "\"\(text)\" is out of range for type \(name)")
  }

  /// The type with what stands in parentheses behind its name.
  package func type(modifiers: [Int]) throws(SQLError) -> SQLType {
    guard let dimensions = modifiers.first else { return SQLType(kind) }
    if modifiers.count > 1 { throw SQLError(.invalidParameterValue, "invalid type modifier") }
    guard (1...kind.dimensionsMax).contains(dimensions) else {
      let bound = dimensions < 1 ? "must be at least 1" : "cannot exceed \(kind.dimensionsMax)"
      throw SQLError(.invalidParameterValue, "dimensions for type \(name) \(bound)")
    }
    return SQLType(kind, .length(Int32(dimensions)))
  }
}

extension SQLError {
  /// 22000, which pgvector gives for most of what is wrong with a vector.
  package static func ofVector(_ message: String) -> SQLError { SQLError(SQLState(code: "22000"), message) }
}
