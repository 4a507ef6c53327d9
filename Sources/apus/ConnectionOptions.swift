import ArgumentParser
import Foundation
import PostgresClient
import Security
import Server
import Synchronization

/// How a command reaches a node and logs in: psql's options, and libpq's environment and files.
struct ConnectionOptions: ParsableArguments {
  @Option(
    name: [.long, .customShort("H")], help: "The host of any node; -h HOST does, too. (default: PGHOST, or 127.0.0.1)")
  var host: String?
  @Option(name: .shortAndLong, help: "Its SQL port. (default: PGPORT, or 5433)")
  var port: Int?
  @Option(name: [.long, .customLong("username"), .customShort("U")], help: "The role. (default: PGUSER, or apus)")
  var user: String?
  @Option(
    name: [.long, .customLong("dbname"), .short],
    help: "The database, or a connection string or postgresql:// address. (default: PGDATABASE, or apus)")
  var database: String?

  /// A command may connect many times, and asks once.
  private static let typedPassword = Mutex<String?>(nil)

  func target() throws -> PostgresConnection.Target {
    let given = ["host": host, "port": port.map { "\($0)" }, "user": user, "dbname": database].compactMapValues { $0 }
    do throws(PostgresError) {
      let environment = ProcessInfo.processInfo.environment
      // libpq's own variables hold for every connection of the process, also for that to an import's source.
      let defaults = try PostgresConnection.Target(connectionString: environment["APUS_CONNECTION"] ?? "").parameters
      var target = try PostgresConnection.Target(options: defaults.merging(given) { $1 }, environment: environment)
      if let typed = Self.typedPassword.withLock({ $0 }) { target.parameters["password"] = typed }
      return target
    } catch {
      throw CleanExit.failure("error: \(error.message)")
    }
  }

  /// The same, with a password from the terminal if the node wants one and libpq has none.
  func targetWithPassword() throws -> PostgresConnection.Target {
    guard isatty(STDIN_FILENO) == 1 else { return try target() }
    do {
      _ = try PostgresConnection(try target())
    } catch let error as PostgresError {
      if error.needsPassword { _ = try askForPassword() }
    }
    return try target()
  }

  /// - Returns: false where there is no terminal, or it was asked before.
  func askForPassword() throws -> Bool {
    guard isatty(STDIN_FILENO) == 1, Self.typedPassword.withLock({ $0 == nil }),
      let typed = getpass("Password for user \(try target().resolved.user): ").map({ String(cString: $0) })
    else { return false }
    Self.typedPassword.withLock { $0 = typed }
    return true
  }

  func requiresTLS() throws -> Bool {
    let mode = try target().parameters["sslmode"] ?? ProcessInfo.processInfo.environment["PGSSLMODE"] ?? ""
    return ["require", "verify-ca", "verify-full"].contains(mode)
  }

  func login() throws -> NodeLogin { try NodeLogin(try target().resolved.parameters) }
}
