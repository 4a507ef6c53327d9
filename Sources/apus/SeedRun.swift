import Foundation
import Simulation
import Synchronization

/// Runs seeds in processes of their own, a few in each, several processes at a time.
final class SeedRun: Sendable {
  private struct State {
    /// Those that no process has been given yet.
    var left: Range<UInt64>
    var totals = Campaign.Totals()
    var failures = 0
  }

  private let state: Mutex<State>
  private let jobs: Int
  /// When the last processes are started; nil for when there are no seeds left.
  private let end: Date?
  /// Whether other seeds run after one that failed.
  private let goesOn: Bool
  private let options: [String]
  /// How many seeds a process is given.
  private let share: UInt64

  /// - Parameter totals: of the seeds that have run before.
  init(
    _ seeds: Range<UInt64>, after totals: Campaign.Totals = Campaign.Totals(), jobs: Int, end: Date?, goesOn: Bool,
    _ options: [String]
  ) {
    state = Mutex(State(left: seeds, totals: totals))
    (self.jobs, self.end, self.goesOn, self.options) = (jobs, end, goesOn, options)
    share = min(10, max(1, (seeds.upperBound - seeds.lowerBound) / UInt64(jobs)))
  }

  var totals: Campaign.Totals { state.withLock { $0.totals } }
  var failures: Int { state.withLock { $0.failures } }

  /// Returns when all seeds have run.
  /// - Parameter report: told what came of some seeds, with the totals so far; one call at a time.
  func wait(_ report: @escaping @Sendable ([SeedOutcome], Campaign.Totals, Int) -> Void) {
    let group = DispatchGroup()
    for _ in 0..<jobs {
      group.enter()
      // Not a thread of Dispatch: these have a priority of their own, and the processes would not be as `nice` as this one.
      Thread {
        self.work(report)
        group.leave()
      }.start()
    }
    group.wait()
  }

  private func work(_ report: ([SeedOutcome], Campaign.Totals, Int) -> Void) {
    while var seeds = take() {
      while !seeds.isEmpty {
        let outcomes = SeedProcess.run(seeds, options)
        seeds = (seeds.lowerBound + UInt64(outcomes.count))..<seeds.upperBound
        state.withLock { state in
          for outcome in outcomes {
            if let report = outcome.report { state.totals.add(report) } else { state.failures += 1 }
          }
          report(outcomes, state.totals, state.failures)
        }
        if isStopped { return }
      }
    }
  }

  private var isStopped: Bool { !goesOn && failures > 0 }

  private func take() -> Range<UInt64>? {
    if isStopped || end.map({ Date() > $0 }) ?? false { return nil }
    return state.withLock { state in
      let seeds = state.left.prefix(Int(share))
      state.left = seeds.endIndex..<state.left.endIndex
      return seeds.isEmpty ? nil : seeds
    }
  }
}
