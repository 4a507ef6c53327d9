import Schema
import Values

/// One setting as PostgreSQL knows it: what values it takes, and where it may be set.
package struct SettingDefinition: Sendable {
  package enum Kind: Sendable {
    case boolean
    /// Bounds, and the unit in which a bare number counts.
    case integer(ClosedRange<Int>, unit: SettingUnit?)
    case real(ClosedRange<Double>)
    case choice([String])
    case string
  }

  package var name: String
  package var kind: Kind
  package var initial: String
  package var isReadOnly = false
  /// Told to the client at start and on change.
  var isReported = false
  package var category: String
  package var summary: String
  /// Where other values would need a feature that is not here: the values that can be set.
  var supportedValues: [String]?

  func exists(in dialect: Dialect) -> Bool {
    !(dialect >= .postgres18 ? DialectSettings.removedNames : DialectSettings.addedNames).contains(name)
  }
}

enum SettingCatalog {
  /// The settings that Apus acts on.
  static let own: [SettingDefinition] = make() + SearchSettings.definitions
  static let definitions = (own + PostgresSettings.definitions + VectorSettings.definitions + DialectSettings.added)
    .sorted {
      $0.name.lowercased() < $1.name.lowercased()
    }
  static let byName: [String: SettingDefinition] = Dictionary(
    uniqueKeysWithValues: definitions.map { ($0.name.lowercased(), $0) })

  private static let isolationLevels = ["serializable", "repeatable read", "read committed", "read uncommitted"]
  private static let messageLevels = [
    "debug5", "debug4", "debug3", "debug2", "debug1", "log", "notice", "warning", "error",
  ]

