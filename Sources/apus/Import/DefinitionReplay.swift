import PostgresClient
import Subscriptions
import Values

/// Makes the source's definitions in the trial's database, and finds the cause of each that fails.
final class DefinitionReplay {
  private let source: ImportSource
  private let database: ImportDatabase
  private(set) var findings = ImportFindings()
  /// For the import's own database.
  private(set) var accepted: [String] = []
  private(set) var acceptedForRoles: [String] = []
  private var madeRoles: [String] = []
  /// The names of the objects that are missing, each with the place of the refusal that is to blame.
  private var lost: [(name: String, refusal: Int)] = []

  private static let batchCount = 12

  init(of source: ImportSource, for database: ImportDatabase) {
    self.source = source
    self.database = database
  }

  /// - Returns: a session of the trial's database.
  func run(_ dump: SourceDump, _ roles: ImportRoles) throws -> PostgresConnection {
    let entries = try dump.entries(of: source)
    let trial = try beginTrial()
    try make(roles, in: trial)
    var progress = ProgressLines()
    var made: [SourceDump.Entry] = []
    for start in stride(from: 0, to: entries.count, by: Self.batchCount) {
      let batch = entries[start...].prefix(Self.batchCount)
      made += try makeTogether(batch, in: trial) ? Array(batch) : try batch.filter { try make($0, in: trial) }
      progress.say("Trying the definitions: \(batch.endIndex) of \(entries.count)")
    }
    try inspectBodies(of: made.filter { ["FUNCTION", "PROCEDURE"].contains($0.kind) }, in: trial)
    try inspectGeneratedColumns(in: trial)
    findings.refusals += try source.largeObjects() + source.disabledConstraints()
    findings.note(
      madeRoles, "These roles are created without passwords, SUPERUSER, CREATEROLE and REPLICATION; use ALTER ROLE")
    return trial
  }

  func cleanUp(keepsRoles: Bool) {
    try? database.dropTrial()
    for role in keepsRoles ? [] : madeRoles { _ = try? database.server.execute("DROP ROLE \(role)") }
  }

  private func beginTrial() throws(PostgresError) -> PostgresConnection {
    let wanted = try ImportLocale(of: source.server)
    let trial = try database.beginTrial(
      options: (database.exists ? try ImportLocale(of: database.server) : wanted).options, release: source.release)
    let own = try ImportLocale(of: trial)
    if own.behavior == wanted.behavior { return trial }
    let difference = "The source \(wanted.behavior). This database \(own.behavior)."
    if database.exists {
      findings.notes.append("\(difference) A new database gets the source's locale.")
    } else {
      findings.refuse(
        "the database's locale", "\(difference) Create the database in Apus first, with a locale of your choice.")
    }
    return trial
  }

  private func make(_ roles: ImportRoles, in trial: PostgresConnection) throws(PostgresError) {
    for (name, statement) in try roles.missing(in: trial) where name.hasPrefix("role ") {
      if try trial.refusal(of: statement) == nil { madeRoles.append(String(name.trimmingPrefix("role "))) }
    }
    var administrative: [String] = []
    for (name, statement) in try roles.missing(in: trial) {
      let failure = try trial.refusal(of: "BEGIN; \(statement)")
      try trial.execute("ROLLBACK")
      switch failure {
      case nil: acceptedForRoles.append(statement)
      case _? where statement.hasPrefix("GRANT pg_"): administrative.append(name)
      case let failure?: findings.refuse(name, ImportAdvice.reason(for: failure, kind: "ROLE"))
      }
    }
    findings.note(administrative, "Apus lacks some of PostgreSQL's predefined roles, so these are left out")
  }

  /// One transaction needs fewer changes of the catalog than one for each statement.
  /// - Returns: false where it has made none, since one has an error or a notice.
  private func makeTogether(_ entries: ArraySlice<SourceDump.Entry>, in trial: PostgresConnection) throws(PostgresError)
    -> Bool
  {
    if entries.contains(where: \.isOfDatabase) { return false }
    let statements = entries.flatMap(\.statements)
    try trial.execute("BEGIN")
    let failure = try trial.refusal(of: statements.joined(separator: "\n"))
    let isPlain = trial.takeNotices().isEmpty && failure == nil
    try trial.execute(isPlain ? "COMMIT" : "ROLLBACK")
    if isPlain { accepted += statements }
    return isPlain
  }

