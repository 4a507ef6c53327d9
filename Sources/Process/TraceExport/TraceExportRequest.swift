import Traces

/// OTLP's `ExportTraceServiceRequest`. The field numbers are those of `opentelemetry/proto/trace/v1/trace.proto`.
struct TraceExportRequest: Sendable {
  /// What describes the node.
  var resource: [(key: String, value: String)]
  var spans: [SpanRecord]
  /// Nanoseconds since the Unix epoch, less those of the monotonic clock.
  var clockOffset: UInt64

  func encoded() -> [UInt8] {
    var request = ProtobufWriter()
    request.write(1) { resourceSpans in
      resourceSpans.write(1) { node in
        for (key, value) in resource { node.write(1, attribute: key, .text(value)) }
      }
      resourceSpans.write(2) { scopeSpans in
        scopeSpans.write(1) { scope in scope.write(1, text: "apus") }
        for span in spans { scopeSpans.write(2) { write(span, to: &$0) } }
      }
    }
    return request.bytes
  }

  private func write(_ span: SpanRecord, to writer: inout ProtobufWriter) {
    writer.write(span.context)
    if let parent = span.parent { writer.write(4, spanID: parent) }
    writer.write(5, text: span.name)
    writer.write(6, varint: UInt64(span.kind.rawValue))
    writer.write(7, fixed: span.began &+ clockOffset)
    writer.write(8, fixed: span.ended &+ clockOffset)
    for (key, value) in span.attributes { writer.write(9, attribute: key, value) }
    if let link = span.link { writer.write(13) { $0.write(link) } }
    // `Status`, with `STATUS_CODE_ERROR`.
    if span.hasFailed { writer.write(15) { $0.write(3, varint: 2) } }
  }
}

extension ProtobufWriter {
  /// The first three fields of `Span` and of `Link`.
  fileprivate mutating func write(_ context: TraceContext) {
    write(1, bytes: context.trace.bytes)
    write(2, spanID: context.span)
    if !context.state.text.isEmpty { write(3, text: context.state.text) }
  }

  fileprivate mutating func write(_ field: UInt64, spanID: UInt64) {
    withUnsafeBytes(of: spanID.bigEndian) { write(field, bytes: $0) }
  }

  /// `KeyValue`, with its `AnyValue`.
  fileprivate mutating func write(_ field: UInt64, attribute key: String, _ value: SpanRecord.Value) {
    write(field) { pair in
      pair.write(1, text: key)
      pair.write(2) { any in
        switch value {
        case .text(let text): any.write(1, text: text)
        case .number(let number): any.write(3, varint: UInt64(bitPattern: number))
        }
      }
    }
  }
}
