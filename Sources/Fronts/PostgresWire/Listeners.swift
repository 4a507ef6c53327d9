import Glibc
import NIOCore
import NIOPosix
import Runtime
import Synchronization

/// Listens on one port with each event loop of a node.
///
/// NIO spreads what one listener accepts over a thread group only, and the loops are not a group. So each loop listens for
/// itself, and the kernel spreads the connections (`SO_REUSEPORT`).
package final class Listeners: Sendable {
  /// Simulated loops have no sockets.
  package struct NotARealLoop: Error {}

  package let loops: [NIOLoop]
  private let channels = Mutex<[any Channel]>([])

  package init(on loops: [any Loop]) throws {
    precondition(!loops.isEmpty, "a server needs a loop")
    self.loops = try loops.map { loop in
      guard let loop = loop as? NIOLoop else { throw NotARealLoop() }
      return loop
    }
  }

  /// The port that they listen on.
  package var port: Int { channels.withLock { $0.first?.localAddress?.port ?? 0 } }

  /// - Parameters:
  ///   - port: 0 for any that is free.
  ///   - acceptor: makes the function that takes a loop's new connections, on that loop. Its error closes the connection.
  package func open(
    host: String, port: Int, writeMarks: ChannelOptions.Types.WriteBufferWaterMark,
    acceptor: (NIOLoop) -> @Sendable (any Channel) throws -> Void
  ) async throws {
    var port = port
    if loops.count > 1 {
      // Sharing would also let a second server have the port, by mistake. A listener that does not share finds out.
      let probe = try await bootstrap(on: loops[0], isShared: false)
        // It serves no client. One that comes meanwhile is reset when it closes.
        .serverChannelOption(.autoRead, value: false)
        .bind(host: host, port: port).get()
      port = probe.localAddress?.port ?? port
      try await probe.close().get()
    }
    for loop in loops {
      let accept = acceptor(loop)
      let channel = try await bootstrap(on: loop, isShared: loops.count > 1)
        .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
        .childChannelOption(.socketOption(.so_keepalive), value: 1)
        .childChannelOption(.writeBufferWaterMark, value: writeMarks)
        .childChannelInitializer { channel in channel.eventLoop.makeCompletedFuture { try accept(channel) } }
        .bind(host: host, port: port).get()
      channels.withLock { $0.append(channel) }
    }
  }

  package func close() async {
    for channel in channels.withLock({ exchange(&$0, with: []) }) {
      // Fails only where it is closed already.
      try? await channel.close().get()
    }
  }

  private func bootstrap(on loop: NIOLoop, isShared: Bool) -> ServerBootstrap {
    ServerBootstrap(group: loop.eventLoop)
      .serverChannelOption(.backlog, value: 1024)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      .serverChannelOption(.socketOption(.init(rawValue: SO_REUSEPORT)), value: isShared ? 1 : 0)
  }
}
