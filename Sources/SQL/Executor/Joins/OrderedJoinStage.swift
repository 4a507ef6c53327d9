import Batches
import Plan
import Values

/// Joins one batch of the left side after the other, and keeps their order. So a limit above it ends both sides' reads.
final class OrderedJoinStage: BatchCursor {
  private let left: any BatchCursor
  private let kind: JoinKind
  /// With one more column on the left side, which numbers the rows of a batch.
  private let join: BatchJoin
  private let stages: StageBuilder
  /// Parts of a batch whose pairs were too many for memory; the next one last.
  private var waiting: [Batch] = []
  private var rows: any BatchCursor = BatchList([])

  init(_ left: any BatchCursor, _ kind: JoinKind, _ join: BatchJoin, _ stages: StageBuilder) {
    var numbered = join
    numbered.leftPlaces.append(join.types.count)
    numbered.types.append(.int8)
    (self.left, self.kind, self.join, self.stages) = (left, kind, numbered, stages)
  }

  func next() async throws(SQLError) -> Batch? {
    while true {
      if let batch = try await rows.next() { return batch }
      var next = waiting.popLast()
      if next == nil { next = try await left.next() }
      guard let batch = next else { return nil }
      var numbered = batch
      numbered.columns.append(.integers(Array(0..<Int64(batch.count)), Nulls()))
      let pairs = JoinStage(BatchList([numbered]), kind, join, stages)
      if batch.count == 1 {
        rows = pairs
      } else if let sorted = try await inOrder(pairs) {
        rows = BatchList(sorted)
      } else {
        waiting += [batch.halves.back, batch.halves.front]
      }
    }
  }

  /// Nil where memory does not hold them.
  private func inOrder(_ pairs: any BatchCursor) async throws(SQLError) -> [Batch]? {
    let memory = stages.executor.limits.share()
    var (batches, size): ([Batch], Int) = ([], 0)
    while let batch = try await pairs.next() {
      size += 2 * batch.sizeEstimate
      guard memory.holds(size) else { return nil }
      batches.append(batch)
    }
    if batches.isEmpty { return [] }
    let all = Batch.concatenating(batches, types: join.types.map(\.kind))
    guard case .integers(let numbers, _)? = all.columns[join.types.count - 1] else {
      throw SQLError(.internalError, "a join has lost the numbers of its rows")
    }
    return [all.taking((0..<Int32(all.count)).sorted { (numbers[Int($0)], $0) < (numbers[Int($1)], $1) })]
  }
}
