import HTTPClient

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
    let client = HTTPClient(.init(deadline: .total(seconds: timeoutSeconds), bodyBytesMax: .max))
    let response = client.send("GET", "http://127.0.0.1:\(httpPort(of: node))/metrics")
    return response.failure == nil && response.status == 200 ? response.text : nil
  }
}
