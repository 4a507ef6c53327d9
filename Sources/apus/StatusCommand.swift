import ArgumentParser
import Foundation
import Server

/// `apus status`: what one node says of the cluster.
struct StatusCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "status", abstract: "Show nodes, tables and tablets as one node sees them.")

  @OptionGroup var server: NodePages

  @Flag(name: .long, help: "Print the JSON as it came.")
  var json = false

  @Flag(name: .long, help: "List every tablet.")
  var tablets = false

  @Flag(name: .long, help: "End with status 1 if there is an alarm.")
  var check = false

  func run() throws {
    let bytes = try server.get("status")
    if json {
      try Output.write(bytes)
      if !check { return }
    }
    let status: StatusDocument = try server.document(in: bytes)
    if !json { say(StatusText(status).text(withTablets: tablets), terminator: "") }
    if check, !ClusterDocument(status).alarms.isEmpty { throw ExitCode.failure }
  }
}
