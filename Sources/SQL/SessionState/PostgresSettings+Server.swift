extension PostgresSettings {
  /// The settings of a whole PostgreSQL server, which no session can change. Tools read them. Most have PostgreSQL's defaults;
  /// those that announce a feature say that it is off.
  static let ofServer: [SettingDefinition] = {
    let any = Int(Int32.min)...Int(Int32.max)
    var all: [SettingDefinition] = []
    func add(_ kind: SettingDefinition.Kind, _ settings: String) {
      for setting in settings.split(whereSeparator: \.isWhitespace) {
        let parts = setting.split(separator: "=", omittingEmptySubsequences: false).map(String.init)
        var initial = parts[1]
        if case .integer(_, let unit?) = kind, let number = Int(initial) { initial = SettingParser.shown(number, unit) }
        all.append(
          SettingDefinition(
            name: parts[0], kind: kind, initial: initial, isReadOnly: true, category: "Compatibility",
            summary: "Configures a PostgreSQL server, and has no effect in Apus."))
      }
    }
    add(
      .boolean,
      """
      autovacuum=off bonjour=off data_checksums=on data_sync_retry=off db_user_namespace=off debug_assertions=off
      fsync=on full_page_writes=on hot_standby=off hot_standby_feedback=off ignore_invalid_pages=off
      ignore_system_indexes=off jit_debugging_support=off jit_profiling_support=off krb_caseins_users=off
      log_checkpoints=off log_connections=off log_disconnections=off log_hostname=off log_recovery_conflict_waits=off
      log_truncate_on_rotation=off logging_collector=off recovery_target_inclusive=on remove_temp_files_after_crash=on
      restart_after_crash=on ssl=off ssl_passphrase_command_supports_reload=off ssl_prefer_server_ciphers=on
      syslog_sequence_numbers=on syslog_split_messages=on track_commit_timestamp=off wal_log_hints=off
      wal_receiver_create_temp_slot=off
      """)
    add(
      .integer(any, unit: nil),
      """
      autovacuum_analyze_threshold=50 autovacuum_freeze_max_age=200000000
      autovacuum_multixact_freeze_max_age=400000000 autovacuum_vacuum_cost_limit=-1
      autovacuum_vacuum_insert_threshold=1000 autovacuum_vacuum_threshold=50 bgwriter_lru_maxpages=100 block_size=8192
      data_directory_mode=448 log_file_mode=384 max_files_per_process=1000 max_function_args=100
      max_locks_per_transaction=64 max_pred_locks_per_page=2 max_pred_locks_per_relation=-2
      max_pred_locks_per_transaction=64 max_sync_workers_per_subscription=2 port=5432
      shared_memory_size_in_huge_pages=-1 superuser_reserved_connections=0 unix_socket_permissions=511
      vacuum_defer_cleanup_age=0 wal_block_size=8192
      """)
    add(
      .integer(any, unit: .blocks),
      """
      bgwriter_flush_after=64 checkpoint_flush_after=32 segment_size=131072 shared_buffers=16384 wal_buffers=-1
      wal_writer_flush_after=128
      """)
    add(
      .integer(any, unit: .bytes),
      """
      track_activity_query_size=1024 wal_decode_buffer_size=524288 wal_segment_size=16777216
      """)
    add(
      .integer(any, unit: .kilobytes),
      """
      autovacuum_work_mem=-1 huge_page_size=0 log_rotation_size=10240 max_slot_wal_keep_size=-1 max_wal_size=1048576
      min_dynamic_shared_memory=0 min_wal_size=81920 shared_memory_size=0 wal_keep_size=0
      """)
    add(
      .integer(any, unit: .milliseconds),
      """
      bgwriter_delay=200 log_autovacuum_min_duration=600000 log_startup_progress_interval=10000
      max_standby_archive_delay=30000 max_standby_streaming_delay=30000 recovery_min_apply_delay=0
      wal_receiver_timeout=60000 wal_retrieve_retry_interval=5000 wal_writer_delay=200
      """)
    add(
      .integer(any, unit: .seconds),
      """
      archive_timeout=0 authentication_timeout=60 autovacuum_naptime=60 checkpoint_timeout=300 checkpoint_warning=30
      log_rotation_age=86400 old_snapshot_threshold=-1 post_auth_delay=0 pre_auth_delay=0
      wal_receiver_status_interval=10
      """)
    add(
      .real(-1...1e10),
      """
      autovacuum_analyze_scale_factor=0.1 autovacuum_vacuum_cost_delay=2 autovacuum_vacuum_insert_scale_factor=0.2
      autovacuum_vacuum_scale_factor=0.2 bgwriter_lru_multiplier=2 checkpoint_completion_target=0.9
      """)
    add(
      .string,
      """
      archive_cleanup_command= archive_command= archive_library= archive_mode=off bonjour_name= cluster_name=
      config_file= dynamic_shared_memory_type=posix event_source=PostgreSQL external_pid_file= hba_file=
      huge_pages=try ident_file= jit_provider= krb_server_keyfile= listen_addresses= log_destination=stderr
      log_directory= log_filename= log_line_prefix= log_timezone=UTC primary_conninfo= primary_slot_name=
      promote_trigger_file= recovery_end_command= recovery_init_sync_method=fsync recovery_prefetch=try
      recovery_target= recovery_target_action=pause recovery_target_lsn= recovery_target_name= recovery_target_time=
      recovery_target_timeline=latest recovery_target_xid= restore_command= shared_memory_type=mmap
      shared_preload_libraries= ssl_ca_file= ssl_cert_file= ssl_ciphers= ssl_crl_dir= ssl_crl_file=
      ssl_dh_params_file= ssl_ecdh_curve= ssl_key_file= ssl_library=OpenSSL ssl_max_protocol_version=
      ssl_min_protocol_version=TLSv1.2 ssl_passphrase_command= synchronous_standby_names= syslog_facility=local0
      syslog_ident=postgres trace_recovery_messages=log unix_socket_directories= unix_socket_group= wal_level=logical
      wal_sync_method=fdatasync
      """)
    return all
  }()
}
