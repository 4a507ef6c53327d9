import ArgumentParser
import Foundation
import PostgresClient
import RedisImport

/// `apus import`: moves a running PostgreSQL database in, by a subscription; or the keys of a Redis, as its replica.
struct ImportCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "import", abstract: "Move a running PostgreSQL database, a Redis or an RDB file into Apus.",
    discussion: """
      The options --host, --port, --user and --database name Apus. Each step can run again after an interruption.
        apus import postgresql://old.example/shop -d shop --check    say what Apus would refuse
        apus import postgresql://old.example/shop -d shop            copy definitions and rows, and follow
        apus import -d shop --finish                                 once the application has stopped writing
      For keys, --port is a node's kv_port (default: APUS_KV_PORT, or 6433), and each step names the source.
        apus import redis://old.example             copy, and follow while the command runs
        apus import redis://old.example --finish    once the application has stopped writing
        apus import dump.rdb
      """)

  enum Step: EnumerableFlag {
    case check, finish, abandon

    static func help(for step: Step) -> ArgumentHelp? {
      switch step {
      case .check: "Only say what stands in the way, and change nothing."
      case .finish:
        "Wait for the source, set the sequences, compare all definitions and tables or keys, and stop following."
      case .abandon: "Stop following, and remove the slot and the publications from the source. The tables stay."
      }
    }
  }

  @Argument(
    help:
      "The source: a postgresql:// address or a connection string, to which the nodes connect, too; a redis:// address; or an RDB file."
  )
  var source: String?
  @Flag var step: Step?
  @Flag(help: "Go on without the definitions or keys that Apus refuses, and without the tables that it lacks.")
  var skipRefused = false
  @Flag(help: "Copy and compare no definitions: the tables are there already, and empty.") var rowsOnly = false
  @Option(help: "The program that reads the definitions.") var pgDump = "pg_dump"
  @OptionGroup var connection: ConnectionOptions

  func run() async throws {
    if let source, Self.hasKeys(source) { return try importKeys(from: source) }
    do {
      var nodes = ImportNodes(try connection.targetWithPassword())
      var isRemoving = false
      try nodes.run { try runStep(in: $0, isRemoving: &isRemoving) }
    } catch let error as PostgresError {
      throw CleanExit.failure(error.message, detail: error.detail, hint: error.hint)
    }
  }

  private static func hasKeys(_ source: String) -> Bool {
    if source.contains("://") { return RedisSource.isAddress(source) }
    var isDirectory: ObjCBool = false
    return FileManager.default.fileExists(atPath: source, isDirectory: &isDirectory) && !isDirectory.boolValue
      || !source.contains("=") && (source.contains("/") || source.lowercased().hasSuffix(".rdb"))
  }

  private func importKeys(from source: String) throws {
    guard !rowsOnly, pgDump == "pg_dump", connection.database == nil else {
      throw ValidationError(
        "--rows-only, --pg-dump and --database are for PostgreSQL. Keys keep their databases' numbers.")
    }
    var node = try RedisPort.parse([])
    node.port = connection.port ?? node.port
    let steps: [Step?: KeyImport.Step] = [.check: .check, .finish: .finish, .abandon: .abandon]
    do {
      try KeyImport(from: source, skipsRefused: skipRefused, ImportReport(say: say)) { try node.open(connection) }
        .run(steps[step] ?? .follow)
    } catch let error as ImportFailure {
      throw CleanExit.failure(error.message, detail: nil, hint: error.hint)
    }
  }

  /// - Parameter isRemoving: whether an earlier attempt has begun to remove the import.
  private func runStep(in database: ImportDatabase, isRemoving: inout Bool) throws {
    var isNew = false
    var running = database.exists ? try RunningImport(in: database.server, from: step == .check ? nil : source) : nil
    if running == nil, isRemoving { return say("The import has ended, and the source has nothing of it any more.") }
    if running == nil || running?.isDefining == true && step != .abandon {
      guard step != .finish, step != .abandon else {
        if step == .abandon { try database.dropTrial() }
        throw PostgresError(
          "database \"\(database.name)\" follows no source",
          hint: "Name the import's database, or run apus import first. For a Redis, name the source again.")
      }
      guard let source = try running?.source ?? source.map({ try ImportSource($0) }) else {
        throw PostgresError("the source is missing", hint: "Write apus import postgresql://user@host/database.")
      }
      var trial = ImportTrial(of: source, into: database)
      let dump = rowsOnly && running == nil ? nil : SourceDump(program: pgDump)
      try trial.run(dump, skipsRefused: skipRefused, keeps: step != .check, resumes: running != nil)
      if step == .check { return }
      running = try RunningImport(in: try database.connect(), from: nil)
      isNew = true
    }
    guard let running else { return }
    let comparison = DefinitionComparison(
      source: running.source, database: database, dump: rowsOnly ? nil : SourceDump(program: pgDump),
      skipsRefused: skipRefused)
    switch step {
    case .check:
      if running.ending == nil, case .different = try comparison.run() { throw DefinitionComparison.failure }
      say("This database has an import already. Run apus import without --check to see its progress.")
    case .abandon:
      isRemoving = true
      try running.remove(as: .abandoned)
      say("The import is abandoned, and the source has nothing of it any more. The tables in Apus stay as they are.")
    case nil:
      let verdict = isNew || running.ending != nil ? nil : try comparison.run()
      try running.follow()
      if case .different? = verdict { throw DefinitionComparison.failure }
      if !rowsOnly, try running.hasNewDefinitions() {
        say(
          "Warning: the source's definitions have changed during the copy. Run apus import again to see what differs.")
      }
      say("The copy is done, and Apus follows the source by itself. Change no definitions at the source from now on.")
      say(
        "To switch: stop all that writes to the source, run apus import --finish with the same options, and connect to Apus."
      )
    case .finish:
      if running.ending != .finished {
        try running.requireUnended()
        try ImportEnd(running: running, comparison: comparison).run()
      }
      isRemoving = true
      try running.remove(as: .finished)
      say("The import is finished, and the source has nothing of it any more. Connect the application to Apus.")
    }
  }
}

