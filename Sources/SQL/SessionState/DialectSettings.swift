import Values

/// The settings in which PostgreSQL 18 differs from 15.
enum DialectSettings {
  static let removedNames: Set = [
    "db_user_namespace", "force_parallel_mode", "lc_collate", "lc_ctype", "old_snapshot_threshold",
    "promote_trigger_file", "ssl_ecdh_curve", "trace_recovery_messages", "vacuum_defer_cleanup_age",
  ]
  static let addedNames = Set(added.map(\.name))
  static let added = tuning + semantics + ofServer

  private static let most = Int(Int32.max)

  /// Any valid value can be set.
  private static let tuning: [SettingDefinition] = [
    setting("debug_parallel_query", .choice(["off", "on", "regress"]), "off"),
    setting("enable_distinct_reordering", .boolean, "on"), setting("enable_group_by_reordering", .boolean, "on"),
    setting("enable_presorted_aggregate", .boolean, "on"), setting("enable_self_join_elimination", .boolean, "on"),
    setting("io_combine_limit", .integer(1...128, unit: .blocks), "128kB"),
    setting("log_lock_failures", .boolean, "off"), setting("md5_password_warnings", .boolean, "on"),
    setting("track_cost_delay_timing", .boolean, "off"),
    setting("vacuum_buffer_usage_limit", .integer(0...16_777_216, unit: .kilobytes), "2MB"),
    setting("vacuum_max_eager_freeze_failure_rate", .real(0...1), "0.03"), setting("vacuum_truncate", .boolean, "on"),
  ]

  /// Other values would change results, and are refused.
  private static let semantics: [SettingDefinition] = [
    setting("createrole_self_grant", .string, ""), setting("event_triggers", .boolean, "on"),
    setting("icu_validation_level", .choice(["disabled", "notice", "warning", "error"]), "warning"),
    setting("scram_iterations", .integer(1...most, unit: nil), "4096"),
  ].map { given in
    var setting = given
    setting.supportedValues = [setting.initial]
    return setting
  }

  private static let ofServer: [SettingDefinition] = [
    setting("allow_alter_system", .boolean, "off"), setting("huge_pages_status", .string, "unknown"),
    setting("idle_replication_slot_timeout", .integer(0...most, unit: .seconds), "0"),
    setting("io_method", .choice(["sync", "worker", "io_uring"]), "sync"),
    setting("max_parallel_apply_workers_per_subscription", .integer(0...1_024, unit: nil), "0"),
    setting("reserved_connections", .integer(0...most, unit: nil), "0"), setting("summarize_wal", .boolean, "off"),
    setting("sync_replication_slots", .boolean, "off"), setting("synchronized_standby_slots", .string, ""),
  ].map { given in
    var setting = given
    setting.isReadOnly = true
    return setting
  }

  private static func setting(_ name: String, _ kind: SettingDefinition.Kind, _ initial: String) -> SettingDefinition {
    SettingDefinition(
      name: name, kind: kind, initial: initial, category: "Compatibility",
      summary: "Belongs to PostgreSQL 18, and has no effect in Apus.")
  }
}
