import Runtime
import Scheduling
import Synchronization
import Testing

/// A scheduler on a simulated node, with a clock that only `spend` moves.
final class Bench: Clock {
  private let now = Atomic<UInt64>(0)
  private let noted = Mutex<[String]>([])
  private let world = SimulatedWorld(seed: 1)

  var notes: [String] { noted.withLock { $0 } }

  func monotonicNanoseconds() -> UInt64 { now.load(ordering: .relaxed) }
  func wallMicroseconds() -> UInt64 { 0 }

  func note(_ name: String, spending microseconds: UInt64 = 0) {
    now.add(microseconds * 1_000, ordering: .relaxed)
    noted.withLock { $0.append(name) }
  }

  /// Runs the body on the node's loop, and then all that follows from it.
  @discardableResult
  func run(queueLengthMax: Int = 100_000, _ body: @escaping @Sendable (Scheduler, any Loop) -> Void) -> Scheduler {
    var runtime = world.makeRuntime(node: 1)
    runtime.clock = self
    let scheduler = Scheduler(runtime, queueLengthMax: queueLengthMax)
    let loop = runtime.loops[0]
    loop.execute { body(scheduler, loop) }
    world.advance(nanoseconds: 60_000_000_000)
    return scheduler
  }
}

@Suite("Admission queues")
struct AdmissionQueueTests {
  private let bench = Bench()
  private let shop = WorkSource.sql(database: "shop")

  @Test("begin open transactions first, and refuse only new statements")
  func order() {
    let scheduler = bench.run(queueLengthMax: 2) { scheduler, loop in
      let queue = scheduler.queue(of: shop, on: loop)
      for name in ["a", "b", "c"] { queue.enqueue(.new) { bench.note("\(name) \($0)") } }
      queue.enqueue(.continuing) { bench.note("open \($0)") }
      bench.note("same \(queue.admitsAtOnce(.new))")
      bench.note("other \(scheduler.queue(of: .redis(database: 0), on: loop).admitsAtOnce(.new))")
    }
    // The other database makes the rounds brief, so the first one has no room for "b".
    #expect(bench.notes == ["same false", "other true", "open admitted", "a admitted", "c refused", "b admitted"])
    #expect(scheduler.counts[shop]?.refused == 1)
    #expect(scheduler.counts[shop]?.waiting == 0)
  }

  @Test("free the place of a statement that is withdrawn")
  func withdrawal() {
    bench.run(queueLengthMax: 1) { scheduler, loop in
      let queue = scheduler.queue(of: shop, on: loop)
      let waiter = queue.enqueue(.new) { bench.note("a \($0)") }
      waiter.withdraw()
      waiter.withdraw()
      queue.enqueue(.new) { bench.note("b \($0)") }
    }
    #expect(bench.notes == ["a withdrawn", "b admitted"])
  }

  @Test("let a new statement in while open transactions keep the loop busy")
  func noStarvation() throws {
    bench.run { scheduler, loop in
      let queue = scheduler.queue(of: shop, on: loop)
      for _ in 0..<100 { queue.enqueue(.continuing) { _ in bench.note("open", spending: 10_000) } }
      queue.enqueue(.new) { _ in bench.note("new") }
    }
    let place = try #require(bench.notes.firstIndex(of: "new"))
    #expect(place < 20)
  }

  @Test("give databases equal time, also where the cost lies in a later job, and background work little")
  func shares() {
    bench.run { scheduler, loop in
      func fill(_ source: WorkSource, _ name: String, microseconds: UInt64) {
        for _ in 0..<3_000 {
          scheduler.queue(of: source, on: loop).enqueue(.new) { _ in
            loop.execute { bench.note(name, spending: microseconds) }
          }
        }
      }
      fill(shop, "cheap", microseconds: 50)
      fill(.sql(database: "reports"), "costly", microseconds: 500)
      fill(.background, "background", microseconds: 50)
    }
    let window = bench.notes[800..<3_000]
    let costly = window.count { $0 == "costly" }
    let background = window.count { $0 == "background" }
    // A tenth as many, less what rounding to whole statements takes.
    #expect((150...220).contains(costly))
    #expect((1...50).contains(background))
    #expect(bench.notes.count == 9_000)
  }

