import Runtime
import Sessions
import Synchronization
import Testing

/// `'now'` is the start of the transaction, however it reaches the session.
@Suite struct TransactionTimeTests {
  /// Each reading is later than the one before.
  private final class TickingClock: Clock {
    private let time = Mutex<UInt64>(1_700_000_000_000_000)

    func monotonicNanoseconds() -> UInt64 { 1_000_000 }

    func wallMicroseconds() -> UInt64 {
      time.withLock { time in
        time += 1
        return time
      }
    }
  }

  private let test: TestSession

  init() async throws {
    let plane = MemoryDataPlane()
    let factory = SQLSessionFactory(
      dataPlane: plane, clock: TickingClock(), random: SeededSource(1), limits: SessionLimits())
    test = try await TestSession(of: factory, on: plane, processID: 1)
    _ = await test.transcript("CREATE TABLE t (id int PRIMARY KEY, at timestamptz, began timestamptz DEFAULT now())")
  }

  /// The rows in which `'now'` was right, and how many different times they have.
  private func counts() async -> Substring {
    await test.transcript("SELECT count(*), count(DISTINCT at) FROM t WHERE at = began").split(separator: "\n")[1]
  }

  private func execute(_ sql: String, _ parameters: [String] = []) async throws {
    try await test.session.parse(name: "", sql: sql, parameterTypes: [])
    try await test.session.bind(
      portal: "", statement: "", parameters: parameters.map { Array($0.utf8)[...] }, parameterFormats: [],
      resultFormats: [])
    _ = try await test.session.execute(portal: "", maxRows: 0, sink: TranscriptSink())
    try await test.session.sync()
  }

  @Test("in a parameter or a literal of the extended protocol", arguments: [false, true])
  func extended(isInBlock: Bool) async throws {
    if isInBlock { _ = await test.transcript("BEGIN") }
    for id in 1...3 {
      try await execute("INSERT INTO t VALUES ($1, $2)", ["\(id)", "now"])
      try await execute("INSERT INTO t VALUES (\(10 + id), 'now')")
    }
    #expect(await counts() == (isInBlock ? "6|1" : "6|6"))
  }

  @Test("in the input of COPY")
  func copy() async throws {
    _ = await test.transcript("BEGIN")
    _ = await test.transcript("COPY t (id, at) FROM STDIN", copyInput: [Array("1\tnow\n".utf8)])
    #expect(await counts() == "1|1")
  }
}
