import CCurl

struct OperatorError: Error, CustomStringConvertible {
  var description: String

  init(_ description: String) { self.description = description }
}

/// Blocking requests by libcurl, which keeps its connections between them.
final class HTTPS {
  private let handle = HTTPS.isInitialized ? curl_easy_init() : nil
  private let authorities: String
  private let identity: String?
  private var received: [UInt8] = []

  private static let isInitialized = curl_global_init(Int(CURL_GLOBAL_SSL)) == CURLE_OK

  /// - Parameter identity: a file with the client's certificate and key.
  init(authorities: String, identity: String? = nil) {
    self.authorities = authorities
    self.identity = identity
  }

  deinit { curl_easy_cleanup(handle) }

  func send(_ method: String, _ url: String, headers lines: [String] = [], body: String? = nil) throws
    -> (status: Int, body: String)
  {
    guard let handle else { throw OperatorError("libcurl cannot start") }
    let headers = lines.reduce(nil) { curl_slist_append($0, $1) }
    defer { curl_slist_free_all(headers) }
    received = []
    curl_easy_reset(handle)
    curl_set_text(handle, CURLOPT_URL, url)
    curl_set_text(handle, CURLOPT_CUSTOMREQUEST, method)
    curl_set_text(handle, CURLOPT_PROXY, "")
    curl_set_text(handle, CURLOPT_CAINFO, authorities)
    curl_set_pointer(handle, CURLOPT_CAPATH, nil)
    if let identity { curl_set_text(handle, CURLOPT_SSLCERT, identity) }
    if let body { curl_set_text(handle, CURLOPT_COPYPOSTFIELDS, body) }
    curl_set_number(handle, CURLOPT_NOSIGNAL, 1)
    curl_set_number(handle, CURLOPT_CONNECTTIMEOUT, 3)
    curl_set_number(handle, CURLOPT_TIMEOUT, 20)
    curl_set_pointer(handle, CURLOPT_HTTPHEADER, headers)
    curl_set_pointer(handle, CURLOPT_WRITEDATA, Unmanaged.passUnretained(self).toOpaque())
    curl_set_writer(handle) { bytes, _, count, client in
      guard let client else { return 0 }
      Unmanaged<HTTPS>.fromOpaque(client).takeUnretainedValue().received += UnsafeRawBufferPointer(
        start: bytes, count: count)
      return count
    }
    let result = curl_easy_perform(handle)
    guard result == CURLE_OK else { throw OperatorError("\(url): \(String(cString: curl_easy_strerror(result)))") }
    return (curl_status(handle), String(decoding: received, as: UTF8.self))
  }
}
