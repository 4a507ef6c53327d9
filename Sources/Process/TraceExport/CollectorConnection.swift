import CCurl

/// Posts requests to a collector by libcurl, and keeps its connection between them.
final class CollectorConnection: @unchecked Sendable {
  // `@unchecked`: only the exporter's thread posts.

  enum Outcome: Sendable {
    /// With OTLP's partial success, where the collector has rejected spans or has a warning.
    case accepted(rejectedCount: Int, message: String)
    /// - Parameter pauseSeconds: of `Retry-After`; 0 for none.
    case failed(reason: String, mayRetry: Bool, pauseSeconds: Int = 0)
  }

  private final class Answer { var bytes: [UInt8] = [] }

  private let collector: Collector
  private let transfers: UnsafeMutableRawPointer?

  private static let isInitialized = curl_global_init(Int(CURL_GLOBAL_SSL)) == CURLE_OK
  private static let timeoutSeconds = 10
  /// An answer has a few bytes. A longer one is cut off, and only its status counts.
  private static let answerBytesMax = 64 << 10

  init(to collector: Collector) {
    self.collector = collector
    transfers = Self.isInitialized ? curl_multi_init() : nil
  }

  deinit { curl_multi_cleanup(transfers) }

  /// Blocks until the collector has answered.
  /// - Parameter givesUp: called every few milliseconds; true ends the request.
  func post(_ body: [UInt8], givesUp: () -> Bool) -> Outcome {
    guard let transfers, let request = curl_easy_init() else {
      return .failed(reason: "libcurl cannot start", mayRetry: false)
    }
    // Without the empty `Expect`, libcurl waits for a "100 Continue" before a large body.
    let lines = ["Content-Type: application/x-protobuf", "Expect:"] + collector.headers
    let headers = lines.reduce(nil) { curl_slist_append($0, $1) }
    let answer = Answer()
    defer {
      curl_easy_cleanup(request)
      curl_slist_free_all(headers)
    }
    curl_set_text(request, CURLOPT_URL, collector.url)
    curl_set_text(request, CURLOPT_USERAGENT, "apus")
    // A proxy of the environment would get the headers.
    curl_set_text(request, CURLOPT_PROXY, "")
    if let authorities = collector.authorities {
      curl_set_text(request, CURLOPT_CAINFO, authorities)
      curl_set_pointer(request, CURLOPT_CAPATH, nil)
    }
    curl_set_number(request, CURLOPT_NOSIGNAL, 1)
    curl_set_number(request, CURLOPT_TIMEOUT, Self.timeoutSeconds)
    // Otherwise a request that is given up waits for the lookup of the collector's name.
    curl_set_number(request, CURLOPT_QUICK_EXIT, 1)
    curl_set_pointer(request, CURLOPT_HTTPHEADER, headers)
    curl_set_number(request, CURLOPT_POSTFIELDSIZE, body.count)
    curl_set_pointer(request, CURLOPT_COPYPOSTFIELDS, body)
    curl_set_pointer(request, CURLOPT_WRITEDATA, Unmanaged.passUnretained(answer).toOpaque())
    curl_set_writer(request) { bytes, _, count, answer in
      guard let answer = answer.map({ Unmanaged<Answer>.fromOpaque($0).takeUnretainedValue() }),
        answer.bytes.count + count <= CollectorConnection.answerBytesMax
      else { return 0 }
      answer.bytes += UnsafeRawBufferPointer(start: bytes, count: count)
      return count
    }
    curl_multi_add_handle(transfers, request)
    defer { curl_multi_remove_handle(transfers, request) }
    var (running, waiting): (Int32, Int32) = (0, 0)
    while curl_multi_perform(transfers, &running) == CURLM_OK, running > 0, !givesUp() {
      curl_multi_poll(transfers, nil, 0, 20, nil)
    }
    let result = curl_multi_info_read(transfers, &waiting)?.pointee.data.result ?? CURLE_ABORTED_BY_CALLBACK
    let fields = ProtobufFields(of: answer.bytes)
    switch curl_status(request) {
    case 200..<300:
      // `ExportTracePartialSuccess`.
      let partial = ProtobufFields(of: fields.counted[1] ?? [])
      return .accepted(
        rejectedCount: max(0, Int(truncatingIfNeeded: partial.varints[1] ?? 0)),
        message: collector.loggable(partial.counted[2] ?? []))
    case ..<200: return .failed(reason: String(cString: curl_easy_strerror(result)), mayRetry: true)
    case let status:
      // Of `google.rpc.Status`. A refusal of the credentials may quote them in any form.
      let message = [401, 403].contains(status) ? nil : fields.counted[2].map { ": " + collector.loggable($0) }
      // OTLP allows another attempt only after these.
      let mayRetry = [429, 502, 503, 504].contains(status)
      return .failed(
        reason: "status \(status)\(message ?? "")", mayRetry: mayRetry,
        pauseSeconds: mayRetry ? curl_retry_after(request) : 0)
    }
  }
}
