import HTTPClient

extension HTTPClient {
  /// For the API server and the pages of nodes.
  /// - Parameter identity: a file with the client's certificate and key.
  convenience init(authorities: String, identity: String? = nil) {
    var options = Options(deadline: .total(seconds: 20), bodyBytesMax: .max)
    options.connectSeconds = 3
    options.authorities = authorities
    options.identity = identity.map { (certificate: $0, key: $0) }
    self.init(options)
  }

  /// Sends a request, and throws unless the whole answer arrives.
  func answer(to method: String, _ url: String, headers: [String] = [], body: String? = nil) throws -> Response {
    let response = send(method, url, headers: headers, body: body.map { Array($0.utf8) })
    if let failure = response.failure { throw OperatorError("\(url): \(failure)") }
    return response
  }
}
