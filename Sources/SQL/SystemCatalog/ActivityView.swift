import Keys
import Plan
import Schema
import SessionRegistry
import SessionState
import Values

/// `pg_stat_activity`: the sessions of all live nodes (PostgreSQL manual, 28.2.3). A process id names its node
/// (`ProcessID`).
package enum ActivityView {
  package static let activity = VirtualTable(
    schema: "pg_catalog", name: "pg_stat_activity", oid: 12_222,
    columns: [
      ("datid", .oid), ("datname", SQLType(.name)), ("pid", .int4), ("leader_pid", .int4), ("usesysid", .oid),
      ("usename", SQLType(.name)), ("application_name", .text), ("client_addr", SQLType(.inet)),
      ("client_hostname", .text),
      ("client_port", .int4), ("backend_start", .timestampTZ), ("xact_start", .timestampTZ),
      ("query_start", .timestampTZ), ("state_change", .timestampTZ), ("wait_event_type", .text), ("wait_event", .text),
      ("state", .text), ("backend_xid", SQLType(.xid)), ("backend_xmin", SQLType(.xid)), ("query_id", .int8),
      ("query", .text),
      ("backend_type", .text),
    ]
  ) { input in
    async let transactions = input.dataPlane.openTransactions()
    async let others = input.dataPlane.otherSessions()
    let running = Dictionary(
      await transactions.compactMap { activity in activity.processID.map { ($0, activity) } },
      // Each advisory lock of a session has a transaction of its own.
      uniquingKeysWith: { first, later in later.wait == nil ? first : later })
    let sessions = (input.registry.statuses + (await others)).sorted { $0.processID < $1.processID }
    let rights = input.rights
    let databases = input.databaseOIDs
    return sessions.map { session in
      let role = input.catalog.role(of: session)
      let known: Row = [
        databases[session.database] ?? .null, .text(session.database), .int4(session.processID), .null,
        .oid(role.rawValue), .text(session.user),
        .text(session.applicationName),
      ]
      guard rights.hasPrivileges(of: role) || rights.hasPrivileges(of: .readAllStats) else {
        return known + Row(nulls: 13) + [.text("<insufficient privilege>"), .null]
      }
      let transaction = running[session.processID]
      let event: (type: String, name: String)? =
        if session.state != SessionActivity.State.active.rawValue {
          ("Client", "ClientRead")
        } else if session.awaitsAdmission {
          ("IPC", "Admission")
        } else if transaction?.wait != nil {
          ("Lock", "transactionid")
        } else if session.changedTable != nil {
          // Not a lock: it waits for other nodes, and they for those that have written to the table.
          ("IPC", "SchemaChange")
        } else {
          nil
        }
      let address = session.clientAddress.flatMap {
        try? TextFormat.parse($0, as: SQLType(.inet), settings: .standard, now: 0)
      }
      return known + [
        address ?? .null, .null, session.clientPort.map { .int4(Int32($0)) } ?? .null,
        time(session.start), time(session.transactionStart), time(session.queryStart), time(session.stateChange),
        event.map { .text($0.type) } ?? .null, event.map { .text($0.name) } ?? .null, .text(session.state),
        transaction.map { number(of: $0.id) } ?? .null, .null, .null, .text(session.query), .text("client backend"),
      ]
    }
  }

  /// As `pg_current_xact_id()::xid`.
  static func number(of transaction: TransactionID) -> Datum {
    .oid(UInt32(truncatingIfNeeded: transaction.start.transactionNumber))
  }

  package static func time(_ microseconds: UInt64?) -> Datum {
    microseconds.map { .timestampTZ(Int64(clamping: $0) &- SystemTime.epochMicroseconds) } ?? .null
  }
}
