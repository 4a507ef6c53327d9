import Foundation

extension LocalCluster {
  private struct NoMetrics: Error { let node: Int }

  /// Over all nodes and labels.
  package func sum(ofMetric name: String) throws -> Double {
    var sum = 0.0
    for node in 1...nodes {
      guard let page = metrics(of: node, timeoutSeconds: 60) else { throw NoMetrics(node: node) }
      for line in page.split(separator: "\n") where line.hasPrefix(name + " ") || line.hasPrefix(name + "{") {
        sum += line.split(separator: " ").last.flatMap { Double($0) } ?? 0
      }
    }
    return sum
  }

  /// Nil where the node does not answer in time.
  func metrics(of node: Int, timeoutSeconds: Int = 2) -> String? {
    guard let socket = LinkProxy.connect(to: httpPort(of: node)) else { return nil }
    defer { close(socket) }
    var limit = timeval(tv_sec: timeoutSeconds, tv_usec: 0)
    setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &limit, socklen_t(MemoryLayout<timeval>.size))
    let request = "GET /metrics HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
    send(socket, request, request.utf8.count, Int32(MSG_NOSIGNAL))
    var (buffer, page) = ([UInt8](repeating: 0, count: 1 << 16), [UInt8]())
    while case let count = recv(socket, &buffer, buffer.count, 0), count != 0 {
      guard count > 0 else { return nil }
      page += buffer[..<count]
    }
    return page.starts(with: "HTTP/1.1 200".utf8) ? String(decoding: page, as: UTF8.self) : nil
  }
}
