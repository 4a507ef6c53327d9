import Glibc
import NIOCore
import NIOPosix
import Node
import Operations
import Runtime
import Schema
import Security
import SessionRegistry
import Synchronization
import Traces

/// Accepts Redis clients on the Redis port, and perhaps on a sentinel port.
package final class RedisServer: Sendable {
  package struct Settings: Sendable {
    package var address: Address
    /// Both for Sentinel's clients.
    package var advertised: Address
    package var masterNames: [String] = []
    package var connectionsMax = 10_000
    /// Both for `INFO`.
    package var release = ""
    package var residentBytes: @Sendable () -> Int = { 0 }
    /// Both are nil on a node without security, which serves only clients on loopback.
    package var gatekeeper: Gatekeeper?
    package var passwords: PasswordChecker?
    package var tracer: Tracer?
    let sessions: SessionRegistry
    /// A client's id is a process id, which no SQL session has.
    let reserveID: @Sendable () -> Int32?
    let releaseID: @Sendable (Int32) -> Void

    package init(
      address: Address, sessions: SessionRegistry, reserveID: @escaping @Sendable () -> Int32?,
      releaseID: @escaping @Sendable (Int32) -> Void
    ) {
      self.address = address
      advertised = address
      self.sessions = sessions
      self.reserveID = reserveID
      self.releaseID = releaseID
    }
  }

  /// Simulated loops have no sockets.
  package struct NotARealLoop: Error {}

  /// Of the Redis port.
  private let state: ServerState
  private let listeners = Mutex<[any Channel]>([])

  private static var loginNanoseconds: UInt64 { 10_000_000_000 }

  private init(_ state: ServerState) { self.state = state }

  /// - Throws: what the system says where it cannot bind.
  package static func start(_ front: RedisFront, settings: Settings) async throws -> RedisServer {
    let sentinel = Sentinel(front.services, settings)
    let state = ServerState(front, settings, sentinel, as: .standalone, at: settings.address)
    let server = RedisServer(state)
    let isShared = front.dispatchers.count > 1
    // Each loop listens for itself. Sharing would also let a second server have the port; a listener that does not share finds out.
    if isShared { try await server.listen(for: front.dispatchers[0], on: state, isShared: false).close().get() }
    for dispatcher in front.dispatchers {
      let listener = try await server.listen(for: dispatcher, on: state, isShared: isShared)
      server.listeners.withLock { $0.append(listener) }
    }
    server.tick(after: 0)
    return server
  }

  /// Opens a port that says it is a sentinel. Its clients ask little, so one loop serves them.
  /// - Throws: what the system says where it cannot bind.
  package func openSentinelPort(of front: RedisFront, at address: Address, advertised: Address) async throws {
    let port = ServerState(front, state.settings, state.sentinel, as: .sentinel, at: address)
    let listener = try await listen(for: front.dispatchers[0], on: port, isShared: false)
    listeners.withLock { $0.append(listener) }
    state.services.advertised.withLock { $0[.sentinel] = advertised }
  }

  /// Once a second, until the server stops: measures the rate of commands, and ends the clients of dropped roles.
  /// - Parameter version: of the catalog at the last tick.
  private func tick(after version: UInt64) {
    if listeners.withLock(\.isEmpty) { return }
    let count = state.services.counters[.commands]
    state.commandRate.withLock { $0 = (count - $0.count, count) }
    let catalog = state.services.plane.catalog
    for client in catalog.version == version ? [] : state.clients.all where client.card.user != nil {
      if state.services.plane.catalog.roleObject(client.card.role) == nil { client.end() }
    }
    let loop = state.services.runtime.loops[0]
    loop.schedule(after: loop.delay(every: 1_000_000_000)) { [version = catalog.version] in
      self.tick(after: version)
    }
  }

  private func listen(for dispatcher: Dispatcher, on port: ServerState, isShared: Bool) async throws -> any Channel {
    guard let loop = dispatcher.loop as? NIOLoop else { throw NotARealLoop() }
    return try await ServerBootstrap(group: loop.eventLoop)
      .serverChannelOption(.backlog, value: 1024)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      .serverChannelOption(.socketOption(.init(rawValue: SO_REUSEPORT)), value: isShared ? 1 : 0)
      .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
      .childChannelOption(.socketOption(.so_keepalive), value: 1)
      .childChannelOption(.allowRemoteHalfClosure, value: true)
      .childChannelOption(.maxMessagesPerRead, value: 1)
      .childChannelOption(.writeBufferWaterMark, value: .init(low: 64 << 10, high: 256 << 10))
      .childChannelInitializer { channel in
        channel.eventLoop.makeCompletedFuture { try self.accept(channel, for: dispatcher, on: port) }
      }
      .bind(host: port.address.host, port: port.address.port).get()
  }

  /// On the channel's loop.
  private func accept(_ channel: any Channel, for dispatcher: Dispatcher, on port: ServerState) throws {
    let (services, clients, loop) = (state.services, state.clients, dispatcher.loop)
    let tls = state.settings.gatekeeper.map { gatekeeper in TLSHandler(server: { gatekeeper.accept(.sql) }) }
    let socket = RedisSocket(channel, tls: tls, on: loop, memory: services.runtime.memory, services.counters)
    if let tls { try channel.pipeline.syncOperations.addHandler(tls) }
    try channel.pipeline.syncOperations.addHandler(socket)
    guard tls != nil || IPAddress(socket.address.host)?.isLoopback == true else {
      let reason = "this node has no security, so it accepts only connections over loopback; give it certificates"
      return refuse(socket, CommandError(reason, code: "DENIED"))
    }
    let full = CommandError("max number of clients reached")
    guard FileDescriptors.supply(at: channel) == .ample, let processID = state.settings.reserveID() else {
      return refuse(socket, full)
    }
    let id = Int(processID)
    let client = ClientList.Client(id: id, socket: socket, began: services.runtime.clock.wallMicroseconds())
    guard clients.admit(client, countMax: state.settings.connectionsMax) else {
      state.settings.releaseID(processID)
      return refuse(socket, full)
    }
    services.counters.add(.acceptedConnections)
    services.counters.add(.connections)
    let session = ClientSession(socket, ClientIdentity(id: id, socket, port), port, dispatcher)
    let timer = loop.schedule(after: Self.loginNanoseconds) { if clients.isStranger(id) { socket.abort() } }
    let heap = services.runtime.memory.openAccount { [loop] in loop.execute { socket.abort() } }
    loop.spawn {
      let charge = heap?.payer.chargeTask()
      await session.run()
      charge?.keep()
      timer.cancel()
      clients.update(id, to: nil)
      self.state.settings.releaseID(processID)
      services.counters.add(.connections, -1)
    }
  }

  private func refuse(_ socket: RedisSocket, _ error: CommandError) {
    state.services.counters.add(.refusedConnections)
    socket.write(error.reply)
    // The channel is active after this event.
    socket.loop.execute { socket.close() }
  }

  /// Ends every connection after its running command, and waits a few seconds for those.
  package func stop() async {
    defer { state.sentinel.stop() }
    for listener in listeners.withLock({ exchange(&$0, with: []) }) { try? await listener.close().get() }
    for socket in state.clients.sockets { socket.loop.execute { socket.stop() } }
    for _ in 0..<500 where !state.clients.sockets.isEmpty {
      await state.services.runtime.sleep(nanoseconds: 10_000_000)
    }
    for socket in state.clients.sockets { socket.loop.execute { socket.abort() } }
  }
}

