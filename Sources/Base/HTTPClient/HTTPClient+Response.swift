import CCurl

extension HTTPClient {
  /// What has arrived of an answer. After a failure that may be nothing, or the status and a part of the body.
  package struct Response: Sendable {
    /// Nil if the whole answer has arrived, whatever its status is.
    package var failure: Failure?
    /// 0 if none has arrived.
    package var status = 0
    /// The first value of each, by its name in lower case.
    package var headers: [String: String] = [:]
    package var body: [UInt8] = []
    /// What the header `Retry-After` asks for; 0 without it.
    package var retryAfterSeconds = 0

    package var text: String { String(decoding: body, as: UTF8.self) }
  }

  package struct Failure: Error, CustomStringConvertible {
    private let code: CURLcode
    /// libcurl's account of this case, which may quote the server's certificate. It may be empty.
    package let detail: String

    init(_ code: CURLcode, detail: String = "") {
      self.code = code
      self.detail = detail
    }

    package var description: String { String(cString: curl_easy_strerror(code)) }

    /// Whether the address or a certificate is wrong, so that another attempt would fail too.
    package var isPermanent: Bool {
      isOfCertificate || [CURLE_FAILED_INIT, CURLE_URL_MALFORMAT, CURLE_UNSUPPORTED_PROTOCOL].contains(code)
    }

    package var isOfTLS: Bool { isOfCertificate || code == CURLE_SSL_CONNECT_ERROR }

    private var isOfCertificate: Bool {
      [CURLE_PEER_FAILED_VERIFICATION, CURLE_SSL_CACERT_BADFILE, CURLE_SSL_CERTPROBLEM].contains(code)
    }
  }
}
