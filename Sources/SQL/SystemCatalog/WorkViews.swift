import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// What the sessions and jobs of all live nodes do. Unlike PostgreSQL's views of the same facts, these also answer while the catalog has no
/// leader.
enum WorkViews {
  static let all = [statements, sessions, queues, jobs, slots, schedules]

  private static let schedules = VirtualTable(
    schema: "sys", name: "schedules", oid: 15_056,
    columns: [
      ("kind", .text), ("database", .text), ("name", .text), ("schedule", .text), ("state", .text), ("node", .int8),
      ("next_run", .timestampTZ), ("deleted_rows", .int8), ("failures", .int8), ("error", .text),
      ("last_run", .timestampTZ), ("backlog_rows", .int8),
    ]
  ) { input in
    await (input.registry.monitor?.schedules() ?? []).map { report -> Row in
      // A message may quote a row.
      let error = input.rights.isSuperuser ? report.error : String(report.error.prefix(5))
      return [
        .text(report.kind), .text(report.database), .text(report.name),
        .words(report.schedule.isEmpty ? nil : report.schedule),
        .text(report.state), .figure(report.node),
        ActivityView.time(report.next.map { UInt64(clamping: $0) &* 1_000_000 }),
        .figure(report.deletedRows), .figure(report.failures), .words(error.isEmpty ? nil : error),
        ActivityView.time(report.last.map { UInt64(clamping: $0) &* 1_000_000 }), .figure(report.backlogRows),
      ]
    }
  }

  private static let statements = VirtualTable(
    schema: "sys", name: "statements", oid: 15_047,
    columns: [
      ("query_id", .int8), ("role_name", .text), ("database", .text), ("query", .text), ("calls", .int8),
      ("rows", .int8), ("total_seconds", .float8), ("mean_seconds", .float8), ("max_seconds", .float8),
      ("mean_round_trips", .float8),
    ]
  ) { input in
    let databases = Set(ServerCatalog.databases(input.dataPlane, input.facts).map(\.name))
    return await input.registry.statements.clusterTotals().filter { databases.contains($0.key.database) }.map {
      totals -> Row in
      let key = totals.key
      return [
        .int8(key.id), .text(input.facts.shownName(of: key.role, in: input.catalog)), .text(key.database),
        .text(totals.text), .figure(totals.calls), .figure(totals.rows), .float8(totals.total / 1000),
        .float8(totals.mean / 1000), .float8(totals.maximum / 1000), .figure(totals.roundTrips.mean),
      ]
    }
  }

  private static let sessions = VirtualTable(
    schema: "sys", name: "sessions", oid: 15_048,
    columns: [
      ("pid", .int4), ("node", .int8), ("role_name", .text), ("database", .text), ("application_name", .text),
      ("client_address", .text), ("state", .text), ("start", .timestampTZ), ("transaction_start", .timestampTZ),
      ("state_change", .timestampTZ), ("query", .text), ("waits_for", .text), ("wait_table", .text),
      ("blocked_by", SQLType(.int4Array)), ("blocks", .int8),
    ]
  ) { input in
    async let transactions = input.dataPlane.openTransactions()
    let (sessions, names) = (await input.allSessions(), ClusterNames(input))
    let waits = SessionWaits(sessions, await transactions) { input.facts.record(ofDatabase: $0) }
    return sessions.map { session -> Row in
      let wait = waits.bySession[session.processID]
      let reason: String? = session.awaitsAdmission ? "admission" : wait?.kind.rawValue
      return [
        .int4(session.processID), .figure(ProcessID.node(of: session.processID)), .text(session.user),
        .text(session.database), .text(session.applicationName), .words(session.clientAddress), .text(session.state),
        ActivityView.time(session.start), ActivityView.time(session.transactionStart),
        ActivityView.time(session.stateChange), .text(session.query), .words(reason),
        .words(wait?.table.flatMap(names.name)),
        .array(ArrayValue((wait?.blockers ?? []).map { .int4($0) }, of: .int4)),
        .figure(waits.waiterCount(of: session.processID)),
      ]
    }
  }

