import Expressions
import Values

// What `SET a[5] = …`, `SET a[1:2] = …` and `SET j['x'] = …` make of the value that is there.

extension FunctionLibrary {
  mutating func defineSubscriptAssignments() {
    typed(.id(FunctionID.withElement.rawValue)) { (values, types, _) throws(SQLError) in
      if types[0].kind == .point {
        guard values.count == 3 else { throw SQLError("2202E", "wrong number of array subscripts") }
        return try Point.assigning(values[1], at: values[2], in: values[0])
      }
      let array = try values.argument(0).arrayToChange(types[0])
      return .array(try array.with(try values.argument(1), at: try subscripts(values.dropFirst(2))))
    }
    typed(.id(FunctionID.withSlice.rawValue)) { (values, types, _) throws(SQLError) in
      let source = try values.argument(1)
      let missing = try values.argument(2).integer()
      let bounds = try subscripts(values.dropFirst(3)).enumerated().map { index, bound in
        missing & (1 << Int64(min(index, 62))) != 0 ? nil : bound
      }
      let array = try values[0].arrayToChange(types[0])
      // PostgreSQL takes NULL for no change.
      return .array(source.isNull ? array : try array.with(try source.array(), at: bounds))
    }
    typed(.id(FunctionID.withMember.rawValue)) { (values, types, _) throws(SQLError) in
      let (target, new) = (try values.argument(0), try values.argument(1))
      var path: [String] = []
      for step in values.dropFirst(2) {
        guard !step.isNull else { throw SQLError("22004", "jsonb subscript in assignment must not be null") }
        if case .text(let name) = step { path.append(name) } else { path.append(String(try step.integer())) }
      }
      // Each step is a level of the result.
      guard path.count <= JSONValue.depthMax else { throw .jsonTooDeep(JSONValue.depthMax) }
      let empty = types.count > 2 && types[2].kind == .int4 ? "[]" : "{}"
      let old = target.isNull ? try JSONB(parsing: empty) : try target.document()
      let part = new.isNull ? JSONB.null : try new.document()
      return try .document { builder throws(SQLError) in try builder.add(old.root, with: part.root, at: path[...]) }
    }
  }
}

private func subscripts(_ values: ArraySlice<Datum>) throws(SQLError) -> [Int32] {
  var subscripts: [Int32] = []
  for value in values {
    guard !value.isNull else { throw SQLError("22004", "array subscript in assignment must not be null") }
    subscripts.append(Int32(clamping: try value.integer()))
  }
  return subscripts
}

extension Datum {
  /// NULL becomes an array without elements.
  fileprivate func arrayToChange(_ type: SQLType) throws(SQLError) -> ArrayValue {
    isNull ? ArrayValue([], of: type.kind.element ?? .text) : try array()
  }
}

extension SQLError {
  fileprivate static let wrongSubscriptCount = SQLError(.arraySubscriptError, "wrong number of array subscripts")
  fileprivate static let subscriptOutOfRange = SQLError(.arraySubscriptError, "array subscript out of range")
  fileprivate static let sourceTooSmall = SQLError(.arraySubscriptError, "source array too small")
}

extension ArrayValue {
  fileprivate func with(_ value: Datum, at subscripts: [Int32]) throws(SQLError) -> ArrayValue {
    guard (1...ArrayValue.dimensionCountMax).contains(subscripts.count) else { throw .wrongSubscriptCount }
    if dimensions.isEmpty {
      let dimensions = subscripts.map { Dimension(count: 1, lowerBound: $0) }
      try ArrayValue.requireFeasible(dimensions)
      return ArrayValue([value], of: elementType, dimensions: dimensions)
    }
    guard subscripts.count == dimensions.count else { throw .wrongSubscriptCount }
    if dimensions.count == 1 { return try with([value], from: subscripts[0]) }
    guard let place = place(of: subscripts) else { throw .subscriptOutOfRange }
    var elements = elements
    elements[place] = value
    return ArrayValue(elements, of: elementType, dimensions: dimensions)
  }

  /// Of one dimension: grows to hold the new elements, with NULL between them and its own.
  private func with(_ new: [Datum], from first: Int32) throws(SQLError) -> ArrayValue {
    let own = dimensions[0]
    let lowerBound = min(own.lowerBound, first)
    let count = max(Int(own.upperBound), Int(first) + new.count - 1) - Int(lowerBound) + 1
    try ArrayValue.requireFeasible([Dimension(count: Int32(clamping: count), lowerBound: lowerBound)])
    guard count <= resultBytesMax / MemoryLayout<Datum>.stride else { throw .resultTooLarge }
    var elements = [Datum](repeating: .null, count: count)
    let start = Int(own.lowerBound) - Int(lowerBound)
    elements.replaceSubrange(start..<start + self.elements.count, with: self.elements)
    let place = Int(first) - Int(lowerBound)
    elements.replaceSubrange(place..<place + new.count, with: new)
    return ArrayValue(elements, of: elementType, lowerBound: lowerBound)
  }

