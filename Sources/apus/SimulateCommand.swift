import ArgumentParser
import Foundation
import Logging
import Simulation

/// `apus simulate`: whole clusters on simulated time, network and disks, under faults.
struct SimulateCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "simulate", abstract: "Run simulated clusters under faults and check what clients saw.",
    discussion: """
      Every seed is one cluster with its own clients and faults; the same seed always gives the same run. Ends with \
      status 1 at the first seed that fails, and names it.

      Each seed draws its number of nodes and regions, and which of --backups, --changes, --standby and --progress it has. \
      With any of these six options, all seeds run as given: on three nodes in one region, unless you say otherwise.

      With --schema, --script and --check it runs your own pgbench scripts, and prints the shortest history that breaks a check.
      """)

  @Option(name: .long, help: "How many seeds to run: 100, or the one that is given.")
  var seeds: UInt64?

  @Option(name: .long, help: "The first seed; alone, the only one.")
  var seed: UInt64?

  @Option(name: .long, help: "One workload alone, or all.")
  var workload = "all"

  @Option(name: .long, help: "The kinds of faults, separated by commas; each seed draws its own where none are given.")
  var faults: String?

  @Option(name: .long, help: "Nodes of each cluster: 3 to 7.")
  var nodes: Int?

  @Option(name: .long, help: "Regions of each cluster: 1 to 3.")
  var regions: Int?

  @Option(name: .long, help: "How much each client does; 1 is a few seconds of simulated time.")
  var scale = 1

  @Option(name: .long, help: "Run fresh seeds for so many minutes of real time instead.")
  var minutes: Double?

  @Option(name: .long, help: "How many seeds run at a time; as many as there are cores where not given.")
  var jobs = ProcessInfo.processInfo.activeProcessorCount

  @Option(name: .long, help: "What the nodes of one seed log to standard error: trace, debug, info, … or critical.")
  var log = "critical"

  @Flag(name: .long, help: "Make backups and branches beside the workload, and compare each copy with what was read.")
  var backups = false
  @Flag(name: .long, help: "Read a replication slot beside the workload, and compare its changes with the tables.")
  var changes = false
  @Flag(name: .long, help: "Have a standby cluster follow the workload, promote it, and compare it with what was read.")
  var standby = false

  @Flag(
    name: .customLong("progress"), help: "Also give one node a fault that lasts; the others have to go on committing.")
  var checksProgress = false

  @Flag(name: .long, help: "Go on after a seed that fails.")
  var keepGoing = false

  @Flag(name: .long, help: "One line of JSON for each seed, one seed after the other.")
  var json = false

  @Flag(name: .long, help: "Run no faults: count the messages of a tenant's transaction on 3 to 100 nodes, as JSON.")
  var countMessages = false

  @OptionGroup(title: "Your own SQL") var scripts: ScriptOptions

  func validate() throws {
    if scripts.isGiven {
      guard workload == "all", scale == 1, log == "critical", scenario?.options.isEmpty != false, !countMessages else {
        throw ValidationError(
          "Of the general options, --script takes --seed, --seeds, --minutes, --faults, --nodes, --regions, --jobs, --keep-going and --json"
        )
      }
      if scripts.topology != nil, scenario != nil { throw ValidationError("--topology takes no --nodes or --regions") }
    }
    let counts = [
      ("nodes", nodes, countMessages ? 3...100 : Scenario.nodeCounts),
      ("regions", regions, Scenario.regionCounts),
    ]
    for case (let name, let count?, let range) in counts where !range.contains(count) {
      throw ValidationError("--\(name) \(count): \(range.lowerBound) to \(range.upperBound) is expected")
    }
    if countMessages, regions != nil { throw ValidationError("--count-messages takes no --regions") }
    guard max(seed ?? 0, seeds ?? 0) < 1 << 62 else {
      throw ValidationError("--seed and --seeds have to be below 2^62")
    }
    guard (minutes ?? 1).isFinite, minutes ?? 1 > 0 else {
      throw ValidationError("--minutes: a number above 0 is expected")
    }
    guard seeds != 0 else { throw ValidationError("--seeds 0: at least one is needed") }
    guard (1...1_000).contains(scale) else { throw ValidationError("--scale \(scale): 1 to 1000 is expected") }
    guard (1...1_000).contains(jobs) else { throw ValidationError("--jobs \(jobs): 1 to 1000 is expected") }
    guard workload == "all" || WorkloadKind(rawValue: workload) != nil else {
      let names = WorkloadKind.allCases.map(\.rawValue).joined(separator: ", ")
      throw ValidationError("--workload \(workload): \(names) or all is expected")
    }
    _ = try families()
  }

  private func families() throws -> [FaultPlan.Family]? {
    try faults?.split(separator: ",").map { name in
      guard let family = FaultPlan.Family(rawValue: String(name)) else {
        let names = FaultPlan.Family.allCases.map(\.rawValue).joined(separator: ", ")
        throw ValidationError("--faults \(name): any of \(names) is expected")
      }
      return family
    }
  }

  func run() throws {
    if countMessages {
      let nodes = nodes ?? 3
      let report = try ScaleRun.run(nodes: nodes, transactionsPerNode: max(10, 300 / nodes) * scale)
      return say(String(decoding: try JSONEncoder().encode(report), as: UTF8.self))
    }
    let workloads = WorkloadKind(rawValue: workload).map { [$0] } ?? WorkloadKind.allCases
    var campaign = Campaign(workloads: workloads, scenario: scenario, scale: scale)
    campaign.families = try families()
    campaign.logLevel = Logger.Level(rawValue: log) ?? .critical
    let first = seed ?? (minutes == nil ? 1 : UInt64.random(in: 1...1_000_000_000))
    let count = minutes != nil ? 1 << 60 : seeds ?? (seed == nil ? 100 : 1)
    if scripts.isGiven {
      try runScripts(first..<(first + count))
    } else if json {
      try writeOutcomes(first..<(first + count)) { try campaign.run(seed: $0) }
    } else if count == 1 {
      try runOne(campaign, seed: first)
    } else {
      try runMany(campaign, first..<(first + count))
    }
  }

  private func runScripts(_ seeds: Range<UInt64>) throws {
    var trial = try scripts.trial(on: scenario ?? Scenario())
    trial.families = try families()
    if json { return try writeOutcomes(seeds, trial.run) }
    let flags = scripts.flags + (faults.map { ["--faults=\($0)"] } ?? []) + (scenario?.flags ?? [])
    try ScriptCampaign(
      trial: trial, flags: flags, jobs: scripts.mayBeReadAgain ? jobs : nil, end: minutes.map { Date() + $0 * 60 },
      keepsGoing: keepGoing
    ).run(seeds)
  }

  /// Runs seeds one after the other, up to the first that fails unless it is to keep going.
  private func writeOutcomes(_ seeds: Range<UInt64>, _ run: (UInt64) throws -> SimulationRun.Report) throws {
    var hasFailed = false
    for seed in seeds {
      var outcome = SeedOutcome(seed: seed)
      do { outcome.report = try run(seed) } catch { outcome.failure = "\(error)" }
      say(try outcome.line)
      hasFailed = hasFailed || outcome.failure != nil
      if hasFailed, !keepGoing { break }
    }
    if hasFailed { throw ExitCode(1) }
  }

  /// Runs a seed in this process, whose standard error has what the nodes log.
  private func runOne(_ campaign: Campaign, seed: UInt64) throws {
    let began = Date()
    var totals = Campaign.Totals()
    do {
      let report = try campaign.run(seed: seed)
      totals.add(report)
      say("seed \(seed): \(campaign.workload(of: seed).rawValue), event hash \(report.eventHash)")
      say("scenario     \(campaign.scenario(of: seed).flags.joined(separator: " "))")
    } catch {
      say(failureText(campaign, seed, "\(error)"))
    }
    summary(totals, failures: 1 - totals.seeds, since: began)
    if totals.seeds == 0 { throw ExitCode(1) }
  }

  /// Runs seeds in processes, several at a time.
  private func runMany(_ campaign: Campaign, _ seeds: Range<UInt64>) throws {
    let began = Date()
    say("seeds from \(seeds.lowerBound) on")
    let options = flags(with: scenario) + ["--log", log]
    let run = SeedRun(seeds, jobs: jobs, end: minutes.map { began + $0 * 60 }, goesOn: keepGoing, options)
    run.wait { outcomes, totals, failures in
      for outcome in outcomes {
        if let failure = outcome.failure { say(failureText(campaign, outcome.seed, failure)) }
      }
      progress(totals, failures: failures, since: began)
    }
    summary(run.totals, failures: run.failures, since: began)
    if run.failures > 0 { throw ExitCode(1) }
  }

  /// Nil where no flag chooses a part of it.
  private var scenario: Scenario? {
    let switches: [Scenario.Option: Bool] = [
      .backups: backups, .changes: changes, .standby: standby, .progress: checksProgress,
    ]
    let options = Set(switches.filter(\.value).keys)
    if nodes == nil, regions == nil, options.isEmpty { return nil }
    return Scenario(nodes: nodes ?? 3, regions: regions ?? 1, options: options)
  }

  /// What gives a seed the same run in another process.
  private func flags(with scenario: Scenario?) -> [String] {
    let families = faults.map { ["--faults", $0] } ?? []
    return ["--workload", workload, "--scale", "\(scale)"] + families + (scenario?.flags ?? [])
  }

  private func failureText(_ campaign: Campaign, _ seed: UInt64, _ failure: String) -> String {
    """
    FAILED \(campaign.workload(of: seed).rawValue) \(failure)
    replay with: apus simulate --seed \(seed) \(flags(with: campaign.scenario(of: seed)).joined(separator: " "))
    """
  }

  private func progress(_ totals: Campaign.Totals, failures: Int, since began: Date) {
    let seconds = max(0.001, Date().timeIntervalSince(began))
    say(
      "\(totals.seeds) seeds, \(totals.simulatedNanoseconds / 1_000_000_000) s simulated, "
        + "\(Int(Double(totals.steps) / seconds)) steps/s, \(failures) failed")
  }

  private func summary(_ totals: Campaign.Totals, failures: Int, since began: Date) {
    let seconds = max(0.001, Date().timeIntervalSince(began))
    let simulated = Double(totals.simulatedNanoseconds) / 1e9
    say(
      """
      seeds        \(totals.seeds) passed, \(failures) failed, in \(format(seconds)) s
      simulated    \(format(simulated)) s, \(format(simulated / seconds)) times real time
      steps        \(totals.steps), \(Int(Double(totals.steps) / seconds)) a second
      operations   \(totals.operations), \(totals.unknown) of unknown outcome
      log entries  \(totals.committedEntries) committed
      faults       \(list(totals.faults.map { ("\($0.key)", $0.value) }))
      probes hit   \(list(totals.probes.map { ($0.key, Int($0.value)) }))
      """)
  }

  private func list(_ counts: [(String, Int)]) -> String {
    counts.isEmpty ? "none" : counts.sorted { $0.0 < $1.0 }.map { "\($0.0) \($0.1)" }.joined(separator: ", ")
  }

  private func format(_ number: Double) -> String { String(format: "%.1f", number) }
}
