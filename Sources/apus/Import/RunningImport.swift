import Foundation
import PostgresClient
import Subscriptions
import Values

/// An import that has passed its trial. Its subscription holds all its state, and each of its steps can run again.
struct RunningImport {
  let apus: PostgresConnection
  let source: ImportSource
  private let slot: String
  /// Whether an interrupted run was making the definitions.
  let isDefining: Bool
  /// Set where an interrupted run was removing the import.
  let ending: Ending?

  /// The subscription's comment once its slot may be gone.
  enum Ending: String {
    case finished = "The import is finished, and is being removed."
    case abandoned = "The import is abandoned, and is being removed."
  }

  /// Of the subscription.
  static let name = ImportRecord.name
  private static let own = """
    FROM pg_subscription WHERE subname = '\(name)' AND subdbid = (SELECT oid FROM pg_database WHERE datname = current_database())
    """

  /// Nil where the database has none.
  /// - Parameter address: takes the place of the one that the subscription has.
  init?(in apus: PostgresConnection, from address: String?) throws(PostgresError) {
    guard let row = try apus.execute("SELECT subconninfo, subpublications[1], subslotname \(Self.own)").rows.first,
      let stored = row[0], let slot = row[1]
    else { return nil }
    (self.apus, self.slot) = (apus, slot)
    let comment = try Self.comment(in: apus)
    (isDefining, ending) = (comment?.hasPrefix(ImportDefinitions.commentPrefix) == true, comment.flatMap(Ending.init))
    guard row[2] != nil else {
      throw PostgresError(
        "this database is a copy of one that was being imported", hint: "Run DROP SUBSCRIPTION \(Self.name).")
    }
    source = try ImportSource(address ?? stored)
    guard address != nil, source.target.connectionString != stored else { return }
    let (hasSlot, state) = (try source.has(slot: slot), try state())
    guard hasSlot || state.tables == 0 else {
      throw PostgresError(
        "this database has an import of another source", hint: "Leave the source out, or abandon that import.")
    }
    try alter("CONNECTION \(SQLText.literal(source.target.connectionString))")
  }

  static func comment(in apus: PostgresConnection) throws(PostgresError) -> String? {
    try apus.value("SELECT obj_description(oid, 'pg_subscription') \(own)")
  }

  func hasNewDefinitions() throws(PostgresError) -> Bool {
    try Inventory(of: source.server).checksum != ImportRecord(comment: Self.comment(in: apus))?.source
  }

  private func alter(_ change: String) throws(PostgresError) {
    try apus.execute("ALTER SUBSCRIPTION \(Self.name) \(change)")
  }

  func requireUnended() throws(PostgresError) {
    if let ending {
      throw PostgresError(
        "this import was being removed",
        hint: "Run apus import with \(ending == .finished ? "--finish" : "--abandon") again.")
    }
  }

  /// Subscribes to the source's tables that Apus has, and returns when their rows are there.
  func follow() throws(PostgresError) {
    try requireUnended()
    let (state, hasSlot) = (try state(), try source.has(slot: slot))
    guard hasSlot || state.tables == 0, try !source.hasGivenUp(slot: slot) else {
      throw PostgresError(
        "the source has lost the replication slot \(slot), and with it changes",
        hint: "Run apus import --abandon, and import into a new database.")
    }
    var tables: [ImportSource.Table] = []
    for table in try source.tables() where !table.isCopiedAtEnd {
      if try apus.has(relation: table.name) {
        tables.append(table)
      } else {
        say("Apus lacks \(table.name), so its rows are left out. Create the table, and run apus import again.")
      }
    }
    let missing = try source.preparePublications(of: tables, for: slot)
    if state.tables > 0 { try forget(missing, isEnabled: state.isEnabled) }
    for table in missing { try source.publish(table, for: slot) }
    if !hasSlot {
      say("Creating the replication slot \(slot). It waits for the transactions that are open at the source.")
      try source.server.execute("SELECT pg_create_logical_replication_slot($1, 'pgoutput')", [slot])
    }
    // Each of these has a running copy begin again.
    if !state.isEnabled { try alter("ENABLE") }
    if try subscribed() != Set(tables.map(\.name)) {
      try alter("REFRESH PUBLICATION")
    }
    try wait { state throws(PostgresError) in
      guard state.tablesReady < state.tables else { return nil }
      let copies = try apus.values(
        "SELECT format('; %s rows of %s', tuples_processed, relid::regclass) FROM pg_stat_progress_copy WHERE datname = current_database()"
      )
      return "Copying: \(state.tablesReady) of \(state.tables) tables are done\(copies.joined())"
    }
    try catchUp()
  }

