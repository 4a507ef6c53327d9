import Runtime
import Values

extension Loop {
  /// Runs a part of the calling task on this loop, which is a thread for queries. Cancellation reaches it there.
  /// - Parameter isCheap: whether it stays where it is, as a switch of threads would cost more than the work.
  func compute<T: Sendable>(
    unless isCheap: Bool = false, _ work: @Sendable () async throws(SQLError) -> T
  ) async throws(SQLError) -> T {
    if isCheap { try await work() } else { try await Computation(on: self).run(work) }
  }
}

private actor Computation {
  private nonisolated let loop: any Loop
  nonisolated var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }

  init(on loop: any Loop) { self.loop = loop }

  func run<T: Sendable>(_ work: @Sendable () async throws(SQLError) -> T) async throws(SQLError) -> T {
    try await work()
  }
}
