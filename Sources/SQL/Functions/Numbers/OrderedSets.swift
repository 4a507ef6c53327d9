import Expressions
import Values

/// What ordered-set aggregates make of their sorted values, none of which is NULL.
extension FunctionLibrary {
  mutating func defineOrderedSets() {
    binary(.id(FunctionID.continuousPercentile.rawValue)) { (values, fractions) throws(SQLError) -> Datum in
      try percentiles(fractions, of: values) { values, fraction throws(SQLError) in
        let place = fraction * Double(values.count - 1)
        let (below, above) = (values[Int(place.rounded(.down))], values[Int(place.rounded(.up))])
        let share = place - place.rounded(.down)
        if case .interval(let low) = below, case .interval(let high) = above {
          return .interval(try low.adding(try high.subtracting(low).multiplied(by: share)))
        }
        // The aggregate leaves NULLs out; a caller of the function may not.
        if below.isNull || above.isNull { return .null }
        let low = try below.double()
        return .float8(share == 0 ? low : low + share * (try above.double() - low))
      }
    }
    binary(.id(FunctionID.discretePercentile.rawValue)) { (values, fractions) throws(SQLError) -> Datum in
      try percentiles(fractions, of: values) { values, fraction in
        values[max(1, Int((fraction * Double(values.count)).rounded(.up))) - 1]
      }
    }
    typed(.id(FunctionID.mostFrequent.rawValue)) { (arguments, types, _) throws(SQLError) -> Datum in
      let values = try arguments.argument(0).array().elements
      let type = SQLType(types[0].kind.element ?? .text)
      // The first of those that are there most often.
      var (best, bestCount, start) = (Datum.null, 0, 0)
      for index in values.indices {
        if Datum.compare(values[index], values[start], as: type) != 0 { start = index }
        if index - start + 1 > bestCount { (best, bestCount) = (values[start], index - start + 1) }
      }
      return best
    }
  }
}

/// The value at one fraction, or an array of the values at each of an array's fractions.
private func percentiles(
  _ fractions: Datum, of sorted: Datum, _ value: ([Datum], Double) throws(SQLError) -> Datum
) throws(SQLError) -> Datum {
  let sorted = try sorted.array()
  if sorted.elements.isEmpty { return .null }
  guard case .array(let all) = fractions else { return try value(sorted.elements, try percentile(fractions)) }
  let values = try all.elements.map { fraction throws(SQLError) -> Datum in
    fraction.isNull ? .null : try value(sorted.elements, try percentile(fraction))
  }
  return .array(ArrayValue(values, of: sorted.elementType, dimensions: all.dimensions))
}

private func percentile(_ fraction: Datum) throws(SQLError) -> Double {
  let value = try fraction.double()
  guard (0...1).contains(value) else {
    throw SQLError("22003", "percentile value \(value) is not between 0 and 1")
  }
  return value
}
