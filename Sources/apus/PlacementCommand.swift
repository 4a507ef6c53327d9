import ArgumentParser
import Foundation
import Operations
import PostgresClient
import Server

/// `apus placement`: where the data of a cluster is, and where it is to be.
struct PlacementCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "placement", abstract: "Say where the data of a cluster lies, by a file, and check that it does.",
    discussion: """
      A placement file has the rule of the cluster, tablespaces, and which tables lie in them; see cluster/placement. What \
      it does not name stays as it is.
      """,
    subcommands: [
      Validate.self, Show.self, Plan.self, Apply.self, Explain.self, Audit.self,
    ])

  struct File: ParsableArguments {
    @Argument(help: "The YAML file.")
    var file: String

    func read(for database: String?) throws -> PlacementFile {
      try Self.reading(file) { try PlacementFile(yaml: $0, named: file, database: database) }
    }

    static func reading<Value>(_ file: String, _ read: (String) throws -> Value) throws -> Value {
      do {
        return try read(try TextFile.read(file))
      } catch {
        throw CleanExit.failure("error: \(error)")
      }
    }
  }

  struct Validate: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Check a file without a cluster.")
    @OptionGroup var file: File
    @Option(name: .long, help: "Also check that the nodes of this topology can keep the rules; see cluster/topologies.")
    var topology: String?

    func run() throws {
      let placement = try file.read(for: nil)
      let tableCount = placement.tables.count + placement.regionalTables.count
      var lines = ["\(file.file) is good: \(placement.tablespaces.count) rules, \(tableCount) tables"]
      if let topology {
        lines += try File.reading(topology) { text in
          try placement.survival(on: try Topology(yaml: text, named: topology)).map { "  \($0)" }
        }
      }
      say(lines.joined(separator: "\n"))
    }
  }

  struct Show: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Print a cluster's placement as a file.")
    @OptionGroup var server: NodePages

    func run() throws { say(try server.status().file.yaml(for: try server.database()), terminator: "") }
  }

  struct Plan: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Show what a file would change: statements, replicas, leaders, bytes, and what the data survives.",
      discussion: "Nothing is changed. Where several nodes are as good, replicas may go to others than it says.")
    @OptionGroup var file: File
    @OptionGroup var server: NodePages

    func run() throws {
      let placement = try file.read(for: try server.database())
      let status = try server.status()
      PlacementCommand.show(PlacementText(status).text(of: try PlacementCommand.plan(placement, for: status)))
    }
  }

  struct Explain: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Say why a table's replicas are where they are, or what stops without a region.")
    @Argument(help: "The table or index, with its schema if that is not public.") var table: String?
    @Option(
      name: .long,
      help: ArgumentHelp("List what stops without this cloud, region or zone. May be repeated.", valueName: "place"))
    var without: [String] = []
    @OptionGroup var server: NodePages

    func validate() throws {
      if (table == nil) == without.isEmpty { throw ValidationError("Name either a table, or a place with --without.") }
    }

    private func outage(in status: StatusDocument) throws -> Outage {
      var lost = Set(status.nodes.filter { !$0.live }.map(\.id))
      do throws(ConfigurationError) {
        for place in without { lost.formUnion(try status.nodes(at: place)) }
      } catch {
        throw CleanExit.failure("error: \(error)\nhint: apus node list shows where nodes are")
      }
      return Outage(of: lost, in: status)
    }

    func run() throws {
      let status = try server.status()
      guard let table else { return say(PlacementText(status).text(of: try outage(in: status)), terminator: "") }
      let holders = status.relation(named: table, in: try server.database()).map(status.holders) ?? []
      let explanations = holders.compactMap { PlacementExplanation(of: $0, in: status) }
      guard !explanations.isEmpty else {
        throw CleanExit.failure(
          "error: there is no table \(table)\nhint: names are as the catalog has them, without quotes; -d names the database"
        )
      }
      PlacementCommand.show(explanations.map(PlacementText(status).text).joined(separator: "\n"))
    }
  }

  struct Audit: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Hold what is on every node's disk against the rules.",
      discussion: """
        Asks each node for the stores, checkpoints, log segments and spill files in its data folder, and looks for values of \
        rows in the catalog. Where nodes are erasing files, it waits for them for up to 30 s. The exit status is 1 where a \
        node has data that its rule forbids there, lacks a replica, or does not answer.
        """)
    @OptionGroup var server: NodePages

    func run() async throws {
      let end = ContinuousClock.now + .seconds(30)
      var (status, audit) = try look()
      while audit.isErasing, ContinuousClock.now < end {
        try await Task.sleep(for: .milliseconds(250))
        (status, audit) = try look()
      }
      PlacementCommand.show(PlacementText(status).text(of: audit))
      if !audit.isGood { throw ExitCode.failure }
    }

    private func look() throws -> (StatusDocument, PlacementAudit) {
      let status = try server.status()
      var folders: [FolderDocument] = []
      for node in status.nodes {
        if let folder: FolderDocument = server.find("folder", of: node.http) { folders.append(folder) }
      }
      return (status, PlacementAudit(status, folders: folders))
    }
  }

  /// Prints whole lines, in which a table of another database is `database.schema.table`.
  static func show(_ text: String) { say(text.replacing(String(DatabaseName.mark), with: "."), terminator: "") }

  static func plan(_ file: PlacementFile?, for status: StatusDocument) throws -> PlacementPlan {
    do throws(ConfigurationError) {
      return try PlacementPlan(file, for: status)
    } catch {
      throw CleanExit.failure("error: \(error)\nhint: apus node list shows where nodes are")
    }
  }
}
