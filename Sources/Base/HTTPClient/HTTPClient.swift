import CCurl

/// Blocking requests by libcurl. A client keeps its connections between them, and follows no redirect. One thread at a time may use it.
package final class HTTPClient {
  private let options: Options
  private let handle: UnsafeMutableRawPointer?
  /// Runs `handle` in steps, so that a caller can give up between them.
  private let transfers: UnsafeMutableRawPointer?
  private var received: [UInt8] = []

  private static let isInitialized = curl_global_init(Int(CURL_GLOBAL_SSL)) == CURLE_OK
  private static let stepMilliseconds: Int32 = 20

  package init(_ options: Options) {
    self.options = options
    handle = Self.isInitialized ? curl_easy_init() : nil
    transfers = Self.isInitialized ? curl_multi_init() : nil
  }

  deinit {
    curl_easy_cleanup(handle)
    curl_multi_cleanup(transfers)
  }

  /// - Parameters:
  ///   - headers: lines such as `Accept: text/plain`.
  ///   - givesUp: called every few milliseconds; true ends the request.
  package func send(
    _ method: String, _ url: String, headers: [String] = [], body: [UInt8]? = nil, as login: Login? = nil,
    givesUp: () -> Bool = { false }
  ) -> Response {
    guard handle != nil, transfers != nil else { return Response(failure: Failure(CURLE_FAILED_INIT)) }
    let lines = headers.reduce(nil) { curl_slist_append($0, $1) }
    defer {
      curl_easy_reset(handle)
      curl_slist_free_all(lines)
      received = []
    }
    options.apply(to: handle)
    login?.apply(to: handle)
    curl_set_text(handle, CURLOPT_URL, url)
    curl_set_text(handle, CURLOPT_CUSTOMREQUEST, method)
    curl_set_pointer(handle, CURLOPT_HTTPHEADER, lines)
    curl_set_pointer(handle, CURLOPT_WRITEDATA, Unmanaged.passUnretained(self).toOpaque())
    curl_set_writer(handle) { bytes, _, count, client in
      guard let client else { return 0 }
      return Unmanaged<HTTPClient>.fromOpaque(client).takeUnretainedValue()
        .receive(UnsafeRawBufferPointer(start: bytes, count: count))
    }
    // An empty body needs an address too. Without one, libcurl reads the body from standard input.
    let content = if let body, !body.isEmpty { body } else { [UInt8(0)] }
    let failure = content.withUnsafeBytes { bytes in
      if let body {
        curl_set_number(handle, CURLOPT_POSTFIELDSIZE, body.count)
        curl_set_pointer(handle, CURLOPT_POSTFIELDS, bytes.baseAddress)
      }
      return perform(givesUp: givesUp)
    }
    return Response(
      failure: failure, status: curl_status(handle), headers: receivedHeaders, body: received,
      retryAfterSeconds: curl_retry_after(handle))
  }

  private func perform(givesUp: () -> Bool) -> Failure? {
    withUnsafeTemporaryAllocation(of: CChar.self, capacity: Int(CURL_ERROR_SIZE)) { detail in
      detail.initialize(repeating: 0)
      curl_set_pointer(handle, CURLOPT_ERRORBUFFER, detail.baseAddress)
      curl_multi_add_handle(transfers, handle)
      defer {
        curl_multi_remove_handle(transfers, handle)
        curl_set_pointer(handle, CURLOPT_ERRORBUFFER, nil)
      }
      var running: Int32 = 0
      while curl_multi_perform(transfers, &running) == CURLM_OK, running > 0, !givesUp() {
        curl_multi_poll(transfers, nil, 0, Self.stepMilliseconds, nil)
      }
      var unread: Int32 = 0
      let code = curl_multi_info_read(transfers, &unread)?.pointee.data.result ?? CURLE_ABORTED_BY_CALLBACK
      return code == CURLE_OK ? nil : Failure(code, detail: detail.baseAddress.map { String(cString: $0) } ?? "")
    }
  }

  /// - Returns: how many bytes it took. Fewer than all end the request.
  private func receive(_ bytes: UnsafeRawBufferPointer) -> Int {
    guard bytes.count <= options.bodyBytesMax - received.count else { return 0 }
    received += bytes
    return bytes.count
  }

  private var receivedHeaders: [String: String] {
    var headers: [String: String] = [:]
    var previous: UnsafeMutablePointer<curl_header>?
    while let header = curl_easy_nextheader(handle, UInt32(CURLH_HEADER), -1, previous) {
      if header.pointee.index == 0 {
        headers[String(cString: header.pointee.name).lowercased()] = String(cString: header.pointee.value)
      }
      previous = header
    }
    return headers
  }
}
