import Node
import RedisServer
import Runtime
import Sessions
import Synchronization
import Values

/// Many clients of one node that repeat a request, until they are stopped or the node ends.
package final class Flood: Sendable {
  package enum Request: Sendable {
    case sql(String, database: String)
    case redis([String])
  }

  package struct Tally: Sendable {
    package var answered = 0
    /// For a full queue.
    package var refused = 0
    /// All other errors.
    package var failures: Set<String> = []
    package var runningClients = 0
  }

  private let counted = Mutex(Tally())
  private let isStopped = Atomic(false)

  private static let arrivalNanoseconds: UInt64 = 2_000_000
  private static let thinkNanoseconds: UInt64 = 20_000_000
  private static let retryNanoseconds: UInt64 = 500_000_000

  package init(of clientCount: Int, _ request: Request, at node: Int, of cluster: SimulatedCluster) {
    guard let core = cluster.registry.core(of: node), let front = cluster.registry.front(of: core) else { return }
    counted.withLock { $0.runningClients = clientCount }
    for number in 0..<UInt64(clientCount) {
      core.runtime.loops[0].schedule(after: number * Self.arrivalNanoseconds) {
        core.runtime.spawn { await self.runClient(request, core, front) }
      }
    }
  }

  package var tally: Tally { counted.withLock { $0 } }

  package func stop() { isStopped.store(true, ordering: .relaxed) }

  private func runClient(_ request: Request, _ core: NodeCore, _ front: RedisFront) async {
    var session: (any Session)?
    while !isStopped.load(ordering: .relaxed) {
      var failure: String?
      do {
        switch request {
        case .sql(let sql, let database):
          if session == nil { session = try await core.openSession(timeout: "0", database: database) }
          _ = try await session?.run(sql)
        case .redis(let command):
          if case .error(let text) = try await front.execute([command])[0] { failure = text }
        }
      } catch {
        failure = (error as? SQLError)?.message ?? "\(error)"
      }
      count(failure)
      await core.runtime.sleep(nanoseconds: failure == nil ? Self.thinkNanoseconds : Self.retryNanoseconds)
    }
    await session?.terminate()
    counted.withLock { $0.runningClients -= 1 }
  }

  private func count(_ failure: String?) {
    counted.withLock { tally in
      guard let failure else { return tally.answered += 1 }
      if failure.contains("wait on this node") || failure.contains("wait on node") {
        tally.refused += 1
      } else {
        tally.failures.insert(failure)
      }
    }
  }
}
