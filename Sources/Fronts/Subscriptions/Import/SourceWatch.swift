import Logging
import PostgresClient
import Runtime
import Values

/// Runs beside the worker of an import. It reports a change of the source's definitions, and keeps the import out of the source's way.
package struct SourceWatch: Sendable {
  let context: WorkerContext

  /// Whether the table `c` has a replica identity that an import can use. Without one, the source refuses the updates and deletes
  /// that a publication would send.
  ///
  /// Apus finds no row by a generated column, and no publication can send the virtual columns of a `FULL` identity.
  package static let hasIdentity = """
    (relreplident = 'f' AND NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attgenerated = 'v')
      OR EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisvalid AND indimmediate
      AND CASE relreplident WHEN 'd' THEN indisprimary WHEN 'i' THEN indisreplident END
      AND NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = indrelid AND attnum = ANY (indkey) AND attgenerated <> '')))
    """

  /// The statement that ends the source's sessions which copy tables for the import with this slot.
  package static func endCopies(of slot: String, where condition: String = "true") -> String {
    """
    SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots
    WHERE temporary AND starts_with(slot_name::text, \(SQLText.literal(slot + "_copy_"))) AND \(condition)
    """
  }

  private static let second: UInt64 = 1_000_000_000
  /// Inventories take at most this share of one session's time at the source.
  private static let restFactor: UInt64 = 20

  private var now: UInt64 { context.runtime.clock.monotonicNanoseconds() }

  /// Returns when the task is cancelled. The worker reports a source that cannot be reached.
  func run() async {
    repeat {
      try? await context.sessions.withSession { session, _ throws(SQLError) in try await watch(session) }
    } while await context.runtime.sleep(nanoseconds: Self.second)
  }

  private func watch(_ session: LocalSession) async throws(SQLError) {
    let link = try await PublisherLink(to: context.own.connection, as: context.name, streams: false, context.runtime)
    let failure = "could not watch the source"
    try await link.run(or: failure) { _ = try $0.execute("\($0.importSettings) SET lock_timeout = 200") }
    var agreed: Inventory?
    var shown: String??
    var nextInventory: UInt64 = 0
    repeat {
      // Another try follows where a lock or the slot is taken.
      try await link.run(or: failure) { server in
        do { try giveWay(at: server) } catch  where server.isUsable {}
      }
      guard now >= nextInventory, let record = context.importRecord else { continue }
      let start = now
      let found = try? await link.run(or: failure) { try Inventory(of: $0) }
      nextInventory = now + (now - start) * Self.restFactor
      guard let found else { continue }
      if found.checksum == record.source { agreed = found }
      let warning = found.checksum == record.source ? nil : Self.warning(agreed?.objects(differingFrom: found) ?? [])
      if shown == .some(warning) { continue }
      try await context.progress(in: session).store(warning: warning)
      if let warning { context.logger.warning("an import needs attention", metadata: ["reason": "\(warning)"]) }
      shown = .some(warning)
    } while await context.runtime.sleep(nanoseconds: Self.second)
  }

  private static func warning(_ objects: [String]) -> String {
    let names = objects.prefix(5) + (objects.count > 5 ? ["and \(objects.count - 5) more"] : [])
    return "the source's definitions have changed\(names.isEmpty ? "" : " (\(Array(names).commas))"). "
      + "Make the same change in Apus, and run apus import again"
  }

  private func giveWay(at server: PostgresConnection) throws(PostgresError) {
    guard let slot = context.own.slot else { return }
    // The application would queue behind a statement that waits for a copy's lock. That copy begins again.
    let blockers = """
      SELECT unnest(pg_blocking_pids(pid)) FROM pg_locks WHERE locktype = 'relation' AND mode = 'AccessExclusiveLock' AND NOT granted
      """
    try server.execute(Self.endCopies(of: slot, where: "active_pid IN (\(blockers))"))
    // The next run of `apus import` copies such a table again.
    let keyless = try server.values(
      """
      SELECT c.oid::regclass FROM pg_publication p JOIN pg_publication_rel ON prpubid = p.oid JOIN pg_class c ON c.oid = prrelid
      WHERE pubname = $1 AND NOT \(Self.hasIdentity)
      """, slot)
    for table in keyless {
      try server.execute("ALTER PUBLICATION \(SQLText.quotedIdentifier(slot)) DROP TABLE ONLY \(table)")
    }
    guard server.release >= 18 else { return }
    // The worker does not read the slot during the copy, and the source invalidates an idle slot.
    try server.execute(
      """
      SELECT pg_replication_slot_advance(slot_name, confirmed_flush_lsn) FROM pg_replication_slots WHERE slot_name = $1 AND NOT active
        AND now() - inactive_since > nullif(current_setting('idle_replication_slot_timeout'), '0')::interval / 4
      """, [slot])
  }
}
