import Traces

/// Gives a call of traced work a span on both nodes, named by OpenTelemetry's conventions for remote calls.
package struct CallTracing: Sendable {
  private let tracer: Tracer
  private let name: @Sendable (_ service: UInt8) -> String

  package init(_ tracer: Tracer, name: @escaping @Sendable (_ service: UInt8) -> String) {
    self.tracer = tracer
    self.name = name
  }

  /// Nil outside of traced work.
  func clientSpan(of service: UInt8, at node: UInt32) -> TraceSpan? {
    guard let span = TraceSpan.current?.child("", kind: .client) else { return nil }
    describe(span, service, peer: node)
    return span
  }

  func serverSpan(of service: UInt8, from node: UInt32, under caller: TraceContext) -> TraceSpan {
    let span = tracer.begin("", kind: .server, under: caller, limit: .request)
    describe(span, service, peer: node)
    return span
  }

  private func describe(_ span: TraceSpan, _ service: UInt8, peer: UInt32) {
    let method = "apus.Node/" + name(service)
    span.rename(method)
    span.set("rpc.system.name", "apus")
    span.set("rpc.method", method)
    span.set("apus.peer.node", peer)
  }
}

extension TraceSpan {
  /// Ends the span of a call. The texts of an error stay out of it.
  func end(with answer: OutgoingCall.Answer) {
    switch answer {
    case .success: break
    case .failure(.unreachable): fail("unreachable")
    case .failure(.refused): fail("refused")
    case .failure(.overloaded), .failure(.congested): fail("overloaded")
    case .failure(.timedOut): fail("timed_out")
    case .failure(.disconnected): fail("disconnected")
    case .failure(.remote): fail("failed")
    case .failure(.cancelled): fail("cancelled")
    }
    end()
  }
}
