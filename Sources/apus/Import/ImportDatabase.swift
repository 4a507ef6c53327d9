import PostgresClient
import Values

/// The database of Apus that an import fills. It need not exist yet.
struct ImportDatabase {
  private let target: PostgresConnection.Target
  /// A session of the cluster's own database, where this one was missing.
  private var other: PostgresConnection?

  init(_ target: PostgresConnection.Target) throws(PostgresError) {
    self.target = target
    let server: PostgresConnection
    do throws(PostgresError) { server = try .forImport(target) } catch {
      var own = target
      own.database = "apus"
      guard let other = try? PostgresConnection.forImport(own),
        try other.value("SELECT 1 FROM pg_database WHERE datname = $1", target.database) == nil
      else { throw error }
      (server, self.other) = (other, other)
    }
    guard try server.value("SELECT version()")?.contains("Apus") == true else {
      throw PostgresError(
        "the destination is no Apus", hint: "--host and --port name Apus; the source is the argument.")
    }
    guard server.parameter("is_superuser") == "on" else {
      throw PostgresError("an import needs a superuser of Apus", hint: "Name one with --user.")
    }
  }

  var exists: Bool { other == nil }
  var name: String { target.database }

  func connect() throws(PostgresError) -> PostgresConnection { try .forImport(target) }

  func create(collate: String, characters: String) throws(PostgresError) {
    let locale = "LC_COLLATE \(SQLText.literal(collate)) LC_CTYPE \(SQLText.literal(characters))"
    let statement = "CREATE DATABASE \(SQLText.quotedIdentifier(name)) TEMPLATE template0"
    // The trial says so where the locale differs.
    if (try? other?.execute("\(statement) \(locale)")) == nil { try other?.execute(statement) }
  }

  /// Leaves one alone that existed before.
  func dropIfNew() throws(PostgresError) { try other?.execute("DROP DATABASE \(SQLText.quotedIdentifier(name))") }
}
