import NIOCore
import Runtime

/// What the clients of one loop have sent since it last looked at its sockets.
///
/// The loop reads from all of them, then serves all, then writes to all. The code of one such step fits the processor's caches
/// and branch predictor; that of all three does not, and runs much slower when it is taken client by client.
actor ArrivalBatch: LoopActor {
  nonisolated let unownedExecutor: UnownedSerialExecutor
  nonisolated let loop: any Loop
  private var arrivals: [(connection: ClientConnection, bytes: ByteBuffer)] = []
  private var lastSender: ObjectIdentifier?

  init(on loop: any Loop) {
    self.loop = loop
    unownedExecutor = loop.asUnownedSerialExecutor()
  }

  func add(_ bytes: ByteBuffer, for connection: ClientConnection) {
    if arrivals.isEmpty {
      // A client that sends twice in a row is probably alone.
      if lastSender == ObjectIdentifier(connection) {
        return loop.beginTurn { connection.onOwnLoop(with: bytes) { $0.receivedAlone($1) } }
      }
      loop.execute { self.assumeIsolated { $0.serve() } }
    }
    lastSender = ObjectIdentifier(connection)
    arrivals.append((connection, bytes))
  }

  /// The connection gets what its client has sent before it hears of the end.
  func disconnect(_ connection: ClientConnection) {
    if arrivals.contains(where: { $0.connection === connection }) { serve() }
    connection.onOwnLoop(with: ()) { connection, _ in connection.disconnected() }
  }

  private func serve() {
    let batch = exchange(&arrivals, with: [])
    for (connection, bytes) in batch { connection.onOwnLoop(with: bytes) { $0.serve($1) } }
    for (connection, _) in batch { connection.onOwnLoop(with: ()) { connection, _ in connection.sendAnswers() } }
  }
}
