import CVectors
import Expressions
import Glibc
import Values

/// The functions of pgvector.
extension FunctionLibrary {
  mutating func defineFloatVectorFunctions() {
    for (prefix, kind) in [("vector", TypeKind.vector), ("halfvec", .halfvec)] {
      defineDistances(prefix, kind)
      defineArithmetic(prefix, kind)
    }
    defineSparseFunctions()
    for (prefix, kind) in [("vector", TypeKind.vector), ("halfvec", .halfvec), ("sparsevec", .sparsevec)] {
      binary(Routine(name: "\(prefix)_cmp")) { a, b in .int4(Int32(Datum.compare(a, b, as: SQLType(kind)).signum())) }
    }
    binary("hamming_distance") { (a, b) throws(SQLError) in .float8(Double(try bitCounts(a, b).differing)) }
    binary("jaccard_distance") { (a, b) throws(SQLError) in
      let (shared, differing) = try bitCounts(a, b)
      return .float8(shared == 0 ? 1 : 1 - Double(shared) / Double(shared + differing))
    }
    signatures.append(
      FunctionSignature(
        id: .vectorBound, name: "vector_bound", kind: .function, argumentTypes: [.bytea, .bytea], variadicType: nil,
        returnType: .float8, isStrict: true, volatility: .immutable))
    define(
      .vectorBound,
      .distance { code, probe in vectors_bound(code.baseAddress, code.count, probe.baseAddress, probe.count) })
  }

  private mutating func defineDistances(_ prefix: String, _ kind: TypeKind) {
    let isHalf = kind == .halfvec
    typealias Held = UnsafePointer<UInt8>?
    func define(_ name: String, _ body: @escaping @Sendable (Held, Held, Int) -> Double) {
      self.define(
        Routine(name: "\(prefix)_\(name)"),
        .distance { (a, b) throws(SQLError) in
          let width = isHalf ? 2 : 4
          try VectorRules(kind).require(dimensions: a.count / width, and: b.count / width)
          return body(a.baseAddress, b.baseAddress, a.count / width)
        })
    }
    define("l2_distance") { Double(vectors_squared_distance($0, $1, $2, isHalf)).squareRoot() }
    define("l2_squared_distance") { Double(vectors_squared_distance($0, $1, $2, isHalf)) }
    define("l1_distance") { Double(vectors_taxicab_distance($0, $1, $2, isHalf)) }
    define("inner_product") { Double(vectors_product($0, $1, $2, isHalf)) }
    define("negative_inner_product") { -Double(vectors_product($0, $1, $2, isHalf)) }
    define("spherical_distance") { acos(Double(vectors_product($0, $1, $2, isHalf)).withinOne) / .pi }
    define("cosine_distance") { a, b, count in
      cosineDistance(
        vectors_product(a, b, count, isHalf), vectors_product(a, a, count, isHalf), vectors_product(b, b, count, isHalf)
      )
    }
  }

  private mutating func defineArithmetic(_ prefix: String, _ kind: TypeKind) {
    @Sendable func vector(_ value: Datum) throws(SQLError) -> FloatVector {
      FloatVector(held: try value.byteArray(), as: kind)
    }
    @Sendable func value(_ elements: [Float]) throws(SQLError) -> Datum {
      .bytes(try FloatVector(elements, as: kind).held)
    }
    func routine(_ name: String) -> Routine { Routine(name: "\(prefix)_\(name)") }
    binary(routine("add")) { (a, b) throws(SQLError) in .bytes(try vector(a).combined(with: vector(b), by: +).held) }
    binary(routine("sub")) { (a, b) throws(SQLError) in .bytes(try vector(a).combined(with: vector(b), by: -).held) }
    binary(routine("mul")) { (left, right) throws(SQLError) in
      let (a, b) = (try vector(left), try vector(right))
      let product = try a.combined(with: b, by: *)
      for (place, element) in product.elements.enumerated() where element == 0 {
        guard a.elements[place] == 0 || b.elements[place] == 0 else { throw .floatUnderflow }
      }
      return .bytes(product.held)
    }
    binary(routine("concat")) { (a, b) throws(SQLError) in try value(vector(a).elements + vector(b).elements) }
    unary(routine("dims")) { (a) throws(SQLError) in
      .int4(Int32(FloatVector.dimensions(of: try a.byteArray(), as: kind)))
    }
    unary(routine("l2_norm")) { (a) throws(SQLError) in .float8(try vector(a).elements.norm) }
    unary(routine("l2_normalize")) { (a) throws(SQLError) in try value(vector(a).elements.normalized) }
    unary(routine("binary_quantize")) { (a) throws(SQLError) in
      .bytes(BitString(try vector(a).elements.map { $0 > 0 }).held)
    }
    general(routine("subvector")) { (arguments, _) throws(SQLError) in
      let elements = try vector(arguments.argument(0)).elements
      let (start, count) = (try arguments.argument(1).int4() - 1, try arguments.argument(2).int4())
      return try value(Array(elements.prefix(max(0, start + count)).dropFirst(max(0, start))))
    }
  }

