/// The size that the clients' load asks for. CPU time does not count, since the moves after each change of size use it too.
package struct Autoscaling: Codable, Equatable, Sendable {
  /// Of all nodes together, in one second.
  package struct Load: Sendable {
    var requests: Double
    var statementSeconds: Double

    package init(requests: Double, statementSeconds: Double) {
      self.requests = requests
      self.statementSeconds = statementSeconds
    }
  }

  /// Every measurement since a time has asked for at least this change.
  struct Trend: Codable, Equatable {
    var since: Double
    var change: Int
  }

  var maxSize: Int
  var requestsPerNode: Double?
  var runningPerNode: Double
  var growAfterSeconds: Double
  var shrinkAfterSeconds: Double

  /// The nodes that stay after a shrink use at most this share of their capacity, so the size does not swing.
  private static let shareAfterShrink = 0.75

  func size(after size: Int, least: Int, load: Load?, trend: inout Trend?, now: Double) -> Int {
    func bounded(_ nodes: Double) -> Int { max(least, Int(min(nodes.rounded(.up), Double(maxSize)))) }
    let size = bounded(Double(size))
    let demand = load.map { max($0.requests / (requestsPerNode ?? .infinity), $0.statementSeconds / runningPerNode) }
    let change = demand.map { max(bounded($0), min(size, bounded($0 / Self.shareAfterShrink))) - size } ?? 0
    guard var lasting = trend, lasting.change.signum() == change.signum() else {
      trend = change == 0 ? nil : Trend(since: now, change: change)
      return size
    }
    if abs(change) < abs(lasting.change) { lasting.change = change }
    let isDue = now - lasting.since >= (change > 0 ? growAfterSeconds : shrinkAfterSeconds)
    trend = isDue ? nil : lasting
    return isDue ? size + lasting.change : size
  }
}
