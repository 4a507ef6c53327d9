import Batches
import Expressions
import Plan
import Values

/// One side of a hash join, whole, with its rows by their keys.
struct JoinTable: Sendable {
  let rows: Batch
  /// Those of which a key is NULL.
  private(set) var rowsWithNull: [Int32] = []
  private var index: KeyIndex
  /// The rows of key `k` are `byKey[starts[k]..<starts[k + 1]]`, in their order. Both are empty where row `k` alone has key `k`.
  private var starts: [Int32] = []
  private var byKey: [Int32] = []

  init(_ rows: Batch, keys: [Expression], _ context: EvaluationContext) throws(SQLError) {
    self.rows = rows
    index = KeyIndex(types: keys.map(\.type.kind), nulls: .matchesNothing)
    var columns: [Column] = []
    for key in keys { columns.append(try BatchExpression(key).evaluate(rows, context)) }
    let numbers = index.insert(columns, rowCount: rows.count)
    if index.count == rows.count { return }
    rowsWithNull = numbers.places { $0 < 0 }
    var starts = [Int32](repeating: 0, count: index.count + 1)
    for number in numbers where number >= 0 { starts[Int(number)] += 1 }
    for key in starts.indices.dropFirst() { starts[key] += starts[key - 1] }
    var byKey = [Int32](repeating: 0, count: Int(starts[index.count]))
    for row in numbers.indices.reversed() where numbers[row] >= 0 {
      starts[Int(numbers[row])] -= 1
      byKey[Int(starts[Int(numbers[row])])] = Int32(row)
    }
    (self.starts, self.byKey) = (starts, byKey)
  }

  var hasUniqueKeys: Bool { starts.isEmpty }

  /// How far the pairing of a batch of the other side has come.
  struct Probe: Sendable {
    /// The rows whose key is here, and the numbers of these keys.
    fileprivate let rows: [Int32]
    fileprivate let keys: [Int32]
    fileprivate var place = 0
    /// Partners of the row at `place` that were yielded.
    fileprivate var taken = 0

    var isOver: Bool { place == rows.count }

    /// Goes on with the next row, if that one is in the middle of its partners.
    mutating func skipPartners(of row: Int32) {
      guard taken > 0, rows[place] == row else { return }
      place += 1
      taken = 0
    }
  }

  func probe(_ keys: [Column], rowCount: Int) -> Probe {
    let numbers = index.numbers(of: keys, rowCount: rowCount)
    let rows = numbers.places { $0 >= 0 }
    return Probe(rows: rows, keys: rows.count == rowCount ? numbers : numbers.taking(rows))
  }

  /// Each row of the other side that has partners, with the first of them.
  func firstPairs(_ probe: inout Probe) -> (others: [Int32], own: [Int32]) {
    probe.place = probe.rows.count
    return (probe.rows, hasUniqueKeys ? probe.keys : probe.keys.map { byKey[Int(starts[Int($0)])] })
  }

  /// The next pairs of rows with equal keys: those of the other side, and its own.
  func pairs(_ probe: inout Probe) -> (others: [Int32], own: [Int32]) {
    if hasUniqueKeys {
      probe.place = probe.rows.count
      return (probe.rows, probe.keys)
    }
    var (others, own): ([Int32], [Int32]) = ([], [])
    while !probe.isOver, own.count < Batch.usualCount {
      let key = Int(probe.keys[probe.place])
      let first = Int(starts[key]) + probe.taken
      let end = min(Int(starts[key + 1]), first + Batch.usualCount - own.count)
      for place in first..<end {
        others.append(probe.rows[probe.place])
        own.append(byKey[place])
      }
      (probe.place, probe.taken) =
        end == starts[key + 1] ? (probe.place + 1, 0) : (probe.place, probe.taken + end - first)
    }
    return (others, own)
  }
}
