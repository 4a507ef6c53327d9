import ArgumentParser
import Foundation
import PostgresClient
import SQLShell

/// `apus node`: which nodes there are, and which of them hold data.
struct NodeCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "node", abstract: "List the nodes of a cluster, empty one of them, or take it out.",
    discussion: "A new node joins by itself: apus start --join HOST:PORT.",
    subcommands: [List.self, Drain.self, Decommission.self, Recommission.self])

  struct List: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Show where nodes are, and what they hold.",
      discussion: "Each node has a copy of the catalog, which counts as a replica.")
    @OptionGroup var server: ConnectionOptions

    func run() throws {
      try server.run(
        """
        SELECT node, cloud, region, zone, CASE WHEN is_live THEN 'live' ELSE 'silent for ' || silent_seconds::int::text || ' s' END
          || CASE WHEN is_leaving THEN ', drained' ELSE '' END AS state, leaders, replicas, sql_address,
          drain_waits_for
        FROM sys.nodes ORDER BY node
        """)
    }
  }

  struct Drain: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Have a node give up its replicas, and its vote of the catalog.",
      discussion: """
        They move to other nodes, as far as the rules of their tablespaces allow, while everything is served. The node gets \
        no new ones, until `apus node recommission`. The command shows the progress; the work goes on if it is interrupted.
        """)
    @Argument(help: "The node's number.") var node: UInt16
    @Flag(name: .long, help: "Do not wait until the node is empty.") var noWait = false
    @OptionGroup var server: ConnectionOptions

    func run() throws {
      var progress = Progress()
      try progress.insist { () throws(PostgresError) in
        _ = try server.ask("SELECT apus_drain_node(\(node))")
        return "node \(node) gives up its replicas"
      }
      if noWait { return }
      var explained = ""
      while true {
        var reasons = ""
        let left = try progress.insist { () throws(PostgresError) in
          let row = try server.ask("SELECT replicas - 1, drain_waits_for FROM sys.nodes WHERE node = \(node)")
          let count = row.first.flatMap { $0 }.flatMap { Int($0) } ?? 0
          reasons = row.last.flatMap { $0 } ?? ""
          return count <= 0
            ? "node \(node) is empty" : "node \(node): \(count) \(count == 1 ? "replica" : "replicas") left"
        }
        if reasons != explained, !reasons.isEmpty { say(reasons) }
        explained = reasons
        if left.hasSuffix("empty") { return }
        Thread.sleep(forTimeInterval: 0.5)
      }
    }
  }

  struct Decommission: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Empty a node, and take it out of the cluster for good.",
      discussion: """
        A node that is down for good is taken out in the same way. Its number is not used again. The command shows what is \
        left, and why where nothing moves. If it is interrupted, the node stays drained: run the command again, or \
        `apus node recommission`.
        """)
    @Argument(help: "The node's number.") var node: UInt16
    @OptionGroup var server: ConnectionOptions

    func run() throws {
      var progress = Progress()
      while true {
        do throws(PostgresError) {
          _ = try server.ask("SELECT apus_decommission_node(\(node))")
          return say("node \(node) has left the cluster; its process can be stopped, and its data removed")
        } catch {
          // 55000 says what is left.
          guard error.sqlState == "55000" || Progress.mayPass(error) else { throw Progress.failure(error) }
          progress.report([error.message, error.detail].compactMap { $0 }.joined(separator: ". "))
        }
        Thread.sleep(forTimeInterval: 0.5)
      }
    }
  }

  struct Recommission: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Let a node that was drained have replicas again.")
    @Argument(help: "The node's number.") var node: UInt16
    @OptionGroup var server: ConnectionOptions

    func run() throws {
      var progress = Progress()
      try progress.insist { () throws(PostgresError) in
        _ = try server.ask("SELECT apus_recommission_node(\(node))")
        return "node \(node) may have replicas again"
      }
    }
  }
}

extension ConnectionOptions {
  func run(_ statement: String) throws {
    let status = Shell(try targetWithPassword()).run(commands: [statement])
    if status != Shell.ExitStatus.good { throw ExitCode(status) }
  }

  /// - Returns: the first row.
  func ask(_ statement: String) throws(PostgresError) -> [String?] {
    guard let target = try? targetWithPassword() else { throw PostgresError(message: "the options cannot be used") }
    return try PostgresConnection(target).execute(statement, timeout: .seconds(60)).rows.first ?? []
  }
}

/// Tells a person how far something is: each state once.
private struct Progress {
  private var last = ""

  mutating func report(_ text: String) {
    if text != last { say(text) }
    last = text
  }

  /// Whether the same may succeed in a moment.
  static func mayPass(_ error: PostgresError) -> Bool { error.sqlState?.hasPrefix("57") ?? false }

  static func failure(_ error: PostgresError) -> ExitCode {
    CleanExit.failure("error: \(error.message)" + (error.hint.map { "\nhint: \($0)" } ?? ""))
  }

  /// Asks until there is an answer, and says it.
  @discardableResult
  mutating func insist(_ ask: () throws(PostgresError) -> String) throws -> String {
    while true {
      do throws(PostgresError) {
        let text = try ask()
        report(text)
        return text
      } catch {
        guard Self.mayPass(error) else { throw Self.failure(error) }
        report(error.message)
        Thread.sleep(forTimeInterval: 0.5)
      }
    }
  }
}
