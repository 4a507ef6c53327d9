import ArgumentParser
import Server

@main
struct Apus: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "apus",
    abstract: "A distributed SQL database that speaks PostgreSQL.",
    version: "apus \(ApusVersion.text)",
    subcommands: [
      StartCommand.self, DemoCommand.self, SQLCommand.self, StatusCommand.self, TransactionsCommand.self,
      WorkloadCommand.self,
      ChaosCommand.self, SimulateCommand.self, TopologyCommand.self, PlacementCommand.self, NodeCommand.self,
      TabletCommand.self, BalanceCommand.self, UpgradeCommand.self, CertCommand.self,
    ])
}
