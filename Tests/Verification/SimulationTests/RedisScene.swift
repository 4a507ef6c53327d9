import Keys
import Node
import RedisServer
import Runtime
import Schema
import Simulation
import Testing
import Values

/// Three simulated nodes with Redis database 0.
struct RedisScene {
  let cluster = SimulatedCluster(seed: 47, size: 3)

  /// - Parameter regions: of the nodes, in their order.
  init(regions: [String] = [], hashesTags: Bool = true, builds: [Int: String] = [:]) throws {
    cluster.builds = builds
    for (node, region) in zip(cluster.members, regions) { cluster.regions[node] = region }
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    if !hashesTags { try sql(RedisFront.untaggedDefinition) }
    try run(["EXISTS x"])
  }

  var table: TableDescriptor? { cluster.registry.core(of: 1)?.catalog.current.table(schema: "kv0", name: "data") }

  func count(_ name: RedisCounters.Name) -> Int {
    cluster.members.compactMap(cluster.registry.core).compactMap(cluster.registry.front).reduce(0) {
      $0 + $1.counters[name]
    }
  }

  /// Sends a pipeline without waiting for it.
  /// - Returns: what waits for the values of its replies.
  func start(_ commands: [String], on node: Int = 1) throws -> () throws -> [String] {
    let words = commands.map { $0.split(separator: " ").map(String.init) }
    let task = try cluster.run(on: node) { [registry = cluster.registry] core in
      let front = try #require(registry.front(of: core))
      return Task(executorPreference: core.runtime.loops[0]) { try await front.execute(words) }
    }
    return { try cluster.run(on: node) { _ in try await task.value }.flatMap(Self.values) }
  }

  @discardableResult
  func run(_ commands: [String], on node: Int = 1) throws -> [String] { try start(commands, on: node)() }

  @discardableResult
  func sql(_ text: String) throws -> String { try OpenSession(on: 1, of: cluster).run(text) }

  func sweep() throws {
    for node in cluster.members {
      _ = try cluster.run(on: node) { [registry = cluster.registry] in try await registry.front(of: $0)?.sweep() }
    }
  }

  /// The pages of a scan from a cursor to its end.
  func pages(from start: String = "0") throws -> [[String]] {
    var pages: [[String]] = []
    var cursor = start
    repeat {
      let reply = try run(["SCAN \(cursor) COUNT 20"])
      cursor = reply[0]
      pages.append(Array(reply.dropFirst()))
    } while cursor != "0"
    return pages
  }

  private static func values(of reply: RedisReply) -> [String] {
    switch reply {
    case .aggregate(_, let items): items.flatMap(values)
    case .bulk(let bytes): [String(decoding: bytes, as: UTF8.self)]
    case .integer(let number): ["\(number)"]
    case .error(let text), .status(let text): [text]
    case .ok: ["OK"]
    default: ["nil"]
    }
  }
}