/// What the clients of one port share.
final class ServerState: Sendable {
  let services: RedisServices
  let settings: RedisServer.Settings
  let mode: PortMode
  let address: Address
  var clients: ClientList { services.clients }
  let census = SharedCensus()
  let commandRate = Mutex((perSecond: 0, count: 0))
  let slowLog = SlowLog()
  /// One for each loop.
  let meters: [CommandMeter]
  let parameters = Parameters()
  let sentinel: Sentinel
  /// On the monotonic clock.
  let started: UInt64
  private let node: NodeCore

  init(
    _ front: RedisFront, _ settings: RedisServer.Settings, _ sentinel: Sentinel, as mode: PortMode, at address: Address
  ) {
    (services, node, self.settings) = (front.services, front.node, settings)
    self.sentinel = sentinel
    self.mode = mode
    self.address = address
    started = services.runtime.clock.monotonicNanoseconds()
    meters = services.runtime.loops.map { CommandMeter(settings.sessions.statements.meter(of: $0)) }
  }

  func meter(of loop: any Loop) -> CommandMeter { meters[services.runtime.loops.firstIndex { $0 === loop } ?? 0] }

  /// Clients know `LOADING` as a reason to connect again.
  func requireReady() throws {
    guard node.readiness.isReady else { throw CommandError("the node is starting up", code: "LOADING") }
  }
}
