/// Where spans go, and what proves the node to the collector.
package struct Collector: Sendable {
  /// A setting cannot be used. The text never repeats it, since it may hold a secret.
  package struct Invalid: Error, CustomStringConvertible {
    package var description: String
  }

  let url: String
  /// With its port. It is all that the log says of the address.
  package let host: String
  private(set) var headers: [String] = []
  /// A file of trusted authorities, in place of the system's.
  package var authorities: String?

  /// - Parameter endpoint: a URL. Without a path it gets OTLP's own, `/v1/traces`.
  package init(endpoint: String) throws(Invalid) {
    guard let scheme = ["http://", "https://"].first(where: endpoint.hasPrefix),
      endpoint.utf8.allSatisfy({ $0 > 32 && $0 < 127 })
    else { throw Invalid(description: "a URL that begins with http:// or https:// is expected") }
    let rest = endpoint.dropFirst(scheme.count)
    host = String(rest.prefix { !"/?#".contains($0) })
    guard !host.isEmpty, !host.hasPrefix(":") else { throw Invalid(description: "the URL has no host") }
    guard !host.contains("@") else {
      throw Invalid(description: "the URL has a user or password; put an Authorization header into trace_headers_file")
    }
    url = ["", "/"].contains(rest.dropFirst(host.count)) ? scheme + host + "/v1/traces" : endpoint
  }

  /// A message of the collector, as the log may have it: short, on one line, and without the secrets that it may repeat.
  func loggable(_ message: [UInt8]) -> String {
    var text = String(decoding: message.map { $0 >= 32 && $0 < 127 ? $0 : UInt8(ascii: "?") }, as: UTF8.self)
    let values = headers.flatMap { $0.drop { $0 != ":" }.dropFirst().split(separator: " ") }
    let path = url.split { "/?&=".contains($0) }.dropFirst(2).filter { $0 != "v1" && $0 != "traces" }
    for secret in (values + path).sorted(by: { $0.count > $1.count }) { text.replace(secret, with: "…") }
    return String(text.prefix(300))
  }

  /// - Parameter file: a line `Name: value` for each header. Empty lines, and those that begin with `#`, do not count.
  package mutating func setHeaders(from file: [UInt8]) throws(Invalid) {
    headers = []
    for (index, written) in file.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).enumerated() {
      var line = written.drop { $0 <= 32 }
      while let last = line.last, last <= 32 { line.removeLast() }
      if line.isEmpty || line.first == UInt8(ascii: "#") { continue }
      let name = line.prefix { $0 != UInt8(ascii: ":") }
      guard !name.isEmpty, name.count + 1 < line.count, name.allSatisfy({ $0 > 32 }),
        line.allSatisfy({ $0 >= 32 && $0 < 127 })
      else { throw Invalid(description: "line \(index + 1) is not of the form Name: value") }
      headers.append(String(decoding: line, as: UTF8.self))
    }
  }
}