  @Test("do so too where one statement takes longer than a round")
  func overrun() {
    bench.run { scheduler, loop in
      let reports = scheduler.queue(of: .sql(database: "reports"), on: loop)
      for _ in 0..<1_000 {
        scheduler.queue(of: shop, on: loop).enqueue(.new) { _ in bench.note("cheap", spending: 1_000) }
        reports.enqueue(.new) { _ in bench.note("costly", spending: 20_000) }
      }
    }
    let costly = bench.notes[200..<830].count { $0 == "costly" }
    #expect((25...35).contains(costly))
  }

  @Test("let a database with little work pass another one's flood, which pauses after each statement")
  func besideFlood() {
    bench.run { scheduler, loop in
      let flood = scheduler.queue(of: .sql(database: "reports"), on: loop)
      for number in 0..<1_000 {
        flood.enqueue(.new) { _ in
          bench.note("flood", spending: 500)
          guard number % 20 == 19 else { return }
          // A timer stands for a socket: both wait for a pause.
          loop.schedule(after: 50_000) {
            if scheduler.queue(of: shop, on: loop).admitsAtOnce(.new) { bench.note("small") }
          }
        }
      }
    }
    let gaps = bench.notes.split(separator: "small", omittingEmptySubsequences: false).map(\.count)
    #expect(gaps.count == 51)
    #expect(gaps.dropFirst(5).dropLast().allSatisfy { $0 == 20 }, "\(gaps)")
  }

  /// Has statements arrive together, again and again. Each is noted as "at once" or "waited".
  /// - Parameter isDeferred: whether a statement's cost lies in a later job.
  private func serve(bursts: Int, of count: Int, microseconds: UInt64, isDeferred: Bool) {
    bench.run { scheduler, loop in
      for burst in 0..<UInt64(bursts) {
        loop.schedule(after: burst * 100_000_000) {
          let queue = scheduler.queue(of: shop, on: loop)
          for _ in 0..<count {
            if !queue.admitsAtOnce(.new) {
              queue.enqueue(.new) { _ in bench.note("waited", spending: microseconds) }
            } else if isDeferred {
              loop.execute { bench.note("at once", spending: microseconds) }
            } else {
              bench.note("at once", spending: microseconds)
            }
          }
        }
      }
    }
  }

  @Test("hold up no statement while the loop keeps up", arguments: [1, 64, 1_000])
  func noOverload(burst: Int) {
    serve(bursts: 300, of: burst, microseconds: 10, isDeferred: false)
    #expect(bench.notes.count { $0 == "at once" } == 300 * burst)
  }

  @Test("hold up none whose cost lies in a later job either, once they have measured it")
  func noOverloadWithJobs() {
    serve(bursts: 300, of: 64, microseconds: 50, isDeferred: true)
    #expect(bench.notes.count == 300 * 64)
    #expect(!bench.notes.dropFirst(10 * 64).contains("waited"))
  }

  @Test("hold up a burst that takes longer than a round", arguments: [false, true])
  func overload(isDeferred: Bool) {
    serve(bursts: 1, of: 1_000, microseconds: 1_000, isDeferred: isDeferred)
    #expect(bench.notes.count == 1_000)
    #expect(bench.notes.count { $0 == "at once" } <= 64)
  }

  @Test("count a wait that is ended as a refusal")
  func lateRefusal() {
    let scheduler = bench.run { scheduler, loop in
      let waiter = scheduler.queue(of: shop, on: loop).enqueue(.new) { bench.note("\($0)") }
      waiter.refuse()
      waiter.refuse()
    }
    #expect(bench.notes == ["refused"])
    #expect(scheduler.counts[shop]?.refused == 1)
    #expect(scheduler.counts[shop]?.waiting == 0)
  }
}
