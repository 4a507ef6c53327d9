/// The cheapest way to send whole units from one point of a network to another (successive shortest paths; Ahuja,
/// Magnanti and Orlin, *Network Flows*, §9.7).
///
/// Costs may be negative, as long as no cycle is.
struct MinimumCostFlow {
  private struct Edge {
    var to: Int
    var capacity: Int
    var cost: Int
  }

  /// Each edge stands before its reverse, which takes flow back.
  private var edges: [Edge] = []
  private var edgesFrom: [[Int]]

  init(pointCount: Int) { edgesFrom = Array(repeating: [], count: pointCount) }

  mutating func addPoint() -> Int {
    edgesFrom.append([])
    return edgesFrom.count - 1
  }

  /// - Returns: a name for the edge, to ask for its flow.
  @discardableResult
  mutating func connect(_ from: Int, _ to: Int, capacity: Int, cost: Int = 0) -> Int {
    edgesFrom[from].append(edges.count)
    edges.append(Edge(to: to, capacity: capacity, cost: cost))
    edgesFrom[to].append(edges.count)
    edges.append(Edge(to: from, capacity: 0, cost: -cost))
    return edges.count - 2
  }

  func flow(on edge: Int) -> Int { edges[edge + 1].capacity }

  /// Sends units one by one, each on the cheapest way that is left.
  /// - Returns: how many arrived, and their cost.
  mutating func send(_ count: Int, from source: Int, to sink: Int) -> (sent: Int, cost: Int) {
    var total = 0
    for sent in 0..<count {
      guard let (path, cost) = shortestPath(from: source, to: sink) else { return (sent, total) }
      for edge in path {
        edges[edge].capacity -= 1
        edges[edge ^ 1].capacity += 1
      }
      total += cost
    }
    return (count, total)
  }

  /// Bellman and Ford's algorithm with a queue of the points whose distance fell.
  private func shortestPath(from source: Int, to sink: Int) -> (edges: [Int], cost: Int)? {
    var distances = Array(repeating: Int.max, count: edgesFrom.count)
    var arrivals = Array(repeating: -1, count: edgesFrom.count)
    var isQueued = Array(repeating: false, count: edgesFrom.count)
    var queue = [source]
    var next = 0
    distances[source] = 0
    while next < queue.count {
      let point = queue[next]
      next += 1
      isQueued[point] = false
      for edge in edgesFrom[point] where edges[edge].capacity > 0 {
        let to = edges[edge].to
        let distance = distances[point] + edges[edge].cost
        guard distance < distances[to] else { continue }
        distances[to] = distance
        arrivals[to] = edge
        if !isQueued[to] {
          isQueued[to] = true
          queue.append(to)
        }
      }
    }
    guard distances[sink] < .max else { return nil }
    var path: [Int] = []
    var point = sink
    while point != source {
      path.append(arrivals[point])
      point = edges[arrivals[point] ^ 1].to
    }
    return (path, distances[sink])
  }
}
