import Batches
import Expressions
import Plan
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
  private let early: BatchExpression?
  private let late: BatchExpression?
  /// Adds the columns that `late` reads and no pair has: the values of queries.
  private let computing: ((Batch) async throws(SQLError) -> Batch)?
  private let context: EvaluationContext

  package init(_ condition: Expression, _ context: EvaluationContext) {
    (early, late, computing) = (BatchExpression(condition), nil, nil)
    self.context = context
  }

  /// - Parameter late: tested on the pairs for which `early` holds, behind `computing`.
  package init(
    _ early: Expression?, _ context: EvaluationContext, behind late: Expression,
    _ computing: @escaping (Batch) async throws(SQLError) -> Batch
  ) {
    self.early = early.map { BatchExpression($0) }
    self.late = BatchExpression(late)
    self.computing = computing
    self.context = context
  }

  /// The pairs for which it is true.
  fileprivate func truths(_ pairs: Batch) async throws(SQLError) -> [Int32] {
    let rows = try early?.truths(pairs, context) ?? Array(0..<Int32(pairs.count))
    guard let late, let computing, !rows.isEmpty else { return rows }
    let holding = try late.truths(try await computing(pairs.taking(rows)), context)
    return holding.map { rows[Int($0)] }
  }
}

/// Joins by a hash table of the right side, through which the left side streams.
///
/// Without keys every pair is looked at, which is a nested loop.
package final class HashJoin: BatchCursor {
  private let left: any BatchCursor
  private let kind: JoinKind
  private let leftPlaces: [Int]
  private let leftKeys: [BatchExpression]
  private let condition: PairCondition?
  private let context: EvaluationContext
  private let types: [TypeKind]

  /// The right side, whole.
  private let built: Batch
  private var index: KeyIndex
  /// The first row of each key, and the row that follows each one with the same key; -1 ends a chain.
  private let first: [Int32]
  private let following: [Int32]
  /// Rows of the right side that found a partner (`full` only).
  private var builtMatched: [Bool]

  private var probed: Batch?
  private var numbers: [Int32] = []
  private var probedMatched: [Bool] = []
  /// Where the pairing of the left side's batch goes on: its row, and the next partner.
  private var (row, partner): (Int, Int32) = (0, -1)
  private var isPastLeft = false
  /// Nil where the right side is whole.
  private let progress: JoinProgress?
  /// Rows of the left side before the batch that is being joined.
  private var rowsBefore = 0

  private static let pairsMax = 4096

  /// - Parameters:
  ///   - right: all batches of the right side. `left` and `right` have no column in common.
  ///   - condition: what else must hold for a pair.
  ///   - types: of all columns of both sides, by their places.
  ///   - leftPlaces, rightPlaces: the places of each side's columns. A row without a partner has NULLs in the other's.
  package init(
    _ kind: JoinKind, left: any BatchCursor, leftPlaces: [Int], right: [Batch], rightPlaces: [Int], keys: [JoinKey],
    condition: PairCondition?, types: [TypeKind], _ context: EvaluationContext, progress: JoinProgress? = nil
  ) throws(SQLError) {
    self.progress = progress
    self.kind = kind
    self.left = left
    self.leftPlaces = leftPlaces
    self.context = context
    self.types = types
    leftKeys = keys.map { BatchExpression($0.left) }
    self.condition = condition
    if right.isEmpty {
      var none = BatchBuilder(types: types, places: rightPlaces)
      built = none.finish()
    } else {
      built = Batch.concatenating(right, types: types)
    }
    index = KeyIndex(types: keys.map(\.right.type.kind), nulls: .matchesNothing)
    var columns: [Column] = []
    for key in keys { columns.append(try BatchExpression(key.right).evaluate(built, context)) }
    let numbers = index.insert(columns, rowCount: built.count)
    var first = [Int32](repeating: -1, count: index.count)
    var following = [Int32](repeating: -1, count: built.count)
    // From the end, so that the chains lead through the rows in their order.
    for row in numbers.indices.reversed() where numbers[row] >= 0 {
      following[row] = first[Int(numbers[row])]
      first[Int(numbers[row])] = Int32(row)
    }
    self.first = first
    self.following = following
    builtMatched = kind == .full ? [Bool](repeating: false, count: built.count) : []
  }

  package func next() async throws(SQLError) -> Batch? {
    while true {
      try await Pace.breathe()
      if let probed {
        if let pairs = try await nextPairs(of: probed) { return pairs }
        self.probed = nil
        if kind != .inner, let lonely = lonelyRows(of: probed) { return lonely }
      } else if isPastLeft {
        return nil
      } else if let batch = try await left.next() {
        var columns: [Column] = []
        for key in leftKeys { columns.append(try key.evaluate(batch, context)) }
        numbers = index.numbers(of: columns, rowCount: batch.count)
        if kind != .inner { probedMatched = [Bool](repeating: false, count: batch.count) }
        (row, partner) = (0, numbers[0] < 0 ? -1 : first[Int(numbers[0])])
        probed = batch
      } else {
        isPastLeft = true
        if kind == .full { return lonelyBuiltRows() }
      }
    }
  }

  /// The next pairs of the batch that hold, at least one; nil when it has no more.
  private func nextPairs(of batch: Batch) async throws(SQLError) -> Batch? {
    while row < batch.count {
      var leftRows: [Int32] = []
      var rightRows: [Int32] = []
      leftRows.reserveCapacity(batch.count)
      rightRows.reserveCapacity(batch.count)
      while row < batch.count, leftRows.count < Self.pairsMax {
        if partner < 0 {
          row += 1
          if row < batch.count, numbers[row] >= 0 { partner = first[Int(numbers[row])] }
          continue
        }
        leftRows.append(Int32(row))
        rightRows.append(partner)
        partner = following[Int(partner)]
      }
      if leftRows.isEmpty { return nil }
      var pairs = batch.taking(leftRows).merged(with: built.taking(rightRows))
      if let condition {
        let holding = try await condition.truths(pairs)
        if holding.count < pairs.count {
          pairs = pairs.taking(holding)
          leftRows = holding.map { leftRows[Int($0)] }
          rightRows = holding.map { rightRows[Int($0)] }
        }
      }
      if kind != .inner { for row in leftRows { probedMatched[Int(row)] = true } }
      if kind == .full { for row in rightRows { builtMatched[Int(row)] = true } }
      if pairs.count > 0 { return pairs }
    }
    return nil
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
    let rows = probedMatched.indices.filter { !probedMatched[$0] }.map { Int32($0) }
    guard !rows.isEmpty else { return nil }
    return batch.taking(rows).merged(with: built.taking([Int32](repeating: -1, count: rows.count)))
  }

  /// Rows of the right side that found no partner, with NULLs for the left's columns.
  private func lonelyBuiltRows() -> Batch? {
    let rows = builtMatched.indices.filter { !builtMatched[$0] }.map { Int32($0) }
    guard !rows.isEmpty else { return nil }
    var lonely = built.taking(rows)
    for place in leftPlaces { lonely.columns[place] = .repeating(.null, as: types[place], count: rows.count) }
    return lonely
  }
}
