import Foundation
import LiveWorkloads
import Testing

/// Clusters that earlier releases have stored. `tools/make-fixture` has made each, with that release's answers.
extension ClusterTests {
  @Test("A cluster of an earlier release opens whole, and takes writes", arguments: [9])
  func storedCluster(format: Int) throws {
    let fixture = SharedCluster.repository.appendingPathComponent("Tests/Product/ClusterTests/Fixtures/format-\(format)")
    let cluster = try scratchCluster("stored", 21_000)
    defer { _ = try? cluster.destroy() }
    try FileManager.default.createDirectory(at: cluster.directory, withIntermediateDirectories: true)
    let unpacked = try Program.run(
      "/bin/sh",
      [
        "-c", #"tar -C "$0" -xzf "$1" && echo "sql_port=$2" >>"$0/cluster.conf""#, cluster.directory.path,
        fixture.appendingPathComponent("cluster.tar.gz").path, "\(cluster.sqlPort)",
      ])
    try #require(unpacked.status == 0, "\(unpacked.text)")
    func storedFormats() throws -> [Int] {
      try (1...3).map { Int(try Data(contentsOf: cluster.directory.appendingPathComponent("node\($0)/identity"))[8]) }
    }
    try #require(try storedFormats() == [format, format, format])

    try cluster.start()
    #expect(try storedFormats().allSatisfy { $0 > format }, "the earlier release has to refuse the directories")
    try expectTranscript("reads", in: fixture, port: cluster.sqlPort)
    // The stop flushes what came from the old log, in today's formats.
    try cluster.stop()
    try cluster.start()
    try expectTranscript("reads", in: fixture, port: cluster.sqlPort + 1)
    try expectTranscript("writes", in: fixture, port: cluster.sqlPort + 2)
  }

  /// Runs `name.sql` with psql, and compares the output with `name.out`.
  private func expectTranscript(_ name: String, in fixture: URL, port: Int) throws {
    let script = #"timeout 120 psql -X -a -A -v VERBOSITY=sqlstate <"$0.sql" 2>&1 | diff -U 2 "$0.out" -"#
    let difference = try Program.run(
      "/bin/sh", ["-c", script, fixture.appendingPathComponent(name).path],
      [
        "PGHOST": "127.0.0.1", "PGPORT": "\(port)", "PGUSER": "apus", "PGDATABASE": "apus", "PGTZ": "UTC",
        "PGCLIENTENCODING": "UTF8",
      ])
    #expect(difference.status == 0, "\(name).sql:\n\(difference.text)")
  }
}
