import NIOCore
import NIOWebSocket
import PostgresWire
import Runtime
import Values

/// PostgreSQL's protocol in the messages of a WebSocket, as Neon's driver speaks it.
///
/// The driver sends its password in plain text without waiting for a question, so the login asks for just that.
final class SocketRelay: ClientSocket, WebSocketReceiver, @unchecked Sendable {
  // `@unchecked`: only the socket's loop uses it.

  private let socket: WebSocket
  private var connection: ClientConnection?
  let peer: ClientAddress
  let peerPort: UInt16?
  let login: SecretCheck?

  static func accept(_ request: APIRequest, on loop: any Loop, _ services: APIServices) -> Response {
    let upgrade = Response.Upgrade(messageBytesMax: Limits.bodyBytes) { [peer = request.peer] socket in
      let relay = SocketRelay(socket, from: peer, services.logins)
      relay.connection = services.sql.serve(relay, on: loop)
      return relay
    }
    return Response(upgrade)
  }

  private init(_ socket: WebSocket, from peer: Peer, _ logins: Logins) {
    self.socket = socket
    self.peer = peer.address
    peerPort = peer.port
    login = { user, database, secret throws(SQLError) in
      try await logins.user(user, with: secret, in: database, from: peer).token?.claims
    }
  }

  // MARK: For the connection

  var isWritable: Bool { socket.channel.isWritable || !socket.channel.isActive }

  func send(_ bytes: ByteBuffer) {
    socket.write(bytes, isText: false)
    socket.flush()
  }

  func setReading(_ isOn: Bool) {
    // Fails only on a closed channel, which does not read either.
    try? socket.channel.syncOptions?.setOption(.autoRead, value: isOn)
  }

  func close() { socket.close(.normalClosure) }

  func abort() { socket.channel.close(promise: nil) }

  // MARK: For the WebSocket

  func received(_ message: ByteBuffer, isText: Bool) {
    guard !isText else { return socket.close(.unacceptableData, "PostgreSQL's protocol is binary") }
    connection?.assumeIsolated { $0.received(message) }
  }

  func writabilityChanged() { connection?.assumeIsolated { $0.writabilityChanged() } }

  func closed() { connection.take()?.assumeIsolated { $0.disconnected() } }
}
