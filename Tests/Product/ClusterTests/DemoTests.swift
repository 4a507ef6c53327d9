import Foundation
import LiveWorkloads
import Testing

extension ClusterTests {
  @Test("apus demo serves from three nodes, and leaves nothing behind even if it is killed", arguments: [false, true])
  func demo(isKilled: Bool) throws {
    let scratch = try SharedCluster.scratch("demo")
    let files = FileManager.default
    let temporary = scratch.directory.appendingPathComponent("tmp")
    try files.createDirectory(at: temporary, withIntermediateDirectories: true)
    defer { try? files.removeItem(at: scratch.directory) }
    // The input stays open until the shell has answered.
    let script = """
      cd "$TMPDIR/.." && mkfifo in || exit
      "$0" demo --sql-port $1 <in >out 2>&1 &
      exec 3>in
      echo "SELECT count(*) || ' nodes' FROM sys.nodes;" >&3
      timeout 90 sh -c 'until grep -q "1 row" out; do sleep 0.1; done'
      ls "$TMPDIR"/*; cat out
      \(isKilled ? "kill -KILL $!" : "exec 3>&-")
      wait $!
      """
    let output = try Program.run(
      "/bin/bash", ["-c", script, scratch.binary.path, "\(scratch.sqlPort)"],
      ["TMPDIR": temporary.path, "APUS_NODE": "7", "PGSSLMODE": "require"])
    #expect(output.text.contains("3 nodes") && output.text.contains("node3.log"), "\(output.text)")
    #expect(output.status == (isKilled ? 137 : 0))
    try Wait.until("the demo's directory is gone") { try files.contentsOfDirectory(atPath: temporary.path).isEmpty }
    for node in 0..<3 { #expect((try? Wire.http(scratch.sqlPort + 3000 + node, "livez")) == nil) }
  }

  @Test("A node names its fault switches in its log and its status")
  func faultSwitches() throws {
    var cluster = try SharedCluster.scratch("switches")
    cluster.nodes = 1
    defer { _ = try? cluster.destroy() }
    try cluster.start()
    #expect(try !cluster.apus("status").text.contains("fault switch"))
    try cluster.stop()
    cluster.environment = [
      "APUS_PERTURB": "wal.slow-sync:0.01", "APUS_WALL_SKEW_US": "1000", "APUS_PRETEND_VERSION": "99",
      "APUS_LINK_DELAYS_MS": "2=40",
    ]
    try cluster.start()
    let log = try String(contentsOf: cluster.directory.appendingPathComponent("node1/apus.log"), encoding: .utf8)
    let status = try cluster.apus("status").text
    for name in [
      "APUS_PERTURB=wal.slow-sync:0.01", "APUS_WALL_SKEW_US=1000", "APUS_PRETEND_VERSION=99", "link_delays_ms=2=40",
    ] {
      #expect(log.contains(name) && status.contains(name), "\(name)")
    }
  }
}
