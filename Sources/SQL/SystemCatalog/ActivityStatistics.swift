import Keys
import Plan
import Schema
import SessionRegistry
import Values

/// PostgreSQL's cumulative statistics (manual, 28.2). Each node shows what it has counted since its start. What is not counted is
/// NULL, not 0: a tool that looks for unused indexes would propose to drop them all. What never happens here is 0: there are no
/// pages, and no dead rows that wait for a vacuum.
enum ActivityStatistics {
  static let all =
    [databases, conflicts, background, archiver, encryption, kerberos] + tables + indexes
    // There are no standby servers, and nothing is archived, vacuumed or copied in the background.
    + [
      "pg_stat_progress_analyze", "pg_stat_progress_basebackup", "pg_stat_progress_cluster",
      "pg_stat_progress_vacuum", "pg_stat_recovery_prefetch",
      "pg_stat_replication_slots", "pg_stat_user_functions", "pg_stat_wal_receiver",
    ].map { VirtualTable($0, from: .program) }

  private static func count(_ value: Int) -> Datum { .int8(Int64(value)) }

  private static let databases = VirtualTable(
    "pg_stat_database", from: .moment,
    [
      "datid", "datname", "numbackends", "xact_commit", "xact_rollback", "tup_inserted", "tup_updated", "tup_deleted",
      "conflicts", "sessions", "stats_reset", "deadlocks", "active_time", "blks_read", "blks_hit", "blk_read_time",
      "blk_write_time", "session_time", "idle_in_transaction_time", "temp_files", "temp_bytes", "sessions_abandoned",
      "sessions_fatal", "sessions_killed",
    ]
  ) { input in
    let counts = input.registry.counts
    return ServerCatalog.databases(input.dataPlane, input.facts).map { oid, name in
      let own = counts[name] ?? SessionCounts()
      return [
        .oid(oid), .text(name), .int4(Int32(clamping: own.open)), count(own.commits), count(own.rollbacks),
        count(own.rows.inserted), count(own.rows.updated), count(own.rows.deleted), count(0), count(own.sessions),
        ActivityView.time(input.facts.nodeStart), count(own.deadlocks),
        .float8(Double(own.activeNanoseconds / 1_000) / 1e3),
        count(0), count(0), .float8(0), .float8(0), .float8(Double(own.openMicroseconds) / 1e3),
        .float8(Double(own.idleInTransactionMicroseconds) / 1e3),
      ] + [own.temporaryFiles, own.temporaryBytes, own.abandoned, own.fatal, own.killed].map(count)
    }
  }

  /// Only standby servers have conflicts.
  private static let conflicts = VirtualTable(
    "pg_stat_database_conflicts",
    [
      "datid", "datname", "confl_tablespace", "confl_lock", "confl_snapshot", "confl_bufferpin", "confl_deadlock",
    ]
  ) { input in
    ServerCatalog.databases(input.dataPlane, input.facts).map { oid, name in
      [.oid(oid), .text(name)] + [Datum](repeating: count(0), count: 5)
    }
  }

  /// Tools expect its only row, and numbers in it; there are no checkpoints and no shared buffers.
  private static let background = VirtualTable(
    "pg_stat_bgwriter", from: .program,
    [
      "stats_reset", "checkpoint_write_time", "checkpoint_sync_time", "checkpoints_timed", "checkpoints_req",
      "buffers_checkpoint", "buffers_clean", "maxwritten_clean", "buffers_backend", "buffers_backend_fsync",
      "buffers_alloc",
    ]
  ) { input in
    [[ActivityView.time(input.facts.nodeStart), .float8(0), .float8(0)] + [Datum](repeating: count(0), count: 8)]
  }

  private static let archiver = VirtualTable(
    "pg_stat_archiver", from: .program, ["archived_count", "failed_count", "stats_reset"]
  ) { input in [[count(0), count(0), ActivityView.time(input.facts.nodeStart)]] }

  private static let encryption = VirtualTable("pg_stat_ssl", from: .moment, ["pid", "ssl", "version", "cipher"]) {
    input in
    input.registry.statuses.map { status in
      guard let tls = input.registry.tls(of: status.processID) else {
        return [.int4(status.processID), .bool(false), .null, .null]
      }
      return [.int4(status.processID), .bool(true), .text(tls.version), .text(tls.cipher)]
    }
  }

  private static let kerberos = VirtualTable(
    "pg_stat_gssapi", from: .moment, ["pid", "gss_authenticated", "encrypted"]
  ) {
    input in
    input.registry.statuses.map { [.int4($0.processID), .bool(false), .bool(false)] }
  }

  // MARK: - Tables and indexes

  /// Of all relations, those of users, and those of the system, which have no rows of their own.
  private static func forEachKind(_ names: [String], _ make: (String, Bool) -> VirtualTable) -> [VirtualTable] {
    names.flatMap { name in
      ["all", "user", "sys"].map { make(name.replacing("*", with: $0), $0 != "sys") }
    }
  }

