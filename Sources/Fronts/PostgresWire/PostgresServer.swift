import Logging
import NIOCore
import Runtime
import Security
import Sessions
import Synchronization
import Tokens
import Values

/// Serves PostgreSQL clients on a TCP port.
package final class PostgresServer: Sendable {
  private struct State {
    var connections: [ObjectIdentifier: ClientConnection] = [:]
    var isStopping = false
    var whenEmpty: [CheckedContinuation<Void, Never>] = []
  }

  private let state = Mutex(State())
  private let services: WireServices
  private let listeners: Listeners

  private init(services: WireServices, listeners: Listeners) {
    self.services = services
    self.listeners = listeners
  }

  /// Starts to listen.
  /// - Parameters:
  ///   - host: a name or an IP literal.
  ///   - port: 0 for any that is free; see `port`.
  ///   - loops: loops of the real runtime; connections take turns on them.
  ///   - memory: has to have room for messages that are not complete.
  ///   - forwardCancel: called for a cancel request whose key another node gave out; the key says which.
  /// - Throws: what the system says where it cannot bind; `Listeners.NotARealLoop` for simulated loops.
  package static func start(
    host: String, port: Int, loops: [any Loop], factory: any SessionFactory, random: any RandomSource,
    memory: MemoryBudget = .unlimited, settings: WireSettings = WireSettings(),
    gatekeeper: Gatekeeper? = nil, tokens: TokenVerifier? = nil, logger: Logger = Logger(label: "apus.wire"),
    forwardCancel: @escaping @Sendable (CancelKey) -> Void = { _ in }
  ) async throws -> PostgresServer {
    let services = WireServices(
      settings: settings, factory: factory, random: random, memory: memory, gatekeeper: gatekeeper, tokens: tokens,
      logger: logger, forwardCancel: forwardCancel)
    let server = PostgresServer(services: services, listeners: try Listeners(on: loops))
    do {
      try await server.listeners.open(
        host: host, port: port, writeMarks: .init(low: settings.outputBytesLow, high: settings.outputBytesHigh)
      ) { loop in
        let batch = ArrivalBatch(on: loop)
        return { try server.accept($0, on: loop, batch) }
      }
    } catch {
      await server.stop(gracefully: false)
      throw error
    }
    return server
  }

  /// The port that it listens on.
  package var port: Int { listeners.port }

  package var counters: WireCounters { services.counters }

  /// Gives out the process ids of this node.
  package var cancelKeys: CancelKeys { services.cancelKeys }

  /// Cancels the statement whose connection owns the key, for a cancel request that came to another node.
  @discardableResult
  package func cancel(_ key: CancelKey) -> Bool { services.cancelKeys.cancel(key) }

  /// Stops accepting, ends every connection and waits until all are gone.
  ///
  /// Gracefully: idle clients hear 57P01 now, the others when their statement has ended, or is cancelled because
  /// `shutdownNanoseconds` have passed. Otherwise running statements are cancelled now.
  package func stop(gracefully: Bool) async {
    await listeners.close()
    let clients = state.withLock { state in
      state.isStopping = true
      return Array(state.connections.values)
    }
    if gracefully {
      for client in clients { await client.shutDown() }
      let cutOff = listeners.loops[0].schedule(after: services.settings.shutdownNanoseconds) {
        self.cutOffAll()
      }
      await waitUntilEmpty()
      cutOff.cancel()
    } else {
      cutOffAll()
      await waitUntilEmpty()
    }
  }

  private func cutOffAll() {
    for client in state.withLock({ Array($0.connections.values) }) {
      client.loop.execute { client.assumeIsolated { $0.cutOff() } }
    }
  }

  private func waitUntilEmpty() async {
    await withCheckedContinuation { continuation in
      let isEmpty = state.withLock { state in
        if !state.connections.isEmpty { state.whenEmpty.append(continuation) }
        return state.connections.isEmpty
      }
      if isEmpty { continuation.resume() }
    }
  }

  // MARK: - Connections

  private static let connectionsMin = 8

  /// On the channel's own loop.
  private func accept(_ channel: any Channel, on loop: NIOLoop, _ batch: ArrivalBatch) throws {
    let socket = ChannelSocket(channel)
    // An operator can still get in where the node's own files have taken the clients' share.
    let isFirst = state.withLock { $0.connections.count < Self.connectionsMin }
    let supply = isFirst ? .ample : FileDescriptors.supply(at: channel)
    if supply == .reserved { return socket.close() }
    guard let connection = serve(socket, on: loop, hasDescriptors: supply == .ample) else { return }
    try channel.pipeline.syncOperations.addHandler(ConnectionHandler(connection, in: batch))
  }

  /// Begins to serve a client. Call it on the socket's loop, and pass the socket's events to the connection.
  /// - Returns: nil where the socket is closed for lack of room.
  package func serve(_ socket: any ClientSocket, on loop: any Loop, hasDescriptors: Bool = true) -> ClientConnection? {
    let refusal = services.arrive(from: socket.peer, hasDescriptors: hasDescriptors)
    if refusal != nil, !services.admit({ $0.keepRefused() }) {
      socket.close()
      return nil
    }
    let connection = ClientConnection(loop: loop, services: services, socket: socket, refusal: refusal)
    let id = ObjectIdentifier(connection)
    let isStopping = state.withLock { state in
      state.connections[id] = connection
      return state.isStopping
    }
    if isStopping { connection.assumeIsolated { $0.shutDown() } }
    loop.spawn {
      await connection.run()
      self.remove(id)
    }
    return connection
  }

  private func remove(_ id: ObjectIdentifier) {
    let waiters = state.withLock { state in
      state.connections[id] = nil
      return state.connections.isEmpty ? exchange(&state.whenEmpty, with: []) : []
    }
    for waiter in waiters { waiter.resume() }
  }
}
