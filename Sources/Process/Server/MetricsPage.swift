import Backups
import Encryption
import Histograms
import Keys
import Node
import PostgresWire
import RedisServer
import SessionRegistry
import SessionState
import Standby
import Tablet
import TraceExport
import WebAPI

/// `/metrics` in Prometheus' text format (version 0.0.4). Per node; tablets only where asked for, and with a limit, since
/// their number is not bounded.
struct MetricsPage {
  var node: NodeCore
  var sql: PostgresServer
  var keyValues: RedisCounters
  var sessions: SessionRegistry
  var droppedLogLines: Int
  var stalls: (count: Int, nanoseconds: UInt64)
  var security: SecurityStatus
  var standby: StandbyStatus?
  var backups: BackupStatus
  /// Microseconds since the Unix epoch.
  var started: UInt64
  var spans: TraceExporter.Counts?
  var schedules: [ScheduleReport] = []
  var api: APICounts?

  func text(tabletLimit: Int) async -> String {
    var page = Page()
    let log = node.log.metrics
    page.gauge("apus_info", "The version, as a label.", 1, labels: [("version", ApusVersion.text)])
    page.gauge("process_start_time_seconds", "When the process started.", Double(started) / 1e6)
    let process = ProcessFacts.read()
    page.counter("process_cpu_seconds_total", "CPU time used.", process.cpuSeconds)
    page.gauge("process_resident_memory_bytes", "Resident memory.", Double(process.residentBytes))
    page.counter("apus_log_syncs_total", "Syncs of the write-ahead log.", Double(log.syncs))
    page.counter("apus_log_appends_total", "Appends that were made durable.", Double(log.appends))
    page.counter("apus_log_records_total", "Records written.", Double(log.records))
    page.counter("apus_log_bytes_total", "Bytes written.", Double(log.bytes))
    page.gauge("apus_log_size_bytes", "Size of the write-ahead log on disk.", Double(log.bytesOnDisk))
    page.gauge(
      "apus_disk_full", "Whether the disk has no room for the write-ahead log or for a store.",
      await node.tablets.isDiskFull ? 1 : 0)
    if let free = try? node.runtime.files.freeByteCount(node.configuration.dataDirectory) {
      page.gauge("apus_disk_free_bytes", "Free space on the disk of the data directory.", Double(free))
    }
    page.gauge(
      "apus_log_stall_seconds", "How long the write-ahead log has waited for its current sync.",
      Double(node.log.stallNanoseconds) / 1e9)
    page.gauge("apus_log_segments", "Segments of the write-ahead log.", Double(log.segments))
    page.gauge(
      "apus_log_backlog_bytes", "Log entries that are kept in files for replicas that are behind.",
      Double(await node.tablets.backlogBytes))
    page.histogram(
      "apus_log_sync_duration_seconds", "Time to write and sync one frame of the log.", counts: log.histogram,
      sum: Double(log.syncNanoseconds) / 1e9
    ) { Double(64_000 << $0) / 1e9 }
    let tablets = node.tablets.hosts.map(\.counters)
    page.counter(
      "apus_consensus_entries_total", "Log entries that leaders here proposed.",
      Double(tablets.reduce(0) { $0 + $1.entries }))
    page.counter(
      "apus_consensus_records_total", "Writes and steps of transactions in those entries.",
      Double(tablets.reduce(0) { $0 + $1.records }))
    page.counter(
      "apus_raft_frames_total", "Frames of Raft messages to other nodes.", Double(tablets.reduce(0) { $0 + $1.frames }))
    page.counter(
      "apus_raft_messages_total", "Raft messages to other nodes.", Double(tablets.reduce(0) { $0 + $1.messages }))
    page.counter(
      "apus_election_timeouts_total", "Campaigns that replicas here began because they heard no leader.",
      Double(tablets.reduce(0) { $0 + $1.electionTimeouts }))
    page.gauge(
      "apus_replicas_damaged", "Replicas here that wait for a copy from their peers.",
      Double(await node.tablets.rebuildCount))
    page.counter(
      "apus_stores_damaged_total", "Stores that turned out damaged while they were in use.",
      Double(tablets.reduce(0) { $0 + $1.damagedStores }))
    page.counter(
      "apus_replicas_rebuilt_total", "Replicas that got their data back from their peers.",
      Double(tablets.reduce(0) { $0 + $1.rebuiltReplicas }))
    page.counter(
      "apus_scrubbed_bytes_total", "Bytes of stores that were read to find damage.",
      Double(tablets.reduce(0) { $0 + $1.scrubbedBytes }))
    page.gauge(
      "apus_insecure_listeners", "Ports that listen beyond loopback and ask for no certificate.",
      Double(security.insecureListeners.count))
    if let gatekeeper = security.gatekeeper, let files = gatekeeper.files {
      page.begin("apus_certificate_expiry_timestamp_seconds", "When a certificate in force stops being valid.", "gauge")
      for (file, expiry) in files.current.expiries {
        page.sample("apus_certificate_expiry_timestamp_seconds", Double(expiry), [("file", file)])
      }
      page.gauge(
        "apus_security_files_invalid", "Whether the certificates or rules on the disk cannot be used.",
        files.problem == nil ? 0 : 1)
      page.counter(
        "apus_logins_refused_total", "Logins, handshakes and joins that were refused.",
        Double(gatekeeper.audit.refusalCount))
    }
    addEncryption(to: &page)
    page.gauge("apus_standby", "Whether the cluster is a standby.", node.catalog.current.isStandby ? 1 : 0)
    if let lag = standby?.lagSeconds {
      page.gauge("apus_standby_lag_seconds", "How far a standby is behind its source.", lag)
    }
    page.gauge(
      "apus_backup_interval_seconds", "Between two scheduled backups; 0 without a schedule.",
      Double(backups.schedule?.intervalSeconds ?? 0))
    page.gauge(
      "apus_backup_failing", "Whether the schedule's last attempt has failed.", backups.record.failure == nil ? 0 : 1)
    if let age = backups.ageSeconds {
      page.gauge("apus_backup_age_seconds", "Since the time of the newest backup; with a schedule, of its newest.", age)
    }

    addSlots(to: &page)
    page.gauge(
      "apus_jobs_failing", "Jobs and expiring tables whose last three runs have failed.",
      Double(schedules.count(where: \.keepsFailing)))
    if let spans {
      page.gauge("apus_trace_spans_queued", "Spans that wait for their export.", Double(spans.queued))
      page.counter("apus_trace_spans_exported_total", "Spans that the collector has taken.", Double(spans.exported))
      page.begin("apus_trace_spans_dropped_total", "Spans that are lost.", "counter")
      page.sample("apus_trace_spans_dropped_total", Double(spans.overflowed), [("reason", "queue_full")])
      page.sample("apus_trace_spans_dropped_total", Double(spans.undelivered), [("reason", "export_failed")])
      page.sample("apus_trace_spans_dropped_total", Double(spans.rejected), [("reason", "rejected")])
      page.counter(
        "apus_trace_requests_failed_total", "Requests to the collector that failed.", Double(spans.failedRequests))
    }

    for name in RedisCounters.Name.allCases {
      let (metric, help) = KeyValueService.metric(for: name)
      let value = Double(keyValues[name])
      if metric.hasSuffix("_total") { page.counter(metric, help, value) } else { page.gauge(metric, help, value) }
    }

    if let api {
      page.gauge("apus_api_connections", "Connections to the API's port.", Double(api.connections))
      page.counter("apus_api_requests_total", "Requests to the API's port.", Double(api.requests))
      page.counter("apus_api_requests_failed_total", "Those with a status of 400 or more.", Double(api.failures))
      page.gauge("apus_api_subscriptions", "Channels that get live changes.", Double(api.subscriptions))
      page.counter(
        "apus_api_subscribers_dropped_total", "Subscribers that read too slowly.", Double(api.droppedSubscribers))
    }

    let wire = sql.counters
    page.gauge("apus_sql_connections", "SQL connections open.", Double(wire.connectionsOpen))
    page.counter("apus_sql_connections_accepted_total", "SQL connections accepted.", Double(wire.connectionsAccepted))
    page.counter("apus_sql_connections_refused_total", "SQL connections refused.", Double(wire.connectionsRefused))
    page.counter("apus_sql_messages_received_total", "Protocol messages from clients.", Double(wire.messagesReceived))
    page.counter("apus_sql_received_bytes_total", "Bytes from clients.", Double(wire.bytesReceived))
    page.counter("apus_sql_sent_bytes_total", "Bytes to clients.", Double(wire.bytesSent))
    page.counter("apus_sql_rows_sent_total", "Rows sent to clients.", Double(wire.rowsSent))
    page.counter(
      "apus_sql_protocol_violations_total", "Connections that broke the protocol.", Double(wire.protocolViolations))
    page.counter(
      "apus_sql_statement_restarts_total",
      "Statements that lost against another transaction and ran again by themselves.",
      Double(sessions.statementRestarts))
    page.begin(
      "apus_sql_replays_total", "Transactions that lost their locks or their plans, by what came of a replay.",
      "counter")
    let replays = sessions.replays.withLock { $0 }
    for outcome in ReplayOutcome.allCases {
      page.sample("apus_sql_replays_total", Double(replays[outcome] ?? 0), [("outcome", outcome.rawValue)])
    }
    page.counter(
      "apus_sql_lifted_statements_total", "Statements sent as text that ran with a cached plan for other literals.",
      Double(sessions.liftedRuns))
    addStatements(to: &page)
    addQueues(to: &page)
    page.counter(
      "apus_log_lines_dropped_total", "Lines of the node's log that could not be written.", Double(droppedLogLines))

    page.counter("apus_peer_messages_total", "Messages sent to other nodes.", Double(node.transport.sentFrameCount))
    let peers = node.transport.peerStatus().sorted { $0.key < $1.key }
    page.begin("apus_peer_connected", "Whether another node is connected.", "gauge")
    for (peer, status) in peers {
      page.sample("apus_peer_connected", status.isConnected ? 1 : 0, [("peer", "\(peer.rawValue)")])
    }
    page.begin("apus_peer_round_trip_seconds", "Round trip of the last ping.", "gauge")
    for (peer, status) in peers {
      if let time = status.roundTripNanoseconds {
        page.sample("apus_peer_round_trip_seconds", Double(time) / 1e9, [("peer", "\(peer.rawValue)")])
      }
    }
    page.gauge(
      "apus_clock_skew_max_seconds", "How far two clocks may differ (max_clock_skew_ms).",
      Double(node.clock.maxSkewMicroseconds) / 1e6)
    page.begin("apus_peer_clock_offset_seconds", "Another node's clock minus this one's.", "gauge")
    for (peer, status) in peers where status.isConnected {
      if let offset = status.clockOffsetMicroseconds {
        page.sample("apus_peer_clock_offset_seconds", Double(offset) / 1e6, [("peer", "\(peer.rawValue)")])
      }
    }
    page.begin("apus_peer_sent_bytes_total", "Bytes sent to another node.", "counter")
    for (peer, status) in peers {
      page.sample("apus_peer_sent_bytes_total", Double(status.bytesSent), [("peer", "\(peer.rawValue)")])
    }
    page.begin("apus_peer_received_bytes_total", "Bytes received from another node.", "counter")
    for (peer, status) in peers {
      page.sample("apus_peer_received_bytes_total", Double(status.bytesReceived), [("peer", "\(peer.rawValue)")])
    }
    let replicas = await node.tablets.status()
    page.gauge("apus_replicas", "Replicas on this node.", Double(replicas.count))
    page.gauge("apus_leaders", "Tablets that this node leads.", Double(replicas.count { $0.isLeader }))
    page.gauge(
      "apus_replicas_missing", "Replicas that the rules of all tablets ask for, and no node has that this one hears.",
      Double(node.missingReplicaCount))
    page.gauge("apus_cluster_version", "Which formats the nodes write.", Double(node.catalog.current.clusterVersion))
    page.gauge("apus_catalog_version", "Version of the catalog here.", Double(node.catalog.current.version))
    page.gauge(
      "apus_store_bytes", "Bytes of all stores, on disk and in memory.",
      Double(replicas.reduce(0) { $0 + $1.sizeBytes }))
    let rows = node.rowCache.counters
    page.counter("apus_row_cache_hits_total", "Rows that were read from the row cache.", Double(rows.hits))
    page.counter("apus_row_cache_misses_total", "Rows that were not in the row cache.", Double(rows.misses))
    page.gauge("apus_row_cache_bytes", "Memory of the row cache.", Double(rows.bytes))
    let memory = await node.tablets.memory
    page.begin("apus_memory_bytes", "Where the memory of this node is, as far as it is counted.", "gauge")
    for (part, bytes) in [
      ("logs", memory.logs), ("memtables", memory.memtables), ("transactions", memory.transactions),
      ("row_cache", rows.bytes), ("column_cache", node.rowCache.columns.byteCount),
    ] { page.sample("apus_memory_bytes", Double(bytes), [("part", part)]) }
    page.gauge(
      "apus_memory_budget_bytes", "What clients and followers may make this node hold in its memory (memory_mib).",
      Double(node.runtime.memory.bytesMax))
    page.gauge(
      "apus_memory_budget_taken_bytes",
      "What of this they have: rows of queries and cursors, open transactions, ends of logs.",
      Double(node.runtime.memory.takenBytes))
    page.counter(
      "apus_loop_standstills_total", "Times in which an event loop served nobody for 200 ms or more.",
      Double(stalls.count))
    page.counter(
      "apus_loop_standstill_seconds_total", "How long these took together.", Double(stalls.nanoseconds) / 1e9)
    let compactions = node.compactor.counters
    page.counter("apus_compactions_total", "Stores rewritten to be rid of garbage.", Double(compactions.completed))
    page.counter("apus_compactions_failed_total", "Rewrites that failed.", Double(compactions.failed))
    page.counter(
      "apus_compaction_freed_bytes_total", "Bytes on disk that rewrites have freed.", Double(compactions.freedBytes))
    if tabletLimit > 0 {
      page.begin("apus_tablet_store_bytes", "Bytes of one tablet's store.", "gauge")
      for replica in replicas.prefix(tabletLimit) {
        page.sample("apus_tablet_store_bytes", Double(replica.sizeBytes), [("tablet", "\(replica.tablet.rawValue)")])
      }
      page.begin("apus_tablet_applied_index", "Last log entry applied here.", "gauge")
      for replica in replicas.prefix(tabletLimit) {
        page.sample(
          "apus_tablet_applied_index", Double(replica.appliedIndex), [("tablet", "\(replica.tablet.rawValue)")])
      }
    }
    return page.text
  }

