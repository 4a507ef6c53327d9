import Foundation
import PostgresClient
import RedisClient
import Synchronization

/// Many SQL and Redis clients of one node that repeat a costly read, in databases that no workload uses.
package final class ClientFlood: Sendable {
  package struct Tally: Sendable {
    package var answered = 0
    /// For a full queue.
    package var refused = 0
    /// All other errors, wrong answers and lost connections.
    package var failures: Set<String> = []
  }

  /// The `admission_queue_max` that its clients overflow.
  package static let queueLengthMax = 64
  /// Of each protocol.
  private static let clientCount = 200
  private static let query = "SELECT count(*) FROM parts a JOIN parts b ON b.id = a.parent WHERE a.id <= 100"
  private static let members = (1...100).map { "\($0)" }

  private let target: PostgresConnection.Target
  private let redisPort: Int
  private let clients = DispatchGroup()
  private let isStopped = Atomic(false)
  private let counted = Mutex(Tally())

  /// Creates the data, unless an earlier flood has.
  package init(at node: Int, of cluster: LocalCluster) throws {
    target = PostgresConnection.Target(port: cluster.targets[node - 1].port, database: "flood")
    redisPort = cluster.redisPort(of: node)
    let owner = try PostgresConnection(cluster.targets[node - 1])
    guard try owner.execute("SELECT 1 FROM pg_database WHERE datname = 'flood'").rows.isEmpty else { return }
    try owner.execute("CREATE DATABASE flood")
    let loader = try PostgresConnection(target)
    try loader.execute("CREATE TABLE parts (id int PRIMARY KEY, parent int)")
    try loader.execute("INSERT INTO parts SELECT g, 1 + g * 7 % 200 FROM generate_series(1, 200) g")
    try RedisConnection(port: redisPort).pipeline([["SELECT", "1"], ["SADD", "parts"] + Self.members])
  }

  package var tally: Tally { counted.withLock { $0 } }

  /// Returns when all clients are connected. They connect one by one, since a node limits the logins that are under way.
  package func start() {
    let connected = DispatchSemaphore(value: 0)
    let allConnected = DispatchGroup()
    allConnected.enter()
    for number in 0..<2 * Self.clientCount {
      clients.enter()
      Thread.detachNewThread { [self] in
        defer { clients.leave() }
        let request = Result { number < Self.clientCount ? try connectBySQL() : try connectByRedis() }
        connected.signal()
        allConnected.wait()
        do { try repeatUntilStopped(request.get()) } catch { counted.withLock { _ = $0.failures.insert("\(error)") } }
      }
      connected.wait()
    }
    allConnected.leave()
  }

  /// Waits for each client's last answer.
  @discardableResult
  package func stop() -> Tally {
    isStopped.store(true, ordering: .relaxed)
    clients.wait()
    return tally
  }

  /// Returns false where the queue was full.
  private typealias Request = () throws -> Bool

  private struct WrongAnswer: Error, CustomStringConvertible { let description: String }

  private func repeatUntilStopped(_ request: Request) throws {
    while !isStopped.load(ordering: .relaxed) {
      if try request() {
        counted.withLock { $0.answered += 1 }
      } else {
        counted.withLock { $0.refused += 1 }
        usleep(500_000)
      }
    }
  }

  private func connectBySQL() throws -> Request {
    let connection = try PostgresConnection(target, timeoutSeconds: 60)
    var isSimple = false
    return {
      isSimple.toggle()
      do {
        let result =
          isSimple
          ? try connection.execute(Self.query, timeout: .seconds(120))
          : try connection.execute(Self.query, [], timeout: .seconds(120))
        guard result.rows == [["100"]] else { throw WrongAnswer(description: "\(result.rows)") }
        return true
      } catch let error as PostgresError where error.sqlState == "53000" {
        return false
      }
    }
  }

  private func connectByRedis() throws -> Request {
    let connection = try RedisConnection(port: redisPort)
    try connection.call("SELECT", "1")
    return {
      let reply = try connection.call("SMEMBERS", "parts")
      if reply.errorCode == "TRYAGAIN" { return false }
      guard reply.items?.count == Self.members.count else { throw WrongAnswer(description: "\(reply)") }
      return true
    }
  }
}
