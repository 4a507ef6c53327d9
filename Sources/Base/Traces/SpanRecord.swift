/// What is exported of a span.
package struct SpanRecord: Sendable {
  /// The numbers are those of OTLP.
  package enum Kind: UInt8, Sendable {
    case `internal` = 1
    case server = 2
    case client = 3
  }

  package enum Value: Hashable, Sendable {
    case text(String)
    case number(Int64)
  }

  package var context: TraceContext
  /// Nil for the root of a trace.
  package var parent: UInt64?
  package var name: String
  package var kind: Kind
  /// In monotonic nanoseconds.
  package var began: UInt64
  package var ended: UInt64 = 0
  package var attributes: [(key: String, value: Value)] = []
  package var hasFailed = false
  /// A span that this one belongs to without being its child.
  package var link: TraceContext?
}
