import ArgumentParser
import Foundation
import Server

/// `apus status`: what one node says of the cluster.
struct StatusCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "status", abstract: "Show nodes, tables and tablets as one node sees them.")

  @OptionGroup var server: NodePages

  @Flag(name: .long, help: "Print the JSON as it came.")
  var json = false

  @Flag(name: .long, help: "List every tablet.")
  var tablets = false

  func run() async throws {
    let bytes = try await server.get("status")
    if json {
      FileHandle.standardOutput.write(bytes)
      return
    }
    let status: StatusDocument = try server.document(in: bytes)
    print(StatusText(status).text(withTablets: tablets), terminator: "")
  }
}