  /// These error codes have a series from the start, so that a rate sees their first error.
  private static let watchedErrors = ["40001", "40003", "40P01", "53100", "53200", "55P03", "57014", "XX000"]

  private func addEncryption(to page: inout Page) {
    let status = node.encryptionStatus
    page.begin("apus_encryption_state", "1 for the state of the node's files.", "gauge")
    for state in EncryptionStatus.State.allCases {
      page.sample("apus_encryption_state", state == status.state ? 1 : 0, [("state", state.rawValue)])
    }
    guard let created = status.keyCreatedSeconds else { return }
    page.gauge("apus_encryption_key_timestamp_seconds", "When the newest key was made.", Double(created))
    page.gauge("apus_encryption_plain_bytes", "Plain bytes that are left to rewrite.", Double(status.plainBytes))
    page.gauge("apus_encryption_old_key_bytes", "The same under an old key.", Double(status.oldKeyBytes))
  }

  private func addQueues(to page: inout Page) {
    let queues = node.queueReports
    func add(_ name: String, _ help: String, _ value: (QueueReport) -> Double) {
      page.begin(name, help, name.hasSuffix("_total") ? "counter" : "gauge")
      for queue in queues {
        page.sample(name, value(queue), [("source", queue.source), ("database", Page.escaped(queue.database))])
      }
    }
    add("apus_admission_waiting", "Statements and requests that wait to begin.") { Double($0.waiting) }
    add("apus_admission_wait_seconds_total", "How long they have waited.") { Double($0.waitedNanoseconds) / 1e9 }
    add("apus_admission_refused_total", "Statements that found their queue full.") { Double($0.refused) }
    add("apus_query_threads_waiting", "Queries that wait for a query thread.") { Double($0.waitingForThread) }
  }

