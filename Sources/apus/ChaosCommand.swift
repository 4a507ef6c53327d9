import ArgumentParser
import Foundation
import LiveWorkloads

/// `apus chaos`: a local cluster under load while faults come over its nodes, links, disks and clocks.
struct ChaosCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "chaos",
    abstract: "Break a local cluster's nodes, links and disks under load, and check every answer.",
    discussion: """
      Starts nodes in a directory of their own with cluster/start, runs the workloads of `apus workload`, and in each \
      round has one of the profile's faults: the files in cluster/faults say which there are. Prints what happened when, \
      and writes it into a page with plots. The exit status is 1 where an answer was wrong or the outage too long.
      """)

  @Argument(help: "A profile: a file, or the name of one in cluster/faults.")
  var profile = "processes"

  @Option(help: "The folder of the cluster scripts.")
  var scripts = "cluster"

  @Option(help: "Where the cluster's data goes; removed at the end where all was good.")
  var dir: String?

  @Option(help: "SQL port of node 1; node-to-node is at +2000 and HTTP at +3000.")
  var sqlPort = 27_000

  @Option(help: "How many faults, in place of the profile's number.")
  var rounds: Int?

  @Option(help: "How long at most, in seconds, in place of what the profile says.")
  var seconds: Int?

  @Flag(help: "Have each fault once, until its alert of cluster/monitoring/alerts.yml fires. Needs promtool.")
  var alerts = false

  @Option(help: "Where the page goes.")
  var report: String?

  @Option(help: "Choices follow from it; chosen and printed where it is not given.")
  var seed: UInt64?

  func run() throws {
    guard (1...10_000).contains(rounds ?? 1), (1...86_400).contains(seconds ?? 1) else {
      throw ValidationError("--rounds and --seconds must be positive")
    }
    guard (1024...60_000).contains(sqlPort) else { throw ValidationError("--sql-port must be 1024 to 60000") }
    let seed = seed ?? UInt64.random(in: 1...999_999)
    let directory =
      dir.map { URL(fileURLWithPath: $0) }
      ?? FileManager.default.temporaryDirectory.appendingPathComponent("apus-chaos-\(seed)")
    let cluster = LocalCluster(
      scripts: URL(fileURLWithPath: scripts), directory: directory, sqlPort: sqlPort,
      binary: URL(fileURLWithPath: "/proc/self/exe").resolvingSymlinksInPath())
    guard FileManager.default.isExecutableFile(atPath: cluster.scripts.appendingPathComponent("start").path) else {
      throw ValidationError("--scripts \(scripts): there is no script start; name the repository's folder cluster")
    }
    var settings = try readProfile()
    if alerts { (settings.checksAlerts, settings.rounds) = (true, settings.faults.count) }
    if let rounds { settings.rounds = rounds }
    if let seconds { settings.limit = .seconds(seconds) }
    var chaos = try Chaos(cluster: cluster, seed: seed, profile: settings)
    defer { writePage(of: chaos.record, seed, settings) }
    let isGood: Bool
    do {
      isGood = try chaos.run { line in
        say(line)
      }
    } catch {
      throw CleanExit.failure("error: \(error)\nhint: the nodes' logs are in \(directory.path)")
    }
    if !isGood { throw CleanExit.failure("the data and the nodes' logs are in \(directory.path)") }
    try chaos.cluster.destroy()
  }

  private func readProfile() throws -> ChaosProfile {
    let named = URL(fileURLWithPath: scripts).appendingPathComponent("faults/\(profile).yaml").path
    let path = FileManager.default.fileExists(atPath: named) ? named : profile
    guard let data = FileManager.default.contents(atPath: path) else {
      throw ValidationError("there is no profile \(profile); cluster/faults has some")
    }
    do {
      return try ChaosProfile(data)
    } catch {
      throw ValidationError("\(path): \(error)")
    }
  }

  private func writePage(of record: ChaosRecord, _ seed: UInt64, _ settings: ChaosProfile) {
    let path = report ?? FileManager.default.temporaryDirectory.appendingPathComponent("apus-chaos-\(seed).html").path
    let page = ChaosPage(
      title: "Apus under \(profile), seed \(seed)",
      command: "tools/faults \(profile) --seed \(seed) --rounds \(settings.rounds)\(alerts ? " --alerts" : "")",
      record: record)
    do {
      try page.html.write(toFile: path, atomically: true, encoding: .utf8)
      say("what happened, as a page: \(path)")
    } catch {
      say("the page cannot be written to \(path): \(error)")
    }
  }
}
