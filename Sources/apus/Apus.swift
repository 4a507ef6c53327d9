import ArgumentParser
import Server

@main
struct Apus: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "apus",
    abstract: "A distributed SQL database that speaks PostgreSQL, with keys and values for Redis clients.",
    version: "apus \(ApusVersion.text)",
    subcommands: [
      StartCommand.self, SetupCommand.self, DemoCommand.self, SQLCommand.self, KeyValueCommand.self, StatusCommand.self,
      ImportCommand.self,
      TransactionsCommand.self, WorkloadCommand.self,
      ChaosCommand.self, SimulateCommand.self, TopologyCommand.self, PlacementCommand.self, NodeCommand.self,
      StandbyCommands.self, TabletCommand.self, BalanceCommand.self, CheckCommand.self, UpgradeCommand.self,
      CertCommand.self, EncryptionCommand.self,
      BackupCommand.self, RestoreCommand.self, BranchCommand.self, RecoverCommand.self, ChangesCommand.self,
    ])

  /// `-h` alone asks for help. With a value, in a command that connects, it names the host, as in psql.
  static func main() async {
    let given = Array(CommandLine.arguments.dropFirst())
    let withHost = given.map { $0 == "-h" ? "--host" : $0 }
    await main(withHost != given && (try? parseAsRoot(withHost)) != nil ? withHost : given)
  }
}
