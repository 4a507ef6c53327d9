import Expressions
import Syntax
import Values

/// A call of a window function. `Placeholder.window` names its value.
package struct WindowCall: Sendable {
  package enum Function: String, Sendable {
    case rowNumber = "row_number"
    case rank
    case denseRank = "dense_rank"
    case percentRank = "percent_rank"
    case cumulativeDistribution = "cume_dist"
    case tile = "ntile"
    case lag
    case lead
    case firstValue = "first_value"
    case lastValue = "last_value"
    case nthValue = "nth_value"
    /// An aggregate over the frame.
    case aggregate
  }

  package struct Order: Sendable {
    package var value: Expression
    package var isDescending: Bool
    package var nullsFirst: Bool

    package init(value: Expression, isDescending: Bool, nullsFirst: Bool) {
      self.value = value
      self.isDescending = isDescending
      self.nullsFirst = nullsFirst
    }
  }

  package enum Bound: Sendable {
    case unbounded
    case currentRow
    /// Rows from the current one; negative before it.
    case offset(Expression, isPreceding: Bool)
    /// Where the order's value has gone by an offset from that of the current row: to `reached`, in the type of `measure`.
    case distance(offset: Expression, reached: Expression)

    fileprivate var fingerprint: [UInt8] {
      switch self {
      case .unbounded: [0]
      case .currentRow: [1]
      case .offset(let value, let isPreceding): [isPreceding ? 2 : 3] + [value].fingerprint
      case .distance(_, let reached): [4] + [reached].fingerprint
      }
    }

    package func mapped(_ map: (Expression) -> Expression) -> Bound {
      switch self {
      case .unbounded, .currentRow: self
      case .offset(let value, let isPreceding): .offset(map(value), isPreceding: isPreceding)
      case .distance(let offset, let reached): .distance(offset: map(offset), reached: map(reached))
      }
    }
  }

  package var function: Function
  package var arguments: [Expression]
  package var aggregate: AggregateCall?
  package var partition: [Expression]
  package var order: [Order]
  /// Whether the frame's bounds count rows; otherwise the current row stands for all that are equal to it in the order.
  package var countsRows: Bool
  /// Whether offsets count groups of such rows.
  package var countsGroups = false
  package var exclusion: WindowFrameSyntax.Exclusion?
  /// The order's only value, where a bound is a distance from it.
  package var measure: Expression?
  package var start: Bound
  package var end: Bound
  package var type: SQLType

  package init(
    function: Function, arguments: [Expression], aggregate: AggregateCall? = nil, partition: [Expression],
    order: [Order], countsRows: Bool, measure: Expression? = nil, start: Bound, end: Bound, type: SQLType
  ) {
    self.function = function
    self.arguments = arguments
    self.aggregate = aggregate
    self.partition = partition
    self.order = order
    self.countsRows = countsRows
    self.measure = measure
    self.start = start
    self.end = end
    self.type = type
  }

  /// What `EXCLUDE` takes out of a frame: the current row, and the other rows that are equal to it in the order.
  package var excludesRow: Bool { exclusion == .currentRow || exclusion == .group }
  package var excludesPeers: Bool { exclusion == .ties || exclusion == .group }

  /// All that it computes over its input's row.
  package var expressions: [Expression] {
    arguments + partition + order.map(\.value) + (aggregate.map { $0.arguments + ($0.filter.map { [$0] } ?? []) } ?? [])
  }

  /// The offsets of its frame's ends. They read no row.
  package var frameSizes: [Expression] {
    [start, end].compactMap { bound in
      switch bound {
      case .unbounded, .currentRow: nil
      case .offset(let size, _), .distance(let size, _): size
      }
    }
  }

  /// What it computes for the ends of its frame.
  package var frameExpressions: [Expression] {
    [start, end].flatMap { bound -> [Expression] in
      switch bound {
      case .unbounded, .currentRow: []
      case .offset(let value, _): [value]
      case .distance(let offset, let reached): [offset, reached]
      }
    } + [measure].compactMap { $0 }
  }

  /// Whether one call can stand for both.
  package func isSame(as other: WindowCall) -> Bool {
    function == other.function && countsRows == other.countsRows
      && countsGroups == other.countsGroups && exclusion == other.exclusion
      && aggregate?.fingerprint == other.aggregate?.fingerprint
      && fingerprints == other.fingerprints && !expressions.contains(where: \.isVolatile)
  }

  private var fingerprints: [[UInt8]] {
    let directions: [UInt8] = order.map { ($0.isDescending ? 2 : 0) + ($0.nullsFirst ? 1 : 0) }
    return [arguments, partition, order.map(\.value)].map(\.fingerprint) + [
      directions, start.fingerprint, end.fingerprint,
    ]
  }

  package func mapped(_ map: (Expression) -> Expression) -> WindowCall {
    var call = self
    call.arguments = arguments.map(map)
    call.partition = partition.map(map)
    for index in order.indices { call.order[index].value = map(order[index].value) }
    call.aggregate = aggregate?.mapped(map)
    call.measure = measure.map(map)
    (call.start, call.end) = (start.mapped(map), end.mapped(map))
    return call
  }
}
