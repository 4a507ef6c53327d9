import Batches
import Expressions
import Plan
import Runtime
import Values

/// What a join whose right side comes in parts, each joined with the whole left side, knows of the left side's rows.
package final class JoinProgress {
  /// Whether a row has found a partner in the parts so far.
  fileprivate var matched: [Bool] = []
  /// Whether the part is the last: only then a row without a partner has none.
  package var isLastPart = false
  package init() {}
}

/// What has to hold for a pair of rows beside the equality of its keys.
package struct PairCondition {
  fileprivate let early: Expression?
  private let late: BatchExpression?
  /// Adds the columns that `late` reads and no pair has: the values of queries.
  private let computing: ((Batch) async throws(SQLError) -> Batch)?
  private let context: EvaluationContext

  package init(_ condition: Expression, _ context: EvaluationContext) {
    (early, late, computing) = (condition, nil, nil)
    self.context = context
  }

  /// - Parameter late: tested on the pairs for which `early` holds, behind `computing`.
  package init(
    _ early: Expression?, _ context: EvaluationContext, behind late: Expression,
    _ computing: @escaping (Batch) async throws(SQLError) -> Batch
  ) {
    self.early = early
    self.late = BatchExpression(late)
    self.computing = computing
    self.context = context
  }

  /// Leaves the pairs for which `late` is true.
  fileprivate func finish(_ pairs: inout JoinProber.Pairs) async throws(SQLError) {
    guard let late, let computing, pairs.batch.count > 0 else { return }
    pairs.keep(try late.truths(try await computing(pairs.batch), context))
  }
}

/// Joins by a hash table of the right side, through which the left side streams.
///
/// Without keys every pair is looked at, which is a nested loop. Of a large left side, several threads pair the next batches.
package final class HashJoin: BatchCursor {
  private let left: SharedBatches
  private let kind: JoinKind
  private let leftPlaces: [Int]
  private let condition: PairCondition?
  private let types: [TypeKind]
  private let prober: JoinProber

  /// The right side, whole.
  private var built: Batch { prober.table.rows }
  /// Rows of the right side that found a partner (`full` only).
  private var builtMatched: [Bool]

  private var probed: JoinProber.Probed?
  /// The batches behind that one; the next one last.
  private var ahead: [JoinProber.Probed] = []
  private var probedMatched: [Bool] = []
  /// Nil where the right side is whole.
  private let progress: JoinProgress?
  /// Rows of the left side before the batch that is being joined.
  private var rowsBefore = 0

  /// - Parameters:
  ///   - right: all batches of the right side. `left` and `right` have no column in common.
  ///   - condition: what else must hold for a pair.
  ///   - types: of all columns of both sides, by their places.
  ///   - leftPlaces, rightPlaces: the places of each side's columns. A row without a partner has NULLs in the other's.
  package init(
    _ kind: JoinKind, left: any BatchCursor, leftPlaces: [Int], right: [Batch], rightPlaces: [Int], keys: [JoinKey],
    condition: PairCondition?, types: [TypeKind], _ context: EvaluationContext, progress: JoinProgress? = nil,
    threads: [any Loop] = []
  ) throws(SQLError) {
    self.progress = progress
    self.kind = kind
    self.leftPlaces = leftPlaces
    self.types = types
    let isVolatile = condition?.early?.isVolatile == true || keys.contains(where: \.left.isVolatile)
    self.left = SharedBatches(left, among: isVolatile ? [] : threads)
    self.condition = condition
    var none = BatchBuilder(types: types, places: rightPlaces)
    let rows = right.isEmpty ? none.finish() : Batch.concatenating(right, types: types)
    prober = JoinProber(
      table: try JoinTable(rows, keys: keys.map(\.right), context), keys: keys.map { BatchExpression($0.left) },
      condition: condition?.early.map { BatchExpression($0) }, context: context)
    builtMatched = kind == .full ? [Bool](repeating: false, count: rows.count) : []
  }

  package func next() async throws(SQLError) -> Batch? {
    while true {
      try await Pace.breathe()
      if var current = probed.take() {
        guard var pairs = try prober.nextPairs(of: &current) else {
          if kind != .inner, let lonely = lonelyRows(of: current.batch) { return lonely }
          continue
        }
        probed = current
        try await condition?.finish(&pairs)
        if kind != .inner { for row in pairs.probedRows { probedMatched[Int(row)] = true } }
        if kind == .full { for row in pairs.tableRows { builtMatched[Int(row)] = true } }
        if pairs.batch.count > 0 { return pairs.batch }
      } else if let next = ahead.popLast() {
        if kind != .inner { probedMatched = [Bool](repeating: false, count: next.batch.count) }
        probed = next
      } else if left.isOver {
        defer { builtMatched = [] }
        return lonelyBuiltRows()
      } else {
        ahead = try await beginNextBatches().reversed()
      }
    }
  }

  private func beginNextBatches() async throws(SQLError) -> [JoinProber.Probed] {
    let batches = try await left.nextRound()
    if batches.count > 1 {
      return try await left.share(batches) { [prober] _, share throws(SQLError) in try prober.pairing(share) }.flatMap {
        $0
      }
    }
    return try batches.first.map { (batch) throws(SQLError) in [try prober.begin(batch)] } ?? []
  }

  /// Rows of the left side that found no partner, with NULLs for the right's columns.
  private func lonelyRows(of batch: Batch) -> Batch? {
    if let progress {
      while progress.matched.count < rowsBefore + batch.count { progress.matched.append(false) }
      for row in 0..<batch.count {
        if probedMatched[row] { progress.matched[rowsBefore + row] = true }
        probedMatched[row] = progress.matched[rowsBefore + row]
      }
      rowsBefore += batch.count
      guard progress.isLastPart else { return nil }
    }
    let rows = probedMatched.places { !$0 }
    guard !rows.isEmpty else { return nil }
    return batch.taking(rows).merged(with: built.taking([Int32](repeating: -1, count: rows.count)))
  }

  /// Rows of the right side that found no partner, with NULLs for the left's columns.
  private func lonelyBuiltRows() -> Batch? {
    let rows = builtMatched.places { !$0 }
    guard !rows.isEmpty else { return nil }
    var lonely = built.taking(rows)
    for place in leftPlaces { lonely.columns[place] = .repeating(.null, as: types[place], count: rows.count) }
    return lonely
  }
}
