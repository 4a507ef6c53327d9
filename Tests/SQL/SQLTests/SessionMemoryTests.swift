import Runtime
import Sessions
import Testing

@Suite("The memory of sessions")
struct SessionMemoryTests {
  @Test("What takes more than a session may have ends with what to do, and gives everything back")
  func refused() async throws {
    let node = MemoryBudget(of: "the node", bytesMax: 4 << 20)
    var limits = SessionLimits()
    limits.execution.memory = node
    let session = try await TestSession(limits: limits)
    let series = "SELECT g FROM generate_series(1, 100000) g"
    for statement in [
      "\(series) EXCEPT SELECT 0", "BEGIN; DECLARE c CURSOR WITH HOLD FOR \(series); COMMIT",
    ] {
      #expect(await session.transcript(statement).contains("ERROR: 53200"), "\(statement)")
      _ = await session.transcript("ROLLBACK")
      #expect(node.takenBytes == 0, "\(statement)")
    }
    #expect(await session.transcript("SELECT g FROM generate_series(1, 3) g EXCEPT SELECT 0").contains("SELECT 3"))
  }

  @Test("Prepared statements, settings and savepoints count, for as long as the session has them")
  func kept() async throws {
    let node = MemoryBudget(of: "the node", bytesMax: 8 << 20)
    var limits = SessionLimits()
    limits.execution.memory = node
    let session = try await TestSession(limits: limits)
    let text = String(repeating: "x", count: 50_000)
    for (begin, keep, end) in [
      ("SELECT 1", "PREPARE p# AS SELECT '\(text)'", "DEALLOCATE ALL"),
      ("BEGIN", "SAVEPOINT s#; SET my.text = '\(text)#'", "ROLLBACK"),
    ] {
      _ = await session.transcript(begin)
      var refusedAt: Int?
      for number in 0..<60 where refusedAt == nil {
        let said = await session.transcript(keep.replacing("#", with: "\(number)"))
        if said.contains("ERROR: 53200") { refusedAt = number }
      }
      #expect((2...50).contains(refusedAt ?? 0), "\(begin): \(refusedAt ?? 0)")
      #expect(node.takenBytes > 1 << 20)
      _ = await session.transcript(end)
      #expect(node.takenBytes == 0, "\(end)")
    }
  }
}
