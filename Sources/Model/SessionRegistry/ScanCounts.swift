import Keys
import Schema
import Synchronization

/// One way in which a statement gets to rows.
package struct Scan: NumberHashed, Sendable {
  /// A table, or the relation of an index.
  package var relation: TableID
  /// Whether it reads all rows of a table or of a partition, in any order. Otherwise it uses the relation's key.
  package var isSequential: Bool

  package init(_ relation: TableID, isSequential: Bool = false) {
    self.relation = relation
    self.isSequential = isSequential
  }

  package var hashedNumber: UInt64 { UInt64(relation.rawValue) }
}

/// Counts the scans that the statements of a node's sessions begin, for `pg_stat_user_tables` and `pg_stat_user_indexes`.
package final class ScanCounts: Sendable {
  private final class Share: Sendable {
    let counts = Mutex<[Scan: Int]>([:])
  }

  /// Sessions are spread over these, so that they seldom wait for each other.
  private let shares = (0..<16).map { _ in Share() }

  /// - Parameter catalog: tells which relations were dropped.
  package func count(_ scan: Scan, times: Int = 1, by processID: Int32, in catalog: @autoclosure () -> CatalogSnapshot)
  {
    let share = shares[Int(processID & 15)]
    let kinds: Int? = share.counts.withLock { counts in
      let known = counts.count
      counts[scan, default: 0] += times
      return counts.count > known ? counts.count : nil
    }
    guard let kinds, case let tables = catalog().tables, kinds > 4 * tables.count else { return }
    share.counts.withLock { $0 = $0.filter { tables[$0.key.relation] != nil } }
  }

  /// For counts that one session has to itself.
  /// - Returns: what it has counted, in a fixed order.
  package func removeAll(by processID: Int32) -> [(scan: Scan, count: Int)] {
    let counts = shares[Int(processID & 15)].counts.withLock { exchange(&$0, with: [:]) }
    return counts.map { ($0.key, $0.value) }.sorted {
      $0.0.relation == $1.0.relation ? $1.0.isSequential : $0.0.relation < $1.0.relation
    }
  }

  /// Of both kinds.
  package var byRelation: [TableID: Int] {
    shares.reduce(into: [:]) { sums, share in
      for (scan, count) in share.counts.withLock({ $0 }) { sums[scan.relation, default: 0] += count }
    }
  }

  package subscript(scan: Scan) -> Int { shares.reduce(0) { $0 + $1.counts.withLock { $0[scan] ?? 0 } } }
}
