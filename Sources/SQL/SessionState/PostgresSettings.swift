import Schema

/// PostgreSQL's settings that have no counterpart in Apus. Scripts, dumps and drivers set them.
enum PostgresSettings {
  static let definitions = tuning + semantics + ofServer + ofSocket

  private static let ofSocket =
    ([
      ("tcp_keepalives_idle", .seconds, "Time between issuing TCP keepalives."),
      ("tcp_keepalives_interval", .seconds, "Time between TCP keepalive retransmits."),
      ("tcp_keepalives_count", nil, "Maximum number of TCP keepalive retransmits."),
      ("tcp_user_timeout", .milliseconds, "TCP user timeout."),
    ] as [(String, SettingUnit?, String)]).map { name, unit, summary in
      SettingDefinition(
        name: name, kind: .integer(0...Int(Int32.max), unit: unit), initial: "0",
        category: "Connections and Authentication / Connection Settings", summary: summary)
    }

  /// These steer PostgreSQL's planner, workers, memory and logs, and change no result. Any valid value can be set.
  private static let tuning: [SettingDefinition] = {
    let most = Int(Int32.max)
    var all: [SettingDefinition] = []
    func add(_ kind: SettingDefinition.Kind, _ settings: String) {
      for setting in settings.split(whereSeparator: \.isWhitespace) {
        let parts = setting.split(separator: "=", omittingEmptySubsequences: false).map(String.init)
        all.append(
          SettingDefinition(
            name: parts[0], kind: kind, initial: parts[1], category: "Compatibility",
            summary: PlanSettings.Method(rawValue: parts[0]) == nil
              && !["enable_partition_pruning", "force_parallel_mode"].contains(parts[0])
              ? "Tunes PostgreSQL, and has no effect in Apus." : "Enables the optimizer's use of this kind of plan."))
      }
    }
    func add(_ bounds: ClosedRange<Int>, _ unit: SettingUnit?, _ settings: String) {
      add(.integer(bounds, unit: unit), settings)
    }
    func add(choices: String, _ settings: String) {
      add(.choice(choices.split(separator: " ").map(String.init)), settings)
    }

    add(
      .boolean,
      """
      enable_async_append=on enable_bitmapscan=on enable_gathermerge=on enable_hashagg=on enable_hashjoin=on
      enable_incremental_sort=on enable_indexonlyscan=on enable_indexscan=on enable_material=on enable_memoize=on
      enable_mergejoin=on enable_nestloop=on enable_parallel_append=on enable_parallel_hash=on
      enable_partition_pruning=on enable_partitionwise_aggregate=off enable_partitionwise_join=off enable_seqscan=on
      enable_sort=on enable_tidscan=on geqo=on jit_expressions=on jit_tuple_deforming=on jit_dump_bitcode=off
      parallel_leader_participation=on escape_string_warning=on update_process_title=on debug_pretty_print=on
      debug_print_parse=off debug_print_plan=off debug_print_rewritten=off log_duration=off log_lock_waits=off
      log_replication_commands=off log_executor_stats=off log_parser_stats=off log_planner_stats=off
      log_statement_stats=off trace_notify=off trace_sort=off track_activities=on track_counts=on track_io_timing=off
      track_wal_io_timing=off wal_init_zero=on wal_recycle=on
      """)
    add(
      .real(0...Double.greatestFiniteMagnitude),
      """
      cpu_index_tuple_cost=0.005 cpu_operator_cost=0.0025 cpu_tuple_cost=0.01 parallel_setup_cost=1000
      parallel_tuple_cost=0.1 random_page_cost=4 seq_page_cost=1
      """)
    add(
      .real(-1...Double.greatestFiniteMagnitude),
      "jit_above_cost=100000 jit_inline_above_cost=500000 jit_optimize_above_cost=500000")
    all.append(
      SettingDefinition(
        name: "cursor_tuple_fraction", kind: .real(0...1), initial: "0.1", category: "Compatibility",
        summary: "The part of a cursor's rows that the optimizer expects to be fetched."))
    add(.real(0...1), "geqo_seed=0 log_statement_sample_rate=1 log_transaction_sample_rate=0")
    add(.real(1.5...2), "geqo_selection_bias=2")
    add(.real(1...1000), "hash_mem_multiplier=2")
    add(.real(0.001...1e6), "recursive_worktable_factor=10")
    add(0...most, nil, "geqo_generations=0 geqo_pool_size=0 gin_fuzzy_search_limit=0")
    add(1...most, nil, "from_collapse_limit=8 join_collapse_limit=8")
    add(2...most, nil, "geqo_threshold=12")
    add(1...10, nil, "geqo_effort=5")
    add(1...10_000, nil, "default_statistics_target=100 vacuum_cost_limit=200")
    add(0...10_000, nil, "vacuum_cost_page_dirty=20 vacuum_cost_page_hit=1 vacuum_cost_page_miss=2")
    add(0...1024, nil, "max_parallel_maintenance_workers=0 max_parallel_workers=0 max_parallel_workers_per_gather=0")
    add(0...1000, nil, "commit_siblings=5 effective_io_concurrency=1 maintenance_io_concurrency=10")
    add(0...100_000, nil, "commit_delay=0")
    add(0...1_000_000_000, nil, "vacuum_freeze_min_age=50000000 vacuum_multixact_freeze_min_age=5000000")
    add(0...2_000_000_000, nil, "vacuum_freeze_table_age=150000000 vacuum_multixact_freeze_table_age=150000000")
    add(0...2_100_000_000, nil, "vacuum_failsafe_age=1600000000 vacuum_multixact_failsafe_age=1600000000")
    add(0...most, .milliseconds, "client_connection_check_interval=0 wal_sender_timeout=1min")
    add(1...most, .milliseconds, "deadlock_timeout=1s")
    add(-1...most, .milliseconds, "log_min_duration_sample=-1")
    add(0...100, .milliseconds, "vacuum_cost_delay=0")
    add(-1...most / 2, .bytes, "log_parameter_max_length=-1 log_parameter_max_length_on_error=0")
    add(-1...most, .kilobytes, "log_temp_files=-1")
    add(0...most, .kilobytes, "wal_skip_threshold=2MB")
    add(64...most, .kilobytes, "gin_pending_list_limit=4MB logical_decoding_work_mem=64MB")
    add(100...most, .kilobytes, "max_stack_depth=2MB")
    add(1024...most, .kilobytes, "maintenance_work_mem=64MB")
    add(0...256, .blocks, "backend_flush_after=0")
    add(0...most / 3, .blocks, "min_parallel_index_scan_size=512kB min_parallel_table_scan_size=8MB")
    add(1...most, .blocks, "effective_cache_size=4GB")
    add(100...most / 2, .blocks, "temp_buffers=8MB")
    add(choices: "partition on off", "constraint_exclusion=partition")
    add(choices: "off on regress", "force_parallel_mode=off")
    add(choices: "auto regress on off", "compute_query_id=auto")
    add(choices: "pglz lz4", "default_toast_compression=pglz")
    add(choices: "pglz lz4 zstd on off", "wal_compression=off")
    // `off` allows a server to answer early. Apus never does.
    add(choices: "local remote_write remote_apply on off", "synchronous_commit=on")
    add(choices: "terse default verbose", "log_error_verbosity=default")
    add(choices: "none ddl mod all", "log_statement=none")
    add(
      choices: "debug5 debug4 debug3 debug2 debug1 info notice warning error log fatal panic",
      "log_min_error_statement=error log_min_messages=warning")
    add(choices: "none cache snapshot", "stats_fetch_consistency=cache")
    add(choices: "none pl all", "track_functions=none")
    // Of types that are refused where they are used.
    add(choices: "base64 hex", "xmlbinary=base64")
    add(.string, "backtrace_functions= dynamic_library_path=$libdir wal_consistency_checking=")
    add(.string, "extension_destdir= output_plugin_libraries=")
    add(choices: "error warn disabled", "composite_type_mismatch=error")
    add(0...0, nil, "debug_discard_caches=0")
    return all
  }()

