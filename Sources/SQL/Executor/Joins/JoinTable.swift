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
    fileprivate var rows: [Int32]
    fileprivate var keys: [Int32]
    fileprivate var place = 0
    /// Partners that were yielded: of the row at `place`, or in rounds of each row.
    fileprivate var taken = 0

    var isOver: Bool { place == rows.count }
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

  /// For a join in which one partner decides: a few more partners of each undecided row, twice as many in each round.
  func round(of probe: inout Probe) -> (others: [Int32], own: [Int32]) {
    if hasUniqueKeys { return pairs(&probe) }
    let count = max(1, min(probe.taken, Batch.usualCount / probe.rows.count))
    var others: [Int32] = []
    var own: [Int32] = []
    for (row, key) in zip(probe.rows, probe.keys) {
      let first = Int(starts[Int(key)]) + probe.taken
      for place in first..<min(first + count, Int(starts[Int(key) + 1])) {
        others.append(row)
        own.append(byKey[place])
      }
    }
    probe.taken += count
    return (others, own)
  }

  /// Drops the rows that have found a partner in a round, or have no more to try.
  /// - Parameter matched: ascending.
  func endRound(of probe: inout Probe, matched: [Int32]) {
    if probe.isOver { return }
    var next = 0
    var count = 0
    for place in probe.rows.indices {
      let row = probe.rows[place]
      let key = probe.keys[place]
      while next < matched.count, matched[next] < row { next += 1 }
      if next < matched.count && matched[next] == row || starts[Int(key) + 1] - starts[Int(key)] <= probe.taken {
        continue
      }
      probe.rows[count] = row
      probe.keys[count] = key
      count += 1
    }
    probe.rows.removeSubrange(count...)
    probe.keys.removeSubrange(count...)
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
