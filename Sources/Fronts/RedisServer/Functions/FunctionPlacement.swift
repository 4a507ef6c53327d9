import Keys
import Runtime
import Schema
import Synchronization

/// Makes the libraries' table a global table once the cluster has several regions, since each `FCALL` reads it.
///
/// Within one region that read is short, and the table stays as it is. So does a table whose place a user has chosen.
final class FunctionPlacement: Sendable {
  /// On the monotonic clock; `.max` while the table is being moved.
  private let nextCheck = Mutex<UInt64>(0)

  /// `pg_reference` keeps the number of voters that it is created with, and fewer nodes would give it only one.
  private static var nodeCountMin: Int { 3 }
  private static var retryNanoseconds: UInt64 { 10_000_000_000 }

  /// Starts the move if it is due, and does not wait for it.
  /// - Returns: whether it has.
  @discardableResult
  func check(_ table: KeyTable, _ services: RedisServices, on loop: any Loop) -> Bool {
    guard Self.shouldBeGlobal(table.relation, in: services.plane.catalog) else { return false }
    let clock = services.runtime.clock
    let isDue = nextCheck.withLock { next in
      guard next <= clock.monotonicNanoseconds() else { return false }
      next = .max
      return true
    }
    guard isDue else { return false }
    loop.spawn { [self] in
      // It fails where another node was first. After any other failure, a later call tries again.
      try? await services.define("SELECT create_reference_table('\(table.relation.schema).\(KeyTable.name)')")
      nextCheck.withLock { $0 = clock.monotonicNanoseconds() + Self.retryNanoseconds }
    }
    return true
  }

  private static func shouldBeGlobal(_ table: TableDescriptor, in catalog: CatalogSnapshot) -> Bool {
    guard table.tablespace == TablespaceDescriptor.clusterID, table.keyLayout.distributionColumn == nil,
      !catalog.isStandby
    else { return false }
    let nodes = catalog.nodes.values.lazy.filter { !$0.isLeaving }
    guard let first = nodes.first, nodes.contains(where: { $0.region != first.region || $0.cloud != first.cloud })
    else { return false }
    // A global table is on every node, which a rule that names places may forbid.
    return nodes.count >= nodeCountMin && !catalog.isConfined(table)
  }
}
