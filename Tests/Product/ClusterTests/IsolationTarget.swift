import Foundation
import PostgresClient

/// Where `IsolationTests` run: on the tests' own cluster, or on another server to compare with.
enum IsolationTarget {
  private static let other = ProcessInfo.processInfo.environment["APUS_ISOLATION_TARGET"].map {
    $0.split(separator: ":").map(String.init)
  }

  static var isApus: Bool { other?.count != 4 }

  /// The nodes that sessions take turns on.
  static func chosen() throws -> [PostgresConnection.Target] {
    if let parts = other, parts.count == 4, let port = Int(parts[1]) {
      return [PostgresConnection.Target(host: parts[0], port: port, user: parts[2], database: parts[3])]
    }
    return try SharedCluster.running().targets
  }
}

extension [PostgresConnection.Target] {
  /// The same nodes with a database of this name, so that several tests at once keep out of each other's tables.
  func inDatabase(_ name: String) throws -> Self {
    let server = try PostgresConnection(self[0], timeoutSeconds: 20)
    if try server.execute("SELECT 1 FROM pg_database WHERE datname = '\(name)'").rows.isEmpty {
      try server.execute("CREATE DATABASE \(name)")
    }
    return map { target in
      var own = target
      own.database = name
      return own
    }
  }
}
