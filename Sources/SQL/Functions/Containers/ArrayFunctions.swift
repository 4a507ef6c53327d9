import Expressions
import Values

// Functions and operators on arrays (PostgreSQL manual, 9.19).

extension SQLError {
  fileprivate static func incompatible(_ detail: String) -> SQLError {
    SQLError(.arraySubscriptError, "cannot concatenate incompatible arrays", detail: detail)
  }
}

extension SQLType {
  /// What the elements of a value of this type are: those of an array that is NULL, too.
  fileprivate var elementKind: TypeKind { kind.element ?? .text }
}

extension ArrayValue {
  /// Only arrays of at most one dimension can have something appended.
  fileprivate func requireFlat() throws(SQLError) {
    guard dimensions.count <= 1 else {
      throw SQLError("22000", "argument must be empty or one-dimensional array")
    }
  }

  fileprivate func requireSearchable(_ what: String) throws(SQLError) {
    guard dimensions.count <= 1 else {
      throw SQLError(.featureNotSupported, "\(what) multidimensional arrays is not supported")
    }
  }

  fileprivate func isEqual(_ a: Datum, _ b: Datum) -> Bool {
    a.isNull || b.isNull ? a.isNull && b.isNull : Datum.compare(a, b, as: SQLType(elementType)) == 0
  }

  /// Whether it has all of the other's elements, or any. No cancel stops this, so two long arrays must not take quadratic time.
  fileprivate func contains(all isAll: Bool, of other: ArrayValue) throws(SQLError) -> Bool {
    guard min(elements.count, other.elements.count) > 64 else {
      return isAll ? other.elements.allSatisfy(contains) : other.elements.contains(where: contains)
    }
    if isAll, other.elements.contains(where: \.isNull) { return false }
    // Both are copied, filtered and sorted.
    var claim = try MemoryClaim(3 * (elements.count + other.elements.count) * MemoryLayout<Datum>.stride)
    defer { claim.end() }
    let type = SQLType(elementType)
    func sorted(_ values: [Datum]) -> [Datum] {
      values.filter { !$0.isNull }.sorted { Datum.compare($0, $1, as: type) < 0 }
    }
    var rest = sorted(elements)[...]
    for wanted in sorted(other.elements) {
      rest = rest.drop { Datum.compare($0, wanted, as: type) < 0 }
      let isFound = rest.first.map { Datum.compare($0, wanted, as: type) == 0 } ?? false
      if isFound != isAll { return !isAll }
    }
    return isAll
  }

  /// With other elements in the place of its own; of one dimension, there may be fewer.
  fileprivate func replacing(_ elements: [Datum]) -> ArrayValue {
    dimensions.count == 1
      ? ArrayValue(elements, of: elementType, lowerBound: dimensions[0].lowerBound)
      : ArrayValue(elements, of: elementType, dimensions: dimensions)
  }
}

/// `a || b` of two arrays: side by side, or the one as an element of the other.
private func concatenate(_ a: ArrayValue, _ b: ArrayValue) throws(SQLError) -> ArrayValue {
  if a.elements.isEmpty { return b }
  if b.elements.isEmpty { return a }
  let (m, n) = (a.dimensions.count, b.dimensions.count)
  guard abs(m - n) <= 1 else {
    throw .incompatible("Arrays of \(m) and \(n) dimensions are not compatible for concatenation.")
  }
  var dimensions = m >= n ? a.dimensions : b.dimensions
  if m == n {
    guard a.dimensions.dropFirst() == b.dimensions.dropFirst() else {
      throw .incompatible("Arrays with differing element dimensions are not compatible for concatenation.")
    }
    dimensions[0].count += b.dimensions[0].count
  } else {
    guard Array(dimensions.dropFirst()) == (m < n ? a.dimensions : b.dimensions) else {
      throw .incompatible("Arrays with differing dimensions are not compatible for concatenation.")
    }
    dimensions[0].count += 1
  }
  try ArrayValue.requireFeasible(dimensions)
  return ArrayValue(a.elements + b.elements, of: a.elementType, dimensions: dimensions)
}

