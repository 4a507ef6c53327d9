import Foundation
import PostgresClient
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
  static let name = "apus_import"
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

  private func alter(_ change: String) throws(PostgresError) {
    try apus.execute("ALTER SUBSCRIPTION \(Self.name) \(change)")
  }

  /// Subscribes to the source's tables that Apus has, and returns when their rows are there.
  func follow() throws(PostgresError) {
    if let ending {
      throw PostgresError(
        "this import was being removed",
        hint: "Run apus import with \(ending == .finished ? "--finish" : "--abandon") again.")
    }
    let (state, hasSlot) = (try state(), try source.has(slot: slot))
    guard hasSlot || state.tables == 0 else {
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
    try source.server.execute("BEGIN")
    let hasChanged = try source.publish(tables, for: slot)
    try source.server.execute("COMMIT")
    if !hasSlot {
      say("Creating the replication slot \(slot). It waits for the transactions that are open at the source.")
      try source.server.execute("SELECT pg_create_logical_replication_slot($1, 'pgoutput')", [slot])
    }
    // Each of these has a running copy begin again.
    if !state.isEnabled { try alter("ENABLE") }
    if hasChanged || state.tables != tables.count { try alter("REFRESH PUBLICATION") }
    try wait { state throws(PostgresError) in
      guard state.tablesReady < state.tables else { return nil }
      let copy = try apus.value(
        "SELECT format('; %s rows of %s', tuples_processed, relid::regclass) FROM pg_stat_progress_copy WHERE pid = $1",
        state.worker)
      return "Copying: \(state.tablesReady) of \(state.tables) tables are done\(copy ?? "")"
    }
    try catchUp()
  }

  /// Returns when Apus has all that the source has committed so far.
  /// - Returns: how many changes it has applied since the import began.
  @discardableResult
  func catchUp() throws(PostgresError) -> Int {
    // This commit also brings earlier asynchronous ones into the log.
    try source.server.execute("COMMENT ON PUBLICATION \(slot) IS 'Made by apus import, which removes it at its end.'")
    let end = try source.server.value("SELECT pg_current_wal_lsn()")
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
    var worker: String?
    var position: String?
    var error: (message: String, detail: String?, time: String?)?
  }

  private func state() throws(PostgresError) -> State {
    let query = """
      SELECT is_enabled, tables, tables_ready, applied_changes, pid, applied_lsn, error, error_detail, error_time
      FROM sys.subscriptions WHERE name = '\(Self.name)' AND database = current_database()
      """
    guard let row = try apus.execute(query).rows.first else { throw PostgresError("the import was removed", hint: nil) }
    let numbers = row[1...3].compactMap { $0.flatMap { Int($0) } }
    guard numbers.count == 3 else {
      throw PostgresError("the cluster cannot tell the import's progress now", hint: "Run apus import again.")
    }
    return State(
      isEnabled: row[0] == "t", tables: numbers[0], tablesReady: numbers[1], changeCount: numbers[2], worker: row[4],
      position: row[5], error: row[6].map { ($0, row[7], row[8]) })
  }

  /// - Parameter progress: nil at the end.
  private func wait(_ progress: (State) throws(PostgresError) -> String?) throws(PostgresError) {
    var (lines, failures): (ProgressLines, Set<String?>) = (ProgressLines(), [])
    while case let state = try state(), let line = try progress(state) {
      guard state.isEnabled else {
        throw PostgresError("the subscription was disabled", hint: "Run apus import again.")
      }
      if let error = state.error, failures.insert(error.time).inserted, failures.count >= 3 {
        throw PostgresError(
          error.message, detail: error.detail,
          hint: "The cluster keeps trying. Mend the cause, and run apus import again.")
      }
      lines.say(line)
      usleep(200_000)
    }
  }
}
