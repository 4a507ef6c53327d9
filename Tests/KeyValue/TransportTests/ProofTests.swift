import Keys
import NIOCore
import Runtime
import Testing
import Transport

/// A network on which every peer has proved the same.
private struct ProvingNetwork: Network {
  var inner: any Network
  var proof: PeerProof

  final class Proved: Connection {
    let inner: any Connection
    let proof: PeerProof

    init(_ inner: any Connection, _ proof: PeerProof) {
      self.inner = inner
      self.proof = proof
    }

    var remote: Address { inner.remote }
    var isWritable: Bool { inner.isWritable }
    func send(_ bytes: ByteBuffer) { inner.send(bytes) }
    func close() { inner.close() }

    func start(
      received: @escaping @Sendable (ByteBuffer) -> Void, writable: @escaping @Sendable (Bool) -> Void,
      closed: @escaping @Sendable ((any Error)?) -> Void
    ) {
      inner.start(received: received, writable: writable, closed: closed)
    }
  }

  func listen(on address: Address, loop: any Loop, accept: @escaping @Sendable (any Connection) -> Void) async throws
    -> any Listener
  {
    try await inner.listen(on: address, loop: loop) { [proof] in accept(Proved($0, proof)) }
  }

  func connect(to address: Address, loop: any Loop, timeoutNanoseconds: UInt64) async throws -> any Connection {
    Proved(try await inner.connect(to: address, loop: loop, timeoutNanoseconds: timeoutNanoseconds), proof)
  }
}

extension HandshakeTests {
  @Test(
    "takes a peer, in both directions, only for the node that its certificate names",
    arguments: [
      (PeerProof.node(CertifiedNode(cluster: "\(clusterID)", number: 1)), ""), (.anonymous, "needs a certificate"),
      (.node(CertifiedNode(cluster: "\(clusterID)", number: 3)), "is for node 3"),
      (.node(CertifiedNode(cluster: "other", number: 1)), "of cluster other"),
    ])
  func certificates(proof: PeerProof, cause: String) {
    let cluster = Cluster(1)
    var runtime = cluster.world.makeRuntime(node: 2)
    runtime.network = ProvingNetwork(inner: runtime.network, proof: proof)
    let other = TestNode(2, runtime: runtime)
    runtime.spawn { _ = try? await other.transport.start(listenOn: Cluster.address(2)) }
    cluster.world.advance(nanoseconds: second)
    cluster[1].transport.setPeers([NodeID(2): Cluster.address(2)])
    other.transport.setPeers([NodeID(1): Cluster.address(1)])
    cluster.world.advance(nanoseconds: 3 * second)
    #expect(cluster[1].isConnected(to: 2) == cause.isEmpty && other.isConnected(to: 1) == cause.isEmpty)
    for error in [cluster[1].lastError(of: 2), other.lastError(of: 1)] where !cause.isEmpty {
      #expect(error.contains(cause), "\(error)")
    }
  }
}
