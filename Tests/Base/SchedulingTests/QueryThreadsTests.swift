import Dispatch
import Runtime
import Scheduling
import Testing

@Suite("Query threads")
struct QueryThreadsTests {
  private let bench = Bench()
  private let shop = WorkSource.sql(database: "shop")

  private actor Counter {
    private nonisolated let loop: any Loop
    nonisolated var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }
    private(set) var count = 0

    init(on loop: any Loop) { self.loop = loop }

    func add() { if loop.isCurrent { count += 1 } }
  }

  @Test("serve all other sessions while one blocks a thread, and each one's jobs one by one", .timeLimit(.minutes(2)))
  func blockedThread() async {
    let runtime = RealRuntime.make(loops: 1, queries: 3)
    let scheduler = Scheduler(runtime)
    let end = DispatchSemaphore(value: 0)
    scheduler.makeQueryLoop(for: shop).execute { end.wait() }
    let counters = (0..<6).map { _ in Counter(on: scheduler.makeQueryLoop(for: shop)) }
    let tasks = (0..<6).map { _ -> Task<Void, Never> in
      let loop = scheduler.makeQueryLoop(for: shop)
      return loop.spawn {
        await loop.sleep(nanoseconds: 1)
        for step in 0..<600 { await counters[step % 6].add() }
      }
    }
    for task in tasks { await task.value }
    for counter in counters { #expect(await counter.count == 600) }
    end.signal()
    await runtime.shutdown()
  }

  @Test("give databases equal time however many sessions they have, and background work an eighth")
  func shares() {
    bench.run { scheduler, _ in
      func fill(_ loop: any Loop, _ name: String) {
        for _ in 0..<200 { loop.execute { bench.note(name, spending: 100) } }
      }
      for _ in 0..<10 { fill(scheduler.makeQueryLoop(for: .sql(database: "many")), "many") }
      fill(scheduler.makeQueryLoop(for: shop), "one")
      fill(scheduler.threads.makeBackgroundLoop(), "background")
    }
    let counts = ["many", "one", "background"].map { name in bench.notes.prefix(170).count { $0 == name } }
    #expect(counts == [80, 80, 10])
  }

  @Test("keep new statements of a database waiting while many of its short ones wait for a thread")
  func crowd() {
    bench.run { scheduler, loop in
      for _ in 0..<40 { scheduler.makeQueryLoop(for: shop).execute {} }
      let queue = scheduler.queue(of: shop, on: loop)
      bench.note("new \(queue.admitsAtOnce(.new)), open \(queue.admitsAtOnce(.continuing))")
      queue.enqueue(.new) { bench.note("\($0)") }
    }
    #expect(bench.notes == ["new false, open true", "admitted"])
  }
}
