import ArgumentParser
import PostgresClient
import Server

/// `apus check`: whether rows keep their constraints, indexes agree with their tables, and replicas with each other.
struct CheckCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "check", abstract: "Verify constraints, and compare indexes with tables and replicas with leaders.",
    discussion: """
      It reads each table as of one snapshot, takes no locks and changes nothing. It prints what differs, and then ends with \
      status 1. It also lists the damage that nodes have found and repaired since they started.
        apus check                     all tables of all databases
        apus check orders shop.items   these tables of the database that it connects to
      """)

  @Argument(help: "Tables or materialized views.") var tables: [String] = []
  @OptionGroup var server: NodePages

  private static let allTables = """
    SELECT c.oid::regclass::text, c.oid FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE relkind IN ('r', 'p', 'm') AND NOT relispartition AND relpersistence <> 't'
      AND nspname NOT IN ('pg_catalog', 'information_schema', 'sys') ORDER BY 1
    """

  func run() throws {
    var target = try server.connection.targetWithPassword()
    var (tableCount, findingCount) = (0, 0)
    // A database may have several names.
    var seen: Set<String?> = []
    do throws(PostgresError) {
      let first = try PostgresConnection(target)
      let databases =
        tables.isEmpty ? "datname FROM pg_database WHERE NOT datistemplate ORDER BY 1" : "current_database()"
      for database in try first.column("SELECT \(databases)") {
        target.database = database
        let connection = try PostgresConnection(target)
        _ = try connection.execute("SET statement_timeout = 0")
        let found = tables.isEmpty ? try connection.execute(Self.allTables).rows : []
        for table in tables + found.filter({ seen.insert($0[1]).inserted }).compactMap({ $0[0] }) {
          let findings = try findings(in: table, connection)
          for finding in findings { say(Output.oneLine("\(database): \(table): \(finding)")) }
          for notice in connection.takeNotices() {
            _ = CleanExit.failure("note: \(database): \(table): \(notice.message)")
          }
          (tableCount, findingCount) = (tableCount + 1, findingCount + findings.count)
        }
      }
    } catch {
      throw CleanExit.failure("error: \(error.message)")
    }
    findingCount += printRepairs()
    say("tables checked: \(tableCount); findings: \(findingCount)")
    if findingCount > 0 { throw ExitCode(1) }
  }

  /// - Returns: the number of findings. A repair that is over is none.
  private func printRepairs() -> Int {
    guard let address = try? server.address(),
      let status: StatusDocument = server.find("status", of: "\(address)")
    else {
      _ = CleanExit.failure("note: repairs are not listed, as no status page answers; name one with --http")
      return 0
    }
    for node in status.nodes {
      let (found, rebuilt) = (node.damagedStores ?? 0, node.rebuiltReplicas ?? 0)
      if found + rebuilt > 0 {
        say("node \(node.id): since its start, stores found damaged: \(found); replicas rebuilt: \(rebuilt)")
      }
      if node.damaged > 0 { say("node \(node.id): replicas that wait to be rebuilt: \(node.damaged)") }
    }
    return status.nodes.count { $0.damaged > 0 }
  }

  /// A change of the table's definition ends its check, which then begins again.
  private func findings(in table: String, _ connection: PostgresConnection) throws(PostgresError) -> [String] {
    var attemptsLeft = 5
    while true {
      do {
        return try connection.column("SELECT pg_catalog.unnest(apus_check($1::pg_catalog.regclass))", [table])
      } catch {
        if error.sqlState == "42P01", tables.isEmpty { return [] }
        attemptsLeft -= 1
        guard error.sqlState == "40001", attemptsLeft > 0 else { throw error }
      }
    }
  }
}

extension PostgresConnection {
  fileprivate func column(_ query: String, _ parameters: [String?] = []) throws(PostgresError) -> [String] {
    try execute(query, parameters).rows.compactMap { $0[0] }
  }
}
