import ArgumentParser
import Foundation
import PostgresClient
import RedisClient
import SQLShell

/// `apus demo`: three nodes on this machine for as long as a shell is open.
struct DemoCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "demo", abstract: "Try a cluster of three nodes on this machine.",
    discussion: "Opens a shell on the first node. When the shell ends, the nodes stop and their data is removed.")

  @Option(
    name: .long,
    help:
      "The first node's SQL port (default: the first free one from 5433). A node also takes port+1000, port+2000 and port+3000."
  )
  var sqlPort: Int?

  func validate() throws {
    if let sqlPort, !DemoCluster.firstPorts.contains(sqlPort) {
      throw ValidationError(
        "--sql-port must be from \(DemoCluster.firstPorts.lowerBound) to \(DemoCluster.firstPorts.upperBound)")
    }
  }

  func run() throws {
    // Settings that are meant for another cluster must not reach this one.
    for name in ProcessInfo.processInfo.environment.keys
    where name.hasPrefix("PG") || name.hasPrefix("APUS_") && name != "APUS_HISTORY" {
      unsetenv(name)
    }
    guard let port = (sqlPort.map { [$0] } ?? Array(5433..<6433)).first(where: DemoCluster.portsAreFree) else {
      throw CleanExit.failure("error: a port that the nodes need is taken\nhint: choose others with --sql-port")
    }
    let cluster = try DemoCluster(sqlPort: port)
    defer { cluster.remove() }
    try cluster.waitUntilReady()
    let greeting = """
      Three nodes run in \(cluster.directory). Their data is removed when this shell ends.
        clients   postgresql://apus@127.0.0.1:\(port)/apus   (also ports \(port + 1) and \(port + 2))
        Redis     redis://127.0.0.1:\(port + RedisConnection.portOffset)
        web page  http://127.0.0.1:\(port + DemoCluster.httpOffset)/

      """
    Output.complain(greeting)
    let status = Shell(.init(port: port)).run()
    if status != Shell.ExitStatus.good { throw ExitCode(status) }
  }
}
