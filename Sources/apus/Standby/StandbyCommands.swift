import ArgumentParser
import Backups
import Foundation
import PostgresClient
import Standby

/// `apus standby`: a second cluster that follows this one, and can take its place.
struct StandbyCommands: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "standby", abstract: "Have a cluster follow another one, and take its place.",
    subcommands: [Follow.self, Status.self, Promote.self])

  struct Follow: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Make this cluster a read-only copy of another one.",
      discussion: "  apus standby follow -H standby1 --from 'postgresql://apus@db1:5433,db2:5433,db3:5433/apus'")

    @Option(help: ArgumentHelp("How this cluster's nodes reach those of the primary.", valueName: "connection string"))
    var from: String
    @Option(
      help: ArgumentHelp(
        "The replica_placement that a tablespace has here; * for each rule that this cluster cannot keep.",
        valueName: "name=json"))
    var placement: [String] = []
    @Flag(help: "Follow also where this cluster has data. It loses all of it.") var replace = false
    @Option(
      help: ArgumentHelp(
        "After a failover: save the writes that the new primary lacks, and drop them.", valueName: "file"))
    var lostWrites: String?
    @Flag(help: "Return when the first copy has ended, or an old primary has caught up.") var wait = false
    @OptionGroup var server: ConnectionOptions

    func run() throws {
      // The parser's own message may quote a password.
      guard from.contains("host") || from.contains("service") || from.contains(/^postgres(ql)?:\/\/[^\/?]/),
        let target = try? PostgresConnection.Target(options: ["dbname": from], environment: [:])
      else { throw ValidationError("--from is a connection string or a postgresql:// address that names a host") }
      var given = SourceSettings(connection: target.parameters)
      for rule in placement {
        let halves = rule.split(separator: "=", maxSplits: 1).map(String.init)
        guard halves.count == 2 else { throw ValidationError("--placement is a tablespace's name, =, and its rule") }
        given.tablespaces[halves[0]] = [SourceSettings.Option(name: "replica_placement", value: halves[1])]
      }
      let client = try StandbyClient(server)
      let fork = try lostWrites.flatMap { try saveLostWrites(to: $0, given, client) }
      let rewind = replace ? nil : fork.map { StandbyCommand.rewind(given, to: $0) }
      let start = Date()
      var status = try client.ask(rewind ?? .follow(given, replaces: replace))
      var isBehind: Bool {
        lostWrites != nil && status.state == .following && status.lagSeconds ?? 0 > -start.timeIntervalSinceNow
      }
      while wait, status.state == .copying || isBehind {
        Thread.sleep(forTimeInterval: 0.2)
        let next = try client.ask(.status)
        if let failure = next.failure, failure != status.failure { say("warning: \(failure)") }
        status = next
      }
      status.show()
    }

    /// - Returns: nil where the cluster has nothing to drop any more.
    private func saveLostWrites(to path: String, _ given: SourceSettings, _ client: StandbyClient) throws -> Fork? {
      let file = try LostWritesFile(path)
      guard let fork = try client.ask(.giveWay(given, rewinds: !replace)).fork else {
        say("this cluster has no writes that the source lacks; \(path) is left alone")
        return nil
      }
      var resume: [UInt8]?
      repeat {
        let page = try client.ask(.report(fork, from: resume)).lostWrites
        try file.append(page?.lines ?? [])
        resume = page?.resume
      } while resume != nil
      try file.finish()
      say("lost after \(utc(fork.time)), and saved in \(path):\n\(file.summary)")
      return fork
    }
  }

  struct Status: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Say whether this cluster follows, and how far behind.")

    @Flag(help: "Print JSON.") var json = false
    @OptionGroup var server: ConnectionOptions

    func run() throws {
      let status = try StandbyClient(server).ask(.status)
      if json { try Output.write(Data(status.json + [UInt8(ascii: "\n")])) } else { status.show() }
    }
  }

  struct Promote: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Let this standby take writes.",
      discussion: "Without --planned the primary is not asked. Nothing stops it, and its latest writes may be lost.")

    @Flag(help: "First make the primary read-only, and wait for its last changes.") var planned = false
    @OptionGroup var server: ConnectionOptions

    func run() throws { try StandbyClient(server).ask(.promote(isPlanned: planned)).show() }
  }
}

private struct StandbyClient {
  private let connection: PostgresConnection

  init(_ options: ConnectionOptions) throws {
    connection = try Self.reporting {
      let connection = try PostgresConnection(try options.targetWithPassword())
      try connection.execute("SET statement_timeout = 0; SET default_transaction_read_only = off")
      return connection
    }
  }

  func ask(_ command: StandbyCommand) throws -> StandbyStatus {
    try Self.reporting { try StandbyStatus(json: try connection.call("apus_standby", try command.json)) }
  }

  private static func reporting<T>(_ work: () throws -> T) throws -> T {
    do { return try work() } catch let error as PostgresError {
      throw CleanExit.failure(error.message, detail: error.detail, hint: error.hint)
    }
  }
}

extension StandbyStatus {
  fileprivate func show() {
    say("state: \(state.rawValue)")
    if let time { say("\(state == .primary ? "took over" : "has its source") as of: \(utc(time))") }
    if let lagSeconds { say("lag: \(String(format: "%.1f", lagSeconds)) s") }
    if let failure { say("failure: \(failure)") }
  }
}
