import Simulation
import Testing

@Suite("The workers of a queue")
struct SkipLockedTests {
  /// `due` puts the jobs into another order than their keys.
  private static let order = (1...300).sorted { $0 * 37 % 301 < $1 * 37 % 301 }

  @Test(
    "each lock the first free jobs, and no others",
    arguments: [
      ("ORDER BY k", Array(1...300)), ("ORDER BY k DESC", (1...300).reversed()), ("ORDER BY due", order),
      ("ORDER BY due DESC", order.reversed()), ("WHERE kind = 0 ORDER BY due", order.filter { $0 % 5 == 0 }),
      ("ORDER BY due + 0", order),
    ])
  func firstFree(clause: String, expected: [Int]) throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1)
    let sessions = try [1, 2, 3, 1].map { try OpenSession(on: $0, of: cluster) }
    try sessions[0].run("CREATE TABLE job (k int8 PRIMARY KEY, due int8, kind int8); CREATE INDEX ON job (due)")
    try sessions[0].run("INSERT INTO job SELECT g, g * 37 % 301, g % 5 FROM generate_series(1, 300) g")
    var left = expected[...]
    for (session, count) in zip(sessions, [1, 40, 2]) {
      let taken = try session.run("BEGIN; SELECT k FROM job \(clause) LIMIT \(count) FOR UPDATE SKIP LOCKED")
      #expect(taken == left.prefix(count).map(String.init).joined(separator: " "))
      left = left.dropFirst(count)
    }
    #expect(try sessions[3].run("SELECT count(*) FROM (SELECT k FROM job FOR UPDATE SKIP LOCKED) free") == "257")
    try sessions[0].run("ROLLBACK")
    let next = try sessions[3].run("SELECT k FROM job \(clause) LIMIT 2 FOR UPDATE SKIP LOCKED")
    #expect(next == "\(expected[0]) \(expected[43])")
  }
}
