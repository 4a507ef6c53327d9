import PostgresClient
import Values

/// The first step of an import. It reports all that stands in the way, and tries the definitions in a database of its own.
///
/// Then it makes them and a disabled subscription, which tells a later run how far the import has got.
struct ImportTrial {
  private let source: ImportSource
  private let database: ImportDatabase
  private let slot = "\(RunningImport.name)_\(String(UInt32.random(in: .min ... .max), radix: 16))"
  /// What has to be mended, what `--skip-refused` leaves out, and what the user should know.
  private var (obstacles, refusals, notes): ([String], [String], [String]) = ([], [], [])
  private var madeRoles: [String] = []

  init(of source: ImportSource, into database: ImportDatabase) { (self.source, self.database) = (source, database) }

  /// - Parameters:
  ///   - dump: nil where the tables exist.
  ///   - resumes: whether an interrupted run has made the subscription and some definitions.
  mutating func run(_ dump: SourceDump?, skipsRefused: Bool, keeps: Bool, resumes: Bool) throws {
    guard source.release >= 12 else {
      throw PostgresError("the source has release \(source.release)", hint: "An import needs PostgreSQL 12 or later.")
    }
    guard dump != nil || database.exists else {
      throw PostgresError("database \"\(database.name)\" does not exist", hint: nil)
    }
    let (statements, tables) = (try dump?.statements(of: source), try source.tables())
    say("The source has \(tables.count) tables. Looking for what stands in the way.")
    try inspectServer()
    try inspect(tables)
    if dump != nil { try inspectRules() }
    if !resumes { try inspectDestination(for: tables, mustHaveThem: dump == nil) }
    var keepsRoles = false
    defer {
      try? database.dropTrial()
      for role in keepsRoles ? [] : madeRoles {
        _ = try? database.server.execute("DROP ROLE \(SQLText.quotedIdentifier(role))")
      }
    }
    let definitions = ImportDefinitions(statements: try statements.map { try accepted(of: $0) } ?? [])
    report()
    guard obstacles.isEmpty, refusals.isEmpty || skipsRefused else {
      throw PostgresError(
        "the source cannot be imported as it is; nothing was changed",
        hint: obstacles.isEmpty
          ? "--skip-refused goes on without what is refused. Or make the tables yourself, and use --rows-only." : nil)
    }
    guard keeps else { return say("Nothing stands in the way of the import. Nothing was changed.") }
    keepsRoles = true
    guard database.exists else { return try database.keepTrial() }
    if !resumes { try database.server.execute("\(subscription); \(definitions.note(0))") }
    try definitions.make(in: try database.connect())
  }

  private func report() {
    for (title, lines) in [("To mend first", obstacles), ("Apus refuses", refusals), ("To know", notes)]
    where !lines.isEmpty {
      say("\n\(title):")
      for line in lines { say("  - " + line.replacing("\n", with: "\n    ")) }
    }
    say("")
  }

  // MARK: The source

  private mutating func inspectServer() throws(PostgresError) {
    let server = source.server
    if let level = try server.value("SHOW wal_level"), level != "logical" {
      obstacles.append(
        "The source has wal_level = \(level). Run ALTER SYSTEM SET wal_level = logical there, and restart it.")
    }
    if try server.value("SELECT pg_is_in_recovery()") == "t" {
      obstacles.append("The source is a standby. Name its primary.")
    }
    let free = "SELECT current_setting('max_replication_slots')::int - count(*) FROM pg_replication_slots"
    if let count = try server.value(free).flatMap({ Int($0) }), count < 2 {
      obstacles.append(
        "The source has \(count) free replication slots, and an import needs 2. Raise max_replication_slots.")
    }
    if let count = try server.value("SELECT count(*) FROM pg_largeobject_metadata"), count != "0" {
      refusals.append("large objects (\(count))\nApus has none. Move their contents into bytea columns.")
    }
    let settings = try server.values(
      """
      SELECT unnest(setconfig) FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase
      WHERE datname = current_database() AND setrole = 0
      """
    ).map { String($0.prefix { $0 != "=" }) }
    note(settings, "The database's own settings are not copied; use ALTER DATABASE … SET")
    note(
      try server.values(
        "SELECT format('%I of %s', conname, contypid::regtype) FROM pg_constraint WHERE contypid <> 0 AND NOT convalidated"
      ),
      "These checks of domains are NOT VALID. A value that violates one stops the import")
    note(try source.filledViews(), "Materialized views stay empty until --finish refreshes them")
  }

