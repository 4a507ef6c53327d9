import Batches
import Plan
import Values

/// Joins each row with the rows that the relations behind it have for it.
final class LateralStage: BatchCursor {
  private let input: any BatchCursor
  private let kind: JoinKind
  private let join: BatchJoin
  private let types: [TypeKind]
  private let stages: StageBuilder
  private let condition: PairCondition?
  private var waiting: (Batch, row: Int)?
  private var current: (row: Batch, partners: HashJoin, hasPartner: Bool)?

  init(_ input: any BatchCursor, _ kind: JoinKind, _ join: BatchJoin, _ stages: StageBuilder) {
    (self.input, self.kind, self.join, self.stages) = (input, kind, join, stages)
    types = join.types.map(\.kind)
    condition = stages.pairCondition(join.conditions, types)
  }

  func next() async throws(SQLError) -> Batch? {
    while true {
      if let (row, partners, hasPartner) = current {
        if let pairs = try await partners.next() {
          current?.hasPartner = true
          return pairs
        }
        current = nil
        if kind == .left, !hasPartner { return try await joined(row, .left, with: nil).next() }
      }
      if waiting == nil {
        guard let batch = try await input.next() else { return nil }
        waiting = (batch, 0)
      }
      guard let (batch, place) = waiting, place < batch.count else {
        waiting = nil
        continue
      }
      waiting = (batch, place + 1)
      let row = batch.taking([Int32(place)])
      current = (row, try joined(row, .inner, with: try await partners(of: row)), false)
    }
  }

  private func partners(of row: Batch) async throws(SQLError) -> any BatchCursor {
    try await stages.open(join.right.reading(row.row(0, types: types), of: Set(join.leftPlaces)), types: join.types)
  }

  /// The row with its partners, which stream by: there may be many.
  private func joined(
    _ row: Batch, _ kind: JoinKind, with partners: (any BatchCursor)?
  ) throws(SQLError) -> HashJoin {
    let (own, others) = (row.columns.indices.filter { row.columns[$0] != nil }, join.right.yieldedPlaces)
    guard let partners else {
      return try HashJoin(
        kind, left: BatchList([row]), leftPlaces: own, right: [], rightPlaces: others, keys: [], condition: nil,
        types: types, stages.executor.evaluation)
    }
    return try HashJoin(
      kind, left: partners, leftPlaces: others, right: [row], rightPlaces: own, keys: [], condition: condition,
      types: types, stages.executor.evaluation)
  }
}
