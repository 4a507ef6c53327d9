import Runtime
import Synchronization

/// The one queue of a node's query threads. A free thread runs the next job of the lane that has had the least time.
package final class QueryThreads: Sendable {
  private struct State {
    /// The thread that ran last is woken first, as its caches are warm.
    var idleThreads: [Int]
    /// Those with waiting loops.
    var lanes: [ThreadLane] = []
    /// The charge of the lane that ran last. A lane saves no time by being idle.
    var floor: UInt64 = 0

    mutating func add(_ loop: QueryLoop) {
      let lane = loop.lane
      if lane.count == 0 {
        lane.charge = max(lane.charge, floor)
        lanes.append(lane)
      }
      lane.append(loop)
    }

    mutating func takeNext() -> (loop: QueryLoop, lane: ThreadLane)? {
      guard let lane = lanes.min(by: { $0.charge < $1.charge }) else { return nil }
      floor = max(floor, lane.charge)
      if lane.count == 1 { lanes.removeAll { $0 === lane } }
      return (lane.removeFirst(), lane)
    }
  }

  let threads: [any Loop]
  /// An event loop keeps the timers, since a query thread may be busy for long.
  let timers: any Loop
  let background = ThreadLane(price: 8)
  private let clock: any Clock
  private let state: Mutex<State>
  private let lastJobStart = Atomic<UInt64>(0)

  private static let waitingPerThreadMax = 32
  private static let stuckNanoseconds: UInt64 = 1_000_000_000
  /// The least that a job is charged. Simulated jobs take no time.
  private static let jobNanosecondsMin: UInt64 = 1_000

  init(_ runtime: Runtime) {
    threads = runtime.queries.isEmpty ? runtime.loops : runtime.queries
    timers = runtime.loops[0]
    clock = runtime.clock
    state = Mutex(State(idleThreads: Array(threads.indices)))
  }

  /// As many loops as there are threads, which together get one share.
  package func makeLoops() -> [any Loop] {
    let lane = ThreadLane()
    return threads.map { _ in QueryLoop(on: self, lanes: QueryLoop.Lanes(short: lane, long: lane)) }
  }

  package func makeBackgroundLoop() -> any Loop {
    QueryLoop(on: self, lanes: QueryLoop.Lanes(short: background, long: background))
  }

  /// Whether new statements should wait until the lane is shorter. While all threads are stuck in long jobs it will not get shorter,
  /// and statements that need no thread have to pass.
  func isCrowded(_ lane: ThreadLane) -> Bool {
    lane.count >= Self.waitingPerThreadMax * threads.count
      && clock.monotonicNanoseconds() < lastJobStart.load(ordering: .relaxed) + Self.stuckNanoseconds
  }

  /// Takes a loop that has a job, and that neither waits nor runs.
  func submit(_ loop: QueryLoop) {
    let idle = state.withLock { state -> Int? in
      state.add(loop)
      return state.idleThreads.popLast()
    }
    if let idle { threads[idle].execute { self.runNext(on: idle) } }
  }

  private func runNext(on thread: Int) {
    let next = state.withLock { state -> (loop: QueryLoop, lane: ThreadLane)? in
      let next = state.takeNext()
      if next == nil { state.idleThreads.append(thread) }
      return next
    }
    guard let (loop, lane) = next else { return }
    let began = clock.monotonicNanoseconds()
    lastJobStart.store(began, ordering: .relaxed)
    let hasMore = loop.runJob(on: thread)
    let nanoseconds = max(Self.jobNanosecondsMin, clock.monotonicNanoseconds() - began)
    loop.count(nanoseconds)
    let goesOn = state.withLock { state -> Bool in
      lane.charge += nanoseconds / Self.jobNanosecondsMin * lane.price
      if hasMore { state.add(loop) }
      if state.lanes.isEmpty { state.idleThreads.append(thread) }
      return !state.lanes.isEmpty
    }
    if goesOn { threads[thread].execute { self.runNext(on: thread) } }
  }
}