  /// - Parameter bounds: lower and upper in turn; nil stands for the array's own.
  fileprivate func with(_ source: ArrayValue, at bounds: [Int32?]) throws(SQLError) -> ArrayValue {
    guard bounds.count.isMultiple(of: 2), (1...ArrayValue.dimensionCountMax).contains(bounds.count / 2) else {
      throw .wrongSubscriptCount
    }
    if dimensions.isEmpty { return try ArrayValue(filling: bounds, from: source, of: elementType) }
    guard bounds.count <= 2 * dimensions.count else { throw .wrongSubscriptCount }
    var ranges: [ClosedRange<Int32>] = []
    for (index, dimension) in dimensions.enumerated() {
      let isGiven = 2 * index < bounds.count
      let lower = isGiven ? bounds[2 * index] ?? dimension.lowerBound : dimension.lowerBound
      let upper = isGiven ? bounds[2 * index + 1] ?? dimension.upperBound : dimension.upperBound
      guard lower <= upper else {
        throw SQLError(.arraySubscriptError, "upper bound cannot be less than lower bound")
      }
      guard dimensions.count == 1 || lower >= dimension.lowerBound && upper <= dimension.upperBound else {
        throw .subscriptOutOfRange
      }
      ranges.append(lower...upper)
    }
    // The shape of the source does not matter: its elements come one after the other.
    let count = ranges.reduce(1) { $0 * (Int($1.upperBound) - Int($1.lowerBound) + 1) }
    guard source.elements.count >= count else { throw .sourceTooSmall }
    let new = Array(source.elements.prefix(count))
    if dimensions.count == 1 { return try with(new, from: ranges[0].lowerBound) }
    var places = [0]
    for (range, dimension) in zip(ranges, dimensions) {
      places = places.flatMap { place in
        range.map { place * Int(dimension.count) + Int($0) - Int(dimension.lowerBound) }
      }
    }
    var elements = elements
    for (place, value) in zip(places, new) { elements[place] = value }
    return ArrayValue(elements, of: elementType, dimensions: dimensions)
  }

  /// What a slice of an array without elements becomes.
  private convenience init(
    filling bounds: [Int32?], from source: ArrayValue, of elementType: TypeKind
  ) throws(SQLError) {
    var dimensions: [Dimension] = []
    for index in stride(from: 0, to: bounds.count, by: 2) {
      guard let lower = bounds[index], let upper = bounds[index + 1] else {
        throw SQLError(
          .arraySubscriptError, "array slice subscript must provide both boundaries",
          detail: "When assigning to a slice of an empty array value, slice boundaries must be fully specified.")
      }
      dimensions.append(Dimension(count: Int32(clamping: Int(upper) - Int(lower) + 1), lowerBound: lower))
    }
    if dimensions.contains(where: { $0.count <= 0 }) {
      self.init([], of: elementType)
      return
    }
    try ArrayValue.requireFeasible(dimensions)
    let count = dimensions.reduce(1) { $0 * Int($1.count) }
    guard source.elements.count >= count else { throw .sourceTooSmall }
    self.init(Array(source.elements.prefix(count)), of: elementType, dimensions: dimensions)
  }
}

extension JSONB.Builder {
  /// Adds a value with another one at the end of a path, whose missing parts are made: objects for names, arrays for numbers.
  /// - Parameter value: nil for a missing part.
  /// - Parameter path: the steps that are left; its first index says how deep this value lies.
  fileprivate mutating func add(_ value: JSONB.Part?, with new: JSONB.Part, at path: ArraySlice<String>)
    throws(SQLError)
  {
    guard let step = path.first else { return add(new) }
    let rest = path.dropFirst()
    switch value?.kind ?? (Int32(pathStep: step) == nil ? .object : .array) {
    case .object:
      beginObject()
      if let value { add(entriesOf: value) { !$0.equals(step) } }
      add(string: step)
      try add(value?[step], with: new, at: rest)
    case .array:
      let place = try value?.place(ofStep: step, at: path.startIndex) ?? max(0, Int(Int32(pathStep: step) ?? 0))
      let count = value?.count ?? 0
      guard place >= 0 else {
        throw SQLError(
          .invalidParameterValue, "path element at position \(path.startIndex + 1) is out of range: \(place - count)")
      }
      guard place - count <= resultBytesMax / MemoryLayout<Datum>.stride else { throw .resultTooLarge }
      beginArray()
      var elements = value?.values
      for index in 0..<max(count, place + 1) {
        let element = elements?.next()
        if index == place { try add(element, with: new, at: rest) } else { add(element ?? JSONB.null.root) }
      }
    case .null, .string, .number, .boolean:
      throw SQLError(
        .invalidParameterValue, "cannot replace existing key",
        detail: "The path assumes key is a composite object, but it is a scalar value.")
    }
    end()
  }
}
