import Foundation
import PostgresClient

/// Runs a step of an import again when it loses its node, through any node of the same cluster.
struct ImportNodes {
  private var targets: [PostgresConnection.Target]
  private var cluster: String?

  private static let timeout = Duration.seconds(120)

  init(_ target: PostgresConnection.Target) { targets = [target] }

  mutating func run(_ step: (ImportDatabase) throws -> Void) throws {
    var database = try connect(targets[0])
    var failures = 0
    while true {
      let start = ContinuousClock.now
      do { return try step(database) } catch let error as PostgresError where error.mayPass {
        failures = .now - start > Self.timeout ? 1 : failures + 1
        guard failures < 20 else { throw error }
        say("Interrupted: \(error.message.prefix { $0 != "\n" }). Trying again.")
        _ = try? database.server.execute("ROLLBACK", timeout: .seconds(5))
        database = try reconnect(after: error)
      }
    }
  }

  private mutating func reconnect(after error: PostgresError) throws(PostgresError) -> ImportDatabase {
    let deadline = ContinuousClock.now + Self.timeout
    while .now < deadline {
      sleep(1)
      for target in targets { if let database = try? connect(target) { return database } }
    }
    throw error
  }

  private mutating func connect(_ target: PostgresConnection.Target) throws(PostgresError) -> ImportDatabase {
    let database = try ImportDatabase(target)
    // Seen through a tunnel, a node's own address may lead to another cluster.
    let id = try database.server.value("SELECT system_identifier FROM pg_control_system()")
    guard id == cluster ?? id else { throw PostgresError("the address leads to another cluster", hint: nil) }
    cluster = id
    for address in try database.server.values("SELECT sql_address FROM sys.nodes") {
      guard let parts = address.wholeMatch(of: /\[?(.+?)\]?:(\d+)/), let port = Int(parts.2) else { continue }
      var other = target
      other.host = String(parts.1)
      other.port = port
      if !targets.contains(other) { targets.append(other) }
    }
    return database
  }
}
