import Logging
import Runtime

/// What many seeds have in common.
package struct Campaign: Sendable {
  package var workloads: [WorkloadKind]
  /// Nil where each seed draws its own.
  package var scenario: Scenario?
  package var scale: Int
  package var logLevel = Logger.Level.critical
  /// Nil for those that each seed draws.
  package var families: [FaultPlan.Family]?

  package struct Totals: Sendable {
    package var seeds = 0
    package var operations = 0
    package var unknown = 0
    package var simulatedNanoseconds: UInt64 = 0
    package var steps: UInt64 = 0
    package var committedEntries = 0
    package var faults: [FaultPlan.Family: Int] = [:]
    package var probes: [String: UInt64] = [:]
    package var outcomes: [String: Int] = [:]

    package init() {}

    package mutating func add(_ report: SimulationRun.Report) {
      seeds += 1
      operations += report.operations
      unknown += report.unknown
      simulatedNanoseconds += report.simulatedNanoseconds
      steps += report.steps
      committedEntries += report.committedEntries
      faults.merge(report.faults) { $0 + $1 }
      outcomes.merge(report.outcomes) { $0 + $1 }
      probes.merge(report.probes) { $0 + $1 }
    }
  }

  package init(workloads: [WorkloadKind] = WorkloadKind.allCases, scenario: Scenario?, scale: Int = 1) {
    self.workloads = workloads
    self.scenario = scenario
    self.scale = scale
  }

  /// The workload of a seed: the same whenever this seed is run with these workloads.
  package func workload(of seed: UInt64) -> WorkloadKind { workloads[Int(seed % UInt64(workloads.count))] }

  package func scenario(of seed: UInt64) -> Scenario { scenario ?? Scenario(seed: seed) }

  /// - Throws: `SimulationFailure`.
  @discardableResult
  package func run(seed: UInt64) throws -> SimulationRun.Report {
    let scenario = scenario(of: seed)
    if scenario.options.contains(.progress) {
      try ProgressRun.run(seed: seed, nodes: scenario.nodes, regions: scenario.regions, logLevel: logLevel)
    }
    var settings = SimulationRun.Settings(workload: workload(of: seed))
    settings.nodes = scenario.nodes
    settings.regions = scenario.regions
    settings.scale = scale
    settings.logLevel = logLevel
    settings.backsUp = scenario.options.contains(.backups)
    settings.hasStandby = scenario.options.contains(.standby)
    settings.readsChanges = scenario.options.contains(.changes)
    settings.families = families
    return try SimulationRun.run(seed: seed, settings: settings)
  }
}
