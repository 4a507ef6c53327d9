import ArgumentParser
import CCommit
import Foundation
import Server
import Spatial

@main
struct Apus: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "apus",
    abstract: "A distributed SQL database that speaks PostgreSQL, with keys and values for Redis clients.",
    version: version,
    subcommands: [
      StartCommand.self, SetupCommand.self, DemoCommand.self, SQLCommand.self, KeyValueCommand.self, StatusCommand.self,
      ImportCommand.self,
      TransactionsCommand.self, WorkloadCommand.self,
      ChaosCommand.self, SimulateCommand.self, TopologyCommand.self, PlacementCommand.self, NodeCommand.self,
      StandbyCommands.self, TabletCommand.self, BalanceCommand.self, CheckCommand.self, UpgradeCommand.self,
      CertCommand.self, APICommand.self, EncryptionCommand.self, OperatorCommand.self,
      BackupCommand.self, RestoreCommand.self, BranchCommand.self, RecoverCommand.self, ChangesCommand.self,
    ])

  /// As `apus 1.2.3 (commit 0123abcd, unoptimized)`. `tools/package` and the benchmarks read it.
  static var version: String {
    let commit = String(cString: apus_commit())
    #if DEBUG
      let build = ", unoptimized"
    #else
      let build = ""
    #endif
    return "apus \(ApusVersion.text) (commit \(commit.isEmpty ? "unknown" : commit)\(build))"
  }

  /// `-h` alone asks for help. With a value, in a command that connects, it names the host, as in psql.
  static func main() async {
    if getpid() == 1 { TerminationSignal.failAtOnce() }
    let given = Array(CommandLine.arguments.dropFirst())
    if given.count == 2, given[0] == ShapeHelper.command, let bytes = Int(given[1]) {
      return ShapeHelper.serve(memoryBytesMax: bytes)
    }
    let withHost = given.map { $0 == "-h" ? "--host" : $0 }
    guard let place = given.firstIndex(of: "-h") else { return await run(given) }
    // A mistake behind the host has to give its error, not the help.
    let namesHost = [withHost, Array(withHost.prefix(place + 2))].contains { (try? parseAsRoot($0)) != nil }
    await run(namesHost ? withHost : given)
  }

  /// Unlike the argument parser's own `main`, this writes an error through `Output`, since it may quote a user's name.
  private static func run(_ arguments: [String]) async {
    do {
      var command = try parseAsRoot(arguments)
      if var asynchronous = command as? any AsyncParsableCommand {
        try await asynchronous.run()
      } else {
        try command.run()
      }
    } catch {
      let status = exitCode(for: error)
      let text = fullMessage(for: error)
      if !text.isEmpty { status.isSuccess ? say(text) : Output.complain(text) }
      exit(withError: status)
    }
  }
}
