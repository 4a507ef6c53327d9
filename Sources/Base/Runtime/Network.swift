import NIOCore

/// Streams of bytes between nodes.
package protocol Network: Sendable {
  /// Accepts connections until the listener is closed. `accept` runs on `loop`.
  func listen(
    on address: Address, loop: any Loop, accept: @escaping @Sendable (any Connection) -> Void
  ) async throws -> any Listener
  /// Opens a connection whose events come on `loop`.
  func connect(to address: Address, loop: any Loop, timeoutNanoseconds: UInt64) async throws -> any Connection
}

/// A host (name or IP literal) and a TCP port.
package struct Address: Hashable, Sendable, CustomStringConvertible {
  package var host: String
  package var port: Int
  package init(host: String, port: Int) {
    self.host = host
    self.port = port
  }
  package var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }

  /// Reads what `description` writes; nil for anything else.
  package init?(_ text: some StringProtocol) {
    guard let colon = text.lastIndex(of: ":"), let port = Int(text[text.index(after: colon)...]),
      (1...65535).contains(port)
    else { return nil }
    let host = Self.host(text[..<colon])
    guard !host.isEmpty, !host.contains(where: { $0.isWhitespace || "[]/".contains($0) }) else { return nil }
    self.init(host: host, port: port)
  }

  /// A host without the brackets that an IPv6 address has before a port.
  package static func host(_ text: some StringProtocol) -> String {
    text.hasPrefix("[") && text.hasSuffix("]") ? String(text.dropFirst().dropLast()) : String(text)
  }

  /// Whether it stands for all addresses of the machine: a node can listen there, and cannot be reached there.
  package var isWildcard: Bool { host == "0.0.0.0" || host.allSatisfy { $0 == ":" || $0 == "0" } }
}

package protocol Listener: Sendable {
  var address: Address { get }
  func close()
}

/// One ordered, reliable stream of bytes, until it breaks. All calls and callbacks are on the connection's loop.
package protocol Connection: AnyObject, Sendable {
  var remote: Address { get }
  /// Final once the first bytes have been delivered.
  var proof: PeerProof { get }
  /// Starts delivery. `received` gets bytes in order, in pieces of any size; `closed` comes once, last.
  func start(
    received: @escaping @Sendable (ByteBuffer) -> Void, writable: @escaping @Sendable (Bool) -> Void,
    closed: @escaping @Sendable ((any Error)?) -> Void
  )
  /// Queues bytes; what is queued in one turn of the loop leaves together.
  func send(_ bytes: ByteBuffer)
  /// False while more than about 1 MiB waits to leave.
  var isWritable: Bool { get }
  func close()
}

extension Connection {
  package var proof: PeerProof { .notAsked }
}

/// What the other side of a connection has proved about itself.
package enum PeerProof: Hashable, Sendable {
  /// The connection has no TLS, and this node does without.
  case notAsked
  /// It has shown no certificate.
  case anonymous
  case node(CertifiedNode)
}

/// The node that a certificate was issued for.
package struct CertifiedNode: Hashable, Sendable, CustomStringConvertible {
  /// 32 hexadecimal digits in lower case.
  package var cluster: String
  package var number: UInt32

  package init(cluster: String, number: UInt32) {
    self.cluster = cluster
    self.number = number
  }

  package var description: String { "node \(number) of cluster \(cluster)" }
}
