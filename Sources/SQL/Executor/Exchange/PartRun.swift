import Expressions
import Operations
import Plan
import Values

/// One part of another gateway's query, on a query thread of the node that leads its hashes.
package enum PartRun {
  /// The gateway holds the answers of several parts at a time.
  private static let bytesMax = 4 << 20

  /// - Parameter executor: reads at the query's snapshot, and has no spill files.
  /// - Returns: nil where the catalog has other versions of the relations, or the rows are too many for one answer.
  package static func answer(to part: QueryPart, by executor: Executor) async throws(SQLError) -> PartAnswer? {
    guard let (tree, isCounted) = try? QueryTree.decoding(part.plan, for: .queryThread, in: executor.catalog),
      tree.parameterCount == part.arguments.parameters.count
    else { return nil }
    var own = executor
    own.hashes = part.hashes
    own.counters = isCounted ? ExecutionCounters() : nil
    let root = try await own.open(tree, Demand(bound: part.rowsMax))
    var rows: [Row] = []
    var size = 0
    while rows.count < part.rowsMax ?? .max, let more = try await root.nextRows() {
      let wanted = more.prefix((part.rowsMax ?? .max) - rows.count)
      size = wanted.reduce(size) { $0 + $1.sizeEstimate }
      guard size <= min(bytesMax, part.memoryBytesMax) else { return nil }
      rows += wanted
    }
    return PartAnswer(rows: rows, counts: own.counters?.rows(for: tree.root) ?? [])
  }
}
