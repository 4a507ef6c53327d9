import Values

// What the aggregates of arrays and ranges share with the functions of these types.

/// `ARRAY[a, b]` of arrays: one dimension more.
package func nest(_ values: [Datum], of element: TypeKind) throws(SQLError) -> ArrayValue {
  let mismatch = SQLError(
    .arraySubscriptError, "multidimensional arrays must have array expressions with matching dimensions")
  var elements: [Datum] = []
  var claim = MemoryClaim()
  defer { claim.end() }
  var inner: [ArrayValue.Dimension]?
  var emptyCount = 0
  for value in values {
    guard !value.isNull, case let array = try value.array(), !array.elements.isEmpty else {
      emptyCount += 1
      continue
    }
    guard inner == nil || inner == array.dimensions else { throw mismatch }
    inner = array.dimensions
    try claim.cover(growing: (elements.count + array.elements.count) * MemoryLayout<Datum>.stride)
    elements += array.elements
  }
  guard let inner else { return ArrayValue([], of: element) }
  guard emptyCount == 0 else { throw mismatch }
  guard inner.count < ArrayValue.dimensionCountMax else { throw ArrayValue.tooManyDimensions(inner.count + 1) }
  let dimensions = [ArrayValue.Dimension(count: Int32(values.count))] + inner
  try ArrayValue.requireFeasible(dimensions)
  return ArrayValue(elements, of: element, dimensions: dimensions)
}

extension Multirange {
  /// `range_agg` or `range_intersect_agg` of at least one range or multirange.
  static func aggregate(_ values: [Datum], isUnion: Bool, as type: TypeKind) throws(SQLError) -> Datum {
    if type.rangeSubtype != nil {
      var common = try values[0].range()
      for value in values.dropFirst() { common = try common.intersection(try value.range()) }
      return .range(common)
    }
    let all = try values.map { value throws(SQLError) in try Multirange(value) }
    if isUnion { return try Multirange(all.flatMap(\.ranges)).datum }
    var common = all[0]
    for part in all.dropFirst() { common = try common.intersection(part) }
    return common.datum
  }
}
