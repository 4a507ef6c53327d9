import Expressions
import Operations
import Schema

/// Locks the rows that a search has found, above its sort and below its limit.
///
/// | input | |
/// |---|---|
/// | 0 | the search, on the statement's snapshot |
/// | 1 | the query over one row of its source, which it reads from `source`: it yields the output if the row still passes |
/// | 2 | with `leftOut == .output`, the same without the query's condition |
package struct LockPlan: Sendable {
  /// What the search leaves to each row's turn.
  package enum LeftOut: Sendable {
    case nothing
    case output
    /// So that `WHERE pg_try_advisory_xact_lock(id) LIMIT 1` takes no lock behind its row.
    case outputAndConditionsWithEffects
  }

  /// Their offsets count in `source`.
  package var locks: [JoinLock]
  /// The columns of the search that are the query's output.
  package var output: [Int]
  /// The columns of the search that the query reads of its relations, and the parameters by which it reads them again: as they are now, and
  /// as the search has found them.
  package var source: [(column: Int, parameter: Int, asFound: Int)]
  package var leftOut = LeftOut.nothing
  package var hasOrder = false
  /// Whether the output has effects, which a row has to have just before its lock.
  package var hasEffectsBehindSort = false
  /// Whether the tablets may test the rows that they lock.
  package var allowsTablets = false

  package init(_ locks: [JoinLock], output: [Int], source: [(column: Int, parameter: Int, asFound: Int)]) {
    self.locks = locks
    self.output = output
    self.source = source
  }
}

/// The search of a locking query that is one scan, so that the tablets can test and lock its rows.
package struct LockedScan: Sendable {
  /// Yields the query's output.
  package var scan: TableScan
  package var locking: RowLocking
  /// By places in the output; empty where the scan has the query's order.
  package var sort: [SortKey] = []
  /// The node that counts it.
  package var node: PlanNode

  /// Nil for any other node.
  package init?(_ lock: PlanNode) {
    guard case .lock(let plan) = lock.operation, plan.allowsTablets else { return nil }
    var search = lock.inputs[0]
    if case .sort(let keys, presortedCount: 0) = search.operation {
      for var key in keys {
        guard let place = plan.output.firstIndex(of: key.column) else { return nil }
        key.column = place
        sort.append(key)
      }
      search = search.inputs[0]
    }
    guard var scan = search.scan else { return nil }
    let computed = Dictionary(zip(search.columns.map(\.id), scan.output.expressions)) { first, _ in first }
    scan.output = .rows(plan.output.compactMap { computed[$0] })
    self.scan = scan
    locking = plan.locks[0].locking
    node = search
  }
}

extension JoinLock {
  /// The places of the table's columns.
  package var columns: Range<Int> { offset..<offset + table.columns.count }
}
