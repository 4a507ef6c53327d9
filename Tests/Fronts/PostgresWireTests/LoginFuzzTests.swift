import Crypto
import Foundation
import Logging
import NIOCore
import PostgresWire
import Runtime
import Security
import Testing

private struct OneRole: RoleSource {
  let verifier = ScramVerifier(password: "pencil", salt: [1])
  let secret: [UInt8] = [2]

  func role(named name: String) -> LoginRole? { name == "me" ? LoginRole(canLogin: true, verifier: verifier) : nil }
  func isMember(_ user: String, of role: String) -> Bool { false }
  func awaitCurrent() async -> Bool { true }
}

extension FuzzTests {
  @Test("Logins with some bytes changed make no session, and leave no connection")
  func logins() throws {
    let directory = CertificateDirectory(NSTemporaryDirectory() + "/apus-logins-\(UUID().uuidString)")
    defer { try? FileManager.default.removeItem(atPath: directory.path) }
    let (authority, key) = (try Authority.create(days: 1), try Key.generate())
    let certificate = try authority.issue(node: CertifiedNode(cluster: "c", number: 1), hosts: [], for: key, days: 1)
    try directory.save([certificate], key, as: "node", authorities: authority.certificate.pem)
    try SecretFile.write(Array("host all all all scram-sha-256".utf8), to: directory.file("rules"))
    let world = SimulatedWorld(seed: 1)
    let clock = world.makeRuntime(node: 1).clock
    let gatekeeper = Gatekeeper(
      files: try SecurityFiles(.init(directory: directory, hostRules: directory.file("rules"))), roles: OneRole(),
      audit: AuditLog(logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }, clock: clock), clock: clock)
    let services = WireServices(
      settings: WireSettings(), factory: FakeFactory(), random: FixedRandom(), gatekeeper: gatekeeper)
    let nonce = "abc" + Base64.encode(FixedRandom().bytes(count: ScramExchange.nonceByteCount))
    let proof = Base64.encode([UInt8](repeating: 3, count: 32))
    var login = ClientText.bytes(of: "Startup user=me")
    for body in ["SCRAM-SHA-256\0\0\0\0\u{b}n,,n=,r=abc", "c=biws,r=\(nonce),p=\(proof)"] {
      login.writeMultipleIntegers(UInt8(ascii: "p"), UInt32(4 + body.utf8.count))
      login.writeString(body)
    }
    login.writeImmutableBuffer(ClientText.bytes(of: "Query \"rows 3\""))
    for seed in [0] + Self.seeds {
      var (generator, bytes) = (SeededGenerator(seed: seed), login)
      for _ in 0..<seed % 4 {
        let place = Int.random(in: 0..<bytes.readableBytes, using: &generator)
        bytes.setInteger([0, 0x16, 0x2c, 0xff, UInt8.random(in: 0...255, using: &generator)][place % 5], at: place)
      }
      let (loop, socket) = (TestLoop(), TestSocket())
      let connection = TestWire.connect(socket, services: services, loop: loop)
      while let piece = bytes.readSlice(length: min(bytes.readableBytes, 1 + Int(seed % 40))), piece.readableBytes > 0 {
        connection.assumeIsolated { $0.received(piece) }
        loop.runUntilIdle()
        #expect(services.counters.connectionsAuthenticated == 0, "SEED=\(seed)")
      }
      if seed == 0 { #expect(socket.isClosed && gatekeeper.audit.refusalCount == 1) }
      loop.advance(nanoseconds: 120_000_000_000)
      #expect(services.counters.connectionsOpen == 0, "SEED=\(seed)")
    }
    withExtendedLifetime(world) {}
  }
}
