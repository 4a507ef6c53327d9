import Runtime

/// A host's threads for reads and costly expressions. Used on its loop only.
struct ReaderPool {
  private let makeWorker: (Int) -> any BlockingWorker
  /// Each thread starts with its first job.
  private var workers: [(any BlockingWorker)?]
  private var jobCounts: [Int]
  private var isShutDown = false

  init(runtime: Runtime, name: String, scanThreads: Int) {
    makeWorker = { runtime.blocking.makeWorker(named: "read-\(name)-\($0)") }
    workers = (0...scanThreads).map { _ in nil }
    jobCounts = workers.map { _ in 0 }
  }

  var idleScanCount: Int { jobCounts.dropFirst().count { $0 == 0 } }

  /// The thread with the fewest jobs, until `release`. Scans never get the first one, so rows at keys need not wait for them.
  mutating func take(forScan isScan: Bool) -> (worker: any BlockingWorker, number: Int) {
    let number = jobCounts.indices.dropFirst(isScan ? 1 : 0).min { jobCounts[$0] < jobCounts[$1] } ?? 0
    jobCounts[number] += 1
    if let worker = workers[number] { return (worker, number) }
    let worker = makeWorker(number)
    if isShutDown { worker.shutdown() }
    workers[number] = worker
    return (worker, number)
  }

  mutating func release(_ number: Int) { jobCounts[number] -= 1 }

  mutating func shutdown() {
    isShutDown = true
    for worker in workers { worker?.shutdown() }
  }
}

extension TabletHost {
  func workOnReader<T: Sendable>(isScan: Bool = true, _ body: @escaping @Sendable () throws -> T) async throws -> T {
    let reader = readers.take(forScan: isScan)
    defer { readers.release(reader.number) }
    return try await work(on: reader.worker, body)
  }
}
