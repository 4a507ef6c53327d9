import Simulation
import TestSupport
import Testing

/// Runs of many workloads under the same faults, on all cores.
///
/// Each test names one of four shares of the workloads, and the shares of all tests together have every workload. From a
/// `SEED_FACTOR` of 4 on, each test runs all of them.
enum Workloads {
  typealias Runs = [(workload: WorkloadKind, reports: [SimulationRun.Report])]

  struct Failure: Error, CustomStringConvertible {
    var workload: WorkloadKind
    var cause: any Error
    var description: String { "\(workload.rawValue) \(cause)" }
  }

  private static let shareCount = 4

  static func share(_ number: Int) -> [WorkloadKind] {
    WorkloadKind.allCases.enumerated().filter { ($0.offset + number) % shareCount < Seed.factor }.map(\.element)
  }

  /// - Parameters:
  ///   - faults: nil for those that each seed draws.
  ///   - isEnough: whether the runs have come to what the test is about. Until then it takes further shares.
  /// - Throws: `Failure`, for the first run that broke a promise.
  @discardableResult
  static func run(
    share number: Int, seeds: ClosedRange<UInt64>, scale: Int = 2, nodes: Int = 3, loops: Int? = nil,
    under faults: FaultPlan?, until isEnough: (Runs) -> Bool = { _ in true },
    sourceLocation: SourceLocation = #_sourceLocation
  ) async throws -> Runs {
    var runs: Runs = []
    for next in number..<number + shareCount {
      let left = share(next).filter { workload in !runs.contains { $0.workload == workload } }
      runs += try await onAllCores(left) { workload in
        var settings = SimulationRun.Settings(workload: workload)
        settings.scale = scale
        settings.nodes = nodes
        settings.loops = loops
        settings.faults = faults
        do {
          return (workload: workload, reports: try seeds.map { try SimulationRun.run(seed: $0, settings: settings) })
        } catch { throw Failure(workload: workload, cause: error) }
      }
      if isEnough(runs) { return runs }
    }
    Issue.record("all workloads together did not come to what the test is about", sourceLocation: sourceLocation)
    return runs
  }
}

extension Workloads.Runs {
  var reports: [SimulationRun.Report] { flatMap(\.reports) }

  /// Whether more than half of the workloads came to a place that the code names.
  func mostlyHit(_ probe: String) -> Bool { count { $0.reports.hits(probe) > 0 } > count / 2 }
}

extension Sequence<SimulationRun.Report> {
  /// How often these runs came to a place that the code names.
  func hits(_ probe: String) -> UInt64 {
    reduce(0) { $0 + $1.probes[probe, default: 0] }
  }
}
