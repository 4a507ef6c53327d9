import Schema
import SessionState
import Sessions
import Testing

@Suite struct PolicyAuthorTests {
  @Test("A policy in live changes has no more rights over sessions than its table's owner")
  func sessions() async throws {
    let admin = try await TestSession()
    _ = await admin.transcript("CREATE USER subscriber; CREATE ROLE tenant")
    var factory = SQLSessionFactory(dataPlane: admin.plane, clock: TestClock(), random: SeededSource(1))
    factory.ownerOfGivenRows = try #require(admin.plane.catalog.roleObject(named: "tenant")).id
    let session = try await factory.makeSession(
      for: .client("subscriber"), database: "apus", settings: [], processID: 43, loop: admin.loop)
    let tester = TestSession(plane: admin.plane, loop: admin.loop, session: session)
    #expect(await tester.transcript("SELECT pg_cancel_backend(43)").contains("42501"))
    let shown = await tester.transcript("SELECT query FROM pg_stat_activity WHERE pid = 43")
    #expect(shown.contains("<insufficient privilege>"), "\(shown)")
  }
}
