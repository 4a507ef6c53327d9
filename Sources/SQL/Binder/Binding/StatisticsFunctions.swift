/// The bodies of the `ComposedFunction`s about activity (PostgreSQL manual, 28.2.22). PostgreSQL builds its views on these functions;
/// here the functions read the views.
enum StatisticsFunctions {
  static let bodies: [String: String] = {
    var all = others
    /// - Parameter columns: by the rest of the function's name.
    func add(_ prefix: String, _ columns: [String: String], _ body: (String) -> String) {
      for (name, column) in columns { all["pg_stat_get_" + prefix + name] = body(column) }
    }
    // An object without a row has counted nothing.
    func count(_ column: String, in view: String, by key: String) -> String {
      """
      CASE WHEN count(*) > 0 THEN max(\(column)) WHEN $1 IS NOT NULL THEN 0 END FROM pg_catalog.\(view) WHERE \(key) = $1
      """
    }
    add("", ofTables) { count($0, in: "pg_stat_all_tables", by: "relid") }
    add("", timesOfTables) { "\($0) FROM pg_catalog.pg_stat_all_tables WHERE relid = $1" }
    add("blocks_", ["fetched": "heap_blks_read + heap_blks_hit", "hit": "heap_blks_hit"]) {
      count($0, in: "pg_statio_all_tables", by: "relid")
    }
    add("db_", ofDatabases) { count($0, in: "pg_stat_database", by: "datid") }
    add("db_", optionalOfDatabases) { "\($0) FROM pg_catalog.pg_stat_database WHERE datid = $1" }
    add("db_conflict_", conflicts) { count($0, in: "pg_stat_database_conflicts", by: "datid") }
    add("function_", ["calls": "calls", "total_time": "total_time", "self_time": "self_time"]) {
      "\($0) FROM pg_catalog.pg_stat_user_functions WHERE funcid = $1"
    }
    add("backend_", ofSessions) { "\($0) FROM pg_catalog.pg_stat_activity WHERE pid = $1" }
    add("", ofBackgroundWriter) { "\($0) FROM pg_catalog.pg_stat_bgwriter" }
    return all
  }()

  private static let ofTables = [
    "tuples_inserted": "n_tup_ins", "tuples_updated": "n_tup_upd", "tuples_deleted": "n_tup_del",
    "tuples_hot_updated": "n_tup_hot_upd", "live_tuples": "n_live_tup", "dead_tuples": "n_dead_tup",
    "mod_since_analyze": "n_mod_since_analyze", "ins_since_vacuum": "n_ins_since_vacuum",
    "vacuum_count": "vacuum_count", "autovacuum_count": "autovacuum_count", "analyze_count": "analyze_count",
    "autoanalyze_count": "autoanalyze_count",
  ]

  private static let timesOfTables = [
    "last_vacuum_time": "last_vacuum", "last_autovacuum_time": "last_autovacuum", "last_analyze_time": "last_analyze",
    "last_autoanalyze_time": "last_autoanalyze",
    // Also asked of indexes, where 0 would mean that one is unused.
    "tuples_returned": "seq_tup_read", "tuples_fetched": "idx_tup_fetch",
  ]

  private static let ofDatabases = [
    "numbackends": "numbackends", "xact_commit": "xact_commit", "xact_rollback": "xact_rollback",
    "blocks_fetched": "blks_read + blks_hit", "blocks_hit": "blks_hit", "tuples_returned": "tup_returned",
    "tuples_fetched": "tup_fetched", "tuples_inserted": "tup_inserted", "tuples_updated": "tup_updated",
    "tuples_deleted": "tup_deleted", "conflict_all": "conflicts", "temp_files": "temp_files",
    "temp_bytes": "temp_bytes", "deadlocks": "deadlocks", "blk_read_time": "blk_read_time",
    "blk_write_time": "blk_write_time", "session_time": "session_time", "active_time": "active_time",
    "idle_in_transaction_time": "idle_in_transaction_time", "sessions": "sessions",
    "sessions_abandoned": "sessions_abandoned", "sessions_fatal": "sessions_fatal",
    "sessions_killed": "sessions_killed",
  ]

  private static let optionalOfDatabases = [
    "checksum_failures": "checksum_failures", "checksum_last_failure": "checksum_last_failure",
    "stat_reset_time": "stats_reset",
  ]

  private static let conflicts = [
    "tablespace": "confl_tablespace", "lock": "confl_lock", "snapshot": "confl_snapshot",
    "bufferpin": "confl_bufferpin", "startup_deadlock": "confl_deadlock",
  ]

  /// The number of a backend is its process id.
  private static let ofSessions = [
    "pid": "pid", "dbid": "datid", "userid": "usesysid", "activity": "query", "activity_start": "query_start",
    "xact_start": "xact_start", "start": "backend_start", "client_addr": "client_addr", "client_port": "client_port",
    "wait_event": "wait_event", "wait_event_type": "wait_event_type",
  ]

  private static let ofBackgroundWriter = [
    "bgwriter_timed_checkpoints": "checkpoints_timed", "bgwriter_requested_checkpoints": "checkpoints_req",
    "bgwriter_buf_written_checkpoints": "buffers_checkpoint", "bgwriter_buf_written_clean": "buffers_clean",
    "bgwriter_maxwritten_clean": "maxwritten_clean", "bgwriter_stat_reset_time": "stats_reset",
    "checkpoint_write_time": "checkpoint_write_time", "checkpoint_sync_time": "checkpoint_sync_time",
    "buf_written_backend": "buffers_backend", "buf_fsync_backend": "buffers_backend_fsync",
    "buf_alloc": "buffers_alloc",
  ]

  private static let others = [
    "pg_stat_get_numscans": """
    CASE WHEN count(*) > 0 THEN max(scans) WHEN $1 IS NOT NULL THEN 0 END
    FROM (SELECT seq_scan FROM pg_catalog.pg_stat_all_tables WHERE relid = $1
    UNION ALL SELECT idx_scan FROM pg_catalog.pg_stat_all_indexes WHERE indexrelid = $1) counted (scans)
    """,
    "pg_stat_get_backend_idset": "pid FROM pg_catalog.pg_stat_activity",
    "pg_stat_get_archiver": "* FROM pg_catalog.pg_stat_archiver",
    "pg_stat_get_activity": """
    datid, pid, usesysid, application_name, state, query, wait_event_type, wait_event, xact_start, query_start, backend_start,
    state_change, client_addr, client_hostname, client_port, backend_xid, backend_xmin, backend_type, ssl, version, cipher, bits,
    client_dn, client_serial, issuer_dn, false, NULL::text, false, leader_pid, query_id
    FROM pg_catalog.pg_stat_activity LEFT JOIN pg_catalog.pg_stat_ssl USING (pid) WHERE $1 IS NULL OR pid = $1
    """,
    "pg_stat_get_wal_senders": """
    pid, state, sent_lsn, write_lsn, flush_lsn, replay_lsn, write_lag, flush_lag, replay_lag, sync_priority, sync_state, reply_time
    FROM pg_catalog.pg_stat_replication
    """,
    "pg_stat_get_wal_receiver": "* FROM pg_catalog.pg_stat_wal_receiver",
    // Each query sees the counts as they are.
    "pg_stat_get_snapshot_timestamp": "NULL::timestamptz",
    "pg_stat_clear_snapshot": "''::void",
    "pg_stat_force_next_flush": "''::void",
  ]
}