  private mutating func defineSparseFunctions() {
    func define(_ name: String, _ body: @escaping @Sendable ([(a: Float, b: Float)]) -> Double) {
      binary(Routine(name: "sparsevec_\(name)")) { (left, right) throws(SQLError) in
        let (a, b) = (SparseVector(held: try left.byteArray()), SparseVector(held: try right.byteArray()))
        try VectorRules(.sparsevec).require(dimensions: a.dimensions, and: b.dimensions)
        return .float8(body(a.paired(with: b)))
      }
    }
    define("l2_distance") { Double($0.sum { ($0 - $1) * ($0 - $1) }).squareRoot() }
    define("l2_squared_distance") { Double($0.sum { ($0 - $1) * ($0 - $1) }) }
    define("l1_distance") { Double($0.sum { abs($0 - $1) }) }
    define("inner_product") { Double($0.sum(*)) }
    define("negative_inner_product") { -Double($0.sum(*)) }
    define("cosine_distance") { cosineDistance($0.sum(*), $0.sum { a, _ in a * a }, $0.sum { _, b in b * b }) }
    unary("sparsevec_l2_norm") { (a) throws(SQLError) in
      .float8(SparseVector(held: try a.byteArray()).elements.map(\.value).norm)
    }
    unary("sparsevec_l2_normalize") { (a) throws(SQLError) in
      let vector = SparseVector(held: try a.byteArray())
      let elements = zip(vector.elements, vector.elements.map(\.value).normalized).map { ($0.index, $1) }
      return .bytes(try SparseVector(elements, dimensions: vector.dimensions).held)
    }
  }
}

/// NaN if one of the vectors is zero.
private func cosineDistance(_ product: Float, _ square: Float, _ otherSquare: Float) -> Double {
  1 - (Double(product) / (Double(square) * Double(otherSquare)).squareRoot()).withinOne
}

private func bitCounts(_ left: Datum, _ right: Datum) throws(SQLError) -> (shared: Int, differing: Int) {
  let (a, b) = (try left.byteArray(), try right.byteArray())
  guard let counts = BitString.counts(inHeld: a, and: b) else {
    throw .ofVector("different bit lengths \(try left.bits().count) and \(try right.bits().count)")
  }
  return counts
}

extension Double {
  /// NaN stays.
  fileprivate var withinOne: Double { self > 1 ? 1 : self < -1 ? -1 : self }
}

extension [Float] {
  fileprivate var norm: Double { reduce(0) { $0 + Double($1) * Double($1) }.squareRoot() }

  fileprivate var normalized: [Float] {
    let norm = norm
    return norm > 0 ? map { Float(Double($0) / norm) } : map { _ in 0 }
  }
}

extension [(a: Float, b: Float)] {
  fileprivate func sum(_ term: (Float, Float) -> Float) -> Float { reduce(0) { $0 + term($1.a, $1.b) } }
}

extension SparseVector {
  /// The elements of both at each index where one of them has one.
  fileprivate func paired(with other: SparseVector) -> [(a: Float, b: Float)] {
    var (pairs, rest): ([(a: Float, b: Float)], ArraySlice<Element>) = ([], other.elements[...])
    for (index, value) in elements {
      while let next = rest.first, next.index < index { pairs.append((0, rest.removeFirst().value)) }
      pairs.append((value, rest.first?.index == index ? rest.removeFirst().value : 0))
    }
    return pairs + rest.map { (0, $0.value) }
  }
}