  private func addSlots(to page: inout Page) {
    let slots = node.catalogReplica.slots.values.sorted { $0.name < $1.name }
    page.gauge(
      "apus_slots_invalid", "Replication slots that have lost changes.", Double(slots.count { $0.loss != nil }))
    page.begin("apus_slot_lag_seconds", "Since the position that a valid slot's consumer has confirmed.", "gauge")
    for slot in slots where slot.loss == nil {
      page.sample("apus_slot_lag_seconds", Double(node.gateway.lag(of: slot)) / 1e6, [("slot", slot.name)])
    }
  }

  private func addStatements(to page: inout Page) {
    let metrics = sessions.statements.metrics
    let byKind = zip(StatementKind.allCases, metrics.durations).map { (labels: [("kind", "\($0)")], histogram: $1) }
    page.begin("apus_sql_statements_total", "Statements that ran, with or without an error.", "counter")
    for (labels, histogram) in byKind { page.sample("apus_sql_statements_total", Double(histogram.count), labels) }
    page.histograms(
      "apus_sql_statement_duration_seconds", "Time from the start of a statement to its last row.", byKind)
    page.begin("apus_sql_errors_total", "Errors of statements that clients got, by SQLSTATE.", "counter")
    for code in Set(Self.watchedErrors).union(metrics.errors.keys).sorted() {
      page.sample("apus_sql_errors_total", Double(metrics.errors[code] ?? 0), [("code", code)])
    }
    let counts = sessions.counts.values
    page.begin("apus_sql_transactions_total", "Transactions that ended.", "counter")
    page.sample("apus_sql_transactions_total", Double(counts.reduce(0) { $0 + $1.commits }), [("outcome", "commit")])
    page.sample(
      "apus_sql_transactions_total", Double(counts.reduce(0) { $0 + $1.rollbacks }), [("outcome", "rollback")])
    page.histograms(
      "apus_sql_commit_duration_seconds", "Time to commit a transaction that wrote.", [([], metrics.commits)])
    page.histograms(
      "apus_lock_wait_duration_seconds",
      "Waits for locks: of rows at the tablet's leader, of tables at the session's node.",
      [([("lock", "row")], node.rowLockWaits), ([("lock", "table")], node.tableLockWaits)])
  }
}

