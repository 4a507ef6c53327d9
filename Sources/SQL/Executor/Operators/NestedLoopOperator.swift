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
    fileprivate let numbers: [Int]
    fileprivate let kind: Kind

    init(_ inner: @escaping Opener, _ parameters: [OuterValue], _ kind: Kind) {
      (self.inner, self.kind, numbers) = (inner, kind, parameters.map(\.parameter))
      self.parameters = parameters.map { ($0.parameter, CompiledExpression($0.value)) }
    }
  }

  private let outer: any Operator
  private let loop: Loop
  private let run: Run
  private let context: EvaluationContext
  private let batchRows: Int
  private var waiting: ArraySlice<Row> = []
  /// What it had made of a batch when a row failed.
  private var made: [Row] = []
  private var parameters: [Datum]
  private var recent = RecentPartners()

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
      while rows.count < batchRows, let row = waiting.first {
        let count = rows.count
        do { try join(row, into: &rows) } catch {
          made = Array(rows.prefix(count))
          throw error
        }
        waiting.removeFirst()
      }
    }
    return .rows(rows)
  }

  func progress() throws(SQLError) -> Progress { Progress(rows: made, inputs: [try outer.progress().behind(waiting)]) }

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
    for (number, expression) in loop.parameters { parameters[number] = try expression.evaluate(row, context) }
    if let known = recent.partners(for: parameters, at: loop.numbers) { return known }
    for number in loop.numbers { run.weigh(bytes: parameters[number].heapSizeEstimate) }
    try run.charge(1)
    let found = try loop.inner(run, context.with(parameters: parameters), wanted.map(Demand.first) ?? .all)
      .firstWithoutWaiting(wanted)
    recent.add(found, for: parameters, at: loop.numbers)
    return found
  }
}

/// The rows of the latest inner runs, by their parameters. Many outer rows often refer to few keys.
private struct RecentPartners {
  /// Those of each run, one run after the other.
  private var values: [Datum] = []
  private var rows: [[Row]] = []
  private var oldest = 0

  private static let runsMax = 16
  /// Longer values take too long to compare.
  private static let valueBytesMax = 128

  func partners(for parameters: [Datum], at numbers: [Int]) -> [Row]? {
    rows.indices.last { run in
      // The last column of a key differs most often.
      numbers.indices.reversed().allSatisfy {
        values[run * numbers.count + $0].isIdentical(to: parameters[numbers[$0]])
      }
    }.map { rows[$0] }
  }

  mutating func add(_ found: [Row], for parameters: [Datum], at numbers: [Int]) {
    guard numbers.allSatisfy({ parameters[$0].heapSizeEstimate <= Self.valueBytesMax }) else { return }
    guard rows.count == Self.runsMax else {
      for number in numbers { values.append(parameters[number]) }
      return rows.append(found)
    }
    for (place, number) in numbers.enumerated() { values[oldest * numbers.count + place] = parameters[number] }
    (rows[oldest], oldest) = (found, (oldest + 1) % Self.runsMax)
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
