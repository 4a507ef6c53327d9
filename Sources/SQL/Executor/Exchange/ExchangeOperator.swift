import Expressions
import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// Asks the leaders of a colocation group's ranges for the rows of their parts of a query, several at a time.
///
/// A leader answers with all rows of its part, or declines. The gateway then runs that part with the same operators, and meets any
/// error itself.
final class ExchangeOperator: Operator {
  final class Compiled: Sendable {
    fileprivate let node: PlanNode
    fileprivate let input: Opener
    fileprivate let scans: [TableScan]
    fileprivate let relations: [RelationUse]
    /// Its keys decide which ranges have rows.
    fileprivate let first: TableScan

    init(_ node: PlanNode, input: @escaping Opener) throws(SQLError) {
      scans = node.nodes.compactMap(\.scan)
      guard let first = scans.first(where: \.isDivided) else {
        throw SQLError(.internalError, "an exchange has no divided scan")
      }
      self.node = node
      self.input = input
      self.first = first
      relations = scans.flatMap { scan in
        let table = scan.access.table
        return ([table] + scan.access.searches.map(\.relation).filter(\.isIndex)).map {
          RelationUse($0, columns: Array($0.columns.indices), of: table)
        }
      }
    }
  }

  private struct Part: Sendable {
    var hashes: Range<Int>
    var tablet: TabletID
    var answer: PartAnswer?
  }

  private let plan: Compiled
  private let run: Run
  private let executor: Executor
  private let transaction: any Transaction
  private let bound: Int?
  private var unasked: ArraySlice<Part>
  private var asked: ArraySlice<Part> = []
  private var current: (any Operator)?

  private static let parallelMax = 16

  /// - Parameter bound: the rows that each part has to yield at most.
  static func open(_ plan: Compiled, _ run: Run, _ context: EvaluationContext, _ demand: Demand, bound: Int?)
    throws(SQLError) -> any Operator
  {
    let executor = try run.executor(context)
    // A sieve may leave few keys to read, and the error of a parameter does not travel.
    guard demand.sieves.isEmpty, !context.hasFailures, let transaction = executor.transaction,
      let parts = try? parts(of: plan, executor)
    else { return try plan.input(run, context, Demand(bound: bound, sieves: demand.sieves)) }
    return ExchangeOperator(plan, parts, run, executor, transaction, bound: bound)
  }

  private init(
    _ plan: Compiled, _ parts: [Part], _ run: Run, _ executor: Executor, _ transaction: any Transaction, bound: Int?
  ) {
    self.plan = plan
    self.run = run
    self.executor = executor
    self.transaction = transaction
    self.bound = bound
    unasked = parts[...]
  }

  /// The ranges in which the first scan has keys. The tablets within one hash count as one.
  private static func parts(of plan: Compiled, _ executor: Executor) throws(SQLError) -> [Part] {
    for scan in plan.scans { try executor.requireReadable(scan.access) }
    let (relation, keys) = plan.first.access.searches[0]
    guard let selection = try keys.selection(in: relation, executor.evaluation) else { return [] }
    let stored = executor.catalog.parts(of: relation)
    var parts: [Part] = []
    var end = HashBound.count
    for part in stored.reversed() {
      guard let start = HashBound.hash(at: part.range.lower), start < end else { continue }
      parts.append(Part(hashes: start..<end, tablet: part.tablet.id))
      end = start
    }
    guard end == 0 else { throw SQLError(.internalError, "the tablets of a relation leave out some hashes") }
    return parts.reversed().filter { selection.restricted(to: $0.hashes, of: relation).firstKey != nil }
  }

  func next() throws(SQLError) -> Step {
    while true {
      let step = try current?.next() ?? .end
      guard case .end = step else { return step }
      current = nil
      guard let part = asked.popFirst() else { return unasked.isEmpty ? .end : .wait(ask) }
      current =
        if let answer = part.answer { ListedRows(answer.rows) } else {
          try plan.input(run.part { $0.hashes = part.hashes }, executor.evaluation, Demand(bound: bound))
        }
    }
  }

  private func ask() async throws(SQLError) {
    await executor.budget?.leaveLoop()
    var parts = Array(unasked.prefix(Self.parallelMax))
    unasked = unasked.dropFirst(parts.count)
    let answers = await answers(to: parts)
    try Pace.checkCancellation()
    for (place, answer) in answers.sorted(by: { $0.key < $1.key }) {
      parts[place].answer = answer
      executor.counters?.add(answer, to: plan.node)
      if !answer.rows.isEmpty { noteSources(of: parts[place].hashes) }
    }
    if !answers.isEmpty {
      executor.counters?.meter(of: plan.node).countRoundTrip()
      for scan in plan.scans.flatMap(\.counted) { executor.count(scan) }
    }
    asked = parts[...]
  }

  /// By the places of the parts. Those that are missing were declined.
  private func answers(to parts: [Part]) async -> [Int: PartAnswer] {
    let context = executor.evaluation
    let tree = QueryTree(plan.node.inputs[0], parameterCount: context.parameters.count)
    var request = QueryPart(
      plan: tree.encoded(isCounted: executor.counters != nil, for: .queryThread),
      arguments: PlanArguments(parameters: context.parameters, session: context.session), hashes: 0..<HashBound.count)
    request.rowsMax = bound
    request.memoryBytesMax = executor.limits.memoryBytesMax
    request.database = executor.facts.database
    return await withTaskGroup(of: (place: Int, answer: PartAnswer?).self) { group in
      for (place, part) in parts.enumerated() {
        request.hashes = part.hashes
        group.addTask { [request, transaction, plan, deadline = executor.deadline] in
          (place, await transaction.ship(request, reading: plan.relations, atLeaderOf: part.tablet, deadline: deadline))
        }
      }
      var answers: [Int: PartAnswer] = [:]
      for await (place, answer) in group { answers[place] = answer }
      return answers
    }
  }

  /// An operator above may spill these rows, and the audit of placement has to know where they came from.
  private func noteSources(of hashes: Range<Int>) {
    for scan in plan.scans {
      let table = scan.access.table
      let keys = scan.isDivided ? table.allKeys.restricted(to: hashes, of: table) : table.allKeys
      executor.limits.spillSources?.add(keys, in: executor.catalog)
    }
  }
}