  private mutating func inspect(_ tables: [ImportSource.Table]) throws(PostgresError) {
    note(
      tables.filter(\.isCopiedAtEnd).map(\.name),
      "Unlogged tables, and tables with a unique index but no replica identity, cannot be followed. So --finish copies them"
    )
    note(
      tables.filter { !$0.hasIdentity && !$0.isCopiedAtEnd }.map(\.name),
      "Tables without a primary key or replica identity would refuse UPDATE and DELETE at the source if those were published. "
        + "So only their inserts are followed, and --finish copies such a table again if it differs")
    var unreadable: [String] = []
    for table in tables where try source.server.value(Self.isReadable, table.name) != "t" {
      unreadable.append(table.name)
    }
    if !unreadable.isEmpty { obstacles.append("The source's role cannot read all rows of: \(Self.list(unreadable))") }
    try source.server.execute("BEGIN")
    do throws(PostgresError) { try source.publish(tables, for: slot) } catch {
      obstacles.append("The source cannot publish its tables: \(error.message)")
    }
    try source.server.execute("ROLLBACK")
  }

  /// The rows arrive after all definitions.
  private mutating func inspectRules() throws(PostgresError) {
    let advice = "Change them at the source, or make the tables without them and use --rows-only"
    let found = [
      (
        "These triggers are enabled ALWAYS or REPLICA, and would fire again for each imported row",
        try source.replicaTriggers()
      ),
      ("These checks are NOT VALID, and would refuse rows that the source has", try source.violatedChecks()),
    ]
    for (reason, names) in found where !names.isEmpty { obstacles.append("\(reason). \(advice):\n\(Self.list(names))") }
  }

  private static let isReadable = "SELECT has_table_privilege($1::text, 'SELECT') AND NOT row_security_active($1::text)"

  private mutating func note(_ names: [String], _ text: String) {
    if !names.isEmpty { notes.append("\(text):\n\(Self.list(names))") }
  }

  private static func list(_ names: [String]) -> String { names.joined(separator: ", ") }

  // MARK: Apus

  /// A node connects for it, as its worker will.
  private var subscription: String {
    """
    CREATE SUBSCRIPTION \(RunningImport.name) CONNECTION \(SQLText.literal(source.target.connectionString))
    PUBLICATION \(Self.list(ImportSource.publications(of: slot))) WITH (enabled = false, create_slot = false, slot_name = \(slot))
    """
  }

  /// - Returns: why Apus refuses the statement.
  private func attempt(_ statement: String, in apus: PostgresConnection) throws(PostgresError) -> PostgresError? {
    do throws(PostgresError) {
      try apus.execute(statement)
      return nil
    } catch {
      guard apus.isUsable, let state = error.sqlState, !["40", "57"].contains(state.prefix(2)) else { throw error }
      return error
    }
  }