  private static let queues = VirtualTable(
    schema: "sys", name: "queues", oid: 15_051,
    columns: [
      ("node", .int8), ("source", .text), ("database", .text), ("waiting", .int8), ("waiting_for_thread", .int8),
      ("refused", .int8), ("waited_seconds", .float8),
    ]
  ) { input in
    let queues = await input.registry.monitor?.queues() ?? []
    return queues.sorted { $0.node < $1.node }.map { queue -> Row in
      let database: Datum = queue.database.isEmpty ? .null : .text(queue.database)
      let seconds = Double(queue.waitedNanoseconds) / 1e9
      return [
        .figure(queue.node), .text(queue.source), database, .figure(queue.waiting), .figure(queue.waitingForThread),
        .figure(queue.refused), .float8(seconds),
      ]
    }
  }

  private static let jobs = VirtualTable(
    schema: "sys", name: "jobs", oid: 15_049,
    columns: [
      ("kind", .text), ("node", .int8), ("pid", .int4), ("database", .text), ("table_name", .text), ("phase", .text),
      ("start", .timestampTZ), ("done", .int8), ("total", .int8), ("unit", .text),
    ]
  ) { input in
    async let reports = input.reports()
    let names = ClusterNames(input)
    let statements = await input.allSessions().compactMap { job(of: $0, names) }
    return await statements
      + reports.flatMap { report in
        report.backups.map { job -> Row in
          [
            .text(job.kind.rawValue), .figure(report.node), .null, .null, .null, .text(job.phase),
            ActivityView.time(job.start), .figure(job.doneBytes), .figure(job.totalBytes), .text("bytes"),
          ]
        }
      }
  }

  private static func job(of session: SessionStatus, _ names: ClusterNames) -> Row? {
    func row(_ kind: String, _ table: TableID, phase: String?, done: Int? = nil, total: Int? = nil) -> Row {
      [
        .text(kind), .figure(ProcessID.node(of: session.processID)), .int4(session.processID), .text(session.database),
        .words(names.name(of: table)), .words(phase), ActivityView.time(session.queryStart), .figure(done),
        .figure(total), done == nil ? .null : .text("rows"),
      ]
    }
    guard let work = session.progress else {
      return session.changedTable.map { row("schema change", TableID($0), phase: "waiting for writers and nodes") }
    }
    switch (work.command, work.phase) {
    case (.copyFrom, _), (.copyTo, _): return row(work.command.rawValue, work.table, phase: nil, done: work.rowsWritten)
    case (_, .waiting), (_, .scanning):
      return row(work.command.rawValue, work.table, phase: work.phase.rawValue, done: work.rowsRead)
    case (_, .loading), (_, .finishing):
      return row(
        work.command.rawValue, work.table, phase: work.phase.rawValue, done: work.rowsWritten, total: work.rowsRead)
    }
  }

  private static let slots = VirtualTable(
    schema: "sys", name: "slots", oid: 15_050,
    columns: [
      ("slot_name", .text), ("database", .text), ("plugin", .text), ("pid", .int4), ("confirmed_time", .timestampTZ),
      ("loss", .text),
    ]
  ) { input in
    let (slots, catalog) = (await input.dataPlane.replicationSlots(), input.dataPlane.cluster.catalog)
    let owners = slots.isEmpty ? [] : Set(await input.allSessions().map(ReplicationSlot.Owner.init))
    return slots.map { slot -> Row in
      let database = slot.database.flatMap { catalog.tables[$0] }.map { String($0.name.dropLast()) }
      return [
        .text(slot.name), .text(database ?? DatabaseDescriptor.ownName), .text(slot.plugin),
        slot.owner.flatMap { owners.contains($0) ? .int4($0.processID) : nil } ?? .null,
        ActivityView.time(slot.confirmed.time.microseconds), .words(slot.loss),
      ]
    }
  }
}

extension VirtualTables.Input {
  /// Of all live nodes, by process id.
  fileprivate func allSessions() async -> [SessionStatus] {
    (registry.statuses + (await dataPlane.otherSessions())).sorted { $0.processID < $1.processID }
  }
}
