import Keys
import MVCC
import Schema
import Synchronization
import Transactions

/// A node's newest `Census` of each database. The tablets' history tells what has changed since, so writers do nothing for it.
final class Censuses: Sendable {
  private struct Kept {
    let census: Census
    /// `FLUSHDB` gives the table another one.
    let range: KeyRange
    let time: HybridTime
  }

  private let gateway: Gateway
  private let newest = Mutex<[Int: Kept]>([:])

  /// Counting fewer keys is cheaper than asking for their changes.
  private static var headsMin: Int { 100 }

  init(_ gateway: Gateway) { self.gateway = gateway }

  /// - Precondition: `ExpiryCheck` has confirmed the keys that the census takes for expired. Later counts do not check them.
  func keep(_ census: Census, of table: KeyTable, at time: HybridTime) {
    let kept = Kept(census: census, range: table.relation.wholeRange, time: time)
    newest.withLock { $0[table.database] = census.total.headCount < Self.headsMin ? nil : kept }
  }

  /// What a count at a snapshot begins with.
  func census(of table: KeyTable, at time: HybridTime) async -> Census {
    guard let kept = newest.withLock({ $0[table.database] }), kept.range == table.relation.wholeRange else {
      return Census()
    }
    var census = kept.census
    let requestsMax = 2 * table.tablets.parts(of: kept.range).count + census.total.headCount / 2_000
    // A count with a later snapshot may have ended first. After an error the count reads all rows, and reports its own.
    census.changed = try? await positions(
      in: table, changed: min(time, kept.time)...max(time, kept.time), requestsMax)
    return census
  }

  /// Nil where the history is gone, or takes more requests.
  private func positions(in table: KeyTable, changed times: ClosedRange<HybridTime>, _ requestsMax: Int) async throws
    -> Set<Int>?
  {
    var rest = [table.relation.wholeRange]
    var positions: Set<Int> = []
    for _ in 0..<requestsMax where !rest.isEmpty {
      let batch = try await gateway.export(firstOf: &rest, since: times.lowerBound, at: times.upperBound)
      if batch.isWhole { return nil }
      var entries = VersionRun.Entries(of: batch.bytes)
      while try entries.next() { positions.insert(table.positions.position(at: entries.key)) }
    }
    return rest.isEmpty ? positions : nil
  }
}
