import LiveWorkloads
import Testing

@Suite("A simulated cluster")
struct ReplayTests {
  @Test("runs alike in two processes, whose sets and dictionaries have other orders", arguments: ["bank", "schema"])
  func otherProcess(workload: String) throws {
    let hashes = try (0..<2).map { _ in
      let output = try Program.run(SharedCluster.binary.path, ["simulate", "--workload", workload, "--seed", "5"])
      return try #require(output.text.firstMatch(of: /event hash \d+/), "\(output.text)").0
    }
    #expect(hashes[0] == hashes[1])
  }
}