  /// - Returns: whether its object exists.
  private func make(_ entry: SourceDump.Entry, in trial: PostgresConnection) throws(PostgresError) -> Bool {
    for (place, statement) in entry.statements.enumerated() {
      let failure = try refusal(of: entry.addressing(statement, to: trial.target.database), in: trial)
      findings.notes += trial.takeNotices().map { "\(entry.object)\n\($0.message)" }
      guard let failure else {
        accepted.append(entry.addressing(statement, to: database.name))
        continue
      }
      let refusal = try blame(failure, of: statement, entry)
      guard place == 0, !entry.isOfDatabase, !entry.isAttachment else { continue }
      lost += try names(madeBy: entry).map { ($0, refusal) }
      return false
    }
    return true
  }

  /// The source's catalogs do not list what its first superuser owns.
  private func refusal(of statement: String, in trial: PostgresConnection) throws(PostgresError) -> PostgresError? {
    guard let failure = try trial.refusal(of: statement) else { return nil }
    let query =
      #"SELECT oid::regrole FROM pg_roles WHERE format('role "%s" does not exist', rolname) = $1 AND rolname !~ '^pg_'"#
    guard let role = try source.server.value(query, failure.message) else { return failure }
    try trial.execute("CREATE ROLE \(role)")
    madeRoles.append(role)
    return try refusal(of: statement, in: trial)
  }

  /// - Returns: the place of its refusal, which is an earlier one if the statement only misses that object.
  private func blame(_ failure: PostgresError, of statement: String, _ entry: SourceDump.Entry) throws(PostgresError)
    -> Int
  {
    let virtual = entry.kind == "TABLE" ? try source.virtualColumns(of: entry.name, in: entry.schema) : []
    var reasons = ImportAdvice.features(in: statement)
    let isMissing = failure.state(isOneOf: "42P01", "42704", "42883", "42703", "42830", "3F000")
    // The messages of these name no missing object.
    let isVague = entry.isAttachment || ["FOREIGN TABLE", "USER MAPPING", "SERVER"].contains(entry.kind)
    if reasons.isEmpty, virtual.isEmpty, isMissing || isVague,
      let cause = lost.last(where: { (isVague ? statement : failure.message).has(word: $0.name) })
    {
      findings.refusals[cause.refusal].dependentCount += 1
      return cause.refusal
    }
    for column in virtual { findings.refuse("column \(column) of \(entry.object)", ImportAdvice.virtualColumns) }
    if reasons.isEmpty, virtual.isEmpty { reasons = [ImportAdvice.reason(for: failure, kind: entry.kind)] }
    for reason in reasons { findings.refuse(entry.isOfDatabase ? statement : entry.object, reason) }
    return findings.refusals.count - 1
  }

  private func names(madeBy entry: SourceDump.Entry) throws(PostgresError) -> [String] {
    guard entry.kind == "EXTENSION" else { return entry.words }
    return try entry.words
      + source.server.values(
        """
        SELECT DISTINCT names[cardinality(names)] FROM pg_depend JOIN pg_extension e ON e.oid = refobjid,
          pg_identify_object_as_address(classid, objid, 0) AS address(kind, names, arguments) WHERE deptype = 'e' AND extname = $1 AND kind <> 'cast'
        """, entry.name)
  }

  /// A dump turns the check of bodies off, and a body finds its functions only when it runs.
  private func inspectBodies(of routines: [SourceDump.Entry], in trial: PostgresConnection) throws(PostgresError) {
    if routines.isEmpty { return }
    let names = "SELECT DISTINCT proname FROM pg_proc"
    let unlisted = Set(try source.server.values(names + " WHERE oid < 16384")).subtracting(try trial.values(names))
    var callers: [String] = []
    var unbound: [String] = []
    for entry in routines {
      let statement = entry.statements[0]
      let failure = try self.failure(of: statement, bindsPrograms: true, in: trial)
      // A statement of PL/pgSQL that does not bind may never run.
      if let failure, failure.state(isOneOf: "42601", "0A000"),
        try self.failure(of: statement, bindsPrograms: false, in: trial) != nil
      {
        let feature = ImportAdvice.features(in: statement.uppercased().replacing(/\w+_JSON/, with: "")).first
        findings.refuse("the body of \(entry.object)", feature ?? ImportAdvice.reason(for: failure, kind: entry.kind))
        continue
      }
      if let failure { unbound.append("\(entry.object): \(failure.message)") }
      let called = statement.lowercased().split(separator: "(").map {
        String($0.reversed().prefix(while: \.isOfWord).reversed())
      }
      for name in unlisted.intersection(called).sorted() where try !has(function: name, trial) {
        callers.append("\(name)() in \(entry.object)")
      }
    }
    findings.note(
      callers, "These calls would fail, since Apus lacks their functions. Replace them, or define such functions")
    findings.note(
      unbound, "These functions fail in Apus with the importing session's search path. Try them after the copy")
  }

