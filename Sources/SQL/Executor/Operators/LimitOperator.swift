import Expressions
import Plan
import Values

/// What LIMIT and OFFSET leave of a query's rows in one execution.
struct Slice {
  private(set) var limit: Int?
  let offset: Int
  /// How many rows it reads from the front of the order, without those that tie with the last one.
  private(set) var needed: Int?

  init(_ clause: RowLimit, _ context: EvaluationContext) throws(SQLError) {
    let written = try Self.count(clause.limit, "LIMIT", context)
    let skipped = try Self.count(clause.offset, "OFFSET", context) ?? 0
    offset = clause.keepsSkippedRows ? 0 : skipped
    guard let written else { return }
    if written == 0, clause.extraCount == 0 {
      limit = 0
      needed = 0
      return
    }
    limit = written
    guard written < .max / 4, skipped < .max / 4 else {
      if clause.keepsSkippedRows || clause.extraCount > 0 { limit = nil }
      return
    }
    needed = written + skipped + clause.extraCount
    limit = written + skipped - offset + clause.extraCount
  }

  /// Whether it takes some first rows, and skips none.
  var isFront: Bool { offset == 0 && needed ?? 0 > 0 }

  /// What it wants of its input, for a caller with a demand.
  func narrowing(_ demand: Demand) -> Demand {
    func least(_ callers: Int?) -> Int? {
      guard let callers, offset < .max / 4, callers < .max / 4 else { return needed }
      return min(needed ?? .max, offset + callers)
    }
    return Demand(bound: least(demand.bound), expected: least(demand.expected))
  }

  static func count(_ expression: Expression?, _ clause: String, _ context: EvaluationContext) throws(SQLError) -> Int?
  {
    guard let expression, case .int8(let value) = try expression.evaluate(row: [], context) else { return nil }
    guard value >= 0 else {
      throw SQLError(SQLState(code: clause == "LIMIT" ? "2201W" : "2201X"), "\(clause) must not be negative")
    }
    return Int(value)
  }
}

/// OFFSET and LIMIT.
final class LimitOperator: Operator {
  /// Nil once no more rows are wanted, which ends the reads below.
  private var input: (any Operator)?
  private var toSkip: Int
  private var remaining: Int
  /// The order in which rows beside the last one count as it does; nil where they do not.
  private let ties: RowSorter?
  private let countsTiesOnce: Bool
  private var last: Row?

  /// - Parameter open: starts the input.
  init(
    _ slice: Slice, ties: RowSorter?, countsTiesOnce: Bool, _ demand: Demand,
    _ open: (Demand) throws(SQLError) -> any Operator
  )
    throws(SQLError)
  {
    self.ties = ties
    self.countsTiesOnce = countsTiesOnce
    toSkip = slice.offset
    remaining = slice.limit ?? .max
    var below = slice.narrowing(demand)
    if ties != nil { below.bound = nil }
    if remaining > 0 { input = try open(below) }
  }

  func next() throws(SQLError) -> Step {
    while let step = try input?.next() {
      guard case .rows(var rows) = step else { return step }
      if toSkip > 0 {
        let skipped = min(toSkip, rows.count)
        rows.removeFirst(skipped)
        toSkip -= skipped
      }
      let count = take(rows)
      if remaining == 0, last == nil { input = nil }
      if rows.count > count { rows.removeLast(rows.count - count) }
      if !rows.isEmpty { return .rows(rows) }
    }
    return .end
  }

  /// - Returns: how many of the first rows lie within the limit.
  private func take(_ rows: [Row]) -> Int {
    var count = countsTiesOnce ? 0 : min(rows.count, remaining)
    remaining -= count
    guard let ties else { return count }
    if count > 0 { last = rows[count - 1] }
    for row in rows[count...] {
      if last.map({ ties.compare($0, row) }) != 0 {
        last = remaining > 0 ? row : nil
        if last == nil { break }
        remaining -= 1
      }
      count += 1
    }
    return count
  }
}
