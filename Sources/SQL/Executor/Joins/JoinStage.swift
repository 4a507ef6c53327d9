import Batches
import Expressions
import Plan
import Planner
import Runtime
import Schema
import Values

/// Joins batches of the wide row with a right side, at the gateway.
///
/// The left side is read first. Where it turns out to be small, its keys go into the right side's condition (`JoinKeyFilter`). So a join
/// along a foreign key costs one round trip, and only two large sides are read whole.
final class JoinStage: BatchCursor {
  private let left: any BatchCursor
  private let kind: JoinKind
  private let join: BatchJoin
  private let stages: StageBuilder
  /// For the rows that it has gathered.
  private let memory: MemoryShare
  private var rows: (any BatchCursor)?

  private var executor: Executor { stages.executor }

  init(_ left: any BatchCursor, _ kind: JoinKind, _ join: BatchJoin, _ stages: StageBuilder) {
    (self.left, self.kind, self.join, self.stages) = (left, kind, join, stages)
    memory = MemoryShare(of: stages.executor.limits.memory)
  }

  func next() async throws(SQLError) -> Batch? {
    if rows == nil { rows = try await begin() }
    return try await rows?.next()
  }

  private func begin() async throws(SQLError) -> any BatchCursor {
    try Pace.checkCancellation()
    let (gathered, isAll) = try await gather(left)
    try Pace.checkCancellation()
    if isAll, gathered.isEmpty, kind != .full { return BatchList([]) }
    let (leftPlaces, rightPlaces) = (join.leftPlaces, join.right.yieldedPlaces)
    var (keys, others): ([JoinKey], [Expression]) = ([], [])
    for condition in join.conditions {
      let condition = condition.foldConstants(executor.evaluation)
      if let key = JoinKey(hashing: condition, left: Set(leftPlaces), right: Set(rightPlaces)) {
        keys.append(key)
      } else {
        others.append(condition)
      }
    }
    var right = join.right
    if isAll, kind != .full, case .leaf(let leaf) = right {
      right = .leaf(try JoinKeyFilter(executor: executor).narrowing(leaf, to: keys, of: gathered))
    }
    let kinds = join.types.map(\.kind)
    let condition = stages.pairCondition(others, kinds)
    let rightCursor = try await stages.open(right, types: join.types)
    guard isAll, kind == .inner else {
      let memoryMax = executor.limits.memoryBytesMax
      let (first, isWhole) = try await gather(rightCursor, rowsMax: .infinity, bytesMax: memoryMax)
      let left = ResumedCursor(gathered, then: left)
      if isWhole {
        return try HashJoin(
          kind, left: left, leftPlaces: leftPlaces, right: first, rightPlaces: rightPlaces, keys: keys,
          condition: condition, types: kinds, executor.evaluation, threads: executor.threads)
      }
      guard let space = executor.limits.spillSpace else { throw .tooMuchMemory("A join", memoryMax) }
      return PartedJoin(
        PartedJoin.Description(
          kind: kind, leftPlaces: leftPlaces, rightPlaces: rightPlaces, keys: keys, condition: condition,
          types: kinds, context: executor.evaluation),
        left: left, right: ResumedCursor(first, then: rightCursor), in: space, memoryMax: memoryMax)
    }
    // The smaller side goes into the hash table, the other streams.
    var first: [Batch] = []
    if join.right.rowCount < Double(gathered.reduce(0) { $0 + $1.count }) {
      let isWhole: Bool
      (first, isWhole) = try await gather(rightCursor)
      if isWhole {
        return try HashJoin(
          .inner, left: BatchList(gathered), leftPlaces: leftPlaces, right: first, rightPlaces: rightPlaces,
          keys: keys, condition: condition, types: kinds, executor.evaluation, threads: executor.threads)
      }
    }
    return try HashJoin(
      .inner, left: ResumedCursor(first, then: rightCursor), leftPlaces: rightPlaces, right: gathered,
      rightPlaces: leftPlaces, keys: keys.map { JoinKey(left: $0.right, right: $0.left) }, condition: condition,
      types: kinds, executor.evaluation, threads: executor.threads)
  }

  /// Reads a side until it ends or reaches one of the limits; without others these are what is worth to look for in the other side.
  private func gather(
    _ cursor: any BatchCursor, rowsMax: Double = Cost.gatheredMax, bytesMax: Int? = nil
  ) async throws(SQLError) -> ([Batch], isAll: Bool) {
    var (batches, count, size): ([Batch], Int, Int) = ([], 0, 0)
    let before = memory.bytes
    while Double(count) < rowsMax, size < bytesMax ?? executor.limits.memoryBytesMax / 2, memory.holds(before + size) {
      guard let batch = try await cursor.next() else { return (batches, true) }
      count += batch.count
      size += batch.sizeEstimate
      batches.append(batch)
      // A recursion yields its rows a few at a time, perhaps without end.
      if rowsMax.isFinite, batches.count >= Cost.gatheredBatchesMax { break }
    }
    return (batches, false)
  }
}
