import Runtime
import Testing

@Suite("An actor that is called from another loop")
struct ActorJobsTests {
  private actor Mailbox {
    private let loop: any Loop
    private var waiter: CheckedContinuation<Bool, Never>?
    private var isLate = false
    nonisolated var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }

    init(on loop: any Loop) { self.loop = loop }

    /// Queues the answer, and then begins to wait for it.
    /// - Returns: whether the answer found it waiting.
    func ask() async -> Bool {
      loop.execute { self.assumeIsolated { $0.answer() } }
      return await wait()
    }

    private func wait() async -> Bool {
      await withCheckedContinuation { if isLate { $0.resume(returning: false) } else { waiter = $0 } }
    }

    private func answer() {
      isLate = waiter == nil
      waiter?.resume(returning: true)
    }
  }

  @Test("runs no other job before it waits, on real loops")
  func real() async {
    let runtime = RealRuntime.make(loops: 2)
    let mailbox = Mailbox(on: runtime.loops[1])
    #expect(await Task(executorPreference: runtime.loops[0]) { await mailbox.ask() }.value)
    await runtime.shutdown()
  }

  @Test("runs no other job before it waits, on simulated loops")
  func simulated() {
    let world = SimulatedWorld(seed: 1)
    let runtime = world.makeRuntime(node: 1, loops: 2)
    let mailbox = Mailbox(on: runtime.loops[1])
    #expect(world.run(on: runtime) { await mailbox.ask() } == true)
  }
}
