import CLibSSL
import NIOCore

/// TLS for one connection, without a socket: bytes in, bytes out. One thread at a time uses it.
package final class TLSSession {
  /// Judges the peer's certificates, of which there may be none. No data passes before it has returned.
  package typealias Verifier = ([Certificate]) throws(SecurityError) -> Void

  private let handle: OpaquePointer?
  private let context: TLSContext
  private let wire = Wire()
  private let verify: Verifier
  /// What was to be sent before the handshake was over.
  private var early = ByteBuffer()
  private var hasFailed = false
  package private(set) var isEstablished = false
  package private(set) var isClosedByPeer = false
  package private(set) var peer: [Certificate] = []

  /// Whether a connection that begins with these bytes speaks TLS.
  package static func begins(_ bytes: ByteBuffer) -> Bool {
    zip(bytes.readableBytesView, [0x16, 0x03]).allSatisfy { $0 == $1 }
  }

  /// A client's first message is in the output at once.
  package init(_ context: TLSContext, serverName: String? = nil, verify: @escaping Verifier) {
    self.context = context
    self.verify = verify
    handle = SSL_new(context.handle)
    let bio = BIO_new(Wire.method)
    precondition(handle != nil && bio != nil, "OpenSSL has no memory")
    BIO_set_data(bio, Unmanaged.passUnretained(wire).toOpaque())
    BIO_set_init(bio, 1)
    SSL_set_bio(handle, bio, bio)
    if context.isServer {
      SSL_set_accept_state(handle)
    } else {
      if let serverName, IPAddress(serverName) == nil { _ = apus_set_server_name(handle, serverName) }
      SSL_set_connect_state(handle)
      SSL_do_handshake(handle)
    }
  }

  deinit { SSL_free(handle) }

  /// Takes bytes from the peer, and returns the data that they complete. There may be output afterwards, also after an error.
  package func decrypt(_ bytes: ByteBuffer) throws(SecurityError) -> ByteBuffer {
    guard !hasFailed else { throw SecurityError("the TLS connection has failed") }
    if isClosedByPeer { return ByteBuffer() }
    wire.input = bytes
    defer { wire.input = ByteBuffer() }
    // `SSL_get_error` needs an empty queue. To look is much cheaper than to clear.
    if ERR_peek_error() != 0 { ERR_clear_error() }
    do throws(SecurityError) {
      if !isEstablished { try shakeHands() }
      return isEstablished ? try read() : ByteBuffer()
    } catch {
      hasFailed = true
      throw error
    }
  }

  private func shakeHands() throws(SecurityError) {
    let status = SSL_do_handshake(handle)
    guard status == 1 else {
      if SSL_get_error(handle, status) == SSL_ERROR_WANT_READ { return }
      throw SecurityError(openSSL: "the TLS handshake failed")
    }
    // A server's list lacks the client's own certificate.
    let list = SSL_get_peer_cert_chain(handle)
    let own = context.isServer ? [SSL_get0_peer_certificate(handle)] : []
    let all = own + (0..<apus_certificates_count(list)).map { apus_certificate_at(list, $0) }
    peer = all.compactMap { $0.map { Certificate(sharing: $0) } }
    try verify(peer)
    isEstablished = true
    encrypt(exchange(&early, with: ByteBuffer()))
  }

  private func read() throws(SecurityError) -> ByteBuffer {
    var data = ByteBuffer()
    while wire.input.readableBytes > 0 || SSL_has_pending(handle) == 1 {
      var status: CInt = 0
      data.writeWithUnsafeMutableBytes(
        minimumWritableBytes: max(wire.input.readableBytes, Int(SSL_pending(handle)), 256)
      ) {
        status = SSL_read(handle, $0.baseAddress, CInt(clamping: $0.count))
        return Int(max(0, status))
      }
      if status > 0 { continue }
      switch SSL_get_error(handle, status) {
      case SSL_ERROR_WANT_READ: break
      case SSL_ERROR_ZERO_RETURN: isClosedByPeer = true
      default: throw SecurityError(openSSL: "a TLS record cannot be read")
      }
      break
    }
    return data
  }

  /// Adds the data to the output. After a failure nothing more is sent.
  package func encrypt(_ data: ByteBuffer) {
    guard !hasFailed, data.readableBytes > 0 else { return }
    guard isEstablished else {
      early.writeImmutableBuffer(data)
      return
    }
    wire.output.reserveCapacity(minimumWritableBytes: data.readableBytes + data.readableBytes / 256 + 64)
    var written = 0
    hasFailed = data.withUnsafeReadableBytes { SSL_write_ex(handle, $0.baseAddress, $0.count, &written) } != 1
    if hasFailed { ERR_clear_error() }
  }

  /// Adds the notice that no more data follows.
  package func close() {
    if isEstablished, !hasFailed { SSL_shutdown(handle) }
    hasFailed = true
    ERR_clear_error()
  }

  /// What has to go to the peer.
  package func takeOutput() -> ByteBuffer? {
    wire.output.readableBytes == 0 ? nil : exchange(&wire.output, with: ByteBuffer())
  }

  /// Whether the client has named the port's protocol by ALPN.
  package var hasAgreedOnProtocol: Bool {
    var (name, count): (UnsafePointer<UInt8>?, CUnsignedInt) = (nil, 0)
    SSL_get0_alpn_selected(handle, &name, &count)
    return count > 0
  }

  /// Once the handshake is over.
  package var facts: TLSFacts {
    TLSFacts(
      version: String(cString: SSL_get_version(handle)),
      cipher: String(cString: SSL_CIPHER_get_name(SSL_get_current_cipher(handle))), certificate: peer.first)
  }

  package var channelBinding: [UInt8]? { context.channelBinding }
}

/// What the two sides of a connection have agreed on, and the peer's certificate, which has been verified.
package struct TLSFacts: Sendable {
  package let version: String
  package let cipher: String
  package let certificate: Certificate?
}

/// The encrypted bytes, as a BIO. OpenSSL's own memory BIO would keep its largest size for as long as the connection lives.
private final class Wire {
  var input = ByteBuffer()
  var output = ByteBuffer()

  private static func of(_ bio: OpaquePointer?) -> Wire {
    Unmanaged<Wire>.fromOpaque(BIO_get_data(bio)).takeUnretainedValue()
  }

  // `unsafe`: it is never changed once it is made.
  nonisolated(unsafe) static let method: OpaquePointer? = {
    let method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "byte buffers")
    BIO_meth_set_write(method) { bio, bytes, count in
      CInt(Wire.of(bio).output.writeBytes(UnsafeRawBufferPointer(start: bytes, count: Int(count))))
    }
    BIO_meth_set_read(method) { bio, into, capacity in
      let wire = Wire.of(bio)
      let count = wire.input.readWithUnsafeReadableBytes {
        let taken = UnsafeRawBufferPointer(rebasing: $0.prefix(Int(capacity)))
        UnsafeMutableRawBufferPointer(start: into, count: taken.count).copyMemory(from: taken)
        return taken.count
      }
      apus_set_retry(bio, count == 0 ? 1 : 0)
      return count == 0 ? -1 : CInt(count)
    }
    BIO_meth_set_ctrl(method) { _, command, _, _ in command == BIO_CTRL_FLUSH ? 1 : 0 }
    return method
  }()
}
