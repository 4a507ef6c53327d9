import Runtime
import Testing
import WriteAheadLog

@Suite("A stall of the disk")
struct StallTests {
  @Test("lasts while the log's thread is in a write, and not while the completion waits for a busy loop")
  func busyLoop() async throws {
    let bench = Bench()
    let (log, _) = try await bench.open()
    bench.loop.hold()
    let isDone = Flag()
    log.append([.entries(group: 1, entries(1...1))], on: bench.loop) { isDone.raise() }
    bench.clock.advance(by: 5_000_000_000)
    #expect(!isDone.isRaised && log.stallNanoseconds == 0)
    bench.loop.letGo()
    #expect(isDone.isRaised)

    bench.worker.beforeCompletion { [clock = bench.clock] in
      clock.advance(by: 3_000_000_000)
      #expect(log.stallNanoseconds == 3_000_000_000)
    }
    #expect(log.appendNow(.entries(group: 1, entries(2...2))))
    #expect(bench.clock.monotonicNanoseconds() == 8_000_000_000 && log.stallNanoseconds == 0)
  }
}
