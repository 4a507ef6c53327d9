import Foundation
import PostgresClient

extension Chaos {
  mutating func play(_ fault: ChaosFault, _ round: Int, _ workload: WorkloadRun) throws {
    let node = victim()
    switch fault {
    case .kill:
      try kill(node, workload)
      try awaitAlert(of: node)
      try cluster.node(node, "start")
      say("node \(node) is back")
    case .killEach:
      for node in 1...cluster.nodes {
        try kill(node, workload)
        try awaitAlert(of: node)
        try cluster.node(node, "start")
        say("node \(node) is back")
      }
    case .killAll:
      say("kill -9 of all nodes")
      cluster.killAll()
      // The processes are gone before the scripts look at them.
      while (1...cluster.nodes).contains(where: cluster.isRunning) { usleep(10_000) }
      for node in 1...cluster.nodes { try awaitAlert(of: node) }
      try cluster.start()
      say("all nodes are back")
      try wait(workload, "every client is served", limit: .seconds(30))
    case .pause:
      // Shorter than an election takes, or longer: then the node awakes as a leader that no node follows any more.
      let pause = Duration.milliseconds(Int.random(in: 300...6000, using: &generator))
      say("SIGSTOP of node \(node) for \(WorkloadReport.seconds(pause)) s or more")
      let end = ContinuousClock.now + pause
      _ = workload.takeLongestGap()
      cluster.signal(node, SIGSTOP)
      defer { cluster.signal(node, SIGCONT) }
      // A client of the paused node notices by its own time limit alone.
      try waitInTime(workload, profile.budget + workload.options.statementTimeout + .seconds(2))
      while ContinuousClock.now < end { usleep(10_000) }
      try awaitAlert(of: node)
      cluster.signal(node, SIGCONT)
      say("SIGCONT of node \(node)")
    case .restart:
      say("kill -9 of node \(node), started again at once")
      _ = workload.takeLongestGap()
      try cluster.node(node, "kill")
      try cluster.node(node, "start")
      try waitInTime(workload, profile.budget)
    case .isolate, .halves, .bridge, .ring, .oneWay, .slowLinks: try disturbLinks(fault, node, workload)
    case .clock:
      if profile.checksAlerts { try setClockFarOff(of: node, workload) }
      // As far as the cluster allows two clocks to differ.
      let milliseconds = Int.random(in: -240...240, using: &generator)
      try kill(node, workload)
      cluster.environment["APUS_WALL_SKEW_US"] = "\(milliseconds * 1_000)"
      defer { cluster.environment["APUS_WALL_SKEW_US"] = nil }
      try cluster.node(node, "start")
      say("node \(node) is back, its clock \(milliseconds) ms off")
    case .loseDisk:
      try kill(node, workload)
      try loseDisk(of: node)
      say("node \(node) has lost its disk")
      try cluster.node(node, "start")
      say("node \(node) is rebuilt")
      try awaitAlert(of: node)
    case .damage:
      if profile.checksAlerts { try stopAndStart(node) }
      try kill(node, workload)
      say("a byte of \(try damageFile(of: node)) of node \(node) is another one")
      try cluster.node(node, "start")
      say("node \(node) is back")
      try awaitAlert(of: node)
    case .fullDisk:
      _ = workload.takeLongestGap()
      disks?.fill(node)
      say("the disk of node \(node) is full")
      defer { disks?.empty(node) }
      // What it leads it has to hand over first.
      try waitInTime(workload, profile.budget + .seconds(4))
      try awaitAlert(of: node)
      try kill(node, workload)
      try cluster.node(node, "start")
      say("node \(node) has started on its full disk")
      try waitInTime(workload, profile.budget)
      disks?.empty(node)
      say("there is room again")
    case .failingWrites: try failDisk(of: node, in: "pwrite64", workload)
    case .failingSyncs: try failDisk(of: node, in: "fsync,fdatasync", workload)
    case .stalledDisk: try delaySyncs(of: node, by: .seconds(3_600), workload)
    case .slowDisk: try delaySyncs(of: node, by: .milliseconds(500), workload)
    case .flood, .starvedCPU: try overload(node, isStarved: fault == .starvedCPU, workload)
    case .flippedBits:
      try stopAndStart(node)
      for file in files(of: node, ending: ["sst"]) { try changeByte(of: file) }
      say("a byte of each table file of node \(node) is another one")
      let other = node % cluster.nodes + 1
      try kill(other, workload)
      try loseDisk(of: other)
      try cluster.node(other, "start")
      say("node \(other) has lost its disk, and is rebuilt")
      try awaitAlert(of: other, keepsRecord: true)
      try awaitAlert(of: node)
    }
    try wait(workload, "round \(round) is over", limit: .seconds(30))
  }

