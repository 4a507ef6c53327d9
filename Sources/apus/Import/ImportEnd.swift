import Foundation
import PostgresClient

/// `apus import --finish`: brings over what no subscription sends, and makes sure that both databases are alike.
final class ImportEnd {
  private let running: RunningImport
  private let comparison: DefinitionComparison
  /// The source's answers about sequences and tables whose changes the stream does not show, by their queries.
  private var unfollowed: [String: [String?]] = [:]

  init(running: RunningImport, comparison: DefinitionComparison) {
    self.running = running
    self.comparison = comparison
  }

  private var source: ImportSource { running.source }
  private var apus: PostgresConnection { running.apus }

  func run() throws {
    if case .different = try comparison.run() { throw DefinitionComparison.failure }
    try running.follow()
    let changeCount = try running.catchUp()
    // A busy source shows here, before the long comparison.
    try requireQuiet(since: changeCount)
    let all = try source.tables()
    let names = try present(all.map(\.name))
    let tables = all.filter { names.contains($0.name) }
    try setSequences()
    try copyReferenceSystems()
    var different: [String] = []
    for table in tables where table.isFollowed { different += try difference(in: table) }
    // Only now: rows that an application has written to Apus too early would be lost.
    for table in tables where different.isEmpty && !table.isFollowed {
      if try difference(in: table).isEmpty { continue }
      try copy(table)
      different += try difference(in: table)
    }
    // A partition that only Apus has shows in no other count.
    for name in try source.names(where: "relkind = 'p' AND NOT relispartition")
    where try different.isEmpty && tables.count == all.count && apus.has(relation: name) {
      different += try difference(in: name, of: "count(*)", isOnly: false)
    }
    guard different.isEmpty else {
      try requireQuiet(since: changeCount)
      throw PostgresError(
        "tables differ, and Apus goes on following the source", detail: different.joined(separator: "\n        "),
        hint: "Mend their rows and run --finish again, or keep them as they are with --abandon.")
    }
    try refreshViews()
    // Again, since reading the rows has taken its time.
    let verdict = try comparison.run()
    try requireQuiet(since: changeCount)
    ImportFindings.list("To know", try SourceInspection.notes(onSettingsOf: source))
    switch verdict {
    case .different: throw DefinitionComparison.failure
    case .equal(0, []): say("All \(tables.count) tables are equal, and so are the definitions and rights.")
    case .equal(let count, let exceptions):
      let all = exceptions + (count > 0 ? ["the \(count) that Apus has refused"] : [])
      say(
        "The \(tables.count) imported tables are equal. So are the definitions and rights, but for: \(all.joined(separator: ", "))."
      )
    case .notCompared:
      say("The \(tables.count) imported tables have equal rows. Definitions and rights were not compared.")
    }
  }

  private func requireQuiet(since changeCount: Int) throws(PostgresError) {
    var isQuiet = try running.catchUp() == changeCount
    for (query, answer) in unfollowed where isQuiet { isQuiet = try source.server.execute(query).rows[0] == answer }
    if isQuiet { return }
    throw PostgresError(
      "the source is still being written to, and Apus goes on following it",
      hint: "Stop the application, and run apus import --finish again.")
  }

  /// Those of the source's relations that Apus has.
  private func present(_ names: [String]) throws(PostgresError) -> Set<String> {
    var missing: [String] = []
    for name in names where try !apus.has(relation: name) { missing.append(name) }
    guard missing.isEmpty || comparison.skipsRefused else {
      throw PostgresError(
        "Apus lacks \(missing.joined(separator: ", "))",
        hint: "Create them and run --finish again, or leave them out with --skip-refused.")
    }
    return Set(names).subtracting(missing)
  }

  private func setSequences() throws(PostgresError) {
    let names = try present(try source.names(where: "relkind = 'S'"))
    for name in names {
      let query = "SELECT last_value, is_called FROM \(name)"
      let state = try source.server.execute(query).rows[0]
      unfollowed[query] = state
      try apus.execute("SELECT setval($1::regclass, $2::bigint, $3::boolean)", [name] + state)
    }
    say("\(names.count) sequences are set.")
  }

