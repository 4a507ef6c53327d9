import Foundation
import Synchronization

/// What happened when in a run of `Chaos`, and how clients fared: what its page shows.
package struct ChaosRecord: Sendable {
  /// A tenth of a second or more of the workloads.
  package struct Sample: Sendable {
    package var time: Duration
    package var operationsPerSecond: Double
    /// Of the operations that were answered in it, in milliseconds; nil where there were none.
    package var median: Double?
    package var slowest: Double?
    package init(time: Duration, operationsPerSecond: Double, median: Double?, slowest: Double?) {
      (self.time, self.operationsPerSecond) = (time, operationsPerSecond)
      (self.median, self.slowest) = (median, slowest)
    }
  }
  package var events: [(time: Duration, text: String)] = []
  package var samples: [Sample] = []
  package var report: WorkloadReport?
  package init() {}
}

/// Looks at a workload ten times a second, on a thread of its own.
final class Sampler: Sendable {
  private struct State {
    var samples: [ChaosRecord.Sample] = []
    var isStopped = false
  }
  private let state = Mutex(State())
  private let thread = DispatchGroup()

  init(_ workload: WorkloadRun) {
    thread.enter()
    Thread.detachNewThread { [self] in
      let began = ContinuousClock.now
      var last = began
      while !state.withLock({ $0.isStopped }) {
        usleep(100_000)
        let (now, latencies) = (ContinuousClock.now, workload.takeLatencies().sorted())
        let sample = ChaosRecord.Sample(
          time: now - began, operationsPerSecond: Double(latencies.count) / ((now - last) / .seconds(1)),
          median: latencies.isEmpty ? nil : Double(latencies[latencies.count / 2]) / 1e6,
          slowest: latencies.last.map { Double($0) / 1e6 })
        last = now
        state.withLock { $0.samples.append(sample) }
      }
      thread.leave()
    }
  }

  func stop() -> [ChaosRecord.Sample] {
    state.withLock { $0.isStopped = true }
    thread.wait()
    return state.withLock { $0.samples }
  }
}