  private mutating func inspectDestination(for tables: [ImportSource.Table], mustHaveThem: Bool) throws(PostgresError) {
    let apus = database.server
    // The cluster's own database, which stands in for a missing one, may have an import itself.
    let other = subscription.replacing(
      "SUBSCRIPTION \(RunningImport.name)", with: "SUBSCRIPTION \(slot)", maxReplacements: 1)
    if let error = try attempt("BEGIN; \(other)", in: apus) {
      let reason = [error.message, error.detail].compactMap(\.self).joined(separator: "\n")
      obstacles.append("Apus cannot subscribe to the source: \(reason)")
    }
    try apus.execute("ROLLBACK")
    var taken: [String] = []
    for table in database.exists ? tables : [] {
      if try !apus.has(relation: table.name) {
        if mustHaveThem { refusals.append("table \(table.name)\nIt does not exist in Apus.") }
      } else if !mustHaveThem {
        taken.append(table.name)
      } else if try apus.value("SELECT 1 FROM \(table.name) LIMIT 1") != nil {
        taken.append(table.name)
      }
    }
    if taken.isEmpty { return }
    let what =
      mustHaveThem ? "have rows in Apus already" : "exist in Apus already. Name a new database, or use --rows-only"
    obstacles.append("These tables \(what):\n\(Self.list(taken))")
  }

  /// Makes the trial's database.
  private mutating func accepted(of statements: [String]) throws(PostgresError) -> [String] {
    let locale = try ImportLocale(of: source.server)
    let apus = try database.beginTrial(options: locale.options)
    let own = try ImportLocale(of: database.exists ? database.server : apus)
    if own.order != locale.order {
      notes.append("The source sorts text by \(locale.order), and this database by \(own.order).")
    }
    let known = try source.server.values("SELECT rolname FROM pg_roles WHERE rolname !~ '^pg_'")
    var (accepted, progress): ([String], ProgressLines) = ([], ProgressLines())
    for (place, statement) in statements.enumerated() {
      var failure = try attempt(statement, in: apus)
      while let role = known.first(where: { failure?.message == "role \"\($0)\" does not exist" }) {
        try apus.execute("CREATE ROLE \(SQLText.quotedIdentifier(role))")
        madeRoles.append(role)
        failure = try attempt(statement, in: apus)
      }
      let subject = Self.subject(of: statement)
      if let failure {
        refusals.append([subject, failure.message, failure.hint].compactMap(\.self).joined(separator: "\n"))
      } else {
        accepted.append(statement)
      }
      notes += apus.takeNotices().map { "\(subject)\n\($0.message)" }
      progress.say("Trying the definitions: \(place + 1) of \(statements.count)")
    }
    note(
      madeRoles,
      "These roles own objects or have privileges. They are created without LOGIN, passwords, other attributes and members; "
        + "use ALTER ROLE, or load pg_dumpall --roles-only")
    if !database.exists, obstacles.isEmpty { try apus.execute(subscription) }
    return accepted
  }

  static func subject(of statement: String) -> String {
    let line = statement.prefix(400).split(whereSeparator: \.isWhitespace).joined(separator: " ")
    return line.count > 120 ? line.prefix(120) + " …" : line
  }
}

private struct ImportLocale {
  /// Those of `CREATE DATABASE`, the most faithful first.
  let options: [String]
  let order: String

  init(of server: PostgresConnection) throws(PostgresError) {
    let icu =
      server.release < 15
      ? "NULL" : "CASE datlocprovider WHEN 'i' THEN \(server.release < 17 ? "daticulocale" : "datlocale") END"
    let row = try server.execute(
      "SELECT datcollate, datctype, \(icu) FROM pg_database WHERE datname = current_database()"
    ).rows[0]
    let collate = row[0] ?? "C"
    let names = "LC_COLLATE \(SQLText.literal(collate)) LC_CTYPE \(SQLText.literal(row[1] ?? "C"))"
    let provider = row[2].map { "LOCALE_PROVIDER icu ICU_LOCALE \(SQLText.literal($0))" }
    options = provider.map { ["\($0) \(names)", $0] } ?? [names]
    let isOfBytes = collate == "C" || collate == "POSIX" || collate.hasPrefix("C.")
    order = row[2].map { "ICU's locale \($0)" } ?? (isOfBytes ? "its bytes" : "the locale \(collate)")
  }
}
