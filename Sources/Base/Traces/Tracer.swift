/// Begins the spans of one node, and queues those that have ended. A node that exports nothing has no tracer.
package final class Tracer: Sendable {
  /// How many spans this node records below one span.
  package struct Limit: Sendable {
    var spans: Int
    /// For the commit, which a long statement would otherwise lose.
    var reserved = 0

    package static let statement = Limit(spans: 400, reserved: 100)
    package static let request = Limit(spans: 16)
  }

  package let queue: SpanQueue
  private let clock: @Sendable () -> UInt64
  private let random: @Sendable () -> UInt64
  private let sampleRate: Double

  /// - Parameters:
  ///   - sampleRate: the share of transactions that begin a trace of their own, from 0 to 1.
  ///   - clock: gives monotonic nanoseconds.
  package init(
    sampleRate: Double, queue: SpanQueue = SpanQueue(), clock: @escaping @Sendable () -> UInt64,
    random: @escaping @Sendable () -> UInt64
  ) {
    self.clock = clock
    self.random = random
    self.sampleRate = sampleRate
    self.queue = queue
  }

  /// In monotonic nanoseconds.
  package var now: UInt64 { clock() }

  /// Draws whether a transaction without a context is traced.
  package func samples() -> Bool { sampleRate > 0 && Double(random() >> 11) * 0x1p-53 < sampleRate }

  /// Begins a span with an allowance of its own.
  /// - Parameters:
  ///   - parent: nil begins a trace.
  ///   - began: in monotonic nanoseconds; nil for now.
  package func begin(
    _ name: String, kind: SpanRecord.Kind, under parent: TraceContext?, limit: Limit, began: UInt64? = nil
  ) -> TraceSpan {
    TraceSpan(record(name, kind, under: parent, began: began), tracer: self, limit: limit)
  }

  func record(_ name: String, _ kind: SpanRecord.Kind, under parent: TraceContext?, began: UInt64?) -> SpanRecord {
    let trace = parent?.trace ?? TraceContext.TraceID(high: drawID(), low: drawID())
    var context = TraceContext(trace: trace, span: drawID())
    if let parent { context.state = parent.state }
    return SpanRecord(context: context, parent: parent?.span, name: name, kind: kind, began: began ?? now)
  }

  /// Zero is no valid id.
  private func drawID() -> UInt64 { max(1, random()) }
}
