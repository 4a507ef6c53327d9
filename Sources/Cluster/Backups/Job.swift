import Runtime
import Synchronization
import Values

/// One backup, restore or branch at work on this node: its thread for what blocks or computes, its pace and its progress.
package final class Job: Sendable {
  private let runtime: Runtime
  private let worker: any BlockingWorker
  let progress: Mutex<JobProgress>

  package init(on runtime: Runtime) {
    self.runtime = runtime
    worker = runtime.blocking.makeWorker(named: "backup")
    progress = Mutex(JobProgress(id: runtime.random.next(), phase: "starting"))
  }

  deinit { worker.shutdown() }

  /// Runs work on the job's thread.
  /// - Throws: 57014 where the task is cancelled.
  package func perform<T: Sendable>(_ work: @escaping @Sendable () throws -> T) async throws -> T {
    if Task.isCancelled { throw SQLError(.queryCanceled, "canceling statement due to user request") }
    return try await withCheckedThrowingContinuation { continuation in
      worker.submit(on: runtime.loops[0], work) { continuation.resume(with: $0) }
    }
  }

  func begin(_ phase: String, totalBytes: Int? = nil) {
    progress.withLock { ($0.phase, $0.doneBytes, $0.totalBytes) = (phase, 0, totalBytes) }
  }

  func repeatPhase() { progress.withLock { $0.doneBytes = 0 } }

  func did(_ byteCount: Int) { progress.withLock { $0.doneBytes += byteCount } }

  /// Waits until so many bytes are due, that were begun with at a monotonic time.
  func pace(_ byteCount: Int, since start: UInt64, bytesPerSecond: Int) async {
    guard bytesPerSecond > 0 else { return }
    let due = start + UInt64(Double(byteCount) / Double(bytesPerSecond) * 1e9)
    let now = runtime.clock.monotonicNanoseconds()
    if due > now { await runtime.sleep(nanoseconds: due - now) }
  }
}
