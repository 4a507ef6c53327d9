import Executor
import Keys
import MVCC
import Operations
import Runtime
import Schema
import SessionRegistry
import SessionState
import Values

/// A node's part in moving the tables that have the keys of an earlier release: those that lie outside of their groups' tablets
/// (`CatalogSnapshot.strayTables`), and those that are to hash tags.
///
/// It keeps no state: the catalog says what is left. The leader of a table's first tablet moves it, so the rows pass through a node
/// that may hold them. A node moves one table at a time, and so does a group.
package struct TableConversion: Sendable {
  /// Hears of each attempt. The error is nil where the table has moved.
  package typealias Report = @Sendable (TableDescriptor, SQLError?) -> Void
  /// Names the tables that are to hash tags, and do not yet.
  package typealias Untagged = @Sendable (CatalogSnapshot) -> [TableDescriptor]

  private let cluster: any DataPlane & CopyingPlane
  private let runtime: Runtime
  private let limits: ExecutionLimits
  private let makeQueryLoop: @Sendable () -> any Loop
  private let untagged: Untagged
  private let report: Report

  private static let intervalNanoseconds: UInt64 = 3_000_000_000
  /// An attempt may have spent all its time in an outage.
  private static let restNanosecondsMax: UInt64 = 60_000_000_000
  /// It gives up a copy that waits so long for one transaction.
  private static let lockTimeoutMilliseconds: UInt64 = 600_000

  package init(
    on cluster: any DataPlane & CopyingPlane, runtime: Runtime, limits: ExecutionLimits,
    makeQueryLoop: @escaping @Sendable () -> any Loop, untagged: @escaping Untagged, report: @escaping Report
  ) {
    self.cluster = cluster
    self.runtime = runtime
    self.limits = limits
    self.makeQueryLoop = makeQueryLoop
    self.untagged = untagged
    self.report = report
  }

  private var loop: any Loop { runtime.loops[0] }

  /// Returns when its task is cancelled.
  package func run() async {
    var cleanVersion: UInt64?
    while await loop.sleep(nanoseconds: loop.delay(every: Self.intervalNanoseconds)) {
      let version = cluster.catalog.version
      guard version != cleanVersion, cluster.catalogIsCurrent, !cluster.catalog.isStandby else { continue }
      let strays = cluster.catalog.strayTables + untagged(cluster.catalog)
      if strays.isEmpty { cleanVersion = version }
      // The first table founds the group's tablets, so the others wait for it.
      var waiting: Set<ColocationKey> = []
      for table in strays where table.colocationKey.map(waiting.contains) != true {
        if await isDue(table), await convert(table) { continue }
        if let group = table.colocationKey { waiting.insert(group) }
      }
    }
  }

  private func isDue(_ table: TableDescriptor) async -> Bool {
    let catalog = cluster.catalog
    let copyName = CopyName.move.of(table.id)
    guard !Task.isCancelled, !catalog.isStandby, cluster.hasSpareDisk,
      catalog.tables[table.id]?.version == table.version,
      catalog.pending[table.id] == nil, table.indexes.allSatisfy({ $0.state == .ready }),
      !catalog.pending.values.contains(where: { $0.newest?.name == copyName }),
      let first = catalog.map.tablet(of: table.storage.keyPrefix)
    else { return false }
    return await cluster.serves(first)
  }

  /// - Returns: whether the table has moved.
  private func convert(_ table: TableDescriptor) async -> Bool {
    let began = cluster.monotonicNanoseconds
    var failure: SQLError?
    do throws(SQLError) { try await move(table) } catch { failure = error }
    runtime.faults.probe(failure == nil ? "a table is converted to its new keys" : "a conversion begins again")
    report(table, failure)
    // Writers get their turn between two tables. After a failure, the node rests twice as long as it has worked, up to a minute.
    let took = cluster.monotonicNanoseconds - began
    await loop.sleep(
      nanoseconds: failure == nil ? min(took, Self.intervalNanoseconds) : min(2 * took, Self.restNanosecondsMax))
    return failure == nil
  }

  private func move(_ table: TableDescriptor) async throws(SQLError) {
    let facts = SessionFacts(ofNodeIn: DatabaseDescriptor.ownName)
    let alone = SchemaChanges(
      dataPlane: cluster, loop: loop, queryLoop: makeQueryLoop(), transaction: nil, isFinal: true,
      options: TransactionOptions(lockTimeoutMilliseconds: Self.lockTimeoutMilliseconds), limits: limits, deadline: nil,
      activity: SessionActivity(facts: facts, startMicroseconds: 0), basis: CatalogBasis(),
      creator: Rights(.superuser, in: cluster.catalog, database: facts.database),
      clearance: Clearance(in: cluster.catalog))
    try await alone.inTransaction { changes throws(SQLError) in
      changes.basis.version = changes.catalog.version
      guard var move = TableMove(of: table, to: table.tablespace, changes) else { throw .rewriteLost(table.name) }
      move.isAutomatic = true
      guard table.colocationKey != nil else { return try await move.hashTags() }
      try await move.run(changes.catalog.sharding(inGroupOf: table))
    }
  }
}
