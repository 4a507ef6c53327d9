import ArgumentParser
import Foundation
import PostgresClient

/// `apus changes`: follows tables through a slot of the plugin `wal2json`.
struct ChangesCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "changes", abstract: "Print the committed changes of tables as JSON lines.",
    discussion: """
      It prints each insert, update, delete and TRUNCATE in commit order, in format 2 of wal2json, until it is interrupted.
        apus changes orders shop.items       from now on
        apus changes orders --slot audit     from where the last run with this slot has ended
      """)

  @Argument(help: "Tables. A partitioned one stands for the partitions that it has now.") var tables: [String]
  @Option(
    help: "A replication slot that stays, and is made if it is missing. After a crash some changes may come again.")
  var slot: String?
  @Option(
    help:
      "The lsn of the last line that you have from this slot. The command fails if the cluster has lost that change.")
  var after: String?
  @Flag(help: "End when all changes so far are printed.") var once = false
  @OptionGroup var connection: ConnectionOptions

  /// As the option `add-tables` has them.
  private static let leaves = #"""
    SELECT regexp_replace(nspname, '[^[:alnum:]_]', '\\\&', 'g') || '.' || regexp_replace(relname, '[^[:alnum:]_]', '\\\&', 'g')
    FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
    WHERE relkind = 'r' AND (c.oid = $1::regclass OR c.oid IN (SELECT relid FROM pg_partition_tree($1::regclass)))
    """#

  private static let changes = """
    SELECT data, lsn FROM pg_logical_slot_peek_changes($1, $2, 10000, 'format-version', '2', 'include-lsn', 'on', 'include-timestamp', 'on',
      'include-types', 'off', 'add-tables', $3)
    """

  func validate() throws {
    if after != nil, slot == nil { throw ValidationError("--after needs --slot") }
  }

  func run() async throws {
    let target = try connection.targetWithPassword()
    do throws(PostgresError) { try follow(try PostgresConnection(target)) } catch {
      throw CleanExit.failure("error: " + [error.message, error.detail].compactMap(\.self).joined(separator: "\n"))
    }
  }

  private func follow(_ server: PostgresConnection) throws(PostgresError) {
    func value(_ query: String, _ parameters: [String?] = []) throws(PostgresError) -> String? {
      try server.execute(query, parameters).rows.first?[0]
    }
    let ids = try tables.map { name throws(PostgresError) in
      try value("SELECT $1::pg_catalog.regclass::pg_catalog.oid", [name])
    }
    // No function of another role may take the place of a built-in one.
    _ = try server.execute("SET statement_timeout = 0; SET search_path = ''")
    var patterns: [String] = []
    for (table, id) in zip(tables, ids) {
      let found = try server.execute(Self.leaves, [id]).rows.compactMap { $0[0] }
      if found.isEmpty { _ = CleanExit.failure("note: \(table) has no rows of its own that could change") }
      patterns += found
    }
    let name = try value("SELECT coalesce($1, 'apus_changes_' || pg_backend_pid())", [slot])
    if let after {
      // The cluster refuses a position from a history that it has lost, and a slot that it has lost with it.
      let confirmed = try value("SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = $1", [name])
      _ = try server.execute(
        "SELECT pg_replication_slot_advance($1, greatest($2::pg_lsn, $3::pg_lsn))", [name, after, confirmed])
    } else if try value("SELECT 1 FROM pg_replication_slots WHERE slot_name = $1", [name]) == nil {
      _ = try server.execute("SELECT pg_create_logical_replication_slot($1, 'wal2json', $2)", [name, "\(slot == nil)"])
    }
    while true {
      let now = try value("SELECT pg_current_wal_lsn()")
      let lines = try server.execute(Self.changes, [name, now, patterns.joined(separator: ",")]).rows
      let changes = lines.compactMap { $0[0] }.filter { line in
        !"BCM".contains { line.hasPrefix(#"{"action":"\#($0)"#) }
      }
      do { try Output.write(Data(changes.map { $0 + "\n" }.joined().utf8)) } catch {
        throw PostgresError(message: "the changes cannot be written: \(error.localizedDescription)")
      }
      // The last line ends a transaction, and has the position behind it.
      let end = lines.last?[1]
      let isAll = lines.count < 10_000
      _ = try server.execute("SELECT pg_replication_slot_advance($1, $2)", [name, isAll ? now : end])
      if isAll, once { return }
      if isAll { usleep(lines.isEmpty ? 200_000 : 20_000) }
    }
  }
}
