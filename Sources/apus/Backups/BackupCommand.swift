import ArgumentParser
import BackupFiles
import Backups
import Foundation
import Keys
import Tablet

/// `apus backup`: makes backups, and looks after them.
struct BackupCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "backup", abstract: "Back the cluster up, once or continuously; list, verify and prune backups.",
    discussion: """
      A destination is s3://bucket/path, or a directory on the machine of the node that writes. Credentials come from \
      AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or from ~/.aws/credentials; without them the node uses its own.
      list, verify and prune need no cluster.
      """,
    subcommands: [Create.self, Schedule.self, List.self, Verify.self, Prune.self])

  struct OrderOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Back up only this database.", valueName: "database")) var only: String?
    @Option(help: ArgumentHelp("Read at most so many MiB of rows a second; 0 for no limit.", valueName: "MiB"))
    var rate: UInt16?
    @OptionGroup var secrets: AccessOptions

    func order(to location: String, standardRate: UInt16) throws -> BackupOrder {
      var order = BackupOrder(access: try secrets.access(location), database: only)
      order.bytesPerSecond = Int(rate ?? standardRate) << 20
      return order
    }
  }

  struct Create: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Make a consistent backup of the running cluster: full the first time, then an increment.")

    @Option(help: "The destination.") var to: String
    @Flag(help: "Make a full backup, even where an increment would do.") var full = false
    @OptionGroup var options: OrderOptions
    @OptionGroup var server: ConnectionOptions

    func run() throws {
      var order = try options.order(to: to, standardRate: 0)
      order.isFull = full
      let made: BackupOutcome = try BackupClient(server).ask(.create(order))
      for warning in made.warnings { say("warning: \(warning)") }
      say(
        "\(made.isFull ? "full backup" : "increment") as of \(utc(made.time)): "
          + "\(PlacementText.size(UInt64(made.contentBytes))) of rows in \(PlacementText.size(UInt64(made.storedBytes)))"
          + (order.access.key == nil ? ", not encrypted" : ""))
    }
  }

  struct Schedule: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Have the cluster back itself up continuously. Without options, show the schedule.")

    @Option(help: "The destination. A directory has to be the same on all nodes' machines.") var to: String?
    @Option(help: "Between two increments.") var every = TimeSpan(seconds: 30)
    @Option(help: "Between two full backups.") var fullEvery = TimeSpan(seconds: 86_400)
    @Option(help: "How far back a restore has to reach.") var keep = TimeSpan(seconds: 7 * 86_400)
    @Flag(help: "End the schedule. The backups stay.") var off = false
    @OptionGroup var options: OrderOptions
    @OptionGroup var server: ConnectionOptions

    func run() throws {
      guard to == nil || !off else { throw ValidationError("--to and --off exclude each other") }
      let isTuned = [every.seconds, fullEvery.seconds, keep.seconds] != [30, 86_400, 7 * 86_400]
      guard to != nil || !isTuned && options.only == nil && options.rate == nil && options.secrets.keyFile == nil else {
        throw ValidationError("a schedule is set as a whole: give --to, too")
      }
      let schedule = try to.map {
        BackupSchedule(
          order: try options.order(to: $0, standardRate: 64), intervalSeconds: every.seconds,
          fullSeconds: fullEvery.seconds, keepSeconds: keep.seconds)
      }
      if let access = schedule?.order.access, access.location.hasPrefix("s3://"), access.store.hasSessionToken {
        say("warning: these credentials will expire; from then on the schedule needs the nodes' own")
      }
      let status: BackupStatus = try BackupClient(server).ask(schedule != nil || off ? .schedule(schedule) : .status)
      guard let shown = status.schedule else { return say("there is no schedule") }
      say(
        "to \(shown.location)\(shown.database.map { ", database \($0)" } ?? "")\(shown.isEncrypted ? ", encrypted" : ", not encrypted")"
      )
      say(
        "every \(TimeSpan(seconds: shown.intervalSeconds)), full every \(TimeSpan(seconds: shown.fullSeconds)), "
          + "kept for \(TimeSpan(seconds: shown.keepSeconds))")
      say(status.record.scheduled.map { "newest: \(utc($0))" } ?? "the first backup is not complete yet")
      if let failure = status.record.failure {
        throw CleanExit.failure("error: the last attempt has failed: \(failure)")
      }
    }
  }

  struct List: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Show the backups, and the times that can be restored.")

    @Option(help: "The destination.") var from: String
    @Flag(help: "One line for each increment.") var all = false
    @OptionGroup var secrets: AccessOptions

    private struct Line {
      var first: Manifest
      /// Nil where only the end can be restored.
      var start: HybridTime?
      var end: HybridTime
      var count = 1
      var byteCount: Int
    }

    func run() throws {
      let repository = try secrets.repository(from)
      try CleanExit.reporting {
        let chains = try repository.names()
        if chains.all.isEmpty { throw repository.noBackups }
        var lines: [Line] = []
        for name in chains.all {
          var manifest = try repository.manifest(name)
          let start = try manifest.earliestTime()
          manifest.catalog = []
          if !all, let last = lines.last, last.start != nil, last.end == start {
            lines[lines.count - 1] = Line(
              first: last.first, start: last.start, end: name.time, count: last.count + 1,
              byteCount: last.byteCount + manifest.storedBytes)
          } else {
            lines.append(Line(first: manifest, start: start, end: name.time, byteCount: manifest.storedBytes))
          }
        }
        let rows = lines.map { line -> [String] in
          let name = line.first.name
          let times = line.start.map { "any time from \($0.utc) to \(line.end.utc)" } ?? line.end.utc
          return [
            name.since == nil ? "full" : line.count == 1 ? "increment" : "\(line.count) increments",
            line.first.database ?? "cluster", PlacementText.size(UInt64(line.byteCount)),
            (try? chains.chain(of: name)) == nil ? "nothing: a backup before it is missing" : times,
          ]
        }
        say(StatusText.table(["kind", "of", "size", "restores"], rows), terminator: "")
      }
    }
  }

  struct Verify: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Read every file of every backup. End with status 1 if one is damaged, missing or foreign.")

    @Option(help: "The destination.") var from: String
    @OptionGroup var secrets: AccessOptions

    func run() throws {
      let repository = try secrets.repository(from)
      var shown = ContinuousClock.now
      let verdict = try CleanExit.reporting {
        try repository.verify { verdict in
          guard shown.duration(to: .now) > .seconds(5) else { return }
          shown = .now
          Output.complain("read: \(PlacementText.size(UInt64(verdict.byteCount)))")
        }
      }
      for note in verdict.notes { say("note: \(note)") }
      for problem in verdict.problems { say("problem: \(problem)") }
      say(
        "backups: \(verdict.backupCount); data files: \(verdict.fileCount) (\(PlacementText.size(UInt64(verdict.byteCount)))); "
          + "problems: \(verdict.problems.count)")
      if !verdict.problems.isEmpty { throw ExitCode(1) }
    }
  }

  struct Prune: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Delete the backups that no restore within a time needs. The newest always stays.")

    @Option(help: "The destination.") var from: String
    @Option(help: "How far back a restore has to reach, as 7d or 12h.") var keep: TimeSpan
    @Flag(help: "Only show what would be deleted.") var dryRun = false
    @OptionGroup var secrets: AccessOptions

    func run() throws {
      let repository = try secrets.repository(from)
      let start = Moment.now.subtracting(microseconds: UInt64(keep.seconds) * 1_000_000)
      let expired = try CleanExit.reporting {
        if try repository.names().all.isEmpty { throw repository.noBackups }
        return try repository.prune(before: start, isDryRun: dryRun)
      }
      let span = expired.first.map { ", from \((expired.last ?? $0).time.utc) to \($0.time.utc)" } ?? ""
      say("\(dryRun ? "would delete" : "deleted") \(expired.count) backup\(expired.count == 1 ? "" : "s")\(span)")
    }
  }
}
