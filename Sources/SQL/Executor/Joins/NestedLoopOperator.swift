import Batches
import Expressions
import Plan
import Runtime
import Values

/// Runs an inner plan for each outer row: a join by look-ups, a lateral join, or a subquery. The outer rows keep their order.
///
/// When the run of the first row waits for a `Lookup`, the loop advances the runs of the rows behind it. Their keys share that read, so
/// the round trips grow with the depth of the inner plan, and not with the rows.
final class NestedLoopOperator: Operator {
  final class Compiled: Sendable {
    fileprivate let plan: NestedLoop
    let inner: Opener
    fileprivate let partnersWanted: Int?
    /// Whether each run begins only when the rows before it have left the loop.
    fileprivate let isInTurn: Bool
    /// The numbers of `parameters`.
    fileprivate let numbers: [Int]
    fileprivate let parameters: [CompiledExpression]
    fileprivate let premise: CompiledExpression?
    /// Over the outer row, and behind it a partner.
    fileprivate let comparison: CompiledExpression?
    /// Over the outer row, and over a partner.
    fileprivate let key: (outer: CompiledExpression, inner: CompiledExpression)?
    /// Places in the outer row, and behind them those in the partner or the value.
    fileprivate let output: [Int]
    fileprivate let padding: Row

    /// - Parameter plan: its expressions read places, as `comparison` does.
    init(_ plan: NestedLoop, comparison: Expression?, inner: @escaping Opener, innerWidth: Int, output: [Int]) {
      self.plan = plan
      self.inner = inner
      self.output = output
      partnersWanted = plan.type.partnersWanted
      isInTurn = plan.repetition == .inTurn || plan.repetition == .sharedInTurn
      numbers = plan.parameters.map(\.parameter)
      self.comparison = comparison.map { CompiledExpression($0) }
      parameters = plan.parameters.map { CompiledExpression($0.value) }
      key = plan.key.map { (CompiledExpression($0.left), CompiledExpression($0.right)) }
      premise = plan.premise.map { CompiledExpression($0) }
      padding = Row(nulls: innerWidth)
    }
  }

  /// An outer row, and how far it has come.
  private struct Turn {
    let row: Row
    /// Nil where the premise fails.
    var partners: InnerRun?
    var position = 0
    /// Of a quantified loop: the result so far. Of an array: the elements.
    var values: Row = []
  }

  private let outer: any Operator
  private let loop: Compiled
  private let run: Run
  private let context: EvaluationContext
  /// Set where the reader will probably stop early, and each partner makes a row.
  private let expectedPartners: Int?
  private var stepRows: Int
  private var waiting = RowQueue()
  /// Those before `firstTurn` are over.
  private var turns: [Turn] = []
  private var firstTurn = 0
  /// Of the latest outer row.
  private var parameterValues: Row = []
  /// How many turns go together, and how many of them have begun. The next ones begin when these are over.
  private var width: Int
  private var startedCount = 0
  private var known: KnownRuns
  private var made: [Row] = []
  private var madeBytes = 0
  /// The latest outer row whose turn is over. The next row that the loop makes takes its memory.
  private var spare: Row = []
  /// What comes behind the rows of the latest step.
  private var held: Result<Step, SQLError>?

  private static let widthMax = 1_024
  /// A run that is not the first one stops with so many rows.
  private static let rowsAheadMax = 256
  /// Most runs should end with their first read.
  private static let partnersMin = 32
  private static let stepBytesMax = 1 << 20

  init(_ outer: any Operator, _ loop: Compiled, _ run: Run, _ context: EvaluationContext, _ demand: Demand) {
    self.outer = outer
    self.loop = loop
    self.run = run
    self.context = context
    expectedPartners = loop.plan.type.yieldsPartners ? demand.expected.map { max($0, Self.partnersMin) } : nil
    stepRows = min(max(1, demand.expected ?? .max), Batch.usualCount)
    width = min(stepRows, Self.widthMax)
    known = KnownRuns(loop.plan, run.limits)
  }

