import Foundation
import LiveWorkloads
import Testing

@Suite("Faults on real processes")
struct ChaosTests {
  private static let folder = URL(fileURLWithPath: #filePath)
    .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()
    .appendingPathComponent("cluster/faults")

  @Test("The profiles that come along can be read")
  func profiles() throws {
    let names = try FileManager.default.contentsOfDirectory(atPath: Self.folder.path).sorted()
    #expect(names.contains("processes.yaml") && names.contains("links.yaml"))
    for name in names {
      let text = try String(contentsOf: Self.folder.appendingPathComponent(name), encoding: .utf8)
      #expect(try !ChaosProfile(text).faults.isEmpty, "\(name)")
    }
  }

  @Test(
    "A mistake in a profile is named",
    arguments: ["faults: [kil]", "round: 3", "nodes: 2", "faults: []", "kill", "faults: [ring]"])
  func mistakes(text: String) { #expect(throws: ChaosProfile.Mistake.self) { try ChaosProfile(text) } }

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
