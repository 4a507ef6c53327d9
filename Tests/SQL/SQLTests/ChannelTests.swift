import Schema
import SessionRegistry
import Synchronization
import Testing

@Suite("LISTEN and NOTIFY")
struct ChannelTests {
  /// What one session hears while it runs these statements.
  private func heard(_ statements: [String]) async throws -> [String] {
    let session = try await TestSession()
    let heard = Mutex<[String]>([])
    var client = SessionClient(address: nil) { _ in }
    client.hear = { message in heard.withLock { $0.append("\(message.channel) \(message.payload)") } }
    await session.session.attach(client)
    for statement in statements {
      let answer = await session.transcript(statement)
      #expect(!answer.contains("ERROR"), "\(statement): \(answer)")
    }
    return heard.withLock { $0 }
  }

  @Test("A transaction's messages are heard at its commit, each once, without those that it took back")
  func commit() async throws {
    let all = try await heard([
      "NOTIFY a, 'too early'", "BEGIN", "LISTEN a", "NOTIFY a, '1'", "SAVEPOINT s", "NOTIFY a, '2'", "LISTEN b",
      "ROLLBACK TO s", "NOTIFY a, '1'", "SELECT pg_notify('a', '3')", "NOTIFY b", "COMMIT",
    ])
    #expect(all == ["a 1", "a 3"])
  }

  @Test("Each row can send a message")
  func rows() async throws {
    let all = try await heard(["LISTEN a", "SELECT pg_notify('a', g::text) FROM generate_series(1, 3) g"])
    #expect(all == ["a 1", "a 2", "a 3"])
  }

  @Test("Nothing is heard after UNLISTEN", arguments: ["UNLISTEN a", "UNLISTEN *", "DISCARD ALL"])
  func end(statement: String) async throws {
    #expect(try await heard(["LISTEN a", "NOTIFY a", statement, "NOTIFY a"]) == ["a "])
    #expect(try await heard(["LISTEN a", "BEGIN", "UNLISTEN a", "ROLLBACK", "NOTIFY a"]) == ["a "])
  }

  @Test("A message that is too long is refused")
  func limits() async throws {
    let session = try await TestSession()
    let answers = [
      await session.transcript("SELECT pg_notify('', 'x')"),
      await session.transcript("SELECT pg_notify(repeat('x', 64), 'x')"),
      await session.transcript("SELECT pg_notify('x', repeat('x', 8000))"),
    ]
    #expect(
      answers == [
        "ERROR: 22023: channel name cannot be empty", "ERROR: 22023: channel name too long",
        "ERROR: 22023: payload string too long",
      ])
  }
}
