import Synchronization

/// A piece of work that is being recorded. It is exported when it ends; one that never ends leaves nothing behind.
///
/// Names and attributes must hold no value of a row, a key or a parameter, and no error message.
package final class TraceSpan: Sendable {
  /// The parent of the spans that the running code begins; nil outside of traced work.
  @TaskLocal package static var current: TraceSpan?

  /// How many more spans may begin below a statement, or below a request of another node.
  private final class Allowance: Sendable {
    let counts: Mutex<(left: Int, reserved: Int, omitted: Int)>

    init(_ limit: Tracer.Limit) { counts = Mutex((limit.spans, limit.reserved, 0)) }

    func take() -> Bool {
      counts.withLock { counts in
        guard counts.left > 0 else {
          counts.omitted += 1
          return false
        }
        counts.left -= 1
        return true
      }
    }
  }

  package let context: TraceContext
  private let tracer: Tracer
  private let allowance: Allowance
  private let ownsAllowance: Bool
  /// Nil once it has ended.
  private let record: Mutex<SpanRecord?>

  convenience init(_ record: SpanRecord, tracer: Tracer, limit: Tracer.Limit) {
    self.init(record, tracer, Allowance(limit), ownsAllowance: true)
  }

  private init(_ record: SpanRecord, _ tracer: Tracer, _ allowance: Allowance, ownsAllowance: Bool) {
    context = record.context
    self.tracer = tracer
    self.allowance = allowance
    self.ownsAllowance = ownsAllowance
    self.record = Mutex(record)
  }

  /// Nil where the allowance is spent, or this span has ended: a task that outlives its statement still has it as `current`.
  /// - Parameter began: in monotonic nanoseconds; nil for now.
  package func child(_ name: String, kind: SpanRecord.Kind = .internal, began: UInt64? = nil) -> TraceSpan? {
    guard record.withLock({ $0 != nil }), allowance.take() else { return nil }
    return TraceSpan(tracer.record(name, kind, under: context, began: began), tracer, allowance, ownsAllowance: false)
  }

  /// Adds the reserved spans to the allowance, once.
  package func releaseReserve() {
    allowance.counts.withLock { $0 = ($0.left + $0.reserved, 0, $0.omitted) }
  }

  package func rename(_ name: String) { record.withLock { $0?.name = name } }

  package func link(to other: TraceSpan) { record.withLock { $0?.link = other.context } }

  package func set(_ key: StaticString, _ text: String) { set(key, .text(text)) }

  package func set(_ key: StaticString, _ number: some BinaryInteger) { set(key, .number(Int64(clamping: number))) }

  private func set(_ key: StaticString, _ value: SpanRecord.Value) {
    let key = key.description
    record.withLock { record in
      record?.attributes.removeAll { $0.key == key }
      record?.attributes.append((key, value))
    }
  }

  /// - Parameter type: a code or a fixed word, never a message.
  package func fail(_ type: String) {
    set("error.type", type)
    record.withLock { $0?.hasFailed = true }
  }

  /// Only the first call counts.
  /// - Parameter time: in monotonic nanoseconds; nil for now.
  package func end(at time: UInt64? = nil) {
    if ownsAllowance, case let omitted = allowance.counts.withLock({ $0.omitted }), omitted > 0 {
      set("apus.omitted_spans", omitted)
    }
    guard var ended = record.withLock({ $0.take() }) else { return }
    ended.ended = time ?? tracer.now
    tracer.queue.add(ended)
  }

  /// Runs work with this span as `current`. Tasks that the work starts keep it.
  package func asCurrent<Value>(_ work: () -> Value) -> Value { Self.$current.withValue(self, operation: work) }

  /// The same for work that waits. The work stays on the caller's actor.
  package func whileCurrent<Value, Failure: Error>(
    isolation: isolated (any Actor)? = #isolation, _ work: () async throws(Failure) -> Value
  ) async throws(Failure) -> Value {
    let result = await Self.$current.withValue(self) { () async -> Result<Value, Failure> in
      // A closure has the isolation of a parameter only if it captures that.
      _ = isolation
      do throws(Failure) { return .success(try await work()) } catch { return .failure(error) }
    }
    return try result.get()
  }
}