  func next() throws(SQLError) -> Step {
    if let step = try held.take()?.get() { return step }
    let result = Result { () throws(SQLError) in try advance() }
    switch result {
    case .failure(let error) where !error.isOfValues: throw error
    case .success(nil), .success(.lookup?), .success(.end?): break
    case .success(let step?): held = .success(step)
    case .failure(let error): held = .failure(error)
    }
    guard !made.isEmpty else {
      held = nil
      return try result.get() ?? .end
    }
    if made.count >= stepRows { stepRows = min(2 * stepRows, Batch.usualCount) }
    madeBytes = 0
    return .rows(exchange(&made, with: []))
  }

  /// Makes the rows of one step.
  /// - Returns: nil where these are enough, and otherwise why there are no more.
  private func advance() throws(SQLError) -> Step? {
    let isInTurn = loop.isInTurn
    while made.count < stepRows, madeBytes < Self.stepBytesMax {
      if run.takesPause() { return .pause }
      if firstTurn == turns.count {
        if !made.isEmpty, waiting.isEmpty || isInTurn { return nil }
        guard let row = waiting.next() else {
          let step = try outer.next()
          guard case .rows(let rows) = step else { return step }
          waiting = RowQueue(rows)
          made.reserveCapacity(min(stepRows, waiting.count))
          continue
        }
        if startedCount == width { width = min(4 * width, Self.widthMax) }
        startedCount = 1
        let first = try turn(of: row)
        if turns.count == 1 { turns[0] = first } else { turns = [first] }
        firstTurn = 0
      }
      if try advance(&turns[firstTurn]) {
        if Projection.mayReuse(turns[firstTurn].row, for: loop.output.count) { spare = turns[firstTurn].row }
        let partners = exchange(&turns[firstTurn], with: Turn(row: [])).partners
        firstTurn += 1
        if let partners { try known.note(partners, taken: partners.droppedCount) }
        continue
      }
      guard let partners = turns[firstTurn].partners, turns[firstTurn].position == partners.count else { continue }
      if isInTurn, !made.isEmpty { return nil }
      let taken = partners.count
      guard let step = try partners.advance() else {
        try known.note(partners, taken: loop.partnersWanted == nil ? taken : 0)
        continue
      }
      guard case .lookup = step, made.isEmpty, !isInTurn else { return step }
      return try lookAhead() ?? step
    }
    return nil
  }

  /// Advances the runs of the next rows until they wait, too.
  /// - Returns: a pause, or nil.
  private func lookAhead() throws(SQLError) -> Step? {
    var bytes = 0
    var place = firstTurn + 1
    while bytes < known.bytesMax / 4, !run.lookups.areFull {
      if place == turns.endIndex {
        guard startedCount < width, let row = waiting.first else { break }
        // The row's own turn meets an error of its parameters again.
        guard let own = try? turn(of: row) else { break }
        turns.append(own)
        startedCount += 1
        _ = waiting.next()
      }
      defer { place += 1 }
      guard let partners = turns[place].partners else { continue }
      if try partners.runAhead(rowsMax: Self.rowsAheadMax) || run.takesPause() { return .pause }
      bytes += partners.bytes
    }
    return nil
  }

  private func turn(of row: Row) throws(SQLError) -> Turn {
    guard try loop.premise?.isTrue(row, context) ?? true else { return Turn(row: row) }
    var values = exchange(&parameterValues, with: [])
    defer { parameterValues = values }
    try values.assign(count: loop.parameters.count) { place throws(SQLError) in
      try loop.parameters[place].evaluate(row, context)
    }
    if let partners = known[values] { return Turn(row: row, partners: partners) }
    var parameters = context.parameters
    for (number, value) in zip(loop.numbers, values) {
      parameters[number] = value
      run.weigh(bytes: value.heapSizeEstimate)
    }
    try run.charge(1)
    let partners = InnerRun(
      of: loop, run, context.with(parameters: parameters), wanted: loop.partnersWanted, expected: expectedPartners)
    known.add(partners, for: values)
    return Turn(row: row, partners: partners)
  }

