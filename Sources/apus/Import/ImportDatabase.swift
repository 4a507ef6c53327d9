import Foundation
import PostgresClient
import SessionState
import Values

/// The database of Apus that an import fills, which need not exist yet, and the one in which it tries the definitions.
struct ImportDatabase {
  private let target: PostgresConnection.Target
  /// A session of that database, or of the cluster's own one.
  let server: PostgresConnection
  let exists: Bool

  init(_ given: PostgresConnection.Target) throws(PostgresError) {
    // The sessions are a superuser's, and reach the checks, triggers and casts of the source's roles.
    var target = given
    let options = given.parameters["options"] ?? ProcessInfo.processInfo.environment["PGOPTIONS"] ?? ""
    target.parameters["options"] = "\(options) -c \(StatementAuthor.option)=on"
    self.target = target
    do throws(PostgresError) { (server, exists) = (try .forDestination(target), true) } catch {
      var own = target
      own.database = "apus"
      guard let other = try? PostgresConnection.forImport(own),
        try other.value("SELECT 1 FROM pg_database WHERE datname = $1", target.database) == nil
      else { throw error }
      (server, exists) = (other, false)
    }
    guard try server.value("SELECT version()")?.contains("Apus") == true else {
      throw PostgresError(
        "the destination is no Apus", hint: "--host and --port name Apus; the source is the argument.")
    }
    guard server.parameter("is_superuser") == "on" else {
      throw PostgresError("an import needs a superuser of Apus", hint: "Name one with --user.")
    }
  }

  var name: String { target.database }

  func connect() throws(PostgresError) -> PostgresConnection { try .forDestination(target) }

  // MARK: The trial's database

  private var trial: PostgresConnection.Target {
    var trial = target
    trial.database = "apus_trial_of_\(name)"
    while trial.database.utf8.count > 63 { trial.database.removeLast() }
    return trial
  }

  private var trialName: String { SQLText.quotedIdentifier(trial.database) }

  func dialect(forSourceOf release: Int) -> Dialect {
    (exists ? server.release : release) > 15 ? .postgres18 : .postgres15
  }

  /// Takes the place of one that an interrupted run has left.
  /// - Parameter options: it gets the first ones that Apus takes, or none.
  /// - Parameter release: of the source. A new database gets the dialect that has all of it, if the cluster's version allows that.
  func beginTrial(options: [String], release: Int) throws(PostgresError) -> PostgresConnection {
    try dropTrial()
    try createTrial(options: options)
    let dialect = dialect(forSourceOf: release)
    let choice = dialect == .postgres15 ? "RESET \(Dialect.setting)" : "SET \(Dialect.setting) = \(dialect.name)"
    _ = try server.refusal(of: "ALTER DATABASE \(trialName) \(choice)")
    return try .forDestination(trial)
  }

  private func createTrial(options: [String]) throws(PostgresError) {
    let statement = "CREATE DATABASE \(trialName) TEMPLATE template0"
    for option in options where try server.refusal(of: "\(statement) \(option)") == nil { return }
    try server.execute(statement)
  }

  func dropTrial() throws(PostgresError) {
    guard try server.value("SELECT 1 FROM pg_database WHERE datname = $1", trial.database) != nil else { return }
    // Its subscription has no slot yet.
    _ = try? PostgresConnection.forImport(trial).execute(
      "ALTER SUBSCRIPTION \(RunningImport.name) SET (slot_name = NONE)")
    try server.execute("ALTER DATABASE \(trialName) IS_TEMPLATE false")
    try server.execute("DROP DATABASE \(trialName) WITH (FORCE)")
  }

  /// Makes it the import's database. It must have no sessions.
  func keepTrial() throws(PostgresError) {
    try server.execute("ALTER DATABASE \(trialName) RENAME TO \(SQLText.quotedIdentifier(name))")
  }
}

extension PostgresConnection {
  /// The import's own definitions fire none of the event triggers that it has copied.
  fileprivate static func forDestination(_ target: Target) throws(PostgresError) -> PostgresConnection {
    let server = try forImport(target)
    // Only a superuser may set it, or create such triggers.
    _ = try server.refusal(of: "SET session_replication_role = replica")
    return server
  }
}