  /// Of a `CREATE FUNCTION` that checks its body.
  private func failure(of statement: String, bindsPrograms: Bool, in trial: PostgresConnection) throws(PostgresError)
    -> PostgresError?
  {
    let failure = try trial.refusal(
      of: """
        BEGIN; SET LOCAL search_path TO DEFAULT; SET LOCAL check_function_bodies = on; SET LOCAL apus.check_plpgsql = \(bindsPrograms);
        CREATE OR REPLACE\(statement.trimmingPrefix("CREATE"))
        """)
    try trial.execute("ROLLBACK")
    return failure
  }

  /// Apus has some functions of later releases, which its `pg_proc` does not list.
  private func has(function name: String, _ trial: PostgresConnection) throws(PostgresError) -> Bool {
    let calls = """
      SELECT format('EXPLAIN SELECT %I(%s)', proname, (SELECT string_agg(concat('NULL', '::' || t.oid::regtype), ', ' ORDER BY place)
        FROM unnest(proargtypes) WITH ORDINALITY own(id, place) LEFT JOIN pg_type t ON t.oid = id AND typtype <> 'p'))
      FROM pg_proc WHERE proname = $1
      """
    for call in try source.server.values(calls, name)
    where try trial.refusal(of: call)?.state(isOneOf: "42883", "0A000") != true {
      return true
    }
    return false
  }

  /// Computes the values of some rows again, first of all those whose letters depend on the locale. `--finish` compares all.
  private func inspectGeneratedColumns(in trial: PostgresConnection) throws(PostgresError) {
    let columns = try source.server.execute(
      """
      SELECT attrelid::regclass, quote_ident(attname), pg_get_expr(adbin, adrelid), format_type(atttypid, atttypmod)
      FROM pg_attribute JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum JOIN pg_class c ON c.oid = attrelid
      WHERE attgenerated = 's' AND relkind IN ('r', 'p') AND NOT relispartition AND \(Inventory.isOwn(schema: "relnamespace"))
      """
    ).rows.map { $0.map { $0 ?? "" } }
    var different: [String] = []
    for column in columns {
      let sample = try? source.server.value(
        """
        SELECT array_agg(line) FROM (SELECT line FROM (SELECT ROW(t.*)::text line FROM \(column[0]) t LIMIT 10000) first
          WHERE length(line) < 10000 ORDER BY line ~ '^[[:ascii:]]*$' LIMIT 200) sample
        """)
      let query = """
        SELECT 1 FROM unnest($1::\(column[0])[]) WHERE (\(column[2]))::\(column[3])::text COLLATE "C" IS DISTINCT FROM \(column[1])::text COLLATE "C"
        """
      do {
        if try trial.value(query, sample) != nil { different.append("\(column[0]).\(column[1])") }
      } catch  where error.state(isOneOf: "0A000") {
        findings.refuse("column \(column[0]).\(column[1])", error.message)
      } catch {
        // The trial lacks the table, or the source has given no sample.
      }
    }
    findings.stop(
      at: different,
      "Apus would compute other values for these generated columns. Import into a database with the source's locale, "
        + "or keep the values with ALTER COLUMN … DROP EXPRESSION")
  }
}

extension Character {
  fileprivate var isOfWord: Bool { isLetter || isNumber || self == "_" }
}

extension String {
  fileprivate func has(word: String) -> Bool {
    ranges(of: word).contains {
      self[..<$0.lowerBound].last?.isOfWord != true && self[$0.upperBound...].first?.isOfWord != true
    }
  }
}
