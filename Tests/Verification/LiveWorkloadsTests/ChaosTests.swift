import Foundation
import LiveWorkloads
import Testing

@Suite("Faults on real processes")
struct ChaosTests {
  private static let folder = URL(fileURLWithPath: #filePath)
    .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()
    .appendingPathComponent("cluster/faults")

  @Test("The profiles that come along can be read")
  func profiles() throws {
    let names = try FileManager.default.contentsOfDirectory(atPath: Self.folder.path).sorted()
    #expect(names.contains("processes.yaml") && names.contains("links.yaml"))
    for name in names {
      let data = try Data(contentsOf: Self.folder.appendingPathComponent(name))
      #expect(try !ChaosProfile(data).faults.isEmpty, "\(name)")
    }
  }

  @Test(
    "A mistake in a profile is named",
    arguments: [
      "faults: [kil]", "round: 3", "nodes: 2", "faults: []", "kill", "faults: [ring]", "nodes: 3\nnodes: 4",
      "faults: [kill", "nodes: [3]", "# a\r\nnodes: 2\r\n", "nodes: 3\n---\nnodes: 4",
    ])
  func mistakes(text: String) { #expect(throws: ChaosProfile.Mistake.self) { try ChaosProfile(Data(text.utf8)) } }

  @Test(
    "A profile means the same however it is written and saved",
    arguments: [
      "# five\r\nnodes: 5 # of them\r\nfaults: [kill, pause]\r\n", "nodes: 5\nfaults:\n  - kill\n  - pause",
      "---\n{nodes: '5', faults: [\"kill\",\n pause]}", "nodes: 5\rfaults: kill, pause\r",
    ])
  func forms(text: String) throws {
    let profile = try ChaosProfile(Data(("\u{feff}" + text).utf8))
    #expect(profile.nodes == 5 && profile.faults == [.kill, .pause])
  }

  @Test("A page shows what happened, and is safe to open")
  func page() {
    var record = ChaosRecord()
    record.events = [(.seconds(1), "kill -9 of <node> 2")]
    record.samples = [
      .init(time: .seconds(1), operationsPerSecond: 100, median: 2, slowest: 9),
      .init(time: .seconds(2), operationsPerSecond: 0, median: nil, slowest: nil),
    ]
    let html = ChaosPage(title: "a run", command: "tools/faults --seed 7", record: record).html
    #expect(html.contains("kill -9 of &lt;node> 2") && !html.contains("<node>"))
    #expect(html.contains("tools/faults --seed 7") && html.contains("<rect") && html.contains("<polyline"))
  }
}