extension FunctionLibrary {
  mutating func defineArrayFunctions() {
    defineArraySyntax()
    defineArrayShapes()
    defineArrayAssembly()
    defineArraySearch()
    defineOrderedSets()
    defineTextArrays()
    defineSubscriptAssignments()
  }

  /// What SQL writes with brackets.
  private mutating func defineArraySyntax() {
    typed(.id(FunctionID.array.rawValue)) { (values, types, _) throws(SQLError) in
      guard let first = types.first else { throw Datum.mismatch("anyelement") }
      guard let element = first.kind.element else { return .array(ArrayValue(values, of: first.kind)) }
      return .array(try nest(values, of: element))
    }
    general(.id(FunctionID.element.rawValue)) { (arguments, _) throws(SQLError) in
      if case .bytes(let held) = try arguments.argument(0) {
        return arguments.count == 2 ? Point(held: held).coordinate(at: try arguments[1].integer()) : .null
      }
      let array = try arguments.argument(0).array()
      var subscripts: [Int32] = []
      for argument in arguments.dropFirst() { subscripts.append(Int32(clamping: try argument.integer())) }
      return array.place(of: subscripts).map { array.elements[$0] } ?? .null
    }
    general(.id(FunctionID.slice.rawValue)) { (arguments, _) throws(SQLError) in
      let array = try arguments.argument(0).array()
      let missing = try arguments.argument(1).integer()
      var bounds: [Int32?] = []
      for (index, argument) in arguments.dropFirst(2).enumerated() {
        let bound = Int32(clamping: try argument.integer())
        bounds.append(missing & (1 << Int64(min(index, 62))) != 0 ? nil : bound)
      }
      return .array(try slice(array, bounds))
    }
  }

  private mutating func defineArrayShapes() {
    @Sendable func dimension(_ array: Datum, _ number: Datum) throws(SQLError) -> ArrayValue.Dimension? {
      let (dimensions, number) = (try array.array().dimensions, try number.int4())
      return (1...max(1, dimensions.count)).contains(number) && !dimensions.isEmpty ? dimensions[number - 1] : nil
    }
    binary("array_length") { (a, b) throws(SQLError) in try dimension(a, b).map { .int4($0.count) } ?? .null }
    binary("array_lower") { (a, b) throws(SQLError) in try dimension(a, b).map { .int4($0.lowerBound) } ?? .null }
    binary("array_upper") { (a, b) throws(SQLError) in try dimension(a, b).map { .int4($0.upperBound) } ?? .null }
    unary("array_ndims") { (a) throws(SQLError) in
      let count = try a.array().dimensions.count
      return count == 0 ? .null : .int4(Int32(count))
    }
    unary("array_dims") { (a) throws(SQLError) in
      let dimensions = try a.array().dimensions
      return dimensions.isEmpty
        ? .null : .text(dimensions.map { "[\($0.lowerBound):\($0.upperBound)]" }.joined())
    }
    unary("array_cardinality") { (a) throws(SQLError) in .int4(Int32(try a.array().elements.count)) }
  }

