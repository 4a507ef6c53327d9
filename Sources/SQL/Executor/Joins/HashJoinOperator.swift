import Batches
import Expressions
import Plan
import Runtime
import Values

/// Joins by a hash table of one side, through which the other side streams. Without keys it looks at every pair.
///
/// It reads the left side first. Where that turns out to be small, the scan of the right side gets its keys as a sieve, and an inner
/// join hashes the smaller side. A right side that memory does not hold is joined in parts, each with the whole left side.
final class HashJoinOperator: Operator {
  /// Its expressions read a wide row: the left columns, the right ones, and the value of the join's type.
  struct Compiled: Sendable {
    var join: HashJoin
    var types: [TypeKind]
    var leftWidth: Int
    var rightWidth: Int
    var output: [Int]
    /// For each key, the id of its right column.
    var sievedColumns: [Int?]
    var openRight: Opener
    /// Whether reading a left row locks it, or calls a function with effects.
    var leftHasEffects = false
  }

  private let plan: Compiled
  private let run: Run
  private let context: EvaluationContext
  private let demand: Demand
  private let memory: MemoryShare?
  private var left: BatchInput
  private var right: BatchInput?
  /// The join of the left side with the current part of the right one.
  private var part: HashedPart?
  private var earlier: EarlierParts?
  private var isOver = false

  /// Under a limit, it reads no more left rows before it opens the right side.
  private static let firstRowsMax = 4_096
  /// A recursion yields its rows a few at a time, perhaps without end.
  private static let gatheredBatchesMax = 2_000

  init(_ left: any Operator, _ plan: Compiled, _ run: Run, _ context: EvaluationContext, _ demand: Demand) {
    self.plan = plan
    self.run = run
    self.context = context
    self.demand = demand
    self.left = BatchInput(left, at: 0..<plan.leftWidth, of: plan.types)
    memory = run.executor.map { MemoryShare(of: $0.limits.memory) }
  }

  private var bytesMax: Int { run.limits?.memoryBytesMax ?? .max }

  func next() throws(SQLError) -> Step {
    while !isOver {
      guard let part else {
        if let step = try beginPart() { return step }
        continue
      }
      switch try part.next() {
      case .columns(let wide):
        let batch = Batch(count: wide.count, columns: plan.output.map { wide.columns[$0] })
        return demand.step(batch, plan.output.map { plan.types[$0] })
      case .end:
        self.part = nil
        isOver = earlier?.isLastPart ?? true
        if !isOver { left = left.replayed() }
      case let other: return other
      }
    }
    return .end
  }

  /// - Returns: what it has to wait for first.
  private func beginPart() throws(SQLError) -> Step? {
    if right == nil {
      let rowsMax = demand.expected == nil ? HashJoin.gatheredRowsMax : plan.leftHasEffects ? 1 : Self.firstRowsMax
      let step = try left.gather {
        $0.rowCount < rowsMax && $0.batches.count < Self.gatheredBatchesMax && holds($0.bytes, of: bytesMax / 2)
      }
      if step != nil { return step }
      if case .full = plan.join.type {} else { isOver = left.isOver && left.rowCount == 0 }
      if isOver { return nil }
      let own = Demand(takesColumns: true, sieves: try sieves())
      right = BatchInput(
        try plan.openRight(run, context, own), at: plan.leftWidth..<plan.leftWidth + plan.rightWidth, of: plan.types)
    }
    guard let right else { return nil }
    let maySwap = plan.join.type.isInner && left.isOver && earlier == nil
    let rowsMax = maySwap ? max(left.rowCount, Batch.usualCount) : .max
    if let step = try right.gather(while: {
      $0.rowCount <= rowsMax && holds($0.bytes, of: bytesMax, beside: left.bytes)
    }) {
      return step
    }
    if maySwap, !right.isOver {
      var join = plan.join
      join.keys = join.keys.map { JoinKey(left: $0.right, right: $0.left) }
      part = try HashedPart(join, hashing: left, streaming: right, after: nil, run, context)
      return nil
    }
    if !right.isOver, earlier == nil {
      earlier = EarlierParts()
      try left.keepForReplay(run.limits)
    }
    earlier?.isLastPart = right.isOver
    part = try HashedPart(plan.join, hashing: right, streaming: left, after: earlier, run, context)
    return nil
  }

  private func holds(_ bytes: Int, of most: Int, beside others: Int = 0) -> Bool {
    bytes < most && memory?.holds(bytes + others) ?? true
  }

  private func sieves() throws(SQLError) -> [Int: KeyValues] {
    guard left.isOver, let executor = run.executor else { return [:] }
    var sieves = plan.join.type.isInner ? demand.sieves : [:]
    for (key, column) in zip(plan.join.keys, plan.sievedColumns) {
      guard let column, key.sieveValuesMax > 0, !key.left.isVolatile else { continue }
      sieves[column] = try KeyValues(of: key.left, in: left.batches, atMost: key.sieveValuesMax, context, executor)
    }
    return sieves
  }
}
