# For `promtool test rules`: each alert fires on a troubled node (bad), and none on a healthy one (good).
rule_files:
  - ../../../../cluster/monitoring/alerts.yml
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="apus", instance="bad"}', values: '0x20'}
      - {series: 'up{job="apus", instance="good"}', values: '1x20'}
      - {series: 'process_start_time_seconds{job="apus", instance="bad"}', values: '0+60x20'}
      - {series: 'process_start_time_seconds{job="apus", instance="good"}', values: '5x20'}
      - {series: 'apus_peer_connected{job="apus", instance="bad"}', values: '0x20'}
      - {series: 'apus_peer_connected{job="apus", instance="good"}', values: '1x20'}
      - {series: 'apus_peer_round_trip_seconds{job="apus", instance="bad"}', values: '0.001x5 0.04x15'}
      - {series: 'apus_peer_round_trip_seconds{job="apus", instance="good"}', values: '0.15x5 0.2x15'}
      - {series: 'apus_replicas_rebuilt_total{job="apus", instance="good"}', values: '3x20'}
      - {series: 'apus_replicas_missing{job="apus", instance="bad"}', values: '3x20'}
      - {series: 'apus_disk_full{job="apus", instance="bad"}', values: '1x20'}
      - {series: 'apus_disk_full{job="apus", instance="good"}', values: '0x20'}
      - {series: 'apus_log_sync_duration_seconds_bucket{job="apus", instance="bad", le="0.001"}', values: '0x20'}
      - {series: 'apus_log_sync_duration_seconds_bucket{job="apus", instance="good", le="0.001"}', values: '0+9x20'}
      - {series: 'apus_log_sync_duration_seconds_bucket{job="apus", instance="bad", le="1"}', values: '0+9x20'}
      - {series: 'apus_log_sync_duration_seconds_bucket{job="apus", instance="good", le="1"}', values: '0+9x20'}
      - {series: 'apus_log_sync_duration_seconds_bucket{job="apus", instance="bad", le="+Inf"}', values: '0+9x20'}
      - {series: 'apus_log_sync_duration_seconds_bucket{job="apus", instance="good", le="+Inf"}', values: '0+9x20'}
      - {series: 'apus_sql_commit_duration_seconds_bucket{job="apus", instance="bad", le="0.001"}', values: '0x20'}
      - {series: 'apus_sql_commit_duration_seconds_bucket{job="apus", instance="good", le="0.001"}', values: '0+9x20'}
      - {series: 'apus_sql_commit_duration_seconds_bucket{job="apus", instance="bad", le="2"}', values: '0+9x20'}
      - {series: 'apus_sql_commit_duration_seconds_bucket{job="apus", instance="good", le="2"}', values: '0+9x20'}
      - {series: 'apus_sql_commit_duration_seconds_bucket{job="apus", instance="bad", le="+Inf"}', values: '0+9x20'}
      - {series: 'apus_sql_commit_duration_seconds_bucket{job="apus", instance="good", le="+Inf"}', values: '0+9x20'}
      - {series: 'apus_lock_wait_duration_seconds_bucket{job="apus", instance="bad", le="0.001"}', values: '0x20'}
      - {series: 'apus_lock_wait_duration_seconds_bucket{job="apus", instance="good", le="0.001"}', values: '0+9x20'}
      - {series: 'apus_lock_wait_duration_seconds_bucket{job="apus", instance="bad", le="8"}', values: '0+9x20'}
      - {series: 'apus_lock_wait_duration_seconds_bucket{job="apus", instance="good", le="8"}', values: '0+9x20'}
      - {series: 'apus_lock_wait_duration_seconds_bucket{job="apus", instance="bad", le="+Inf"}', values: '0+9x20'}
      - {series: 'apus_lock_wait_duration_seconds_bucket{job="apus", instance="good", le="+Inf"}', values: '0+9x20'}
      - {series: 'apus_compactions_failed_total{job="apus", instance="bad"}', values: '0+1x20'}
      - {series: 'apus_compactions_failed_total{job="apus", instance="good"}', values: '1x20'}
      - {series: 'apus_memory_budget_taken_bytes{job="apus", instance="bad"}', values: '95x20'}
      - {series: 'apus_memory_budget_taken_bytes{job="apus", instance="good"}', values: '50x20'}
      - {series: 'apus_memory_budget_bytes{job="apus", instance="bad"}', values: '100x20'}
      - {series: 'apus_memory_budget_bytes{job="apus", instance="good"}', values: '100x20'}
      - {series: 'apus_loop_standstill_seconds_total{job="apus", instance="bad"}', values: '0+10x20'}
      - {series: 'apus_loop_standstill_seconds_total{job="apus", instance="good"}', values: '0+1x20'}
      - {series: 'apus_log_lines_dropped_total{job="apus", instance="bad"}', values: '0+1x20'}
      - {series: 'apus_log_lines_dropped_total{job="apus", instance="good"}', values: '7x20'}
      - {series: 'apus_sql_errors_total{job="apus", instance="bad", code="XX000"}', values: '0+600x20'}
      - {series: 'apus_sql_errors_total{job="apus", instance="good", code="XX000"}', values: '0x20'}
      - {series: 'apus_sql_statements_total{job="apus", instance="bad"}', values: '0+600x20'}
      - {series: 'apus_sql_statements_total{job="apus", instance="good"}', values: '0+600x20'}
      - {series: 'apus_sql_connections_refused_total{job="apus", instance="bad"}', values: '0+1x20'}
      - {series: 'apus_sql_connections_refused_total{job="apus", instance="good"}', values: '2x20'}
      - {series: 'apus_admission_refused_total{job="apus", instance="bad"}', values: '0+1x20'}
      - {series: 'apus_admission_refused_total{job="apus", instance="good"}', values: '2x20'}
      - {series: 'apus_certificate_expiry_timestamp_seconds{job="apus", instance="bad"}', values: '86400x20'}
      - {series: 'apus_certificate_expiry_timestamp_seconds{job="apus", instance="good"}', values: '8640000x20'}
      - {series: 'apus_security_files_invalid{job="apus", instance="bad"}', values: '1x20'}
      - {series: 'apus_security_files_invalid{job="apus", instance="good"}', values: '0x20'}
      - {series: 'apus_logins_refused_total{job="apus", instance="bad"}', values: '0+60x20'}
      - {series: 'apus_logins_refused_total{job="apus", instance="good"}', values: '0+1x20'}
      - {series: 'apus_slot_lag_seconds{job="apus", instance="bad", slot="shop"}', values: '21000+60x20'}
      - {series: 'apus_slot_lag_seconds{job="apus", instance="good", slot="shop"}', values: '0+60x20'}
      - {series: 'apus_jobs_failing{job="apus", instance="bad"}', values: '1x20'}
      - {series: 'apus_jobs_failing{job="apus", instance="good"}', values: '0x20'}
      - {series: 'apus_slots_invalid{job="apus", instance="bad"}', values: '1x20'}
      - {series: 'apus_slots_invalid{job="apus", instance="good"}', values: '0x20'}
      - {series: 'apus_insecure_listeners{job="apus", instance="bad"}', values: '1x20'}
      - {series: 'apus_insecure_listeners{job="apus", instance="good"}', values: '0x20'}
      - {series: 'apus_backup_interval_seconds{job="apus", instance="bad"}', values: '30x20'}
      - {series: 'apus_backup_interval_seconds{job="apus", instance="good"}', values: '30x20'}
      - {series: 'apus_backup_age_seconds{job="apus", instance="bad"}', values: '0+60x20'}
      - {series: 'apus_backup_age_seconds{job="apus", instance="good"}', values: '20x20'}
      - {series: 'apus_disk_free_bytes{job="apus", instance="bad"}', values: '100000000000-1000000000x20'}
      - {series: 'apus_disk_free_bytes{job="apus", instance="good"}', values: '100000000000-1000x20'}
      - {series: 'apus_log_stall_seconds{job="apus", instance="bad"}', values: '0+60x20'}
      - {series: 'apus_log_stall_seconds{job="apus", instance="good"}', values: '0.002x20'}
      - {series: 'apus_stores_damaged_total{job="apus", instance="bad"}', values: '0x5 1x15'}
      - {series: 'apus_stores_damaged_total{job="apus", instance="good"}', values: '0x20'}
      - {series: 'apus_clock_skew_max_seconds{job="apus", instance="bad"}', values: '0.5x20'}
      - {series: 'apus_clock_skew_max_seconds{job="apus", instance="good"}', values: '0.5x20'}
      - {series: 'apus_peer_clock_offset_seconds{job="apus", instance="bad", peer="1"}', values: '-2x20'}
      - {series: 'apus_peer_clock_offset_seconds{job="apus", instance="good", peer="1"}', values: '2x20'}
      - {series: 'apus_peer_clock_offset_seconds{job="apus", instance="bad", peer="2"}', values: '-2x20'}
      - {series: 'apus_peer_clock_offset_seconds{job="apus", instance="good", peer="2"}', values: '0.001x20'}
    promql_expr_test:
      - expr: count(count by (alertname) (ALERTS{alertstate="firing"}))
        eval_time: 20m
        exp_samples: [{value: 30}]
      - expr: ALERTS{instance="good"}
        eval_time: 20m
        exp_samples: []