  private static func make() -> [SettingDefinition] {
    func setting(
      _ name: String, _ kind: SettingDefinition.Kind, _ initial: String, readOnly: Bool = false, reported: Bool = false,
      _ category: String, _ summary: String
    ) -> SettingDefinition {
      SettingDefinition(
        name: name, kind: kind, initial: initial, isReadOnly: readOnly, isReported: reported, category: category,
        summary: summary)
    }
    let client = "Client Connection Defaults / Statement Behavior"
    let locale = "Client Connection Defaults / Locale and Formatting"
    let preset = "Preset Options"
    /// Work that PostgreSQL does in processes of its own, and this database nowhere or in other ways.
    func none(_ name: String, _ summary: String) -> SettingDefinition {
      setting(name, .integer(0...0, unit: nil), "0", readOnly: true, preset, summary)
    }
    func slots(_ name: String, _ summary: String) -> SettingDefinition {
      let count = ReplicationSlot.countMax
      return setting(name, .integer(count...count, unit: nil), "\(count)", readOnly: true, preset, summary)
    }
    let milliseconds = SettingDefinition.Kind.integer(0...Int(Int32.max), unit: .milliseconds)
    return [
      setting(
        "application_name", .string, "", reported: true, "Reporting and Logging / What to Log",
        "Sets the application name to be reported in statistics and logs."),
      setting(
        "apus.copy_rows_per_transaction", .integer(0...Int(Int32.max), unit: nil), "0", client,
        "Sets after how many rows COPY FROM commits, outside of transaction blocks; 0 commits at its end."),
      setting(
        "apus.home_region_only", .boolean, "off", client,
        "Restricts new transactions to tablets in this node's region, so that they wait for no other region."),
      setting(
        "apus.restore_anywhere", .boolean, "off", client,
        "Lets the restore of a dump store rows of regional tables outside of their regions."),
      setting(
        "apus.replay", .boolean, "on", client,
        "Runs a READ COMMITTED transaction again that has lost its locks, if its client cannot tell."),
      setting(
        "apus.check_plpgsql", .boolean, "off", client,
        "Makes CREATE FUNCTION bind the statements of a body in PL/pgSQL, whose errors otherwise show only when they run."
      ),
      setting(
        "apus.disabled_rule", .choice(["none"] + PlanSettings.Rule.allCases.map(\.rawValue)), "none", client,
        "Turns one of the optimizer's rules off, to find out whether it causes a fault."),
      setting(
        DatabaseDescriptor.jobsSetting, .boolean, "on", client,
        "Enables the jobs of a database, and the expiry of its rows."),
      setting(
        Dialect.setting, .choice(Dialect.allCases.map(\.name)), Dialect.postgres15.name, readOnly: true, preset,
        "Shows the release of PostgreSQL whose SQL, functions and catalogs the database has."),
      setting("cron.timezone", .string, "GMT", readOnly: true, preset, "Shows the time zone of schedules."),
      setting(
        "apus.optimize", .boolean, "on", client, "Enables the rules that make statements faster and change no result."),
      setting(
        "apus.read_staleness", milliseconds, "0", client,
        "Sets how old the rows may be that queries outside of blocks and read-only transactions see, so that the nearest replica can answer."
      ),
      setting(
        "apus.read_time", .string, "", client, "Sets the time as of which the session reads; it cannot write then."),
      setting(
        "apus.sequence_cache", .integer(0...Int(Int32.max), unit: nil), "0",
        client,
        "Sets the CACHE of new sequences that name none; with 0 it follows from their table."),
      setting(
        "apus.traceparent", .string, "", "Reporting and Logging / What to Log",
        "Sets the application's span, in whose trace the session's statements are recorded."),
      setting(
        "apus.tracestate", .string, "", "Reporting and Logging / What to Log",
        "Sets the tracestate that goes with apus.traceparent."),
      none("autovacuum_max_workers", "Shows the maximum number of simultaneously running autovacuum worker processes."),
      setting(
        "bytea_output", .choice(["escape", "hex"]), "hex", client, "Sets the output format for bytea."),
      setting(
        "check_function_bodies", .boolean, "on", client,
        "Refuses functions whose bodies name relations and functions that are not there."),
      setting(
        "client_encoding", .string, "UTF8", reported: true, locale, "Sets the client's character set encoding."),
      setting(
        "client_min_messages", .choice(messageLevels), "notice", client,
        "Sets the message levels that are sent to the client."),
      setting(
        "data_directory", .string, "", readOnly: true, "File Locations", "Sets the server's data directory."),
      setting(
        "DateStyle", .string, "ISO, MDY", reported: true, locale,
        "Sets the display format for date and time values."),
      setting(
        "default_table_access_method", .choice(["heap"]), "heap", client,
        "Sets the default table access method for new tables."),
      setting(
        "default_tablespace", .string, "", client, "Sets the default tablespace to create tables and indexes in."),
      setting(
        "default_transaction_deferrable", .boolean, "off", client,
        "Sets the default deferrable status of new transactions."),
      setting(
        "default_transaction_isolation", .choice(isolationLevels), "read committed", client,
        "Sets the transaction isolation level of each new transaction."),
      setting(
        "default_transaction_read_only", .boolean, "off", reported: true, client,
        "Sets the default read-only status of new transactions."),
      setting(
        "extra_float_digits", .integer(-15...3, unit: nil), "1", locale,
        "Sets the number of digits displayed for floating-point values."),
      setting(
        "idle_in_transaction_session_timeout", milliseconds, "0", client,
        "Sets the maximum allowed idle time between queries, when in a transaction."),
      setting(
        "idle_session_timeout", milliseconds, "0", client,
        "Sets the maximum allowed idle time between queries, when not in a transaction."),
      setting(
        "in_hot_standby", .boolean, "off", readOnly: true, reported: true, preset,
        "Shows whether hot standby is currently active."),
      setting(
        "integer_datetimes", .boolean, "on", readOnly: true, reported: true, preset,
        "Shows whether datetimes are integer based."),
      setting(
        "IntervalStyle", .string, "postgres", reported: true, locale, "Sets the display format for interval values."),
      setting(
        "is_superuser", .boolean, "on", readOnly: true, reported: true, preset,
        "Shows whether the current user is a superuser."),
      setting("jit", .boolean, "off", "Query Tuning / Other Planner Options", "Allow JIT compilation."),
      setting(
        "lc_collate", .string, "C", readOnly: true, preset, "Shows the collation order locale."),
      setting(
        "lc_ctype", .string, "C.UTF-8", readOnly: true, preset,
        "Shows the character classification and case conversion locale."),
      setting(
        "lock_timeout", milliseconds, "0", client, "Sets the maximum allowed duration of any wait for a lock."),
      setting(
        "log_min_duration_statement", .integer(-1...Int(Int32.max), unit: .milliseconds), "-1",
        "Reporting and Logging / When to Log",
        "Sets the minimum execution time above which all statements will be logged."),
      setting(
        "max_connections", .integer(1...Int(Int32.max), unit: nil), "100", readOnly: true,
        "Connections and Authentication / Connection Settings",
        "Shows the maximum number of concurrent connections to this node."),
      setting(
        "max_identifier_length", .integer(63...63, unit: nil), "63", readOnly: true, preset,
        "Shows the maximum identifier length."),
      setting(
        "max_index_keys", .integer(32...32, unit: nil), "32", readOnly: true, preset,
        "Shows the maximum number of index keys."),
      none("max_logical_replication_workers", "Shows the maximum number of logical replication worker processes."),
      none("max_prepared_transactions", "Shows the maximum number of simultaneously prepared transactions."),
      slots("max_replication_slots", "Shows the maximum number of simultaneously defined replication slots."),
      slots("max_wal_senders", "Shows the maximum number of simultaneously running WAL sender processes."),
      none("max_worker_processes", "Shows the maximum number of concurrent worker processes."),
      setting(
        "password_encryption", .choice(["scram-sha-256"]), "scram-sha-256",
        "Connections and Authentication / Authentication", "Chooses the algorithm for encrypting passwords."),
      setting(
        "plan_cache_mode", .choice(["auto", "force_generic_plan", "force_custom_plan"]), "auto",
        "Query Tuning / Other Planner Options", "Controls the planner's selection of custom or generic plan."),
      setting("role", .string, "none", readOnly: true, client, "Sets the current role."),
      setting("row_security", .boolean, "on", client, "Enable row security."),
      setting(
        "search_path", .string, "\"$user\", public", client,
        "Sets the schema search order for names that are not schema-qualified."),
      setting(
        "server_encoding", .string, "UTF8", readOnly: true, reported: true, preset,
        "Shows the server (database) character set encoding."),
      setting(
        "server_version", .string, Dialect.postgres15.version, readOnly: true, reported: true, preset,
        "Shows the server version."),
      setting(
        "server_version_num", .integer(Dialect.postgres15.versionNumber...Dialect.postgres15.versionNumber, unit: nil),
        String(Dialect.postgres15.versionNumber), readOnly: true, preset, "Shows the server version as an integer."),
      setting(
        "session_authorization", .string, "", readOnly: true, reported: true, preset, "Shows the session user name."),
      setting(
        "standard_conforming_strings", .boolean, "on", reported: true,
        "Version and Platform Compatibility / Previous PostgreSQL Versions",
        "Causes '...' strings to treat backslashes literally."),
      setting(
        "statement_timeout", milliseconds, "0", client, "Sets the maximum allowed duration of any statement."),
      setting(
        "synchronize_seqscans", .boolean, "on",
        "Version and Platform Compatibility / Previous PostgreSQL Versions", "Enable synchronized sequential scans."),
      setting(
        "TimeZone", .string, "UTC", reported: true, locale,
        "Sets the time zone for displaying and interpreting time stamps."),
      setting(
        "transaction_deferrable", .boolean, "off", client,
        "Whether to defer a read-only serializable transaction until it can be executed with no possible serialization failures."
      ),
      setting(
        "transaction_isolation", .choice(isolationLevels), "read committed", client,
        "Sets the current transaction's isolation level."),
      setting("transaction_read_only", .boolean, "off", client, "Sets the current transaction's read-only status."),
      setting(
        "transaction_timeout", milliseconds, "0", client,
        "Sets the maximum allowed duration of any transaction."),
      setting(
        "work_mem", .integer(64...Int(Int32.max), unit: .kilobytes), "64MB", "Resource Usage / Memory",
        "Sets the maximum memory to be used for query workspaces."),
      setting(
        "xmloption", .choice(["content", "document"]), "content", client,
        "Sets whether XML data in implicit parsing and serialization operations is to be considered as documents or content fragments."
      ),
      setting(
        "yb_follower_read_staleness_ms", milliseconds, "30s", client,
        "Sets how old the rows may be that read-only transactions see with yb_read_from_followers."),
      setting(
        "yb_read_from_followers", .boolean, "off", client,
        "Has read-only transactions read older rows from the nearest replica."),
    ]
  }
}
