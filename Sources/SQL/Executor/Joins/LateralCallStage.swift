import Batches
import Expressions
import Plan
import Planner
import Values

/// Joins each row with the rows that functions yield for it: `FROM t, jsonb_each(t.doc)`. Nothing waits there, so the calls are compiled
/// once, and one batch has the pairs of many rows.
final class LateralCallStage: BatchCursor {
  private let input: any BatchCursor
  private let isOuter: Bool
  private let types: [TypeKind]
  private let executor: Executor
  private let functions: CompiledFunctions
  /// These three read a pair: the wide row, and behind it the row of the functions.
  private let filter: CompiledExpression?
  private let outputs: [CompiledExpression]
  private let condition: CompiledExpression?
  /// Of each output: its place in the wide row, and its place in the pair if it is a plain column.
  private let places: [(target: Int, source: Int?)]

  private var batch = Batch(count: 0, columns: [])
  private var nextRow = 0
  private var pair: Row = []
  private var partners: FunctionCursor?
  private var isMatched = false
  /// Thrown after the pairs before it, which may be all that a limit wants.
  private var failure: SQLError?

  private static let workMax = Batch.usualCount
  private static let bytesMax = 4 << 20

  /// Nil where the right side is more than that.
  init?(_ input: any BatchCursor, _ kind: JoinKind, _ join: BatchJoin, _ stages: StageBuilder) {
    guard case .leaf(let leaf) = join.right, stages.subqueries.isEmpty, !join.conditions.contains(where: \.isVolatile),
      let call = LateralCall(leaf, behind: join.types.count)
    else { return nil }
    let context = stages.executor.evaluation
    (self.input, isOuter, types) = (input, kind == .left, join.types.map(\.kind))
    executor = stages.executor.within(PlanStep.relation(leaf))
    functions = CompiledFunctions(call.functions, hasOrdinality: call.hasOrdinality, folding: context)
    filter = Expression.conjunction(call.conditions).map { CompiledExpression($0.foldConstants(context)) }
    outputs = call.outputs.map { CompiledExpression($0.foldConstants(context)) }
    places = zip(join.right.yieldedPlaces, call.outputs).map { target, output in
      if case .column(let source, _) = output { (target, source) } else { (target, nil) }
    }
    condition = Expression.conjunction(join.conditions).map { CompiledExpression($0) }
  }

  func next() async throws(SQLError) -> Batch? {
    while true {
      if let failure { throw failure }
      if partners == nil, nextRow == batch.count {
        guard let more = try await input.next() else { return nil }
        (batch, nextRow) = (more, 0)
        // As a value of its own, a long text is shared by its pairs, and not copied for each.
        for (place, column) in more.columns.enumerated() {
          guard let column, case .texts(let texts, _) = column, !texts.areShort else { continue }
          batch.columns[place] = .values([Datum](count: more.count) { column.datum($0, as: types[place]) })
        }
      }
      var pairs = Pairs(right: places.map { ColumnBuilder(types[$0.target]) })
      do throws(SQLError) { try fill(&pairs) } catch { failure = error }
      await executor.budget?.charge(pairs.work)
      try await Pace.breathe()
      if pairs.left.isEmpty { continue }
      var joined = batch.taking(pairs.left)
      for index in places.indices { joined.columns[places[index].target] = pairs.right[index].finish() }
      return joined
    }
  }

  private struct Pairs {
    /// Rows of the input's batch.
    var left: [Int32] = []
    var right: [ColumnBuilder]
    var work = 0
    var bytes = 0
  }

  private func fill(_ pairs: inout Pairs) throws(SQLError) {
    let (context, step) = (executor.evaluation, executor.part + PlanStep.scan)
    let start = executor.counters.map { _ in context.clock() }
    var count = 0
    defer { if let start { executor.counters?.gave(count, step, after: context.clock() - start, isFirst: true) } }
    while pairs.work < Self.workMax, pairs.bytes < Self.bytesMax {
      pairs.work += 1
      if partners == nil {
        guard nextRow < batch.count else { return }
        pair = batch.row(nextRow, types: types)
        nextRow += 1
        executor.counters?.began(step)
        (partners, isMatched) = (try functions.cursor(for: pair, context), false)
      }
      while pair.count > types.count { pair.removeLast() }
      if partners?.appendNext(to: &pair) == true {
        guard try filter?.isTrue(pair, context) ?? true else { continue }
        count += 1
        for index in places.indices {
          let (target, source) = places[index]
          pair[target] =
            if let source, source < pair.count { pair[source] } else { try outputs[index].evaluate(pair, context) }
        }
        guard try condition?.isTrue(pair, context) ?? true else { continue }
        isMatched = true
        append(to: &pairs)
      } else {
        if isOuter, !isMatched {
          for (place, _) in places { pair[place] = .null }
          append(to: &pairs)
        }
        partners = nil
      }
    }
  }

  private func append(to pairs: inout Pairs) {
    pairs.left.append(Int32(nextRow - 1))
    for index in places.indices {
      let value = exchange(&pair[places[index].target], with: .null)
      pairs.bytes += value.heapSizeEstimate
      pairs.right[index].append(value)
    }
  }
}