  /// Mostly the node that leads most of the workloads' tablets, for there a fault hurts; any other one now and then.
  private mutating func victim() -> Int {
    let other = Int.random(in: 1...cluster.nodes, using: &generator)
    guard Int.random(in: 0..<4, using: &generator) > 0 else { return other }
    var tablets: [Int: Int] = [:]
    for target in cluster.targets {
      guard let connection = try? PostgresConnection(target, timeoutSeconds: 2),
        let leaders = try? connection.execute("SELECT leader, table_name FROM sys.tablets", timeout: .seconds(2))
      else { continue }
      for row in leaders.rows where row[1]?.hasPrefix("workload_") == true {
        if let leader = row[0].flatMap({ Int($0) }) { tablets[leader, default: 0] += 1 }
      }
      break
    }
    return tablets.max { ($0.value, $1.key) < ($1.value, $0.key) }?.key ?? other
  }

  private mutating func kill(_ node: Int, _ workload: WorkloadRun) throws {
    say("kill -9 of node \(node)")
    _ = workload.takeLongestGap()
    try cluster.node(node, "kill")
    try waitInTime(workload, profile.budget)
  }

  /// A clock within the allowed skew needs no alert. This one is two seconds behind, so its node serves nothing.
  private mutating func setClockFarOff(of node: Int, _ workload: WorkloadRun) throws {
    try kill(node, workload)
    cluster.environment["APUS_WALL_SKEW_US"] = "-2000000"
    try cluster.node(node, "start", "--no-wait")
    cluster.environment["APUS_WALL_SKEW_US"] = nil
    say("node \(node) is back, its clock 2 s behind")
    try awaitAlert(of: node)
    try cluster.node(node, "kill")
    try cluster.node(node, "start")
    try wait(workload, "the clock of node \(node) is right", limit: .seconds(60))
  }

  // MARK: Load

  /// The node has to keep its tablets and its clients, and to serve the workloads' database in time.
  private mutating func overload(_ node: Int, isStarved: Bool, _ workload: WorkloadRun) throws {
    let flood = try ClientFlood(at: node, of: cluster)
    defer { flood.stop() }
    let timeoutsBefore = try cluster.sum(ofMetric: "apus_election_timeouts_total")
    say("node \(node) is flooded\(isStarved ? ", and runs for a quarter of the time" : "")")
    _ = workload.takeLongestGap()
    flood.start()
    let end = ContinuousClock.now + .seconds(10)
    while ContinuousClock.now < end {
      if isStarved { cluster.signal(node, SIGSTOP) }
      usleep(30_000)
      if isStarved { cluster.signal(node, SIGCONT) }
      usleep(10_000)
    }
    try waitInTime(workload, profile.budget)
    try awaitAlert(of: node)
    let tally = flood.stop()
    let timeouts = Int(try cluster.sum(ofMetric: "apus_election_timeouts_total") - timeoutsBefore)
    say("the flood is over: \(tally.answered) answers, \(tally.refused) refusals, \(timeouts) election timeouts")
    problems += tally.failures.sorted().map { "a client of the flood got: \($0)" }
    if timeouts > 0 { problems.append("load alone caused \(timeouts) election timeouts") }
  }

