import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// The index builds and copies of all live nodes (PostgreSQL manual, 28.4). What is not counted is 0, as there.
enum ProgressViews {
  static let indexes = view("pg_stat_progress_create_index", of: [.createIndex, .createIndexBesideWriters]) { work in
    let isScanning = work.phase == .waiting || work.phase == .scanning
    return [
      "index_relid": .oid(work.index.rawValue), "phase": .text(work.phase.rawValue),
      "tuples_total": count(isScanning ? 0 : work.rowsRead),
      "tuples_done": count(isScanning ? work.rowsRead : work.rowsWritten),
    ]
  }

  static let copies = view("pg_stat_progress_copy", of: [.copyFrom, .copyTo]) { work in
    [
      "type": .text("PIPE"), "bytes_processed": count(work.byteCount), "tuples_processed": count(work.rowsWritten),
      "tuples_excluded": count(work.rowsExcluded),
    ]
  }

  private static func count(_ value: Int) -> Datum { .int8(Int64(value)) }

  private static func view(
    _ name: String, of commands: [WorkProgress.Command], _ values: @escaping @Sendable (WorkProgress) -> [String: Datum]
  ) -> VirtualTable {
    guard let relation = SystemRelation.named(name, in: "pg_catalog") else {
      preconditionFailure("PostgreSQL has no relation \(name)")
    }
    let names = relation.columns.map(\.name)
    return VirtualTable(
      schema: "pg_catalog", name: name, oid: relation.oid, columns: relation.columns.map { ($0.name, $0.type) }
    ) { input in
      let sessions = (input.registry.statuses + (await input.dataPlane.otherSessions()))
      let databases = ServerCatalog.databases(input.dataPlane, input.facts)
      return sessions.sorted { $0.processID < $1.processID }.compactMap { session -> Row? in
        guard let work = session.progress, commands.contains(work.command) else { return nil }
        var known: [String: Datum] = [
          "pid": .int4(session.processID), "datname": .text(session.database),
          "datid": databases.first { $0.1 == session.database }.map { .oid($0.0) } ?? .null,
        ]
        let rights = input.rights
        guard rights.hasPrivileges(of: input.catalog.role(of: session)) || rights.hasPrivileges(of: .readAllStats)
        else {
          return names.map { known[$0] ?? .null }
        }
        (known["relid"], known["command"]) = (.oid(work.table.rawValue), .text(work.command.rawValue))
        let own = values(work)
        return names.map { known[$0] ?? own[$0] ?? count(0) }
      }
    }
  }
}
