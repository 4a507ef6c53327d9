import DequeModule
import Synchronization

/// Query loops that wait for a thread, and that together get one share of the threads' time.
final class ThreadLane: @unchecked Sendable {
  // `@unchecked`: but for `count`, it is used only under the lock of its `QueryThreads`.

  /// How many times its time counts.
  let price: UInt64
  /// The priced time that it has had. The lane with the least goes next.
  var charge: UInt64 = 0
  private var loops = Deque<QueryLoop>()
  private let publishedCount = Atomic(0)

  init(price: UInt64 = 1) { self.price = price }

  var count: Int { publishedCount.load(ordering: .relaxed) }

  func append(_ loop: QueryLoop) {
    loops.append(loop)
    publishedCount.store(loops.count, ordering: .relaxed)
  }

  func removeFirst() -> QueryLoop {
    publishedCount.store(loops.count - 1, ordering: .relaxed)
    return loops.removeFirst()
  }
}
