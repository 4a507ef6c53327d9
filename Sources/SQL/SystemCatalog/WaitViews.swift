import Keys
import Operations
import Plan
import Schema
import Values

/// Who holds, who waits, for whom: the open transactions of all live nodes' gateways. A single statement whose rows are in
/// one tablet is never among them.
enum WaitViews {
  static let transactions = VirtualTable(
    schema: "sys", name: "transactions", oid: 15_006,
    columns: [
      ("transaction_id", .text), ("node", .int8), ("pid", .int4), ("isolation", .text), ("is_read_only", .boolean),
      ("start", .timestampTZ), ("age_seconds", .float8), ("tables", .text), ("tablets", .int8),
      ("bytes_written", .int8), ("is_waiting", .boolean), ("waits_for", .text), ("blocking_pids", .text),
      ("wait_table", .text), ("wait_start", .timestampTZ),
    ]
  ) { input in
    let all = await input.dataPlane.openTransactions()
    let processIDs = Dictionary(all.map { ($0.id, $0.processID) }, uniquingKeysWith: { first, _ in first })
    return all.map { activity in
      let wait = activity.wait
      let blocking = wait?.blockers.compactMap { processIDs[$0] ?? nil }
      return [
        .text("\(activity.id)"), .int8(Int64(activity.id.gateway.rawValue)),
        activity.processID.map { .int4($0) } ?? .null, .text(activity.isolation.description),
        .bool(activity.isReadOnly),
        ActivityView.time(activity.startMicroseconds), .float8(Double(activity.ageMicroseconds) / 1e6),
        .text(activity.tables.map { input.name(of: $0.table) }.joined(separator: ", ")),
        .int8(Int64(activity.touched.count)), .int8(Int64(clamping: activity.pendingBytes)), .bool(wait != nil),
        wait.map { .text($0.blockers.map(\.description).joined(separator: ", ")) } ?? .null,
        blocking.map { .text($0.map { "\($0)" }.joined(separator: ", ")) } ?? .null,
        wait.map { .text(input.name(of: $0.table)) } ?? .null, ActivityView.time(wait?.sinceMicroseconds),
      ]
    }
  }

