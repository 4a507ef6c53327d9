import Testing
import Traces

@Suite("Spans and their context")
struct TracesTests {
  private static let (trace, span) = ("0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331")

  @Test("a tracestate is read and shortened as W3C Trace Context says, and travels with its context")
  func tracestate() throws {
    #expect(TraceState(" ot=th:8;rv:1 ,,\t1@b= x ".utf8)?.text == "ot=th:8;rv:1,1@b= x")
    let many = (0...32).map { "k\($0)=v" }.joined(separator: ",")
    for invalid in ["a", "a=", "=b", "A=b", "@a=b", "a=b=c", "a=é", "a=1,a=2", many] {
      #expect(TraceState(invalid.utf8) == nil, "\(invalid)")
    }
    let long = String(repeating: "x", count: 256)
    #expect(TraceState("a=\(long),b=\(long),c=1".utf8)?.text == "a=\(long),c=1")

    var context = try #require(TraceContext(bytes: Array(1...24)))
    context.state = try #require(TraceState("a=b".utf8))
    var payload = context.bytesWithState + [7]
    #expect(payload == Array(1...24) + [97, 61, 98, 0, 7])
    let taken = TraceContext(takenFrom: &payload, hasState: true)
    #expect(taken == context && payload == [7])
  }

  @Test("a traceparent is read as W3C Trace Context says")
  func traceparent() throws {
    let (trace, span) = (Self.trace, Self.span)
    let context = try #require(TraceContext(traceparent: "00-\(trace)-\(span)-03".utf8))
    #expect(context.trace.description == trace && context.span == 0xb7ad_6b71_6920_3331 && context.isSampled)
    #expect(TraceContext(bytes: context.bytes + [7]) == context && TraceContext(bytes: [7]) == nil)
    #expect(TraceContext(traceparent: "00-\(trace)-\(span)-02".utf8)?.isSampled == false)
    #expect(TraceContext(traceparent: "01-\(trace)-\(span)-01-later".utf8) == context)
    let zeros = String(repeating: "0", count: 16)
    for invalid in [
      "", "00-\(trace)-\(span)", "00-\(trace)-\(span)-01-later", "01-\(trace)-\(span)-011", "ff-\(trace)-\(span)-01",
      "00-\(trace.uppercased())-\(span)-01", "00-\(zeros)\(zeros)-\(span)-01", "00-\(trace)-\(zeros)-01",
      "00_\(trace)-\(span)-01", "00-\(trace)-\(span)-0é",
    ] { #expect(TraceContext(traceparent: invalid.utf8) == nil, "\(invalid)") }
  }

  @Test("a full queue drops new spans, and counts them")
  func fullQueue() {
    let tracer = Tracer(sampleRate: 0, queue: SpanQueue(countMax: 2), clock: { 1 }, random: { 1 })
    for name in ["a", "b", "c"] { tracer.begin(name, kind: .server, under: nil, limit: .request).end() }
    #expect(tracer.queue.take(5).map(\.name) == ["a", "b"] && tracer.queue.droppedCount == 1)
  }

  @Test("a span is exported once, and takes no child after its end")
  func ended() {
    let tracer = Tracer(sampleRate: 0, clock: { 1 }, random: { 1 })
    let span = tracer.begin("a", kind: .server, under: nil, limit: .statement)
    span.end()
    span.end()
    #expect(span.child("late") == nil && tracer.queue.count == 1)
  }
}