  private func copyReferenceSystems() throws(PostgresError) {
    guard let (table, rows) = try source.ownReferenceSystems(), try apus.has(relation: table) else { return }
    let statement = """
      INSERT INTO \(table) VALUES ($1, $2, $3, $4, $5)
      ON CONFLICT (srid) DO UPDATE SET (auth_name, auth_srid, srtext, proj4text) = ROW($2, $3, $4, $5)
      """
    for row in rows { try apus.execute(statement, row) }
  }

  /// Each server counts its rows and adds up their hashes, at the same time.
  /// - Returns: one line, or none for equal tables.
  private func difference(in table: ImportSource.Table) throws(PostgresError) -> [String] {
    let row = "convert_to(ROW(\(try source.columns(of: table.name).joined(separator: ", ")))::text, 'UTF8')"
    return try difference(
      in: table.name, of: "count(*), sum(('x' || left(md5(\(row)), 16))::bit(64)::bigint)", isOnly: true,
      isReadAgain: !table.isFollowed)
  }

  /// - Parameter isOnly: leaves out the source's tables that inherit from it.
  private func difference(in name: String, of sums: String, isOnly: Bool, isReadAgain: Bool = false)
    throws(PostgresError) -> [String]
  {
    let query = "SELECT \(sums) FROM \(isOnly ? "ONLY " : "")\(name)"
    try source.server.send(query)
    let ours = try apus.readTables("SELECT \(sums) FROM \(try apus.ownRows(of: name))")[0]
    let theirs = try source.server.lastResult(nil).rows[0]
    if isReadAgain { unfollowed[query] = theirs }
    if ours == theirs { return [] }
    let counts = "\(theirs[0] ?? "") rows at the source and \(ours[0] ?? "") in Apus"
    return ["\(name) has \(counts)\(ours[0] == theirs[0] ? ", with other values" : "")"]
  }

  private func copy(_ table: ImportSource.Table) throws(PostgresError) {
    say("Copying \(table.name).")
    let names = try source.columns(of: table.name, where: "attgenerated = ''")
    let columns = names.isEmpty ? "" : "(\(names.joined(separator: ", ")))"
    try apus.execute(
      "BEGIN; SET LOCAL session_replication_role = replica; DELETE FROM \(try apus.ownRows(of: table.name))")
    try source.server.execute("COPY \(table.name) \(columns) TO STDOUT")
    try apus.execute("COPY \(table.name) \(columns) FROM STDIN")
    while true {
      let (rows, isLast) = try source.server.copyRows(bytesMax: 1 << 20, waitingMilliseconds: 1_000)
      try apus.sendCopy(Array(rows.joined()))
      if isLast { break }
    }
    _ = try source.server.lastResult(nil)
    try apus.finishCopy()
    _ = try apus.lastResult(nil)
    try apus.execute("COMMIT")
  }

  /// All are emptied first, so one that reads another fails until that has its new rows.
  private func refreshViews() throws(PostgresError) {
    var waiting = try present(try source.filledViews()).sorted()
    for name in waiting { try apus.execute("REFRESH MATERIALIZED VIEW \(name) WITH NO DATA") }
    // Their functions may name tables without a schema, policies hold for their owners, and casts to text follow the database's settings.
    try apus.execute(
      """
      RESET search_path; RESET row_security; RESET timezone; RESET datestyle; RESET intervalstyle; RESET bytea_output;
      RESET extra_float_digits; RESET lc_monetary
      """)
    defer { _ = try? apus.execute(apus.importSettings) }
    while !waiting.isEmpty {
      var failures: [(name: String, error: PostgresError)] = []
      for name in waiting {
        do throws(PostgresError) {
          try apus.execute("REFRESH MATERIALIZED VIEW \(name)")
          say("\(name) is refreshed.")
        } catch { failures.append((name, error)) }
      }
      if failures.count == waiting.count { throw failures[0].error }
      waiting = failures.map(\.name)
    }
  }
}
