import Testing

/// The data plane of these tests lets each change pass a lock, as a cluster does whose node is silent.
@Suite("A dump whose lock a change has passed")
struct LockedNameTests {
  @Test(
    "fails where the name of a column has passed to another one",
    arguments: ["DROP v; ALTER TABLE t ADD v int DEFAULT 7", "RENAME v TO w; ALTER TABLE t RENAME k TO v"])
  func reusedName(change: String) async throws {
    let writer = try await TestSession()
    let reader = try await TestSession(plane: writer.plane)
    _ = await writer.transcript("CREATE TABLE t (id int PRIMARY KEY, k int, v int)")
    _ = await reader.transcript(
      "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; LOCK t IN ACCESS SHARE MODE; SELECT 1")
    _ = await writer.transcript("ALTER TABLE t ADD other int")
    #expect(await !reader.transcript("SELECT max(v) FROM t").contains("40001"))
    _ = await writer.transcript("ALTER TABLE t \(change)")
    #expect(await reader.transcript("SELECT max(v) FROM t").contains("40001"))
  }
}
