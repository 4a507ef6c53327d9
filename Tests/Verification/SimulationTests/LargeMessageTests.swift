import Node
import Simulation
import Testing
import Values

@Suite("A statement that outgrows the transport's frames")
struct LargeMessageTests {
  private let cluster = SimulatedCluster(seed: 1)

  private func start(payloadBytesMax: Int) throws {
    cluster.payloadBytesMax = payloadBytesMax
    cluster.tuneTablets = { ($0.answerBytes, $0.searchedKeysMax, $0.slicedKeysMax) = (4_096, 1_000, 2) }
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    #expect(try outcome("CREATE TABLE t (k int PRIMARY KEY, v text)") == "0 rows")
    #expect(try outcome("INSERT INTO t SELECT generate_series(1, 50), 'x'") == "0 rows")
  }

  /// Through a node that does not lead the table, once that is there.
  private func outcome(_ statement: String) throws -> String {
    let node = ((try? cluster.leaderOfTable()) ?? 0) % 3 + 1
    do { return "\(try cluster.run(on: node) { try await $0.run(statement, timeout: "20s") }.count) rows" } catch let
      error as SQLError
    {
      return error.state.code
    }
  }

  @Test("returns its rows in pieces, and changes each once")
  func largeResult() throws {
    try start(payloadBytesMax: 1 << 20)
    #expect(try outcome("UPDATE t SET v = v || 'y' RETURNING row(repeat(v, 50000))") == "50 rows")
    #expect(try outcome("SELECT FROM t WHERE v = 'xy'") == "50 rows")
  }

  @Test("is refused at once where it cannot be cut, and its tablet goes on")
  func refusals() throws {
    try start(payloadBytesMax: 64 << 10)
    for statement in [
      "UPDATE t SET v = repeat(repeat(v, 1000), 40000) WHERE k = 1",
      "INSERT INTO t VALUES (0, '\(String(repeating: "x", count: 100_000))')",
      "BEGIN; DELETE FROM t WHERE k = 1 RETURNING repeat(v, 100000)",
    ] { #expect(try outcome(statement) == "54000", "\(statement.prefix(80))") }
    #expect(try outcome("DELETE FROM t WHERE k > 1 RETURNING k") == "49 rows")
  }
}
