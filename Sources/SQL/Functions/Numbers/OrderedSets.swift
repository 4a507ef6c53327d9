import Expressions
import Values

/// What ordered-set aggregates make of their sorted values, none of which is NULL.
extension FunctionLibrary {
  mutating func defineOrderedSets() {
    binary(.id(FunctionID.continuousPercentile.rawValue)) { (values, fraction) throws(SQLError) -> Datum in
      let values = try values.array().elements
      if values.isEmpty { return .null }
      let place = try percentile(fraction) * Double(values.count - 1)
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
    binary(.id(FunctionID.discretePercentile.rawValue)) { (values, fraction) throws(SQLError) -> Datum in
      let values = try values.array().elements
      if values.isEmpty { return .null }
      return values[max(1, Int((try percentile(fraction) * Double(values.count)).rounded(.up))) - 1]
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

private func percentile(_ fraction: Datum) throws(SQLError) -> Double {
  let value = try fraction.double()
  guard (0...1).contains(value) else {
    throw SQLError("22003", "percentile value \(value) is not between 0 and 1")
  }
  return value
}