  private static let keys: [String: RowKey] = ["relid": .id, "schemaname": .member, "relname": .name]

  private static func blocks(_ prefix: String) -> [String] { [prefix + "blks_read", prefix + "blks_hit"] }

  private static func blockRow(of object: TableDescriptor, zeros: Int) -> Row {
    [.oid(object.id.rawValue), .text(object.schema), .text(object.name)] + Row(repeating: count(0), count: zeros)
  }

  private static let tables =
    forEachKind(["pg_stat_*_tables"]) { name, hasRows in
      VirtualTable(
        name, from: .moment, keys: keys,
        [
          "relid", "schemaname", "relname", "n_tup_ins", "n_tup_upd", "n_tup_del", "n_live_tup", "n_mod_since_analyze",
          "n_ins_since_vacuum", "n_tup_hot_upd", "n_dead_tup", "vacuum_count", "autovacuum_count", "analyze_count",
          "last_analyze", "autoanalyze_count", "last_autoanalyze", "seq_scan", "idx_scan",
        ]
      ) { input in
        guard hasRows else { return [] }
        let changes = input.registry.rowsChanged
        return input.tablesAndPartitions.map { table -> Row in
          // A partition is analyzed with its table, which also counts its changes and scans.
          let (requested, automatic) = changes.analyses(of: table.partition?.table ?? table.id)
          let upkeep: Row = [
            count(0), count(0), count(0), count(0), count(requested.count), ActivityView.time(requested.last),
            count(automatic.count), ActivityView.time(automatic.last),
          ]
          let names: Row = [.oid(table.id.rawValue), .text(table.schema), .text(table.name)]
          guard table.partition == nil else {
            let live = input.catalog.rowCount(ofPartition: table).map { Datum.int8(Int64($0)) }
            return names + [.null, .null, .null, live ?? .null, .null, .null] + upkeep + [.null, .null]
          }
          let (total, recent) = changes.counts(of: table.id)
          let live: Int = max(0, total.inserted - total.deleted)
          let rowCount = input.catalog.statistics(of: table).map { Datum.int8(Int64($0.rowCount)) }
          let rows: Row = [
            count(total.inserted), count(total.updated), count(total.deleted), rowCount ?? count(live), count(recent),
            count(total.inserted),
          ]
          return names + rows + upkeep + scans(of: table, input.registry.scans)
        }
      }
    }
    + forEachKind(["pg_statio_*_tables"]) { name, hasRows in
      VirtualTable(name, keys: keys, ["relid", "schemaname", "relname"] + blocks("heap_") + blocks("idx_")) { input in
        !hasRows ? [] : input.tablesAndPartitions.map { blockRow(of: $0, zeros: 4) }
      }
    }
    + forEachKind(["pg_statio_*_sequences"]) { name, hasRows in
      VirtualTable(name, keys: keys, ["relid", "schemaname", "relname"] + blocks("")) { input in
        let sequences = hasRows ? input.objects.filter { $0.sequence != nil } : []
        return sequences.map { blockRow(of: $0, zeros: 2) }
      }
    }

  private static let indexes = forEachKind(["pg_stat_*_indexes", "pg_statio_*_indexes"]) { name, hasRows in
    let filled = ["relid", "indexrelid", "schemaname", "relname", "indexrelname"]
    let isOfBlocks = name.hasPrefix("pg_statio")
    return VirtualTable(name, from: .moment, keys: keys, filled + (isOfBlocks ? blocks("idx_") : ["idx_scan"])) {
      input in
      (hasRows ? input.listedIndexes : []).map { index -> Row in
        [
          .oid(index.table.id.rawValue), .oid(index.oid), .text(index.table.schema), .text(index.table.name),
          .text(index.name),
        ] + (isOfBlocks ? [count(0), count(0)] : [scans(of: index, input)])
      }
    }
  }

  /// `seq_scan` and `idx_scan`. As in PostgreSQL, the latter is NULL for a table without indexes.
  private static func scans(of table: TableDescriptor, _ counts: ScanCounts) -> Row {
    let keyed = (table.hasUserKey ? [table.id] : []) + table.indexes.map(\.relation)
    return [
      count(counts[Scan(table.id, isSequential: true)]),
      keyed.isEmpty ? .null : count(keyed.reduce(0) { $0 + counts[Scan($1)] }),
    ]
  }

  /// NULL for an index that a partition has from above, whose scans count for the table's.
  private static func scans(of listed: ListedIndex, _ input: VirtualTables.Input) -> Datum {
    let relation = listed.index?.relation ?? listed.table.id
    guard input.catalog.tables[relation]?.isStored == true else { return .null }
    let scans = input.registry.scans[Scan(relation)]
    // Leaders search such an index for rows that refer to a deleted one, and do not report that.
    let first = listed.index?.keys.first?.column
    let mayServeKey = listed.table.foreignKeys.contains { key in first.map(key.columns.contains) ?? false }
    return scans == 0 && mayServeKey ? .null : count(scans)
  }
}
