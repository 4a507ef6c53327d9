import NIOCore
import Operations
import PostgresWire
import Runtime
import Security
import Synchronization

/// Serves the API's port: REST, live changes, and SQL over HTTP and WebSockets.
package final class APIServer: Sendable {
  private let services: APIServices
  private let realtime: Realtime
  private let routers: [APIRouter]
  private let listeners: Listeners
  private let clients = Mutex<[ObjectIdentifier: any Channel]>([:])

  private struct NoRoom: Error {}

  package init(_ services: APIServices) async throws {
    let realtime = Realtime(services)
    self.services = services
    self.realtime = realtime
    listeners = try Listeners(on: services.node.runtime.loops)
    routers = listeners.loops.map { APIRouter(on: $0, services, realtime) }
    let settings = services.settings
    var unused = routers[...]
    try await listeners.open(
      host: settings.host, port: settings.port, writeMarks: .init(low: 32 << 10, high: 128 << 10)
    ) { _ in
      let router = unused.removeFirst()
      return { try self.accept($0, for: router) }
    }
  }

  private func accept(_ channel: any Channel, for router: APIRouter) throws {
    let id = ObjectIdentifier(channel)
    let count = clients.withLock { clients in
      clients[id] = channel
      return clients.count
    }
    channel.closeFuture.whenComplete { _ in self.clients.withLock { $0[id] = nil } }
    guard count <= services.connectionsMax, FileDescriptors.supply(at: channel) == .ample else { throw NoRoom() }
    try HTTPConnection.serve(channel, by: router)
  }

  package var counts: APICounts {
    APICounts(
      connections: clients.withLock(\.count), requests: services.requestCount.load(ordering: .relaxed),
      failures: services.failureCount.load(ordering: .relaxed), subscriptions: realtime.changes.subscriptionCount,
      droppedSubscribers: services.dropCount.load(ordering: .relaxed))
  }

  /// Takes the messages of other nodes' channels, among which their broadcasts are.
  package func hear(_ messages: [ChannelMessage]) { realtime.broadcasts.hear(messages) }

  /// Closes all connections, which cancels their statements.
  package func stop() async {
    await listeners.close()
    // A channel fails to close only where it is closed already.
    for client in clients.withLock({ Array($0.values) }) { try? await client.close().get() }
    await realtime.changes.stop()
    for router in routers { await router.loop.spawn { await router.pool.stop() }.value }
  }
}

package struct APICounts: Sendable {
  package var connections: Int
  package var requests: Int
  /// Requests whose status was 400 or more.
  package var failures: Int
  package var subscriptions: Int
  package var droppedSubscribers: Int
}