  /// These change what statements do. Only the values that describe Apus can be set; the first is the default.
  private static let semantics: [SettingDefinition] = {
    func setting(_ name: String, _ kind: SettingDefinition.Kind, _ values: [String]) -> SettingDefinition {
      SettingDefinition(
        name: name, kind: kind, initial: values[0], category: "Compatibility",
        summary: "Apus supports only the default behavior of this setting.", supportedValues: values)
    }
    let plain = ["C", "POSIX", "C.UTF-8", "C.utf8"]
    let english = plain + ["en_US.UTF-8", "en_US.utf8"]
    let switchedOff = [
      "allow_in_place_tablespaces", "allow_system_table_mods", "default_with_oids", "exit_on_error",
      "ignore_checksum_failure", "lo_compat_privileges", "quote_all_identifiers", "transform_null_equals",
      "zero_damaged_pages",
    ]
    return switchedOff.map { setting($0, .boolean, ["off"]) } + [
      setting("array_nulls", .boolean, ["on"]),
      setting("backslash_quote", .choice(["safe_encoding", "on", "off"]), ["safe_encoding", "on"]),
      setting("lc_messages", .string, english),
      setting("lc_monetary", .string, plain),
      setting("lc_numeric", .string, english),
      setting("lc_time", .string, english),
      setting("session_replication_role", .choice(["origin", "replica", "local"]), ["origin", "replica", "local"]),
      setting("temp_file_limit", .integer(-1...Int(Int32.max), unit: .kilobytes), ["-1"]),
      setting("local_preload_libraries", .string, [""]), setting("session_preload_libraries", .string, [""]),
      // There are no foreign tables.
      setting("restrict_nonsystem_relation_kind", .string, ["", "foreign-table", "view", "view, foreign-table"]),
      setting("temp_tablespaces", .string, [""]),
      setting("timezone_abbreviations", .string, ["Default"]),
    ]
  }()
}
