import NIOCore
import Sessions
import Values

/// The stream to one client, as a connection uses it, always on the connection's loop. What arrives goes the other way,
/// through `ClientConnection.received`, `writabilityChanged` and `disconnected`.
package protocol ClientSocket: AnyObject, Sendable {
  var peer: ClientAddress { get }
  /// Nil without TCP.
  var peerPort: UInt16? { get }
  /// Set where another protocol carries the bytes, and decides on the login in the place of the gatekeeper.
  var login: SecretCheck? { get }
  /// Queues bytes to leave now.
  func send(_ bytes: ByteBuffer)
  /// False while more unsent bytes wait than the connection's settings allow.
  var isWritable: Bool { get }
  /// Starts or stops reading.
  func setReading(_ isOn: Bool)
  func set(_ keepalive: Keepalive)
  /// Closes when what was sent has left.
  func close()
  /// Closes without waiting for what was sent.
  func abort()
  /// Keeps the thread awake until the client has sent something, or the time is over.
  /// - Parameter takes: false where the socket is to deliver the bytes again.
  func poll(until deadline: NIODeadline, takes: Bool) -> ByteBuffer?
}

/// Checks what a client has sent as its password, in plain text.
/// - Returns: the claims, where that was a token.
package typealias SecretCheck =
  @Sendable (_ user: String, _ database: String, _ secret: String) async throws(SQLError) -> String?

extension ClientSocket {
  package var login: SecretCheck? { nil }
  package func set(_ keepalive: Keepalive) {}
  package func poll(until deadline: NIODeadline, takes: Bool) -> ByteBuffer? { nil }
}

/// Where a client connects from.
package struct ClientAddress: Hashable, Sendable {
  /// An IP address as text, or empty where there is none.
  package var host: String
  package var isLoopback: Bool

  package init(host: String, isLoopback: Bool) {
    self.host = host
    self.isLoopback = isLoopback
  }
}
