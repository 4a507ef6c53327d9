import PostgresClient
import Values

/// The first step of an import. It makes the definitions and a disabled subscription in one transaction, and reports all that stands
/// in the way. So it leaves nothing behind unless it commits, and the subscription tells a later run that this step is done.
struct ImportTrial {
  private let source: ImportSource
  private let database: ImportDatabase
  private let slot = "\(RunningImport.name)_\(String(UInt32.random(in: .min ... .max), radix: 16))"
  /// What has to be mended, what `--skip-refused` leaves out, and what the user should know.
  private var (obstacles, refusals, notes): ([String], [String], [String]) = ([], [], [])

  init(of source: ImportSource, into database: ImportDatabase) { (self.source, self.database) = (source, database) }

  private static let locale = "SELECT datcollate, datctype FROM pg_database WHERE datname = current_database()"

  /// - Parameter dump: nil where the tables exist.
  mutating func run(_ dump: SourceDump?, skipsRefused: Bool, keeps: Bool) throws {
    guard source.release >= 12 else {
      throw PostgresError("the source has release \(source.release)", hint: "An import needs PostgreSQL 12 or later.")
    }
    let statements = try dump?.statements(of: source) ?? []
    let (tables, locale) = (try source.tables(), try source.server.execute(Self.locale).rows[0].map { $0 ?? "C" })
    say("The source has \(tables.count) tables. Trying its definitions in database \"\(database.name)\" of Apus.")
    try inspectServer()
    try inspect(tables)
    if !database.exists { try database.create(collate: locale[0], characters: locale[1]) }
    var isKept = false
    defer { if !isKept { try? database.dropIfNew() } }
    let apus = try database.connect()
    defer { if apus.transactionStatus != .idle { _ = try? apus.execute("ROLLBACK") } }
    if let own = try apus.value(Self.locale), own != locale[0], ![own, locale[0]].allSatisfy(\.isOrderOfBytes) {
      notes.append("The source sorts text as \(locale[0]), and this database as \(own).")
    }
    try apus.execute("BEGIN")
    try subscribe(in: apus)
    try define(statements, in: apus)
    try inspect(tables, in: apus, mustExist: dump == nil)
    report()
    guard obstacles.isEmpty, refusals.isEmpty || skipsRefused else {
      throw PostgresError(
        "the source cannot be imported as it is; nothing was changed",
        hint: obstacles.isEmpty
          ? "--skip-refused goes on without what is refused. Or make the tables yourself, and use --rows-only." : nil)
    }
    guard keeps else { return say("Nothing stands in the way of the import. Nothing was changed.") }
    // Also where the outcome stays unknown.
    isKept = true
    try apus.execute("COMMIT")
    if dump != nil { say("The definitions are copied.") }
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
    note(try source.filledViews(), "Materialized views stay empty until --finish refreshes them")
  }

  private mutating func inspect(_ tables: [ImportSource.Table]) throws(PostgresError) {
    note(tables.filter(\.isUnlogged).map(\.name), "Unlogged tables cannot be followed, so --finish copies them")
    note(
      tables.filter { !$0.hasIdentity && !$0.isUnlogged }.map(\.name),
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

  private static let isReadable = "SELECT has_table_privilege($1::text, 'SELECT') AND NOT row_security_active($1::text)"

  private mutating func note(_ names: [String], _ text: String) {
    if !names.isEmpty { notes.append("\(text):\n\(Self.list(names))") }
  }

  private static func list(_ names: [String]) -> String { names.joined(separator: ", ") }

  // MARK: Apus

  /// - Returns: why Apus refuses the statement.
  private func attempt(_ statement: String, in apus: PostgresConnection) throws(PostgresError) -> PostgresError? {
    try apus.execute("SAVEPOINT trial")
    do throws(PostgresError) {
      try apus.execute("\(statement); RELEASE trial")
      return nil
    } catch {
      guard apus.isUsable, error.sqlState?.hasPrefix("40") == false else { throw error }
      try apus.execute("ROLLBACK TO trial; RELEASE trial")
      return error
    }
  }

  /// A node connects for it, as its worker will.
  private mutating func subscribe(in apus: PostgresConnection) throws(PostgresError) {
    let statement = """
      CREATE SUBSCRIPTION \(RunningImport.name) CONNECTION \(SQLText.literal(source.target.connectionString))
      PUBLICATION \(Self.list(ImportSource.publications(of: slot))) WITH (enabled = false, create_slot = false, slot_name = \(slot))
      """
    if let error = try attempt(statement, in: apus) {
      obstacles.append(
        "Apus cannot subscribe to the source: "
          + [error.message, error.detail].compactMap(\.self).joined(separator: "\n"))
    }
    _ = apus.takeNotices()
  }

  private mutating func define(_ statements: [String], in apus: PostgresConnection) throws(PostgresError) {
    let known = try source.server.values("SELECT rolname FROM pg_roles WHERE rolname !~ '^pg_'")
    var made: [String] = []
    for statement in statements {
      var failure = try attempt(statement, in: apus)
      while let role = known.first(where: { failure?.message == "role \"\($0)\" does not exist" }), !made.contains(role)
      {
        made.append(role)
        failure = try attempt("CREATE ROLE \(SQLText.quotedIdentifier(role))", in: apus)
        if failure == nil { failure = try attempt(statement, in: apus) }
      }
      let subject = Self.subject(of: statement)
      if let failure {
        refusals.append([subject, failure.message, failure.hint].compactMap(\.self).joined(separator: "\n"))
      }
      notes += apus.takeNotices().map { "\(subject)\n\($0.message)" }
    }
    note(
      made,
      "These roles own objects or have privileges. They are created without LOGIN, passwords, other attributes and members; "
        + "use ALTER ROLE, or load pg_dumpall --roles-only")
  }

  private static func subject(of statement: String) -> String {
    let line = statement.prefix(400).split(whereSeparator: \.isWhitespace).joined(separator: " ")
    return line.count > 120 ? line.prefix(120) + " …" : line
  }

  private mutating func inspect(_ tables: [ImportSource.Table], in apus: PostgresConnection, mustExist: Bool)
    throws(PostgresError)
  {
    var filled: [String] = []
    for table in tables {
      if try apus.has(relation: table.name) {
        if try apus.value("SELECT 1 FROM \(table.name) LIMIT 1") != nil { filled.append(table.name) }
      } else if mustExist {
        refusals.append("table \(table.name)\nIt does not exist in Apus.")
      }
    }
    if !filled.isEmpty { obstacles.append("These tables have rows in Apus already: \(Self.list(filled))") }
  }
}

extension String {
  fileprivate var isOrderOfBytes: Bool { self == "C" || self == "POSIX" || hasPrefix("C.") }
}