/// Prints a line at most every two seconds, and none twice.
struct ProgressLines {
  private var (time, last): (ContinuousClock.Instant, String) = (.now, "")

  mutating func say(_ line: String) {
    guard line != last, .now - time > .seconds(2) else { return }
    apus.say(line)
    (time, last) = (.now, line)
  }
}

extension PostgresError {
  init(_ message: String, detail: String? = nil, hint: String?) {
    self.init(message: message)
    (self.detail, self.hint) = (detail, hint)
  }

  func state(isOneOf prefixes: String...) -> Bool { prefixes.contains { sqlState?.hasPrefix($0) == true } }

  /// Whether it is about a lost connection or a cluster that elects a leader, and not about the statement.
  var mayPass: Bool { severity == "FATAL" || state(isOneOf: "40", "57", "08007") }
}

extension PostgresConnection {
  /// With settings under which two servers write a value alike, and no timeout ends a long step.
  static func forImport(_ target: Target) throws(PostgresError) -> PostgresConnection {
    var target = target
    target.parameters["fallback_application_name"] = "apus import"
    target.parameters.merge(["keepalives_idle": "10", "keepalives_interval": "5", "tcp_user_timeout": "60000"]) {
      given, _ in given
    }
    let server = try PostgresConnection(target, timeoutSeconds: 15)
    try server.execute(server.importSettings)
    return server
  }

  /// - Returns: why the server refuses the statement; nil where it has run.
  func refusal(of statement: String) throws(PostgresError) -> PostgresError? {
    do throws(PostgresError) { try execute(statement) } catch  where !error.mayPass { return error }
    return nil
  }

  /// Fails where an owner has put a view in the place of a table: the view's expressions would run as the import's superuser.
  func readTables(_ query: String) throws(PostgresError) -> [[String?]] {
    try execute("SET LOCAL restrict_nonsystem_relation_kind = view; \(query)").rows
  }

  func has(relation name: String) throws(PostgresError) -> Bool { try value("SELECT to_regclass($1)", name) != nil }

  /// Names a table with the rows of its partitions, and without those of its children.
  func ownRows(of name: String) throws(PostgresError) -> String {
    try value("SELECT 1 FROM pg_class WHERE oid = to_regclass($1) AND relkind = 'r'", name) == nil
      ? name : "ONLY " + name
  }
}
