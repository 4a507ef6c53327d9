import Values

extension FloatVector {
  /// Element by element.
  /// - Throws: 22000 for different dimensions, 22003 where an element is beyond the type's range.
  package func combined(with other: FloatVector, by operation: (Float, Float) -> Float) throws(SQLError) -> FloatVector
  {
    try VectorRules(kind).require(dimensions: elements.count, and: other.elements.count)
    var result = self
    result.elements = zip(elements, other.elements).map(operation)
    if kind == .halfvec { result.elements = result.elements.map { Float(Float16($0)) } }
    guard result.elements.allSatisfy(\.isFinite) else { throw .floatOverflow }
    return result
  }
}

extension Cast {
  /// Between the types of vectors, and between them and arrays of numbers; nil for any other cast.
  func ofVector(_ datum: Datum) throws(SQLError) -> Datum? {
    let elements: [Float]
    switch datum {
    case .bytes(let held) where from.kind == .sparsevec && to.kind.isFloatVector:
      return .bytes(try SparseVector(held: held).dense(as: to.kind).held)
    case .bytes(let held) where from.kind.isDenseVector:
      guard to.kind.isFloatVector || to.kind == .float4Array else { return nil }
      elements = FloatVector(held: held, as: from.kind).elements
    case .array(let array) where to.kind.isFloatVector: elements = try Self.floats(of: array)
    default: return nil
    }
    if to.kind == .float4Array { return .array(ArrayValue(elements.map { .float4($0) }, of: .float4)) }
    return .bytes(
      to.kind == .sparsevec ? try SparseVector(dense: elements).held : try FloatVector(elements, as: to.kind).held)
  }

  private static func floats(of array: ArrayValue) throws(SQLError) -> [Float] {
    guard array.dimensions.count <= 1 else { throw .ofVector("array must be 1-D") }
    return try array.elements.map { element throws(SQLError) -> Float in
      switch element {
      case .null: throw SQLError(SQLState(code: "22004"), "array must not contain nulls")
      case .int4(let number): return Float(number)
      case .numeric(let number):
        return try Cast(from: .numeric, to: .float4, isExplicit: true).fromNumeric(number).float()
      default: return Float(try element.double())
      }
    }
  }
}

/// The state of `sum` and `avg` over vectors.
struct VectorSum: Sendable {
  /// Empty until the first vector.
  var sums: [Double] = []
  var count: Int64 = 0

  init(sums: [Double] = [], count: Int64 = 0) { (self.sums, self.count) = (sums, count) }

  init(_ value: Datum, as kind: TypeKind) throws(SQLError) {
    (sums, count) = (FloatVector(held: try value.byteArray(), as: kind).elements.map(Double.init), 1)
  }

  /// As in pgvector, a sum has the precision of its type, and an average twice as much.
  func adding(_ other: VectorSum, for aggregate: AggregateKind, as kind: TypeKind) throws(SQLError) -> VectorSum {
    if count == 0 || other.count == 0 { return count == 0 ? other : self }
    if aggregate == .average {
      try VectorRules(kind).require(dimensions: other.sums.count, expected: sums.count)
      return VectorSum(sums: zip(sums, other.sums).map { $0 + $1 }, count: count &+ other.count)
    }
    let sum = try vector(as: kind).combined(with: try other.vector(as: kind), by: +)
    return VectorSum(sums: sum.elements.map(Double.init), count: count &+ other.count)
  }

  func result(of aggregate: AggregateKind, as kind: TypeKind) throws(SQLError) -> Datum {
    count == 0 ? .null : .bytes(try vector(as: kind, dividedBy: aggregate == .average ? Double(count) : 1).held)
  }

  private func vector(as kind: TypeKind, dividedBy divisor: Double = 1) throws(SQLError) -> FloatVector {
    try FloatVector(sums.map { Float($0 / divisor) }, as: kind)
  }
}

extension FunctionID {
  /// `(code bytea, probe bytea)`: what a tablet orders the entries of a vector index by.
  package static let vectorBound = FunctionID(9700)
}
