import CCurl

extension HTTPClient {
  package struct Options: Sendable {
    package var deadline: Deadline
    /// A longer answer fails.
    package var bodyBytesMax: Int
    /// Nil leaves connecting to `deadline`.
    package var connectSeconds: Int?
    /// A PEM file with the only authorities that may certify the server; nil for those of the system.
    package var authorities: String?
    /// Whether the server's certificate must name the host.
    package var checksName = true
    /// The PEM files with the client's certificate and its key, which may be the same file.
    package var identity: (certificate: String, key: String)?
    /// In OpenSSL's notation, for TLS 1.2; nil for the system's list.
    package var ciphers: String?
    /// Whether variables such as `https_proxy` apply. A proxy sees the headers of a request without TLS.
    package var usesProxy = false
    package var userAgent: String?

    package init(deadline: Deadline, bodyBytesMax: Int) {
      self.deadline = deadline
      self.bodyBytesMax = bodyBytesMax
    }

    func apply(to handle: UnsafeMutableRawPointer?) {
      curl_set_text(handle, CURLOPT_PROTOCOLS_STR, "http,https")
      curl_set_number(handle, CURLOPT_NOSIGNAL, 1)
      // Otherwise a request that is given up waits for the lookup of the server's name.
      curl_set_number(handle, CURLOPT_QUICK_EXIT, 1)
      if !usesProxy { curl_set_text(handle, CURLOPT_PROXY, "") }
      if let userAgent { curl_set_text(handle, CURLOPT_USERAGENT, userAgent) }
      if let connectSeconds { curl_set_number(handle, CURLOPT_CONNECTTIMEOUT, connectSeconds) }
      switch deadline {
      case .total(let seconds): curl_set_number(handle, CURLOPT_TIMEOUT, seconds)
      case .stall(let seconds):
        curl_set_number(handle, CURLOPT_LOW_SPEED_TIME, seconds)
        curl_set_number(handle, CURLOPT_LOW_SPEED_LIMIT, 1)
      }
      applyTLS(to: handle)
    }

    private func applyTLS(to handle: UnsafeMutableRawPointer?) {
      curl_set_number(handle, CURLOPT_SSLVERSION, Int(CURL_SSLVERSION_TLSv1_2))
      if let authorities {
        curl_set_text(handle, CURLOPT_CAINFO, authorities)
        // Otherwise the system's directory of authorities counts too.
        curl_set_pointer(handle, CURLOPT_CAPATH, nil)
      }
      if !checksName { curl_set_number(handle, CURLOPT_SSL_VERIFYHOST, 0) }
      if let identity {
        curl_set_text(handle, CURLOPT_SSLCERT, identity.certificate)
        curl_set_text(handle, CURLOPT_SSLKEY, identity.key)
      }
      if let ciphers { curl_set_text(handle, CURLOPT_SSL_CIPHER_LIST, ciphers) }
    }
  }

  /// When a request has taken too long.
  package enum Deadline: Sendable {
    /// So long after it began.
    case total(seconds: Int)
    /// After so long without progress.
    case stall(seconds: Int)
  }

  package enum Login: Sendable {
    case basic(user: String, password: String)
    /// Signature Version 4, for S3.
    case s3(region: String, keyID: String, secret: String)

    func apply(to handle: UnsafeMutableRawPointer?) {
      switch self {
      case .basic(let user, let password):
        curl_set_text(handle, CURLOPT_USERNAME, user)
        curl_set_text(handle, CURLOPT_PASSWORD, password)
      case .s3(let region, let keyID, let secret):
        curl_set_text(handle, CURLOPT_AWS_SIGV4, "aws:amz:\(region):s3")
        curl_set_text(handle, CURLOPT_USERNAME, keyID)
        curl_set_text(handle, CURLOPT_PASSWORD, secret)
      }
    }
  }
}