  private mutating func defineArrayAssembly() {
    typed("array_append") { (values, types, _) throws(SQLError) in
      let (first, element) = (try values.argument(0), try values.argument(1))
      if first.isNull { return .array(ArrayValue([element], of: types[0].elementKind)) }
      let array = try first.array()
      try array.requireFlat()
      let grown = ArrayValue(
        array.elements + [element], of: array.elementType, lowerBound: array.dimensions.first?.lowerBound ?? 1)
      try ArrayValue.requireFeasible(grown.dimensions)
      return .array(grown)
    }
    typed("array_prepend") { (values, types, _) throws(SQLError) in
      let (element, second) = (try values.argument(0), try values.argument(1))
      if second.isNull { return .array(ArrayValue([element], of: types[1].elementKind)) }
      let array = try second.array()
      try array.requireFlat()
      let grown = ArrayValue(
        [element] + array.elements, of: array.elementType, lowerBound: array.dimensions.first?.lowerBound ?? 1)
      try ArrayValue.requireFeasible(grown.dimensions)
      return .array(grown)
    }
    general("array_cat") { (arguments, _) throws(SQLError) in
      let (a, b) = (try arguments.argument(0), try arguments.argument(1))
      if a.isNull || b.isNull { return a.isNull ? b : a }
      return .array(try concatenate(try a.array(), try b.array()))
    }
    typed("array_fill", "array_fill_with_lower_bounds") { (values, types, _) throws(SQLError) in
      try fill(try values.argument(0), of: types[0].kind, try values.argument(1), values.count > 2 ? values[2] : nil)
    }
    binary("trim_array") { (a, b) throws(SQLError) in
      let (array, count) = (try a.array(), try b.int4())
      let length = Int(array.dimensions.first?.count ?? 0)
      guard (0...length).contains(count) else {
        throw SQLError(.arraySubscriptError, "number of elements to trim must be between 0 and \(length)")
      }
      // Nothing lies below the least subscript.
      guard let first = array.dimensions.first, count < length else {
        return .array(ArrayValue([], of: array.elementType))
      }
      var bounds: [Int32?] = [nil, first.upperBound - Int32(count)]
      bounds += Array(repeating: nil, count: 2 * (array.dimensions.count - 1))
      return .array(try slice(array, bounds))
    }
  }

  private mutating func defineArraySearch() {
    general("array_position", "array_position_start") { (arguments, _) throws(SQLError) in
      guard !(try arguments.argument(0).isNull) else { return .null }
      let array = try arguments[0].array()
      try array.requireSearchable("searching for elements in")
      let element = try arguments.argument(1)
      let lowerBound = array.dimensions.first?.lowerBound ?? 1
      var start = 0
      if arguments.count > 2 {
        if arguments[2].isNull { throw SQLError("22004", "initial position must not be null") }
        start = max(0, try arguments[2].int4() - Int(lowerBound))
      }
      let place = array.elements.indices.dropFirst(start).first { array.isEqual(array.elements[$0], element) }
      return place.map { .int4(lowerBound + Int32($0)) } ?? .null
    }
    binary("width_bucket_array") { (a, b) throws(SQLError) in
      let bounds = try b.array()
      guard bounds.dimensions.count <= 1 else {
        throw SQLError(.arraySubscriptError, "thresholds must be one-dimensional array")
      }
      guard !bounds.elements.contains(where: \.isNull) else {
        throw SQLError("22004", "thresholds array must not contain NULLs")
      }
      // They are in order, as PostgreSQL asks for.
      let type = SQLType(bounds.elementType)
      let bucket = bounds.elements.firstIndex { Datum.compare(a, $0, as: type) < 0 } ?? bounds.elements.count
      return .int4(Int32(bucket))
    }
    general("array_positions") { (arguments, _) throws(SQLError) in
      guard !(try arguments.argument(0).isNull) else { return .null }
      let array = try arguments[0].array()
      try array.requireSearchable("searching for elements in")
      let element = try arguments.argument(1)
      let lowerBound = array.dimensions.first?.lowerBound ?? 1
      let places = array.elements.indices.filter { array.isEqual(array.elements[$0], element) }
      return .array(ArrayValue(places.map { .int4(lowerBound + Int32($0)) }, of: .int4))
    }
    general("array_remove") { (arguments, _) throws(SQLError) in
      guard !(try arguments.argument(0).isNull) else { return .null }
      let (array, element) = (try arguments[0].array(), try arguments.argument(1))
      try array.requireSearchable("removing elements from")
      return .array(array.replacing(array.elements.filter { !array.isEqual($0, element) }))
    }
    general("array_replace") { (arguments, _) throws(SQLError) in
      guard !(try arguments.argument(0).isNull) else { return .null }
      let (array, old, new) = (try arguments[0].array(), try arguments.argument(1), try arguments.argument(2))
      return .array(array.replacing(array.elements.map { array.isEqual($0, old) ? new : $0 }))
    }
    binary("arraycontains") { (a, b) throws(SQLError) in
      let (a, b) = (try a.array(), try b.array())
      return .bool(try a.contains(all: true, of: b))
    }
    binary("arraycontained") { (a, b) throws(SQLError) in
      let (a, b) = (try a.array(), try b.array())
      return .bool(try b.contains(all: true, of: a))
    }
    binary("arrayoverlap") { (a, b) throws(SQLError) in
      let (a, b) = (try a.array(), try b.array())
      return .bool(try a.contains(all: false, of: b))
    }
  }
}

