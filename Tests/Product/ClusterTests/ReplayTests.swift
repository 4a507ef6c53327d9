import LiveWorkloads
import Testing

@Suite("A simulated cluster")
struct ReplayTests {
  @Test("runs alike in two processes, whose sets and dictionaries have other orders", arguments: ["bank", "schema"])
  func otherProcess(workload: String) throws {
    func run(_ flags: [String]) throws -> (hash: Substring, flags: [String]) {
      let text = try Program.run(
        SharedCluster.binary.path, ["simulate", "--workload", workload, "--seed", "5"] + flags
      ).text
      let found = try #require(text.firstMatch(of: /event hash (\d+)\nscenario +(.+)/), "\(text)")
      return (found.1, found.2.split(separator: " ").map(String.init))
    }
    // The second process is given the scenario that the first one has printed.
    let first = try run(["--nodes", "3"])
    #expect(try run(first.flags).hash == first.hash)
  }
}
