import Checkers
import Foundation
import PostgresClient

/// Faults on a local cluster's processes and links, one after the other, while the workloads run.
package struct Chaos {
  package var cluster: LocalCluster
  package let seed: UInt64
  package let profile: ChaosProfile
  var generator: SeededGenerator
  let clock = ContinuousClock.now
  var problems: [String] = []
  private var write: (String) -> Void = { _ in }
  let proxy: LinkProxy
  /// Where one of the faults is a full disk.
  private(set) var disks: SmallDisks?
  /// Where the profile checks alerts.
  private var alerts: AlertWatch?
  /// The alert that names the fault of this round.
  private var dueAlert: String?
  package private(set) var record = ChaosRecord()

  package init(cluster: LocalCluster, seed: UInt64, profile: ChaosProfile) throws {
    self.cluster = cluster
    self.seed = seed
    self.profile = profile
    generator = SeededGenerator(seed: seed)
    self.cluster.nodes = profile.nodes
    let numbers = 1...profile.nodes
    proxy = try LinkProxy(
      Dictionary(uniqueKeysWithValues: numbers.map { ($0, (cluster.linkPort(of: $0), cluster.nodePort(of: $0))) }))
    self.cluster.environment["APUS_MEMBERS"] = numbers.map { "\($0)=127.0.0.1:\(cluster.linkPort(of: $0))" }
      .joined(separator: ",")
    if profile.faults.contains(.flood) || profile.faults.contains(.starvedCPU) {
      self.cluster.environment["APUS_ADMISSION_QUEUE_MAX"] = "\(ClientFlood.queueLengthMax)"
    }
    guard profile.checksAlerts else { return }
    // Each node has data that a fault can meet, and reads it soon.
    self.cluster.environment["APUS_REPLICATION_FACTOR"] = "\(min(7, (profile.nodes - 1) | 1))"
    self.cluster.environment["APUS_SCRUB_INTERVAL"] = "5"
  }

  /// Starts the cluster, does the rounds, stops it, and checks.
  /// - Parameter write: gets the timeline, line by line.
  /// - Returns: whether every answer was right and in time.
  package mutating func run(_ write: @escaping (String) -> Void) throws -> Bool {
    self.write = write
    write("seed \(seed), \(profile.rounds) rounds, data in \(cluster.directory.path)")
    defer { proxy.stop() }
    if profile.faults.contains(.fullDisk) { disks = try SmallDisks(of: cluster) }
    defer { disks?.leave() }
    try cluster.start()
    defer { _ = try? cluster.stop() }
    say("the cluster serves")
    let workload = WorkloadRun(WorkloadOptions(targets: cluster.targets, seed: seed))
    try workload.start()
    // So that a MULTI spans tablets.
    try PostgresConnection(cluster.targets[0]).execute("ALTER TABLE kv0.data SPLIT INTO 3 TABLETS")
    let sampler = Sampler(workload)
    defer { record.samples = sampler.stop() }
    defer { alerts?.stop() }
    do {
      try wait(workload, "the workloads run", limit: .seconds(30))
      if profile.checksAlerts { try beginAlerts() }
      // Every fault comes once before any comes again.
      var bag: [ChaosFault] = []
      for round in 1...profile.rounds where ContinuousClock.now - clock < profile.limit {
        if bag.isEmpty { bag = profile.faults.shuffled(using: &generator) }
        let fault = bag.removeLast()
        dueAlert = fault.alert
        alerts?.begin(minutes: 2)
        try play(fault, round, workload)
      }
    } catch {
      _ = workload.finish()
      throw error
    }
    say("the faults are over")
    try wait(workload, "every client is served", limit: .seconds(30))
    var report = workload.finish()
    report.problems += problems + cluster.busyLoops()
    record.report = report
    write(report.text)
    return report.isGood
  }

  // MARK: Alerts

  /// No alert of a fault may fire before the first fault.
  private mutating func beginAlerts() throws {
    let alerts = try AlertWatch(of: cluster)
    self.alerts = alerts
    alerts.begin(minutes: 20)
    let (fired, ofFaults) = (try alerts.fired(), ChaosFault.allCases.compactMap(\.alert))
    say("alerts without a fault: \(Self.list(fired))")
    problems += fired.filter { ofFaults.contains($0.name) }.map { "\($0) fires without a fault" }.sorted()
  }

  /// Where the profile checks alerts, lets the fault last until its alert fires for a node.
  /// - Parameter keepsRecord: whether the next alert may have fired already.
  mutating func awaitAlert(of node: Int, keepsRecord: Bool = false) throws {
    guard let alerts, let dueAlert else { return }
    let alert = AlertWatch.Alert(dueAlert, node: node)
    let fired = try alerts.wait(for: alert)
    let others = Self.list(fired.filter { $0.name != dueAlert })
    say("\(alert) \(fired.contains(alert) ? "fires" : "DOES NOT FIRE"); others: \(others)")
    if !fired.contains(alert) { problems.append("\(alert) did not fire, seen at \(time)") }
    // A round may have several faults, and a long record takes long to evaluate.
    if !keepsRecord { alerts.begin(minutes: 0) }
  }

  private static func list(_ alerts: Set<AlertWatch.Alert>) -> String {
    alerts.isEmpty ? "none" : Set(alerts.map(\.name)).sorted().joined(separator: ", ")
  }

  // MARK: Waiting

  struct Stuck: Error, CustomStringConvertible { var description: String }

  /// Waits until every client is served again, and notes it when one was not for longer than it may be.
  mutating func waitInTime(_ workload: WorkloadRun, _ budget: Duration) throws {
    try wait(workload, "every client is served", limit: budget + .seconds(60))
    let gap = workload.takeLongestGap()
    say("longest time without an answer: \(WorkloadReport.seconds(gap)) s")
    if gap > budget {
      problems.append("a client had no answer for \(WorkloadReport.seconds(gap)) s, seen at \(time)")
      say("LONGER THAN \(WorkloadReport.seconds(budget)) s")
    }
  }

  mutating func wait(_ workload: WorkloadRun, _ what: String, limit: Duration) throws {
    let before = workload.successes
    let deadline = ContinuousClock.now + limit
    while !workload.everyClient(since: before) {
      guard ContinuousClock.now < deadline else {
        throw Stuck(description: "not after \(WorkloadReport.seconds(limit)) s: \(what) (seed \(seed))")
      }
      usleep(10_000)
    }
    say(what)
  }

  private var time: String { "\(WorkloadReport.seconds(ContinuousClock.now - clock)) s" }

  mutating func say(_ text: String) {
    record.events.append((ContinuousClock.now - clock, text))
    write("\(String(repeating: " ", count: max(0, 8 - time.count)))\(time)  \(text)")
  }
}