  private func subscribed() throws(PostgresError) -> Set<String> {
    let query =
      "SELECT nspname, relname FROM pg_subscription_rel JOIN pg_class c ON c.oid = srrelid JOIN pg_namespace n ON n.oid = relnamespace"
    let names = try apus.value("SELECT json_agg(t) FROM (\(query) WHERE srsubid = (SELECT oid \(Self.own))) t")
    // A later release has more keywords to quote.
    return Set(
      try source.server.values(
        "SELECT format('%I.%I', t ->> 'nspname', t ->> 'relname') FROM json_array_elements($1) t", names))
  }

  /// A table that was out of its publication has missed changes, so its copy begins again.
  private func forget(_ unpublished: [ImportSource.Table], isEnabled: Bool) throws(PostgresError) {
    let stale = try subscribed().intersection(unpublished.map(\.name)).sorted()
    if stale.isEmpty { return }
    if !isEnabled { try alter("ENABLE") }
    try alter("REFRESH PUBLICATION")
    for name in stale {
      say("\(name) was made anew at the source, or its replica identity has changed. Its rows are copied again.")
      try apus.execute(
        "BEGIN; SET LOCAL session_replication_role = replica; DELETE FROM \(try apus.ownRows(of: name)); COMMIT")
    }
  }

  /// Returns when Apus has all that the source has committed so far.
  /// - Returns: how many changes it has applied since the import began.
  @discardableResult
  func catchUp() throws(PostgresError) -> Int {
    // The transaction's own commit follows this position, so the stream gets beyond it, and beyond all asynchronous commits.
    let end = try source.server.value("SELECT pg_current_wal_insert_lsn(), txid_current()")
    try wait { state throws(PostgresError) in
      let isBehind = try apus.value("SELECT coalesce($1::pg_lsn, '0/0') < $2::pg_lsn", state.position, end) == "t"
      return isBehind
        ? "Catching up: at \(state.position ?? "the start") of \(end ?? ""), after \(state.changeCount) changes" : nil
    }
    return try state().changeCount
  }

  func remove(as ending: Ending) throws(PostgresError) {
    try apus.execute("COMMENT ON SUBSCRIPTION \(Self.name) IS '\(ending.rawValue)'")
    try alter("DISABLE")
    // A node that has lost its power or network closes no connection.
    _ = try? source.server.execute(SourceWatch.endCopies(of: slot))
    _ = try? source.server.value(
      "SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE slot_name = $1", slot)
    for left in (0..<150).reversed() where try source.has(slot: slot) {
      do throws(PostgresError) { try source.server.execute("SELECT pg_drop_replication_slot($1)", [slot]) } catch {
        guard error.sqlState == "55006", left > 0 else { throw error }
        usleep(500_000)
      }
    }
    try source.server.execute(
      "DROP PUBLICATION IF EXISTS \(ImportSource.publications(of: slot).joined(separator: ", "))")
    try apus.execute("ALTER SUBSCRIPTION \(Self.name) SET (slot_name = NONE); DROP SUBSCRIPTION \(Self.name)")
  }

  // MARK: Progress

  private struct State {
    var isEnabled: Bool
    var tables: Int
    var tablesReady: Int
    var changeCount: Int
    var position: String?
    var error: (message: String, detail: String?, time: String?)?
  }

  private func state() throws(PostgresError) -> State {
    let query = """
      SELECT is_enabled, tables, tables_ready, applied_changes, applied_lsn, error, error_detail, error_time
      FROM sys.subscriptions WHERE name = '\(Self.name)' AND database = current_database()
      """
    guard let row = try apus.execute(query).rows.first else { throw PostgresError("the import was removed", hint: nil) }
    let numbers = row[1...3].compactMap { $0.flatMap { Int($0) } }
    guard numbers.count == 3 else {
      throw PostgresError(message: "the cluster cannot tell the import's progress now", sqlState: "57P03")
    }
    return State(
      isEnabled: row[0] == "t", tables: numbers[0], tablesReady: numbers[1], changeCount: numbers[2],
      position: row[4], error: row[5].map { ($0, row[6], row[7]) })
  }

  /// - Parameter progress: nil at the end.
  private func wait(_ progress: (State) throws(PostgresError) -> String?) throws(PostgresError) {
    var (lines, failures): (ProgressLines, Set<String?>) = (ProgressLines(), [])
    var warning = try state().error?.message
    while case let state = try state(), let line = try progress(state) {
      guard state.isEnabled else {
        throw PostgresError("the subscription was disabled", hint: "Run apus import again.")
      }
      // A warning has no time.
      if let error = state.error, error.time == nil, error.message != warning { say("Warning: \(error.message).") }
      warning = state.error?.message
      if let error = state.error, error.time != nil, failures.insert(error.time).inserted, failures.count >= 3 {
        throw PostgresError(
          error.message, detail: error.detail,
          hint:
            "The cluster keeps trying, and the source keeps its log. Mend the cause and run apus import again, or use --abandon."
        )
      }
      lines.say(line)
      usleep(200_000)
    }
  }
}