  /// `pg_locks` (PostgreSQL manual, 54.12): for each transaction itself, each relation that it has rows of, and, not
  /// granted, the transactions that it waits for, which is how PostgreSQL shows the wait for a row; and for each session
  /// the locks of whole tables and the advisory locks that it holds or waits for.
  static let locks = VirtualTable(
    schema: "pg_catalog", name: "pg_locks", oid: 12_073,
    columns: [
      ("locktype", .text), ("database", .oid), ("relation", .oid), ("page", .int4), ("tuple", .int2),
      ("virtualxid", .text), ("transactionid", SQLType(.xid)), ("classid", .oid), ("objid", .oid), ("objsubid", .int2),
      ("virtualtransaction", .text), ("pid", .int4), ("mode", .text), ("granted", .boolean), ("fastpath", .boolean),
      ("waitstart", .timestampTZ),
    ]
  ) { input in
    async let others = input.dataPlane.otherSessions()
    let (sessions, oids) = (input.registry.statuses + (await others), input.databaseOIDs)
    // The names of the cluster's own database share their locks.
    let aliases = input.facts.clusterDatabases.contains(input.facts.database) ? input.facts.clusterDatabases : []
    let databases = Dictionary(
      sessions.map { ($0.processID, oids[aliases.contains($0.database) ? input.facts.database : $0.database] ?? .null) }
    ) { first, _ in first }
    let transactions = await input.dataPlane.openTransactions()
    let catalog = input.dataPlane.catalog
    let changed = Dictionary(grouping: catalog.pending.keys.sorted()) { catalog.pending[$0]?.owner }
    let bySession = Dictionary(grouping: transactions, by: \.processID)
    let changers = Set(sessions.filter { $0.changedTable != nil }.map(\.processID))
    let ofSessions = sessions.flatMap { session -> [Row] in
      func row(_ type: String, _ object: Row, _ mode: String, isGranted: Bool) -> Row {
        [.text(type), databases[session.processID] ?? .null] + object + [
          .null, .int4(session.processID), .text(mode), .bool(isGranted), .bool(false),
          isGranted ? .null : ActivityView.time(session.queryStart),
        ]
      }
      let advisory = session.advisoryLocks.map { lock in
        let halves = [lock.key.number >> 32, lock.key.number].map { Datum.oid(UInt32(truncatingIfNeeded: $0)) }
        let object = Row(nulls: 5) + halves + [.int2(lock.key.space)]
        return row("advisory", object, lock.isShared ? "ShareLock" : "ExclusiveLock", isGranted: lock.isGranted)
      }
      let own = (bySession[session.processID] ?? []).flatMap { changed[$0.id] ?? [] }
      let tables = session.tableLocks(having: own).filter {
        (catalog.tables[$0.table] ?? catalog.pending[$0.table]?.newest)?.isRelation == true
      }
      return advisory
        + tables.map { lock in
          let object = [.oid(lock.table.rawValue)] + Row(nulls: 7)
          return row("relation", object, lock.mode.name, isGranted: lock.isGranted)
        }
    }
    return transactions.flatMap { activity in
      func row(_ type: String, relation: TableID? = nil, of holder: TransactionID? = nil, _ mode: String) -> Row {
        let since = holder == activity.id ? nil : activity.wait?.sinceMicroseconds
        let isGranted = holder == nil || holder == activity.id
        return [
          .text(type), relation == nil ? .null : activity.processID.flatMap { databases[$0] } ?? .null,
          relation.map { .oid($0.rawValue) } ?? .null, .null, .null,
          .null, relation == nil ? holder.map(ActivityView.number) ?? .null : .null, .null, .null, .null,
          .text("\(activity.id)"),
          activity.processID.map { .int4($0) } ?? .null, .text(mode), .bool(isGranted), .bool(false),
          isGranted ? .null : ActivityView.time(since),
        ]
      }
      let relations = activity.tables.map {
        row("relation", relation: $0.table, $0.writes ? "RowExclusiveLock" : "RowShareLock")
      }
      let hasWritten = !activity.touched.isEmpty || changed[activity.id] != nil
      let own = hasWritten ? [row("transactionid", of: activity.id, "ExclusiveLock")] : []
      // A session that changes a table has its wait among its own locks.
      if activity.processID.map(changers.contains) == true { return relations + own }
      if let wait = activity.wait, let holder = catalog.holder(of: wait.table), wait.blockers.contains(holder) {
        return relations + own + [row("relation", relation: wait.table, of: holder, "RowExclusiveLock")]
      }
      let waits = (activity.wait?.blockers ?? []).map { row("transactionid", of: $0, "ShareLock") }
      return relations + own + waits
    } + ofSessions
  }
}

extension SessionStatus {
  /// The locks that the session reports, and those that follow from its changes.
  /// - Parameter changed: the objects that its transaction has made, changed or dropped.
  fileprivate func tableLocks(having changed: [TableID]) -> [TableLock] {
    var listed = Set(tableLocks.filter { $0.mode > .rowExclusive }.map(\.table))
    let awaited = changedTable.map { [TableLock(TableID($0), .accessExclusive, isGranted: false)] } ?? []
    let implied = awaited + changed.map { TableLock($0, .accessExclusive, isGranted: true) }
    return tableLocks + implied.filter { listed.insert($0.table).inserted }
  }
}

extension VirtualTables.Input {
  /// As `schema.table`; a number for one that was dropped.
  fileprivate func name(of table: TableID) -> String {
    catalog.tables[table].map { "\($0.schema).\($0.name)" } ?? "\(table.rawValue)"
  }
}
