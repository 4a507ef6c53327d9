import Expressions
import Schema
import Values

extension ColumnGroup {
  /// One for each set of two or more of these columns.
  /// - Parameters:
  ///   - columns: their places in the sampled rows, and their ids.
  ///   - rowCount: of the table.
  static func all(among columns: [(place: Int, id: UInt16)], in sample: [Row], rowCount: Double)
    async throws(SQLError) -> [ColumnGroup]
  {
    let single = columns.map { column in Numbering(sample.map { GroupKey([$0[column.place]]) }) }
    var found: [ColumnGroup] = []
    var open = single.indices.map { (places: [$0], numbering: single[$0]) }
    while let (places, numbering) = open.popLast() {
      for next in single.indices where next > places[places.count - 1] {
        try await Pace.yieldIfDue()
        let combined = Numbering(zip(numbering.numbers, single[next].numbers).map { $0 * sample.count + $1 })
        let count = ColumnStatistics.distinctCount(
          seen: combined.counts.count, once: combined.counts.count { $0 == 1 }, among: sample.count, of: rowCount)
        found.append(ColumnGroup((places + [next]).map { columns[$0].id }, distinctCount: count))
        open.append((places + [next], combined))
      }
    }
    return found
  }
}

/// Values as numbers from 0 that are equal where the values are.
private struct Numbering {
  var numbers: [Int] = []
  /// How often each number comes.
  var counts: [Int] = []

  init<Value: Hashable>(_ values: [Value]) {
    var known: [Value: Int] = [:]
    for value in values {
      let number = known[value] ?? counts.count
      if number == counts.count {
        known[value] = number
        counts.append(0)
      }
      counts[number] += 1
      numbers.append(number)
    }
  }
}
