import Logging
import Runtime
import Synchronization
import Traces

/// Takes spans from a node's queue, and sends them to a collector in batches. A thread of its own encodes and sends them.
package actor TraceExporter {
  package struct Counts: Sendable {
    package var queued = 0
    package var exported = 0
    /// Spans that found the queue full.
    package var overflowed = 0
    /// Spans that the collector has not taken.
    package var undelivered = 0
    /// Spans that it has left out of a request that it has accepted.
    package var rejected = 0
    package var failedRequests = 0
  }

  private let queue: SpanQueue
  private let resource: [(key: String, value: String)]
  private let connection: CollectorConnection
  private let clock: any Clock
  private let random: @Sendable () -> UInt64
  private let loop: any Loop
  private let worker: any BlockingWorker
  private let logger: Logger
  private var sent = Counts()
  private var isFailing = false
  /// From when on the log may have another partial success, in monotonic nanoseconds.
  private var nextWarning: UInt64 = 0
  /// Nanoseconds since the Unix epoch, less those of the monotonic clock.
  private var clockOffset: UInt64?
  private var task: Task<Void, Never>?
  /// When the node gives a request up because it stops, in monotonic nanoseconds.
  private nonisolated let stopTime = Atomic(UInt64.max)

  private static let batchSpansMax = 1_024
  private static let periodNanoseconds: UInt64 = 200_000_000
  /// How long a span waits for others to share its request.
  private static let delayNanoseconds: UInt64 = 1_000_000_000
  private static let retryPausesNanoseconds: [UInt64] = [1_000_000_000, 2_000_000_000, 4_000_000_000]
  private static let pauseSecondsMax = 3_600
  private static let warningPeriodNanoseconds: UInt64 = 600_000_000_000
  private static let lastRequestNanoseconds: UInt64 = 100_000_000

  package nonisolated var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }

  /// - Parameter resource: the attributes that describe this node.
  package init(
    of queue: SpanQueue, to collector: Collector, resource: [(key: String, value: String)], runtime: Runtime,
    logger: Logger
  ) {
    var logger = logger
    logger[metadataKey: "collector"] = "\(collector.host)"
    self.queue = queue
    self.resource = resource
    self.logger = logger
    connection = CollectorConnection(to: collector)
    clock = runtime.clock
    random = { [random = runtime.random] in random.next() }
    loop = runtime.loops[0]
    worker = runtime.blocking.makeWorker(named: "traces")
  }

  package var counts: Counts {
    var counts = sent
    (counts.queued, counts.overflowed) = (queue.count, queue.droppedCount)
    return counts
  }

  package func start() { task = loop.spawn { await self.run() } }

  /// Gives a collector that works a moment for the last spans, and one that fails no time.
  package func stop() async {
    stopTime.store(clock.monotonicNanoseconds() + (isFailing ? 0 : Self.lastRequestNanoseconds), ordering: .relaxed)
    task?.cancel()
    await task?.value
    worker.shutdown()
  }

  private nonisolated var isStopped: Bool { clock.monotonicNanoseconds() >= stopTime.load(ordering: .relaxed) }

  private func run() async {
    while await loop.sleep(nanoseconds: loop.delay(every: Self.periodNanoseconds)) {
      while isDue, !Task.isCancelled { await sendBatch() }
    }
    while queue.count > 0, !isStopped { await sendBatch() }
  }

  private var isDue: Bool {
    guard let oldest = queue.oldestEnd else { return false }
    return queue.count >= Self.batchSpansMax || clock.monotonicNanoseconds() >= oldest + Self.delayNanoseconds
  }

  private func sendBatch() async {
    let request = TraceExportRequest(
      resource: resource, spans: queue.take(Self.batchSpansMax), clockOffset: currentOffset())
    var pauses = Self.retryPausesNanoseconds[...]
    while true {
      switch await post(request) {
      case .accepted(let rejectedCount, let message):
        return noteAccepted(request.spans.count, rejected: min(rejectedCount, request.spans.count), message)
      case .failed(let reason, let mayRetry, let pauseSeconds):
        sent.failedRequests += 1
        if !isFailing, !isStopped { logger.warning("spans cannot be exported", metadata: ["reason": "\(reason)"]) }
        isFailing = true
        let backoff = mayRetry ? pauses.popFirst() : nil
        // The collector's pause also holds for the next batch. The jitter keeps the nodes from coming back together.
        let pause = max(backoff ?? 0, UInt64(min(pauseSeconds, Self.pauseSecondsMax)) * 1_000_000_000)
        guard pause > 0, await loop.sleep(nanoseconds: pause + random() % (pause / 4)), backoff != nil else {
          sent.undelivered += request.spans.count
          return
        }
      }
    }
  }

  private func noteAccepted(_ count: Int, rejected: Int, _ message: String) {
    if isFailing { logger.notice("spans are exported again") }
    isFailing = false
    sent.exported += count - rejected
    sent.rejected += rejected
    guard rejected > 0 || !message.isEmpty, case let now = clock.monotonicNanoseconds(), now >= nextWarning else {
      return
    }
    nextWarning = now + Self.warningPeriodNanoseconds
    logger.warning("the collector objects to spans", metadata: ["rejected": "\(rejected)", "reason": "\(message)"])
  }

  private func post(_ request: TraceExportRequest) async -> CollectorConnection.Outcome {
    await withCheckedContinuation { continuation in
      worker.submit(on: loop) { [connection] in
        connection.post(request.encoded()) { self.isStopped }
      } completion: {
        continuation.resume(returning: (try? $0.get()) ?? .failed(reason: "the node stops", mayRetry: false))
      }
    }
  }

  /// It changes only when the wall clock has moved. With a new reading for each batch, a span could seem to begin before its parent.
  private func currentOffset() -> UInt64 {
    let (before, wall, after) = (clock.monotonicNanoseconds(), clock.wallMicroseconds(), clock.monotonicNanoseconds())
    let (offset, error) = (wall &* 1_000 &- before, after - before + 100_000)
    if let known = clockOffset, Int64(bitPattern: offset &- known).magnitude <= error { return known }
    clockOffset = offset
    return offset
  }
}
