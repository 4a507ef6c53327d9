import DequeModule
import Scheduling

/// The requests of a client that have arrived together, and the replies between them that are known already.
struct Pipeline {
  private var requests: ArraySlice<Request> = []
  /// Nil for the reply of a request.
  private var slots: Deque<Reply?> = []
  private(set) var byteCount = 0
  private var stop = Outcome.Stop.none
  /// Whether some of the requests have run.
  private var hasBegun = false

  var isEmpty: Bool { slots.isEmpty }
  var isFull: Bool { slots.count >= Lanes.keysMax || byteCount >= Lanes.bytesMax }

  mutating func add(_ request: Request) {
    requests.append(request)
    slots.append(nil)
    byteCount += request.byteCount
  }

  mutating func add(_ reply: Reply) { slots.append(reply) }

  /// Runs some first requests.
  /// - Returns: the replies that are due then.
  nonisolated(nonsending) mutating func next(
    by dispatcher: Dispatcher, as caller: Caller, _ services: RedisServices, _ monitor: ClientMonitor? = nil
  )
    async -> [Reply]
  {
    var outcome = Outcome()
    if !requests.isEmpty {
      let rank: AdmissionQueue.Rank = hasBegun ? .continuing : .new
      outcome = await dispatcher.admitAndRun(requests, as: caller, after: stop, rank: rank, monitor)
    }
    if !outcome.readyKeys.isEmpty { await services.announce(outcome) }
    stop = outcome.stop
    requests = requests.dropFirst(outcome.replies.count)
    hasBegun = !requests.isEmpty
    if requests.isEmpty { (requests, byteCount) = ([], 0) }
    if slots.count == outcome.replies.count {
      slots.removeAll(keepingCapacity: true)
      return outcome.replies
    }
    var (due, found): ([Reply], ArraySlice<Reply>) = ([], outcome.replies[...])
    while let slot = slots.first, let reply = slot ?? found.popFirst() {
      due.append(reply)
      slots.removeFirst()
    }
    return due
  }
}
