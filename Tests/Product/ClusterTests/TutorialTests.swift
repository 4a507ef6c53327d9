import Foundation
import LiveWorkloads
import Testing

@Suite("The tutorial")
struct TutorialTests {
  /// A block of commands, and the lines that the page shows of their output.
  private struct Step {
    var commands: String
    var answers: [String] = []
  }

  private static let endOfStep = "-- end of a step"

  @Test("gives the answers that its page shows")
  func tutorial() throws {
    var cluster = try SharedCluster.scratch("tutorial")
    cluster.nodes = 6
    while !Ports.areFree(of: cluster) { cluster.sqlPort += 10 }
    // A copy of the scripts keeps its data beside itself, and so leaves the repository's own cluster alone.
    let home = cluster.directory
    cluster.directory = home.appending(path: ".apus")
    try FileManager.default.createDirectory(at: home, withIntermediateDirectories: true)
    defer {
      cluster.killAll()
      try? FileManager.default.removeItem(at: home)
    }
    try FileManager.default.copyItem(at: cluster.scripts, to: home.appending(path: "cluster"))

    let steps = try Self.steps()
    try #require(steps.contains { !$0.answers.isEmpty })
    let script = steps.map { "\($0.commands)echo '\(Self.endOfStep)'\n" }.joined()
      .replacing("cluster/start --debug", with: "cluster/start --no-build --sql-port \(cluster.sqlPort)")
      .replacing(/-p (\d+)/) { "-p \((Int($0.1) ?? 0) - 5433 + cluster.sqlPort)" }
    let output = try Program.run(
      "/usr/bin/timeout", ["600", "env", "-C", home.path, "bash", "-ec", script], ["APUS_BINARY": cluster.binary.path])
    try #require(output.status == 0 && !output.text.contains("ERROR"), "\(output.text)")
    for (step, said) in zip(steps, output.text.components(separatedBy: Self.endOfStep)) {
      #expect(step.answers.isEmpty || Self.lines(of: said).contains(step.answers), "\(said)\(step.commands)")
    }
  }

  private static func steps() throws -> [Step] {
    let page = SharedCluster.repository.appending(path: "Sources/apus/apus.docc/Tutorial.md")
    var steps: [Step] = []
    for block in try String(contentsOf: page, encoding: .utf8).matches(of: /(?s)```(sh|text)\n(.*?)```/) {
      if block.1 == "sh" {
        steps.append(Step(commands: String(block.2)))
      } else {
        steps[steps.count - 1].answers = lines(of: String(block.2))
      }
    }
    return steps
  }

  private static func lines(of text: String) -> [String] {
    text.split(separator: "\n").map { $0.trimmingCharacters(in: .whitespaces) }
  }
}
