import Foundation
import Synchronization

/// Scrapes the nodes of a local cluster, and has `promtool` evaluate `cluster/monitoring/alerts.yml` over what they said.
///
/// The rules wait for minutes, so time is stretched: scrapes are a quarter of a second apart, and count as half a minute apart.
package final class AlertWatch: Sendable {
  package struct Alert: Hashable, Sendable, CustomStringConvertible {
    package var name: String
    /// Nil for an alert about the whole cluster.
    package var node: Int?
    package init(_ name: String, node: Int?) { (self.name, self.node) = (name, node) }
    package var description: String { node.map { "\(name) of node \($0)" } ?? name }
  }

  /// The value of each series, by its name and labels.
  private typealias Scrape = [String: String]

  private struct State {
    var began = ContinuousClock.now
    var scrapes: [Int: [Scrape]] = [:]
    var isStopped = false
  }

  private static let interval = Duration.milliseconds(250)
  private static let stretchedSeconds = 30

  private let state = Mutex(State())
  private let cluster: LocalCluster
  private let rules: URL
  /// The metrics that the rules name.
  private let metrics: Set<String>

  package init(of cluster: LocalCluster) throws {
    self.cluster = cluster
    rules = cluster.scripts.appendingPathComponent("monitoring/alerts.yml").absoluteURL
    let text = try String(contentsOf: rules, encoding: .utf8)
    metrics = Set(text.split { !$0.isLowercase && $0 != "_" }.map(String.init))
    for node in 1...cluster.nodes { Thread.detachNewThread { self.follow(node) } }
  }

  package func stop() { state.withLock { $0.isStopped = true } }

  /// Forgets all scrapes, and returns when there are new ones for so many minutes of stretched time.
  package func begin(minutes: Int) {
    state.withLock { ($0.began, $0.scrapes) = (.now, [:]) }
    while count(of: state.withLock { $0.scrapes }) <= minutes * 60 / Self.stretchedSeconds { usleep(50_000) }
  }

  /// Waits until an alert has fired since `begin`.
  /// - Returns: all that have fired by then, or by the limit.
  package func wait(for alert: Alert, limit: Duration = .seconds(60)) throws -> Set<Alert> {
    let deadline = ContinuousClock.now + limit
    while true {
      let alerts = try fired()
      if alerts.contains(alert) || ContinuousClock.now > deadline { return alerts }
      sleep(1)
    }
  }

  /// The alerts that have fired since `begin`.
  package func fired() throws -> Set<Alert> {
    let file = cluster.directory.appendingPathComponent("scrapes.yml")
    try ruleTest(of: state.withLock { $0.scrapes }).write(to: file, atomically: true, encoding: .utf8)
    // The test expects no alert, so it fails with a list of those that there are.
    let output = try Program.run("/usr/bin/env", ["promtool", "test", "rules", file.path])
    let alerts = output.text.matches(of: /alertname="(\w+)"(?:, instance="(\d+)")?/).map { match in
      Alert(String(match.1), node: match.2.flatMap { Int($0) })
    }
    guard output.status == 0 || !alerts.isEmpty else {
      throw LocalCluster.ScriptError(command: "promtool, of Prometheus,", status: output.status, output: output.text)
    }
    return Set(alerts)
  }

  private func count(of scrapes: [Int: [Scrape]]) -> Int {
    (1...cluster.nodes).map { scrapes[$0]?.count ?? 0 }.min() ?? 0
  }

  private func ruleTest(of scrapes: [Int: [Scrape]]) -> String {
    let series = scrapes.values.flatMap { scrapes in
      Set(scrapes.flatMap(\.keys)).map { name in
        "      - {series: '\(name)', values: '\(scrapes.map { $0[name] ?? "stale" }.joined(separator: " "))'}"
      }
    }
    return """
      rule_files: ['\(rules.path)']
      evaluation_interval: \(Self.stretchedSeconds)s
      tests:
        - interval: \(Self.stretchedSeconds)s
          input_series:
      \(series.joined(separator: "\n"))
          promql_expr_test:
            - expr: count by (alertname, instance) (count_over_time(ALERTS{alertstate="firing"}[1d]))
              eval_time: \(max(0, count(of: scrapes) - 1) * Self.stretchedSeconds)s
      """
  }

  // MARK: Scraping

  private func follow(_ node: Int) {
    while !state.withLock({ $0.isStopped }) {
      let (asked, scrape) = (ContinuousClock.now, scrape(node))
      state.withLock { state in
        guard asked >= state.began else { return }
        // A slow scrape stands for all the time that it took.
        let due = Int((ContinuousClock.now - state.began) / Self.interval) + 1
        while state.scrapes[node, default: []].count < due { state.scrapes[node, default: []].append(scrape) }
      }
      usleep(UInt32(Self.interval / .microseconds(1)))
    }
  }

  /// With the labels and the series `up` that Prometheus adds.
  private func scrape(_ node: Int) -> Scrape {
    let (page, target) = (cluster.metrics(of: node), "job=\"apus\",instance=\"\(node)\"")
    var scrape = ["up{\(target)}": page == nil ? "0" : "1"]
    for line in page?.utf8.split(separator: UInt8(ascii: "\n")) ?? [] where line.first != UInt8(ascii: "#") {
      let words = Substring(line).split(separator: " ")
      guard words.count == 2, case let name = words[0].prefix(while: { $0 != "{" }), metrics.contains(String(name))
      else { continue }
      let labels = words[0].dropFirst(name.count + 1).dropLast()
      scrape["\(name){\(target)\(labels.isEmpty ? "" : ",")\(labels)}"] = String(words[1])
    }
    return scrape
  }
}
