import Expressions
import Schema
import Values

extension ColumnDependency {
  private static let columnsMax = 24
  private static let rowsMax = 3_000
  /// Fewer pairs, or a weaker dependency, may be chance.
  private static let pairsMin = 30.0
  private static let degreeMin = 0.1

  /// Compares how often two rows agree in a column with how often they do where they agree in another one.
  /// - Parameter columns: their places in the sampled rows, and their ids.
  static func all(among columns: [(place: Int, id: UInt16)], in sample: [Row]) -> [ColumnDependency] {
    guard columns.count > 1 else { return [] }
    // Neighbours in key order have much in common, so the pairs come from a mixed order.
    var rows = sample
    var state: UInt64 = 1
    for place in rows.indices.prefix(rowsMax) {
      state = state &* 6_364_136_223_846_793_005 &+ 1
      rows.swapAt(place, place + Int(state >> 33) % (rows.count - place))
    }
    let all = columns.prefix(columnsMax).map { column in
      (id: column.id, values: NumberedValues(rows.prefix(rowsMax).map { $0[column.place] }))
    }
    var found: [ColumnDependency] = []
    for determining in all {
      let pairs = determining.values.equalPairs
      for dependent in all where dependent.id != determining.id {
        let numbers = dependent.values.numbers
        let expected = Double(pairs.count) * (1 - dependent.values.agreement)
        guard expected >= pairsMin else { continue }
        let degree = 1 - Double(pairs.count { numbers[$0.0] != numbers[$0.1] }) / expected
        // Four standard deviations of that count.
        let chance = 4 * (dependent.values.agreement / expected).squareRoot()
        if degree >= max(degreeMin, chance) {
          found.append(ColumnDependency(of: dependent.id, on: determining.id, degree: degree))
        }
      }
    }
    return found
  }
}

/// The sampled values of a column, as numbers that are equal where the values are.
private struct NumberedValues {
  var numbers: [Int] = []
  /// The places of some equal values that are not NULL.
  var equalPairs: [(Int, Int)] = []
  /// The chance that any two are equal.
  var agreement = 0.0

  private static let pairsMax = 500

  init(_ values: [Datum]) {
    var known: [GroupKey: (latest: Int, count: Int)] = [:]
    for (place, value) in values.enumerated() {
      let key = GroupKey([value])
      let earlier = known[key]
      known[key] = (place, 1 + (earlier?.count ?? 0))
      numbers.append(earlier.map { numbers[$0.latest] } ?? place)
      agreement += Double(earlier?.count ?? 0)
      if let earlier, !value.isNull, equalPairs.count < Self.pairsMax { equalPairs.append((earlier.latest, place)) }
    }
    agreement /= Double(max(1, values.count * (values.count - 1) / 2))
  }
}
