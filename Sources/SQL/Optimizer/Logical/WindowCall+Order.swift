import Expressions
import Plan
import Values

extension WindowCall {
  /// How far behind a row a window function looks.
  enum Reach: Equatable {
    case rows(Int)
    case peers
    case partition

    var rowsAhead: Int { if case .rows(let count) = self { count } else { 0 } }

    init?(_ call: WindowCall) {
      func count(_ value: Expression?) -> Int? {
        guard let value else { return 1 }
        guard case .constant(let datum, _) = value.withLiteralsFolded, let count = datum.integer,
          (0...10_000).contains(count)
        else { return nil }
        return Int(count)
      }
      switch call.function {
      case .rowNumber, .rank, .denseRank: self = .rows(0)
      case .percentRank, .cumulativeDistribution, .tile: self = .partition
      case .lag, .lead:
        guard let offset = count(call.arguments.dropFirst().first) else { return nil }
        self = .rows(call.function == .lead ? offset : 0)
      case .firstValue, .lastValue, .nthValue, .aggregate:
        switch call.end {
        case .currentRow, .offset(_, isPreceding: true): self = call.countsRows ? .rows(0) : .peers
        case .offset(let value, _) where call.countsRows: self = count(value).map(Reach.rows) ?? .partition
        case .offset, .distance, .unbounded: self = .partition
        }
      }
    }
  }

  /// Nil where that differs from row to row.
  var reach: Reach? { Reach(self) }

  /// The order in which it needs its rows. Partitions may come in any order, so they take the wanted one.
  func inputOrder(toward wanted: [OrderKey]) -> [OrderKey] {
    let partitions = partition.enumerated().map { place, value in
      place < wanted.count && wanted[place].value.isSame(as: value) ? wanted[place] : OrderKey(value)
    }
    return partitions + order.map { OrderKey($0.value, descending: $0.isDescending, nullsFirst: $0.nullsFirst) }
  }

  func isServed(byOrderOf other: WindowCall) -> Bool {
    other.inputOrder(toward: []).starts(with: inputOrder(toward: [])) { $0.isSame(as: $1) }
  }

  func hasWindow(of other: WindowCall) -> Bool {
    partition.elementsEqual(other.partition) { $0.isSame(as: $1) }
      && order.elementsEqual(other.order) {
        $0.value.isSame(as: $1.value) && $0.isDescending == $1.isDescending && $0.nullsFirst == $1.nullsFirst
      }
  }
}
