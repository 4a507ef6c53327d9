import Expressions
import Plan
import Schema
import Values

/// Runs an inner plan for each outer row, at the node that has the rows: a join by look-ups, or a correlated subquery.
final class NestedLoopOperator: Operator {
  final class Loop: Sendable {
    enum Kind {
      /// - Parameter padding: the inner columns of an outer row without partners; nil drops that row.
      case join(padding: Row?)
      case subplan(CompiledValue, guard: CompiledExpression?)
    }

    fileprivate let inner: Opener
    fileprivate let parameters: [(number: Int, value: CompiledExpression)]
    fileprivate let kind: Kind

    init(_ inner: @escaping Opener, _ parameters: [OuterValue], _ kind: Kind) {
      (self.inner, self.kind) = (inner, kind)
      self.parameters = parameters.map { ($0.parameter, CompiledExpression($0.value)) }
    }
  }

  private let outer: any Operator
  private let loop: Loop
  private let run: Run
  private let context: EvaluationContext
  private let batchRows: Int
  private var waiting: ArraySlice<Row> = []
  /// The parameters of the latest inner run, and its rows: neighbouring outer rows often have the same key.
  private var parameters: [Datum]
  private var partners: [Row]?

  init(_ outer: any Operator, _ loop: Loop, _ run: Run, _ context: EvaluationContext, _ demand: Demand) {
    (self.outer, self.loop, self.run, self.context) = (outer, loop, run, context)
    (batchRows, parameters) = (max(1, demand.expected ?? .max), context.parameters)
  }

  func next() throws(SQLError) -> Step {
    var rows: [Row] = []
    while rows.isEmpty {
      if waiting.isEmpty {
        let step = try outer.next()
        guard case .rows(let more) = step else { return step }
        waiting = more[...]
        rows.reserveCapacity(more.count)
      }
      while rows.count < batchRows, let row = waiting.popFirst() { try join(row, into: &rows) }
    }
    return .rows(rows)
  }

  private func join(_ row: Row, into rows: inout [Row]) throws(SQLError) {
    switch loop.kind {
    case .join(let padding):
      let partners = try partners(of: row, wanted: nil)
      for partner in partners { try append(row, partner, to: &rows) }
      if partners.isEmpty, let padding { try append(row, padding, to: &rows) }
    case .subplan(let value, let condition):
      guard try condition?.isTrue(row, context) ?? true else { return try append(row, [.null], to: &rows) }
      let partners = try partners(of: row, wanted: value.rowsWanted)
      if value.comparesRows { try run.charge(partners.count / 8) }
      try append(row, [try value.value(of: partners, beside: row, context)], to: &rows)
    }
  }

  private func append(_ row: Row, _ partner: Row, to rows: inout [Row]) throws(SQLError) {
    var pair: Row = []
    pair.reserveCapacity(row.count + partner.count)
    pair += row
    pair += partner
    try run.charge(for: pair)
    rows.append(pair)
  }

  private func partners(of row: Row, wanted: Int?) throws(SQLError) -> [Row] {
    for (number, expression) in loop.parameters {
      let value = try expression.evaluate(row, context)
      if let integer = value.integer, integer == parameters[number].integer { continue }
      (parameters[number], partners) = (value, nil)
      run.weigh(bytes: value.heapSizeEstimate)
    }
    if let partners { return partners }
    try run.charge(1)
    let found = try loop.inner(run, context.with(parameters: parameters), wanted.map(Demand.first) ?? .all)
      .firstWithoutWaiting(wanted)
    partners = found
    return found
  }
}

/// Makes one value of a subquery's rows.
struct CompiledValue: Sendable {
  private let kind: SubqueryValue
  private let comparison: CompiledExpression?

  init(_ kind: SubqueryValue) {
    self.kind = kind
    comparison = if case .quantified(let comparison, _) = kind { CompiledExpression(comparison) } else { nil }
  }

  var comparesRows: Bool { comparison != nil }

  /// Nil for all.
  var rowsWanted: Int? {
    switch kind {
    case .exists: 1
    case .scalar: 2
    case .array, .quantified: nil
    }
  }

  func value(of rows: [Row], beside outer: Row, _ context: EvaluationContext) throws(SQLError) -> Datum {
    switch kind {
    case .exists: return .bool(!rows.isEmpty)
    case .scalar:
      guard rows.count < 2 else { throw .moreThanOneRow }
      return rows.first?.first ?? .null
    case .array(let element): return .array(ArrayValue(rows.map { $0.first ?? .null }, of: element))
    case .quantified(_, let isAll):
      // Kleene's OR over all rows, or AND.
      var result = Datum.bool(isAll)
      for row in rows {
        switch try comparison?.evaluate(outer + row, context) {
        case .bool(let value)? where value != isAll: return .bool(value)
        case .null?: result = .null
        default: break
        }
      }
      return result
    }
  }
}
