import Synchronization

/// A value of an array type: its elements row by row, and how they are numbered.
public final class ArrayValue: Sendable {
  /// One dimension: how many subscripts it has, and the first of them.
  public struct Dimension: Hashable, Sendable {
    public var count: Int32
    public var lowerBound: Int32
    public init(count: Int32, lowerBound: Int32 = 1) {
      self.count = count
      self.lowerBound = lowerBound
    }
    /// The last subscript.
    public var upperBound: Int32 { lowerBound &+ count &- 1 }
  }

  public let elementType: TypeKind
  /// None where there are no elements.
  public let dimensions: [Dimension]
  public let elements: [Datum]
  /// 0 until it is first asked for.
  private let knownSize = Atomic<Int>(0)

  /// - Parameter dimensions: their counts multiply to the number of elements, and none is 0.
  public init(_ elements: [Datum], of elementType: TypeKind, dimensions: [Dimension]) {
    precondition(
      dimensions.isEmpty ? elements.isEmpty : dimensions.reduce(1) { $0 * Int($1.count) } == elements.count,
      "\(elements.count) elements do not fill the dimensions \(dimensions)")
    // A collation belongs to the column or expression.
    self.elementType = elementType.collated(by: nil)
    self.dimensions = dimensions
    self.elements = elements
  }

  /// An array of one dimension; of none, if there are no elements.
  public convenience init(_ elements: [Datum], of elementType: TypeKind, lowerBound: Int32 = 1) {
    self.init(
      elements, of: elementType,
      dimensions: elements.isEmpty ? [] : [Dimension(count: Int32(elements.count), lowerBound: lowerBound)])
  }

  /// - Parameter heapSizeEstimate: for a caller that has changed a few elements of another array, and so knows it.
  package convenience init(
    _ elements: [Datum], of elementType: TypeKind, dimensions: [Dimension], heapSizeEstimate: Int
  ) {
    self.init(elements, of: elementType, dimensions: dimensions)
    knownSize.store(heapSizeEstimate, ordering: .relaxed)
  }

  /// Elements that share their storage count one by one, as they do in the array's text and in a row.
  var heapSizeEstimate: Int {
    let known = knownSize.load(ordering: .relaxed)
    if known > 0 { return known }
    let size = elements.reduce(96) { $0 + MemoryLayout<Datum>.stride + $1.heapSizeEstimate }
    knownSize.store(size, ordering: .relaxed)
    return size
  }

  /// The most dimensions, and the most elements, that an array has in PostgreSQL.
  package static let dimensionCountMax = 6
  package static let elementCountMax = 134_217_727

  /// The place of an element in `elements`; nil where there is none of these subscripts.
  package func place(of subscripts: [Int32]) -> Int? {
    guard subscripts.count == dimensions.count, !dimensions.isEmpty else { return nil }
    var place = 0
    for (subscript_, dimension) in zip(subscripts, dimensions) {
      guard subscript_ >= dimension.lowerBound, subscript_ <= dimension.upperBound else { return nil }
      place = place * Int(dimension.count) + Int(subscript_) - Int(dimension.lowerBound)
    }
    return place
  }

  /// Whether an element equals the value. NULL equals none.
  package func contains(_ value: Datum) -> Bool {
    switch value {
    case .null: return false
    case .int4(let wanted): return elements.contains { if case .int4(wanted) = $0 { true } else { false } }
    case .int8(let wanted): return elements.contains { if case .int8(wanted) = $0 { true } else { false } }
    default:
      let type = SQLType(elementType)
      return elements.contains { !$0.isNull && Datum.compare($0, value, as: type) == 0 }
    }
  }

  /// Checks what text or bytes say of an array before elements are read.
  /// - Throws: 54000 for too many elements, or subscripts beyond an integer.
  package static func requireFeasible(_ dimensions: [Dimension]) throws(SQLError) {
    var count = 1
    for dimension in dimensions {
      count *= Int(dimension.count)
      guard count <= elementCountMax else {
        throw SQLError(.programLimitExceeded, "array size exceeds the maximum allowed (\(elementCountMax))")
      }
      guard Int(dimension.lowerBound) + Int(dimension.count) <= Int(Int32.max) else {
        throw SQLError(.programLimitExceeded, "array lower bound is too large: \(dimension.lowerBound)")
      }
    }
  }

  package static func tooManyDimensions(_ count: Int) -> SQLError {
    SQLError(
      .programLimitExceeded,
      "number of array dimensions (\(count)) exceeds the maximum allowed (\(dimensionCountMax))")
  }
}

// MARK: - Order

extension ArrayValue {
  /// PostgreSQL's order: element by element (NULL is greatest), then the fewer elements, dimensions, and lower subscripts.
  static func compare(_ a: ArrayValue, _ b: ArrayValue, as element: TypeKind? = nil) -> Int {
    let type = SQLType(element ?? a.elementType)
    for index in 0..<min(a.elements.count, b.elements.count) {
      let order = Datum.compare(a.elements[index], b.elements[index], as: type)
      if order != 0 { return order }
    }
    func order(_ x: Int, _ y: Int) -> Int { x < y ? -1 : x == y ? 0 : 1 }
    if a.elements.count != b.elements.count { return order(a.elements.count, b.elements.count) }
    if a.dimensions.count != b.dimensions.count { return order(a.dimensions.count, b.dimensions.count) }
    for (x, y) in zip(a.dimensions, b.dimensions) where x.count != y.count { return order(Int(x.count), Int(y.count)) }
    for (x, y) in zip(a.dimensions, b.dimensions) where x.lowerBound != y.lowerBound {
      return order(Int(x.lowerBound), Int(y.lowerBound))
    }
    return 0
  }
}
