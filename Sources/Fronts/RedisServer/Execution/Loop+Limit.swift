import Runtime

extension Loop {
  /// Nil after an error, or where the work takes longer. The caller does not wait for it to notice its cancellation.
  func value<Value: Sendable>(within nanoseconds: UInt64, of work: @escaping @Sendable () async throws -> Value) async
    -> Value?
  {
    let (values, sink) = AsyncStream<Value>.makeStream()
    let timer = schedule(after: nanoseconds) { sink.finish() }
    let task = spawn {
      if let value = try? await work() { sink.yield(value) }
      sink.finish()
    }
    defer {
      timer.cancel()
      task.cancel()
    }
    for await value in values { return value }
    return nil
  }
}
