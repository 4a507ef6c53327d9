# Alert rules for Prometheus. They expect the scrape job "apus".
groups:
  - name: apus-cluster
    rules:
      - alert: ApusNodeDown
        expr: up{job="apus"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: Run apus status on another node, and read the log of this one.
      - alert: ApusNodeRestarts
        expr: changes(process_start_time_seconds{job="apus"}[30m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has started {{ $value }} times in 30 minutes"
          description: The last lines of its log before each start give the reason.
      - alert: ApusPeerUnreachable
        expr: apus_peer_connected == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not reach node {{ $labels.peer }}"
          description: If both nodes run, check the network, the clocks and the certificates.
      - alert: ApusLinkSlow
        expr: apus_peer_round_trip_seconds > 0.025 + 2 * min_over_time(apus_peer_round_trip_seconds[1d]) or apus_peer_round_trip_seconds > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A round trip from {{ $labels.instance }} to node {{ $labels.peer }} takes {{ $value | humanizeDuration }}"
          description: That is far more than usual, or half of a lease. Check the network, and the CPU load of both nodes.
      - alert: ApusReplicasMissing
        expr: max by (job) (apus_replicas_missing) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} replicas are missing"
          description: A further failure may stop tablets. Start the missing node, or add one.
      - alert: ApusDiskFull
        expr: apus_disk_full == 1
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full"
          description: The node leads nothing and acknowledges no writes until there is free space.
      - alert: ApusDiskFills
        expr: apus_disk_free_bytes < 2 * 2^30 or predict_linear(apus_disk_free_bytes[1h], 4 * 3600) < 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} has under 2 GiB free, or will be full within four hours"
          description: Add space or nodes. Below 2 GiB the cluster keeps less history.
      - alert: ApusDiskStalled
        expr: apus_log_stall_seconds > 10
        labels: {severity: critical}
        annotations:
          summary: "A sync on {{ $labels.instance }} has not returned for {{ $value | humanizeDuration }}"
          description: The node acknowledges no writes, so a further failure may stop tablets. Check its disk or volume.
      - alert: ApusDataDamaged
        # A node may repair what it finds at its start before the first scrape, so no counter is seen to grow.
        expr: >-
          apus_replicas_damaged > 0 or increase(apus_stores_damaged_total[1h]) > 0
          or (apus_replicas_rebuilt_total > 0 and changes(process_start_time_seconds[1h]) > 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has lost data of replicas"
          description: The other nodes rebuild them. Its log names the files. Replace a disk that does this again.
      - alert: ApusClockOff
        expr: min by (job, instance) (abs(apus_peer_clock_offset_seconds)) > on (job, instance) 0.8 * apus_clock_skew_max_seconds
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The clock of {{ $labels.instance }} is {{ $value | humanizeDuration }} off all others"
          description: Beyond max_clock_skew_ms the node serves nothing. Check NTP on its machine.
      - alert: ApusDiskSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(apus_log_sync_duration_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Syncs on {{ $labels.instance }} take {{ $value | humanizeDuration }}"
          description: Every commit waits for a sync.
      - alert: ApusCompactionsFail
        expr: increase(apus_compactions_failed_total[30m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot compact a store"
          description: Its log has the error.
      - alert: ApusMemoryShort
        expr: apus_memory_budget_taken_bytes / apus_memory_budget_bytes > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has used up its memory for clients"
          description: Look for open cursors and large transactions, or raise memory_mib.
      - alert: ApusEventLoopStalls
        expr: rate(apus_loop_standstill_seconds_total[5m]) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The event loop of {{ $labels.instance }} stalls"
          description: The machine lacks CPU time or swaps.
      - alert: ApusLogLinesDropped
        expr: increase(apus_log_lines_dropped_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} drops log lines, audit lines among them"
          description: The reader of its log is too slow, or the disk of the log is full.
  - name: apus-sql
    rules:
      - alert: ApusInternalErrors
        expr: increase(apus_sql_errors_total{code=~"XX..."}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Clients of {{ $labels.instance }} get internal errors ({{ $labels.code }})"
          description: This is a bug in Apus, or damaged data.
      - alert: ApusManyErrors
        expr: sum by (job) (rate(apus_sql_errors_total[5m])) > 0.1 + 0.05 * sum by (job) (rate(apus_sql_statements_total[5m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 5 % of the statements fail"
          description: The label code of apus_sql_errors_total tells how.
      - alert: ApusCommitsSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(apus_sql_commit_duration_seconds_bucket[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Commits on {{ $labels.instance }} take {{ $value | humanizeDuration }}"
          description: Check the syncs and the round trips between the nodes.
      - alert: ApusLockWaitsLong
        expr: histogram_quantile(0.99, sum by (job, lock, le) (rate(apus_lock_wait_duration_seconds_bucket[5m]))) > 5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Statements wait {{ $value | humanizeDuration }} for {{ $labels.lock }} locks"
          description: apus transactions --waiting shows the transactions that hold them.
      - alert: ApusConnectionsRefused
        expr: increase(apus_sql_connections_refused_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses connections"
          description: Use a connection pool, or raise connections_max.
      - alert: ApusOverloaded
        expr: increase(apus_admission_refused_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses statements of database {{ $labels.database }}"
          description: Its queue is full. sys.queues and sys.statements show the load; lessen it, or add nodes.
  - name: apus-security
    rules:
      - alert: ApusCertificateExpiresSoon
        expr: apus_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.file }} of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: Replace the file; the node reads it without a restart.
      - alert: ApusCertificateExpiresNow
        expr: apus_certificate_expiry_timestamp_seconds - time() < 3 * 86400
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.file }} of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: Nodes and clients refuse an expired certificate. Replace the file.
      - alert: ApusSecurityFilesInvalid
        expr: apus_security_files_invalid == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot use its certificates or host rules"
          description: The old ones stay in force, but the node could not start again. Its log names the cause.
      - alert: ApusManyLoginsRefused
        expr: increase(apus_logins_refused_total[5m]) > 50
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses many logins"
          description: The audit lines of its log name the addresses and users.
      - alert: ApusInsecureListeners
        expr: apus_insecure_listeners > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} listens beyond loopback without certificates"
          description: Give the node certificates.
      - alert: ApusSlotBehind
        expr: apus_slot_lag_seconds > 6 * 3600
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Replication slot {{ $labels.slot }} is {{ $value | humanizeDuration }} behind"
          description: Start its consumer, or drop the slot. It keeps old row versions, and becomes invalid when a disk runs short.
      - alert: ApusSlotInvalid
        expr: apus_slots_invalid > 0
        labels: {severity: critical}
        annotations:
          summary: "A replication slot has lost changes, as {{ $labels.instance }} sees it"
          description: apus status names the slot and the reason. Drop it, and copy its tables again.
      - alert: ApusJobFailing
        expr: apus_jobs_failing > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A job or the expiry of a table keeps failing on {{ $labels.instance }}"
          description: apus status names it, and sys.schedules has its error.
      - alert: ApusBackupLate
        expr: >-
          apus_backup_interval_seconds > 0
          and (apus_backup_failing == 1 or apus_backup_age_seconds > 2 * apus_backup_interval_seconds + 60)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Scheduled backups are late, as {{ $labels.instance }} sees them"
          description: apus backup schedule shows the newest backup, and why the last attempt has failed.