/// Lines of the exposition format.
private struct Page {
  var text = ""

  /// A name that a user has chosen, as the value of a label.
  static func escaped(_ name: String) -> String {
    var result = ""
    for scalar in name.unicodeScalars {
      switch scalar {
      case "\n": result += "\\n"
      case "\"", "\\": result += "\\\(scalar)"
      default: result.unicodeScalars.append(scalar)
      }
    }
    return result
  }

  mutating func begin(_ name: String, _ help: String, _ type: String) {
    text += "# HELP \(name) \(help)\n# TYPE \(name) \(type)\n"
  }

  mutating func sample(_ name: String, _ value: Double, _ labels: [(String, String)] = []) {
    let list = labels.isEmpty ? "" : "{" + labels.map { "\($0.0)=\"\($0.1)\"" }.joined(separator: ",") + "}"
    let number = value == value.rounded() && abs(value) < 1e15 ? "\(Int64(value))" : "\(value)"
    text += "\(name)\(list) \(number)\n"
  }

  mutating func gauge(_ name: String, _ help: String, _ value: Double, labels: [(String, String)] = []) {
    begin(name, help, "gauge")
    sample(name, value, labels)
  }

  mutating func counter(_ name: String, _ help: String, _ value: Double) {
    begin(name, help, "counter")
    sample(name, value)
  }

