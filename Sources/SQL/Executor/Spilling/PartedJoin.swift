import Batches
import Expressions
import Plan
import Values

/// A join whose right side is more than memory holds: each part of that is joined with the whole left side, whose rows wait in a
/// file in between.
final class PartedJoin: BatchCursor {
  /// Everything that a `HashJoin` needs but its rows.
  struct Description {
    var kind: JoinKind
    var leftPlaces: [Int]
    var rightPlaces: [Int]
    var keys: [JoinKey]
    var condition: PairCondition?
    var types: [TypeKind]
    var context: EvaluationContext
  }

  private let join: Description
  private let left: any BatchCursor
  private let right: any BatchCursor
  private let space: SpillSpace
  private let memoryMax: Int
  private let progress = JoinProgress()
  /// The left side's rows, once the first part has seen them.
  private var leftRows: SpilledRows?
  private var part: HashJoin?

  init(_ join: Description, left: any BatchCursor, right: any BatchCursor, in space: SpillSpace, memoryMax: Int) {
    self.join = join
    self.left = left
    self.right = right
    self.space = space
    self.memoryMax = memoryMax
  }

  func next() async throws(SQLError) -> Batch? {
    while true {
      if let part {
        if let batch = try await part.next() { return batch }
        self.part = nil
        if progress.isLastPart { return nil }
      }
      let batches = try await nextPart()
      let source: any BatchCursor
      if let leftRows {
        leftRows.rewind()
        source = RelationStage(leftRows, at: join.leftPlaces, types: join.types)
      } else {
        let rows = SpilledRows(in: space, memoryMax: memoryMax)
        leftRows = rows
        source = CopyingStage(left, to: rows, join.leftPlaces, join.types)
      }
      part = try HashJoin(
        join.kind, left: source, leftPlaces: join.leftPlaces, right: batches, rightPlaces: join.rightPlaces,
        keys: join.keys, condition: join.condition, types: join.types, join.context, progress: progress)
    }
  }

  /// As much of the right side as memory holds.
  private func nextPart() async throws(SQLError) -> [Batch] {
    var (batches, size): ([Batch], Int) = ([], 0)
    while size < memoryMax / 2 {
      guard let batch = try await right.next() else {
        progress.isLastPart = true
        break
      }
      size += batch.sizeEstimate
      batches.append(batch)
    }
    return batches
  }
}

/// Passes batches on, and writes their rows to a file.
private final class CopyingStage: BatchCursor {
  private let input: any BatchCursor
  private let rows: SpilledRows
  private let columns: [(place: Int, type: TypeKind)]

  init(_ input: any BatchCursor, to rows: SpilledRows, _ places: [Int], _ types: [TypeKind]) {
    self.input = input
    self.rows = rows
    columns = places.map { ($0, types[$0]) }
  }

  func next() async throws(SQLError) -> Batch? {
    guard let batch = try await input.next() else {
      try await rows.finish()
      return nil
    }
    try await rows.append(
      (0..<batch.count).map { row in columns.map { batch.columns[$0.place]?.datum(row, as: $0.type) ?? .null } })
    return batch
  }
}
