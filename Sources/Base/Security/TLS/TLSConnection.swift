import NIOCore
import Runtime

/// A connection between two nodes, with TLS on top of another one.
package final class TLSConnection: Connection, @unchecked Sendable {
  // `@unchecked`: confined to the connection's loop.
  private let inner: any Connection
  private var session: TLSSession?
  /// Of an accepted connection: makes its session once the first bytes are there, or says that it goes on without.
  private var begin: ((_ isTLS: Bool) throws(SecurityError) -> TLSSession?)?
  package private(set) var failure: SecurityError?
  private var hasHeard = false
  /// Runs before each piece of data is delivered.
  var check: (TLSSession) throws(SecurityError) -> Void = { _ in }
  var failed: (SecurityError) -> Void = { _ in }
  /// The peer has closed the connection without a word, as one does that knows no TLS.
  var wasIgnored: () -> Void = {}

  package init(dialed inner: any Connection, session: TLSSession) {
    self.inner = inner
    self.session = session
  }

  init(accepted inner: any Connection, begin: @escaping (_ isTLS: Bool) throws(SecurityError) -> TLSSession?) {
    self.inner = inner
    self.begin = begin
  }

  package var remote: Address { inner.remote }
  package var isWritable: Bool { inner.isWritable }

  package var proof: PeerProof {
    guard let session else { return begin == nil && failure == nil ? .notAsked : .anonymous }
    return session.isEstablished ? session.peer.first?.node.map { .node($0) } ?? .anonymous : .anonymous
  }

  package func start(
    received: @escaping @Sendable (ByteBuffer) -> Void, writable: @escaping @Sendable (Bool) -> Void,
    closed: @escaping @Sendable ((any Error)?) -> Void
  ) {
    inner.start(
      received: { [self] in if let data = data(in: $0), data.readableBytes > 0 { received(data) } }, writable: writable,
      closed: { [self] error in
        if !hasHeard { wasIgnored() }
        closed(failure ?? error)
      })
    sendOutput()
  }

  private func data(in bytes: ByteBuffer) -> ByteBuffer? {
    guard failure == nil else { return nil }
    hasHeard = true
    do throws(SecurityError) {
      if let begin = begin.take() { session = try begin(TLSSession.begins(bytes)) }
      guard let session else { return bytes }
      let data = try session.decrypt(bytes)
      if session.isEstablished { try check(session) }
      sendOutput()
      return data
    } catch {
      failure = error
      failed(error)
      close()
      return nil
    }
  }

  package func send(_ bytes: ByteBuffer) {
    guard let session else { return proof == .notAsked ? inner.send(bytes) : () }
    session.encrypt(bytes)
    sendOutput()
  }

  package func close() {
    session?.close()
    sendOutput()
    inner.close()
  }

  private func sendOutput() {
    if let output = session?.takeOutput() { inner.send(output) }
  }
}