  // MARK: Links

  private mutating func disturbLinks(_ fault: ChaosFault, _ node: Int, _ workload: WorkloadRun) throws {
    let others = (1...profile.nodes).filter { $0 != node }
    func links(_ from: [Int], _ to: [Int]) -> Set<LinkProxy.Link> {
      Set(from.flatMap { from in to.map { LinkProxy.Link(from: from, to: $0) } })
    }
    func both(_ a: [Int], _ b: [Int]) -> Set<LinkProxy.Link> { links(a, b).union(links(b, a)) }
    var faults = LinkProxy.Faults()
    let what: String
    switch fault {
    case .halves:
      let minority = [node] + others.prefix((profile.nodes - 1) / 2 - 1)
      faults.cut = both(minority, others.filter { !minority.contains($0) })
      what = "nodes \(minority.map(String.init).joined(separator: ", ")) are cut off from the others"
    case .bridge:
      faults.cut = both([others[0]], others.filter { $0 != others[0] })
      what = "node \(others[0]) is heard by node \(node) alone"
    case .ring:
      let ring = [node] + others.shuffled(using: &generator)
      // So many neighbours on each side make a majority.
      let reach = (ring.count / 2 + 1) / 2
      for place in ring.indices {
        let distant = (reach + 1..<ring.count - reach).map { ring[(place + $0) % ring.count] }
        faults.cut.formUnion(links([ring[place]], distant))
      }
      what = "nodes hear just their neighbours in the ring \(ring.map(String.init).joined(separator: ", "))"
    case .oneWay:
      faults.cut = links([node], others)
      what = "node \(node) hears the others, and they do not hear it"
    case .slowLinks:
      let delay = Duration.milliseconds(Int.random(in: 20...200, using: &generator))
      for link in both([node], others) { faults.delays[link] = delay }
      what = "messages from and to node \(node) take \(Int(delay / .milliseconds(1))) ms"
    default:
      faults.cut = both([node], others)
      what = "node \(node) is cut off"
    }
    say(what)
    _ = workload.takeLongestGap()
    let end = ContinuousClock.now + .milliseconds(Int.random(in: 3_000...9_000, using: &generator))
    proxy.faults = faults
    defer { proxy.faults = LinkProxy.Faults() }
    // A client of a node that is cut off notices by its own time limit alone.
    try waitInTime(workload, profile.budget + workload.options.statementTimeout + .seconds(4))
    while ContinuousClock.now < end { usleep(10_000) }
    try awaitAlert(of: fault == .bridge ? others[0] : node)
    proxy.faults = LinkProxy.Faults()
    say("all links are whole")
    _ = workload.takeLongestGap()
  }

  // MARK: Disks

  /// Has system calls of a node fail with EIO for some seconds. A node whose log meets such an error has to end itself.
  private mutating func failDisk(of node: Int, in calls: String, _ workload: WorkloadRun) throws {
    guard let process = cluster.processID(of: node) else { throw Stuck(description: "node \(node) does not run") }
    say("the disk of node \(node) fails in \(calls)")
    _ = workload.takeLongestGap()
    let trace = try Program.run(
      "/usr/bin/timeout",
      ["5", "strace", "-fy", "-e", "trace=\(calls)", "-e", "inject=\(calls):error=EIO", "-p", "\(process)"]
    ).text
    try requireAttached(trace)
    say("calls that failed: \(trace.ranges(of: "(INJECTED)").count)")
    try waitInTime(workload, profile.budget)
    if cluster.isRunning(node) {
      if trace.contains(".wal>") { throw Stuck(description: "node \(node) goes on after its log has failed") }
      return say("node \(node) goes on: it has written no log meanwhile")
    }
    try awaitAlert(of: node)
    try cluster.node(node, "start")
    say("node \(node) has ended itself, and is back")
  }

