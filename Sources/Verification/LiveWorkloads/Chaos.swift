import Foundation
import PostgresClient

/// Faults on a local cluster's processes and links, one after the other, while the workloads run.
package struct Chaos {
  package var cluster: LocalCluster
  package let seed: UInt64
  package let profile: ChaosProfile
  var generator: SeededGenerator
  let clock = ContinuousClock.now
  private var slow: [String] = []
  private var write: (String) -> Void = { _ in }
  let proxy: LinkProxy
  /// Where one of the faults is a full disk.
  private(set) var disks: SmallDisks?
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
    let sampler = Sampler(workload)
    defer { record.samples = sampler.stop() }
    do {
      try wait(workload, "the workloads run", limit: .seconds(30))
      // Every fault comes once before any comes again.
      var bag: [ChaosFault] = []
      for round in 1...profile.rounds where ContinuousClock.now - clock < profile.limit {
        if bag.isEmpty { bag = profile.faults.shuffled(using: &generator) }
        try play(bag.removeLast(), round, workload)
      }
    } catch {
      _ = workload.finish()
      throw error
    }
    say("the faults are over")
    try wait(workload, "every client is served", limit: .seconds(30))
    var report = workload.finish()
    report.problems += slow + cluster.busyLoops()
    record.report = report
    write(report.text)
    return report.isGood
  }

  // MARK: Waiting

  struct Stuck: Error, CustomStringConvertible { var description: String }

  /// Waits until every client is served again, and notes it when one was not for longer than it may be.
  mutating func waitInTime(_ workload: WorkloadRun, _ budget: Duration) throws {
    try wait(workload, "every client is served", limit: budget + .seconds(60))
    let gap = workload.takeLongestGap()
    say("longest time without an answer: \(WorkloadReport.seconds(gap)) s")
    if gap > budget {
      slow.append("a client had no answer for \(WorkloadReport.seconds(gap)) s, seen at \(time)")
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
