import Runtime

/// The threads on which a host opens its stores at a start, and links new ones. Each opening waits for several syncs, so they overlap well even on
/// few cores. The threads end with the last opening. Used on the host's loop only.
struct StoreOpeners {
  private static let threadsMax = 8

  private var workers: [any BlockingWorker] = []
  private var takenCount = 0
  private var runningCount = 0

  /// The next thread in turn, until `release`.
  mutating func take(from blocking: any BlockingWorkers) -> any BlockingWorker {
    let number = takenCount % Self.threadsMax
    if number == workers.count { workers.append(blocking.makeWorker(named: "open-\(number)")) }
    takenCount += 1
    runningCount += 1
    return workers[number]
  }

  mutating func release() {
    runningCount -= 1
    guard runningCount == 0 else { return }
    for worker in workers { worker.shutdown() }
    self = StoreOpeners()
  }
}
