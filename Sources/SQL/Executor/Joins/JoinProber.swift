import Batches
import Expressions
import Values

/// Finds the pairs of batches of a join's streaming side. It keeps nothing of them, so several threads may use it.
struct JoinProber: Sendable {
  let table: JoinTable
  /// Over the streaming side.
  let keys: [BatchExpression]
  /// Each one sees the pairs that those before it leave.
  let conditions: [BatchExpression]
  let context: EvaluationContext
  /// Whether it only matters that a row has a partner.
  let wantsOnePartner: Bool

  /// Pairs for which the condition holds, and the rows of both sides that they are made of.
  struct Pairs: Sendable {
    var batch: Batch
    var probedRows: [Int32]
    var tableRows: [Int32]
    /// With those for which it does not hold.
    let testedCount: Int

    mutating func keep(_ rows: [Int32]) {
      if rows.count == batch.count { return }
      (batch, probedRows, tableRows) = (batch.taking(rows), probedRows.taking(rows), tableRows.taking(rows))
    }
  }

  /// A batch whose pairing has begun.
  struct Probed: Sendable {
    let batch: Batch
    fileprivate var probe: JoinTable.Probe
    /// What a thread has found ahead.
    fileprivate var ready: ArraySlice<Pairs> = []
  }

  /// A thread pairs each batch up to so many steps, and all up to so many bytes. The rest waits until these pairs are taken.
  private static let stepsAheadMax = 16
  private static let bytesAheadMax = 4 << 20

  func begin(_ batch: Batch) throws(SQLError) -> Probed {
    var columns: [Column] = []
    for key in keys { columns.append(try key.evaluate(batch, context)) }
    return Probed(batch: batch, probe: table.probe(columns, rowCount: batch.count))
  }

  /// One step, which may find no pair; nil when the batch has no more.
  func nextPairs(of probed: inout Probed) throws(SQLError) -> Pairs? {
    if let pairs = probed.ready.popFirst() { return pairs }
    return try step(&probed)
  }

  private func step(_ probed: inout Probed) throws(SQLError) -> Pairs? {
    if probed.probe.isOver { return nil }
    if wantsOnePartner, conditions.isEmpty {
      let (probedRows, tableRows) = table.firstPairs(&probed.probe)
      return Pairs(
        batch: Batch(count: 0, columns: []), probedRows: probedRows, tableRows: tableRows, testedCount: probedRows.count
      )
    }
    let (probedRows, tableRows) = wantsOnePartner ? table.round(of: &probed.probe) : table.pairs(&probed.probe)
    let isEachOnce = table.hasUniqueKeys && probedRows.count == probed.batch.count
    let both = (isEachOnce ? probed.batch : probed.batch.taking(probedRows)).merged(with: table.rows.taking(tableRows))
    var pairs = Pairs(batch: both, probedRows: probedRows, tableRows: tableRows, testedCount: both.count)
    for condition in conditions where pairs.batch.count > 0 { pairs.keep(try condition.truths(pairs.batch, context)) }
    if wantsOnePartner { table.endRound(of: &probed.probe, matched: pairs.probedRows) }
    return pairs
  }

  /// Begins some batches, and finds their first pairs.
  func pairing(_ batches: ArraySlice<Batch>) throws(SQLError) -> [Probed] {
    var (all, bytes): ([Probed], Int) = ([], 0)
    for batch in batches {
      var probed = try begin(batch)
      while probed.ready.count < Self.stepsAheadMax, bytes < Self.bytesAheadMax, let pairs = try step(&probed) {
        try Pace.checkCancellation()
        bytes += pairs.batch.sizeEstimate
        probed.ready.append(pairs)
      }
      all.append(probed)
    }
    return all
  }
}
