import Simulation

/// A user's schema, scripts and checks, and the cluster on which they run.
package struct ScriptTrial: Sendable {
  /// After what a client runs its script again.
  package enum Retry: String, CaseIterable, Sendable {
    /// Also after an unknown outcome, as a careless program does.
    case all
    case conflicts
    case none
  }

  /// A check has yielded rows.
  package struct Violation: Error, CustomStringConvertible {
    /// The file and the line of the check.
    package let place: String
    package let requestCount: Int
    /// The shortest history that was found, and the check's answer.
    package let description: String
  }

  /// Where a node is.
  package struct Node: Sendable {
    let cloud: String
    let region: String
    let zone: String
    /// By the numbers of other nodes, how long a message to them takes.
    let delayMilliseconds: [Int: Int]

    package init(cloud: String, region: String, zone: String, delayMilliseconds: [Int: Int]) {
      self.cloud = cloud
      self.region = region
      self.zone = zone
      self.delayMilliseconds = delayMilliseconds
    }
  }

  package var schema: [PlacedStatement]
  let scripts: [BenchScript]
  let checks: [PlacedStatement]
  /// They run behind the schema, in any order that works.
  package var placements: [PlacedStatement] = []
  package var variables: [String: String] = [:]
  package var clientCount = 4
  package var requestsPerClient = 8
  package var retry = Retry.all
  /// Nil for those that each seed draws.
  package var families: [FaultPlan.Family]?
  package var scenario = Scenario()
  /// In the place of the scenario's nodes.
  package var topology: [Node]?

  /// The outcome of a request whose script has run to its end.
  package static let completed = "completed"
  private static let shrinkingRunsMax = 200

  package init(schema: [PlacedStatement], scripts: [BenchScript], checks: [PlacedStatement]) {
    self.schema = schema
    self.scripts = scripts
    self.checks = checks
  }

  /// - Throws: `Violation`; `ScriptError`; `SimulationFailure` where Apus itself has broken a promise.
  package func run(seed: UInt64) throws -> SimulationRun.Report {
    var schedule = Schedule(seed: seed, for: self)
    var workload = ScriptWorkload(schedule, of: self, seed: seed)
    let result = Result { try run(workload, under: schedule.faults, seed: seed) }
    if let mistake = workload.mistake { throw mistake }
    guard var finding = workload.finding else {
      var report = try result.get()
      report.outcomes = workload.outcomes
      return report
    }
    schedule = schedule.shrunk(runsMax: Self.shrinkingRunsMax) { smaller in
      let other = ScriptWorkload(smaller, of: self, seed: seed)
      _ = try? run(other, under: smaller.faults, seed: seed)
      guard let found = other.finding, found.check.place == finding.check.place else { return false }
      workload = other
      finding = found
      return true
    }
    let count = schedule.requests.count
    let lines =
      ["seed \(seed) breaks the check at \(finding.check.place), with \(count) request\(count == 1 ? "" : "s"):", ""]
      + workload.history.lines(until: finding.nanoseconds) + [
        "", "\(ScriptHistory.line(of: finding.check.sql))  -- \(finding.rows)",
      ]
    throw Violation(place: finding.check.place, requestCount: count, description: lines.joined(separator: "\n"))
  }

  private func run(_ workload: ScriptWorkload, under faults: FaultPlan, seed: UInt64) throws -> SimulationRun.Report {
    var settings = SimulationRun.Settings(workload: nil)
    settings.nodes = topology?.count ?? scenario.nodes
    settings.regions = scenario.regions
    settings.faults = faults
    settings.perturbs = false
    settings.arrange = { [topology] cluster in
      for (number, node) in zip(1..., topology ?? []) {
        cluster.regions[number] = node.region
        cluster.places[number] = (node.cloud, node.zone)
        for (other, milliseconds) in node.delayMilliseconds {
          let delay = UInt64(milliseconds) * 1_000_000
          cluster.world.network.setLatency(from: number, to: other, delay...delay + delay / 20)
        }
      }
    }
    return try SimulationRun.run(seed: seed, settings: settings, workload: workload)
  }
}