  /// Takes the partners that are there, as far as the step has room.
  /// - Returns: whether the turn is over.
  private func advance(_ turn: inout Turn) throws(SQLError) -> Bool {
    if let partners = turn.partners, turn.position < partners.droppedCount { turn.partners = partners.again() }
    let rows = turn.partners?.rows(from: turn.position) ?? []
    let isOver = turn.partners?.isOver ?? true
    switch loop.plan.type {
    case .inner, .left, .full:
      for partner in rows {
        guard made.count < stepRows, madeBytes < Self.stepBytesMax else { return false }
        try append(turn.row, partner)
        turn.position += 1
      }
      if isOver, turn.position == 0, !loop.plan.type.isInner { try append(turn.row, loop.padding) }
    case .semi: if !rows.isEmpty { try append(turn.row, []) }
    case .anti: if isOver, rows.isEmpty { try append(turn.row, []) }
    case .exists: if isOver { try append(turn.row, [.bool(!rows.isEmpty)]) }
    case .single:
      turn.position += rows.count
      guard turn.position < 2 else { throw .moreThanOneRow }
      if isOver { try append(turn.row, turn.partners?.rows(from: 0).first ?? loop.padding) }
    case .array(let column):
      turn.position += rows.count
      for partner in rows { turn.values.append(partner.first ?? .null) }
      if let partners = turn.partners, partners.droppedCount > 0 { throw .tooMuchMemory("A subquery", known.bytesMax) }
      if isOver { try append(turn.row, [turn.partners == nil ? .null : try array(of: turn.values, column.type)]) }
    case .quantified(_, _, let isAll):
      turn.position += rows.count
      if let key = loop.key, let partners = turn.partners, partners.droppedCount == 0, !rows.isEmpty {
        let found = try membership(of: turn.row, among: partners, by: key)
        if found.isNull { turn.values = [.null] }
        guard isOver || found.isIdentical(to: .bool(true)) else { return false }
        try append(turn.row, [found])
        return true
      }
      try run.charge(rows.count / 8)
      // Kleene's OR over all rows, or AND.
      for partner in rows {
        switch try loop.comparison?.evaluate(turn.row + partner, context) {
        case .bool(let value)? where value != isAll:
          try append(turn.row, [.bool(value)])
          return true
        case .null?: turn.values = [.null]
        default: break
        }
      }
      if isOver { try append(turn.row, turn.partners == nil || !turn.values.isEmpty ? [.null] : [.bool(isAll)]) }
    }
    return isOver
  }

  /// `= ANY` over the rows that a run has so far.
  private func membership(
    of row: Row, among partners: InnerRun, by key: (outer: CompiledExpression, inner: CompiledExpression)
  ) throws(SQLError) -> Datum {
    func hashed(_ value: Datum) -> GroupKey { GroupKey([value.joinable(as: key.inner.type.kind)]) }
    for partner in partners.rows(from: partners.members.rowCount) {
      let value = try key.inner.evaluate(partner, context)
      if value.isNull { partners.members.hasNull = true } else { partners.members.values.insert(hashed(value)) }
    }
    partners.members.rowCount = partners.count
    let value = try key.outer.evaluate(row, context)
    if !value.isNull, partners.members.values.contains(hashed(value)) { return .bool(true) }
    return value.isNull || partners.members.hasNull ? .null : .bool(false)
  }

  private func array(of values: Row, _ type: SQLType) throws(SQLError) -> Datum {
    guard values.contains(where: { if case .array = $0 { true } else { false } }) else {
      return .array(ArrayValue(values, of: type.kind.element ?? .text))
    }
    return try Expression.call(.array, values.map { .constant($0, type) }, type).evaluate(row: [], context)
  }

  private func append(_ row: Row, _ partner: Row) throws(SQLError) {
    let own = row.span
    let other = partner.span
    let output = loop.output
    var pair = exchange(&spare, with: [])
    pair.assign(count: output.count) { place in
      output[place] < own.count ? own[output[place]] : other[output[place] - own.count]
    }
    madeBytes += try run.charge(for: pair)
    made.append(pair)
  }
}
