import HTTPClient

/// Posts requests to a collector, and keeps its connection between them.
final class CollectorConnection: @unchecked Sendable {
  // `@unchecked`: only the exporter's thread posts.

  enum Outcome: Sendable {
    /// With OTLP's partial success, where the collector has rejected spans or has a warning.
    case accepted(rejectedCount: Int, message: String)
    /// - Parameter pauseSeconds: of `Retry-After`; 0 for none.
    case failed(reason: String, mayRetry: Bool, pauseSeconds: Int = 0)
  }

  private let collector: Collector
  private let client: HTTPClient

  init(to collector: Collector) {
    self.collector = collector
    // An answer has a few bytes. A longer one is cut off, and only its status counts.
    var options = HTTPClient.Options(deadline: .total(seconds: 10), bodyBytesMax: 64 << 10)
    options.authorities = collector.authorities
    options.userAgent = "apus"
    client = HTTPClient(options)
  }

  /// Blocks until the collector has answered.
  /// - Parameter givesUp: called every few milliseconds; true ends the request.
  func post(_ body: [UInt8], givesUp: () -> Bool) -> Outcome {
    // Without the empty `Expect`, libcurl waits for a "100 Continue" before a large body.
    let headers = ["Content-Type: application/x-protobuf", "Expect:"] + collector.headers
    let response = client.send("POST", collector.url, headers: headers, body: body, givesUp: givesUp)
    let fields = ProtobufFields(of: response.body)
    switch response.status {
    case 200..<300:
      // `ExportTracePartialSuccess`.
      let partial = ProtobufFields(of: fields.counted[1] ?? [])
      return .accepted(
        rejectedCount: max(0, Int(truncatingIfNeeded: partial.varints[1] ?? 0)),
        message: collector.loggable(partial.counted[2] ?? []))
    case ..<200: return .failed(reason: response.failure?.description ?? "no answer", mayRetry: true)
    case let status:
      // Of `google.rpc.Status`. A refusal of the credentials may quote them in any form.
      let message = [401, 403].contains(status) ? nil : fields.counted[2].map { ": " + collector.loggable($0) }
      // OTLP allows another attempt only after these.
      let mayRetry = [429, 502, 503, 504].contains(status)
      return .failed(
        reason: "status \(status)\(message ?? "")", mayRetry: mayRetry,
        pauseSeconds: mayRetry ? response.retryAfterSeconds : 0)
    }
  }
}
