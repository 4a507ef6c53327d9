import Simulation
import TestSupport

/// Runs of every workload under the same faults, on all cores.
enum EveryWorkload {
  struct Failure: Error, CustomStringConvertible {
    var workload: WorkloadKind
    var cause: any Error
    var description: String { "\(workload.rawValue) \(cause)" }
  }

  /// - Parameter faults: nil for those that each seed draws.
  /// - Throws: `Failure`, for the first run that broke a promise.
  static func run(
    seeds: ClosedRange<UInt64>, scale: Int = 2, nodes: Int = 3, loops: Int? = nil, under faults: FaultPlan?
  ) async throws -> [(workload: WorkloadKind, reports: [SimulationRun.Report])] {
    try await onAllCores(WorkloadKind.allCases) { workload in
      var settings = SimulationRun.Settings(workload: workload)
      settings.scale = scale
      settings.nodes = nodes
      settings.loops = loops
      settings.faults = faults
      do {
        return (workload, try seeds.map { try SimulationRun.run(seed: $0, settings: settings) })
      } catch { throw Failure(workload: workload, cause: error) }
    }
  }
}

extension Sequence<SimulationRun.Report> {
  /// How often these runs came to a place that the code names.
  func hits(_ probe: String) -> UInt64 {
    reduce(0) { $0 + $1.probes[probe, default: 0] }
  }
}
