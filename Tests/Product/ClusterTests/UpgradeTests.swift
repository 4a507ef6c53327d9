import Foundation
import LiveWorkloads
import Testing

extension ClusterTests {
  @Test("Under load, nodes get a later release one by one, one goes back, and after the finalize none can")
  func rollingUpgrade() throws {
    var cluster = try SharedCluster.scratch("upgrade")
    defer { _ = try? cluster.destroy() }
    try cluster.start()
    let version = Int(try cluster.metric("apus_cluster_version", of: 1))
    #expect(try cluster.metric("apus_row_cache_bytes", of: 1) >= 0)
    #expect(try cluster.apus("upgrade", "finalize").text.contains("there is nothing to finalize"))
    let run = try SharedWorkload.started(on: cluster)
    func restart(_ node: Int, isNew: Bool) throws {
      cluster.environment["APUS_PRETEND_VERSION"] = isNew ? "\(version + 1)" : nil
      for verb in ["stop", "start"] { try cluster.node(node, verb) }
      let before = run.successes
      try Wait.until("every client goes on", seconds: 30) { run.everyClient(since: before) }
    }
    func awaitStatus(_ text: String) throws {
      try Wait.until("the status says \"\(text)\"") { try cluster.apus("upgrade", "status").text.contains(text) }
    }

    for node in 1...3 { try restart(node, isNew: true) }
    try restart(2, isNew: false)
    try awaitStatus("node 2 knows versions up to \(version)")
    let refused = try cluster.apus("upgrade", "finalize")
    #expect(refused.status == 1 && refused.text.contains("node 2"), "\(refused.text)")
    try restart(2, isNew: true)
    try awaitStatus("all nodes know version \(version + 1)")
    try Wait.until("the leader hears all nodes, too") { try cluster.apus("upgrade", "finalize").status == 0 }
    try awaitStatus("cluster version \(version + 1)")

    let error = #expect(throws: LocalCluster.ScriptError.self) { try restart(3, isNew: false) }
    #expect(error?.output.contains("The data is unchanged") == true, "\(String(describing: error))")
    try restart(3, isNew: true)
    let report = run.finish(at: cluster.targets)
    #expect(report.isGood, "\(report.text)")
  }
}