  mutating func histograms(_ name: String, _ help: String, _ all: [(labels: [(String, String)], histogram: Histogram)])
  {
    begin(name, help, "histogram")
    for (labels, histogram) in all {
      buckets(
        name, labels, counts: histogram.counts.map { Int(clamping: $0) }, sum: Double(histogram.sumNanoseconds) / 1e9,
        upperBound: Histogram.upperBoundSeconds)
    }
  }

  mutating func histogram(_ name: String, _ help: String, counts: [Int], sum: Double, upperBound: (Int) -> Double) {
    begin(name, help, "histogram")
    buckets(name, [], counts: counts, sum: sum, upperBound: upperBound)
  }

  /// - Parameter upperBound: of the bucket with this number, in the metric's unit; the last bucket has none.
  private mutating func buckets(
    _ name: String, _ labels: [(String, String)], counts: [Int], sum: Double, upperBound: (Int) -> Double
  ) {
    var total = 0
    for (number, count) in counts.enumerated() {
      total += count
      let bound = number == counts.count - 1 ? "+Inf" : "\(upperBound(number))"
      sample("\(name)_bucket", Double(total), labels + [("le", bound)])
    }
    sample("\(name)_sum", sum, labels)
    sample("\(name)_count", Double(total), labels)
  }
}