/// The part of an array between bounds, lower and upper in turn; nil stands for the array's own. What it yields counts from 1.
private func slice(_ array: ArrayValue, _ bounds: [Int32?]) throws(SQLError) -> ArrayValue {
  let empty = ArrayValue([], of: array.elementType)
  guard !array.dimensions.isEmpty, bounds.count <= 2 * array.dimensions.count else { return empty }
  var ranges: [Range<Int>] = []
  for (index, dimension) in array.dimensions.enumerated() {
    let lower = max(
      2 * index < bounds.count ? bounds[2 * index] ?? dimension.lowerBound : dimension.lowerBound, dimension.lowerBound)
    let upper = min(
      2 * index + 1 < bounds.count ? bounds[2 * index + 1] ?? dimension.upperBound : dimension.upperBound,
      dimension.upperBound)
    guard lower <= upper else { return empty }
    ranges.append(Int(lower) - Int(dimension.lowerBound)..<Int(upper) - Int(dimension.lowerBound) + 1)
  }
  var claim = try MemoryClaim(ranges.reduce(2 * MemoryLayout<Datum>.stride) { $0 * $1.count })
  defer { claim.end() }
  var places = [0]
  for (range, dimension) in zip(ranges, array.dimensions) {
    places = places.flatMap { place in range.map { place * Int(dimension.count) + $0 } }
  }
  return ArrayValue(
    places.map { array.elements[$0] }, of: array.elementType,
    dimensions: ranges.map { ArrayValue.Dimension(count: Int32($0.count)) })
}

/// `array_fill`: the same value everywhere.
private func fill(
  _ value: Datum, of type: TypeKind, _ counts: Datum, _ lowerBounds: Datum?
) throws(SQLError) -> Datum {
  if counts.isNull || lowerBounds?.isNull == true {
    throw SQLError("22004", "dimension array or low bound array cannot be null")
  }
  func numbers(_ datum: Datum) throws(SQLError) -> [Int32] {
    var numbers: [Int32] = []
    for element in try datum.flatElements() {
      if element.isNull { throw SQLError("22004", "dimension values cannot be null") }
      numbers.append(Int32(clamping: try element.integer()))
    }
    return numbers
  }
  let counts = try numbers(counts)
  let bounds = try lowerBounds.map { (bounds) throws(SQLError) in try numbers(bounds) }
  if let bounds, bounds.count != counts.count {
    throw SQLError(
      .arraySubscriptError, "wrong number of array subscripts",
      detail: "Low bound array has different size than dimensions array.")
  }
  guard counts.count <= ArrayValue.dimensionCountMax else { throw ArrayValue.tooManyDimensions(counts.count) }
  if let negative = counts.first(where: { $0 < 0 }) {
    throw SQLError(
      .programLimitExceeded, "array size exceeds the maximum allowed (\(ArrayValue.elementCountMax))",
      detail: "A dimension is \(negative).")
  }
  if counts.isEmpty || counts.contains(0) { return .array(ArrayValue([], of: type)) }
  let dimensions = counts.indices.map { ArrayValue.Dimension(count: counts[$0], lowerBound: bounds?[$0] ?? 1) }
  try ArrayValue.requireFeasible(dimensions)
  let count = counts.reduce(1) { $0 * Int($1) }
  guard count <= resultBytesMax / MemoryLayout<Datum>.stride else { throw .resultTooLarge }
  var claim = try MemoryClaim(count * MemoryLayout<Datum>.stride)
  defer { claim.end() }
  return .array(ArrayValue(Array(repeating: value, count: count), of: type, dimensions: dimensions))
}
