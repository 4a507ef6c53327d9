import CMaps
import Coding
import Expressions
import Values

/// A request to GEOS for a new shape. No other code turns a geometry of GEOS into bytes, so every such function runs in the helper.
struct Construction {
  /// Each has the numbers that its comment names. A *grid* is the size of the cells that the result is rounded to, and negative for none.
  enum Operation: UInt8 {
    /// Of two operands, with a grid.
    case intersection, difference, symmetricDifference, union
    /// Of two operands, with a tolerance.
    case snap
    /// Of any number of operands.
    case polygons
    case centroid, pointOnSurface, convexHull, orientedEnvelope, area, normalForm, validForm
    /// The centre of the smallest circle around the operand.
    case circle
    /// With a grid.
    case unaryUnion, reducedPrecision
    /// With a ratio, and 1 where it may have holes.
    case concaveHull
    /// With 1 where lines keep their direction.
    case mergedLines
    /// With a tolerance.
    case simplified
    /// With the radius, the cap, the join, the mitre's limit, the segments of a quarter circle, and 1 for a single side.
    case buffer
  }

  struct Product {
    let wkb: [UInt8]
    /// Of a `circle`.
    let radius: Double
  }

  var operation: Operation
  var numbers: [Double]
  /// As `GEOS.bytes(of:in:)` gives them.
  var operands: [[UInt8]]
  var wantsZ: Bool

  /// Calls GEOS in this process.
  func perform(_ context: EvaluationContext) throws -> Product {
    try GEOS.run(context) { geos in
      var radius = 0.0
      let result = try geos.own(apply(to: operands.map(geos.handle), in: geos, radius: &radius))
      let writer = GEOSWKBWriter_create_r(geos.context)
      defer { GEOSWKBWriter_destroy_r(geos.context, writer) }
      GEOSWKBWriter_setOutputDimension_r(geos.context, writer, wantsZ && GEOSHasZ_r(geos.context, result) == 1 ? 3 : 2)
      var count = 0
      guard let bytes = GEOSWKBWriter_write_r(geos.context, writer, result, &count) else { throw geos.failure() }
      defer { GEOSFree_r(geos.context, bytes) }
      return Product(wkb: Array(UnsafeBufferPointer(start: bytes, count: count)), radius: radius)
    }
  }

  private func apply(to shapes: [GEOS.Handle?], in geos: GEOS, radius: inout Double) throws -> GEOS.Handle? {
    let own = geos.context
    let a = shapes[0]
    let b = shapes[shapes.count - 1]
    let number = numbers.first ?? 0
    let hasGrid = number >= 0
    switch operation {
    case .intersection: return hasGrid ? GEOSIntersectionPrec_r(own, a, b, number) : GEOSIntersection_r(own, a, b)
    case .difference: return hasGrid ? GEOSDifferencePrec_r(own, a, b, number) : GEOSDifference_r(own, a, b)
    case .symmetricDifference:
      return hasGrid ? GEOSSymDifferencePrec_r(own, a, b, number) : GEOSSymDifference_r(own, a, b)
    case .union: return hasGrid ? GEOSUnionPrec_r(own, a, b, number) : GEOSUnion_r(own, a, b)
    case .snap: return GEOSSnap_r(own, a, b, number)
    case .polygons: return GEOSPolygonize_r(own, shapes, UInt32(shapes.count))
    case .centroid: return GEOSGetCentroid_r(own, a)
    case .pointOnSurface: return GEOSPointOnSurface_r(own, a)
    case .convexHull: return GEOSConvexHull_r(own, a)
    case .orientedEnvelope: return GEOSMinimumRotatedRectangle_r(own, a)
    case .area: return GEOSBuildArea_r(own, a)
    case .normalForm: return GEOSNormalize_r(own, a) == 0 ? GEOSGeom_clone_r(own, a) : nil
    case .validForm: return GEOSMakeValid_r(own, a)
    case .circle:
      var centre: GEOS.Handle?
      _ = try geos.own(GEOSMinimumBoundingCircle_r(own, a, &radius, &centre))
      return centre
    case .unaryUnion: return hasGrid ? GEOSUnaryUnionPrec_r(own, a, number) : GEOSUnaryUnion_r(own, a)
    case .reducedPrecision: return GEOSGeom_setPrecision_r(own, a, number, 0)
    case .concaveHull: return GEOSConcaveHull_r(own, a, number, UInt32(numbers[1]))
    case .mergedLines: return number == 1 ? GEOSLineMergeDirected_r(own, a) : GEOSLineMerge_r(own, a)
    case .simplified: return GEOSTopologyPreserveSimplify_r(own, a, number)
    case .buffer:
      let parameters = GEOSBufferParams_create_r(own)
      defer { GEOSBufferParams_destroy_r(own, parameters) }
      GEOSBufferParams_setEndCapStyle_r(own, parameters, Int32(numbers[1]))
      GEOSBufferParams_setJoinStyle_r(own, parameters, Int32(numbers[2]))
      GEOSBufferParams_setMitreLimit_r(own, parameters, numbers[3])
      GEOSBufferParams_setQuadrantSegments_r(own, parameters, Int32(numbers[4]))
      GEOSBufferParams_setSingleSided_r(own, parameters, Int32(numbers[5]))
      return GEOSBufferWithParams_r(own, a, parameters, number)
    }
  }
}

// A node and its helper are the same program, so these messages have no version.

extension Construction: Record {
  static var blank: Self { Self(operation: .intersection, numbers: [], operands: [], wantsZ: false) }

  mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.byte(&operation)
    try coder.field(&numbers)
    try coder.field(&operands)
    try coder.field(&wantsZ)
  }
}

extension Construction {
  /// The product, or the error.
  func answer() -> [UInt8] {
    var writer = ByteWriter()
    do throws(SQLError) {
      let product = try typed { try perform(EvaluationContext(statementTime: 0, transactionTime: 0)) }
      writer.write(true)
      writer.write(product.radius)
      writer.write(product.wkb)
    } catch {
      writer.write(false)
      writer.write(error.state == .outOfMemory)
      writer.write(error.message)
    }
    return writer.bytes
  }
}

extension Construction.Product {
  /// - Throws: the error that the answer has.
  init(answer: [UInt8]) throws {
    let fields = Array(answer.dropFirst())
    guard try Bool(decodingStartOf: answer) else {
      let failure = try CodedPair<Bool, String>(decodingStartOf: fields)
      throw SQLError(failure.first ? .outOfMemory : .internalError, failure.second)
    }
    let product = try CodedPair<Double, [UInt8]>(decodingStartOf: fields)
    radius = product.first
    wkb = product.second
  }
}