  /// Holds up each sync of a node for a while. Clients have to be served meanwhile.
  private mutating func delaySyncs(of node: Int, by delay: Duration, _ workload: WorkloadRun) throws {
    guard let process = cluster.processID(of: node) else { throw Stuck(description: "node \(node) does not run") }
    say("each sync of node \(node) takes \(WorkloadReport.seconds(delay)) s")
    _ = workload.takeLongestGap()
    // A node cannot take in a change of the catalog without its disk.
    let healthy = cluster.targets[node % cluster.nodes]
    Thread.detachNewThread {
      sleep(4)
      _ = try? PostgresConnection(healthy).execute("CREATE TEMPORARY TABLE beside_fault (k int)")
    }
    let injection = "inject=fsync,fdatasync:delay_enter=\(Int(delay / .microseconds(1)))"
    let trace = try Program.run(
      "/usr/bin/timeout", ["15", "strace", "-f", "-e", "trace=fsync,fdatasync", "-e", injection, "-p", "\(process)"]
    ).text
    try requireAttached(trace)
    say("the disk of node \(node) is sound")
    try waitInTime(workload, profile.budget)
    try awaitAlert(of: node)
  }

  private func requireAttached(_ trace: String) throws {
    if trace.contains(" attached") { return }
    throw ChaosProfile.Mistake(
      description: "a failing disk needs strace, and a user who may trace processes: \(trace)"
        + "hint: tools/install-dependencies strace; sudo tools/faults …")
  }

  /// Flushes the node's stores, and empties its caches.
  private func stopAndStart(_ node: Int) throws {
    try cluster.node(node, "stop")
    try cluster.node(node, "start")
  }

  /// What is left is what an operator writes: settings, and the log for people.
  private func loseDisk(of node: Int) throws {
    let folder = cluster.directory.appendingPathComponent("node\(node)")
    for name in try FileManager.default.contentsOfDirectory(atPath: folder.path) where !name.hasPrefix("apus.") {
      try FileManager.default.removeItem(at: folder.appendingPathComponent(name))
    }
  }

  /// Changes a byte in the middle of a file of the log or of a store.
  /// - Returns: the file's name.
  private mutating func damageFile(of node: Int) throws -> String {
    // A byte of the log may lie in a part that is no longer needed, or in a tail that counts as torn. No alert is due then.
    let endings = profile.checksAlerts ? ["sst"] : ["wal", "sst"]
    guard let file = files(of: node, ending: endings).randomElement(using: &generator) else { return "no file" }
    try changeByte(of: file)
    return String(file.name.dropFirst(cluster.directory.appendingPathComponent("node\(node)").path.count + 1))
  }

  /// Those that are not empty, sorted.
  private func files(of node: Int, ending extensions: [String]) -> [(name: String, size: Int)] {
    let folder = cluster.directory.appendingPathComponent("node\(node)")
    var files: [(name: String, size: Int)] = []
    let walker = FileManager.default.enumerator(at: folder, includingPropertiesForKeys: [.fileSizeKey])
    while let file = walker?.nextObject() as? URL {
      let size = (try? file.resourceValues(forKeys: [.fileSizeKey]).fileSize) ?? 0
      if extensions.contains(file.pathExtension), size > 0 { files.append((file.path, size)) }
    }
    return files.sorted { $0.name < $1.name }
  }

  private func changeByte(of file: (name: String, size: Int)) throws {
    // A running node may have compacted it away.
    guard let handle = FileHandle(forUpdatingAtPath: file.name) else { return }
    defer { try? handle.close() }
    try handle.seek(toOffset: UInt64(file.size / 2))
    let byte = try handle.read(upToCount: 1)?.first ?? 0
    try handle.seek(toOffset: UInt64(file.size / 2))
    try handle.write(contentsOf: Data([byte ^ 0x10]))
  }
}
