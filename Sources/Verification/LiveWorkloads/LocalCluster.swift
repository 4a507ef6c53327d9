import Foundation
import PostgresClient
import RedisClient

/// A cluster of real processes on this machine, by the scripts in `cluster/`.
package struct LocalCluster: Sendable {
  /// The folder with `start`, `stop`, `node` and the others.
  package var scripts: URL
  package var directory: URL
  /// Node 1's port for SQL; the others follow, Redis at +1000, node-to-node at +2000 and HTTP at +3000.
  package var sqlPort: Int
  package var nodes = 3
  /// The program to run as a node.
  package var binary: URL
  /// Settings of all its nodes, by their names in capitals behind `APUS_`.
  package var environment: [String: String] = [:]

  package init(scripts: URL, directory: URL, sqlPort: Int, binary: URL) {
    self.scripts = scripts
    self.directory = directory
    self.sqlPort = sqlPort
    self.binary = binary
  }

  /// A script that failed, with all that it wrote.
  package struct ScriptError: Error, CustomStringConvertible {
    package var command: String
    package var status: Int32
    package var output: String
    package var description: String { "\(command) ended with \(status):\n\(output)" }
  }

  package var targets: [PostgresConnection.Target] {
    (0..<nodes).map { PostgresConnection.Target(port: sqlPort + $0) }
  }

  /// Where other nodes reach a node, and where they do so through a `LinkProxy`.
  package func nodePort(of number: Int) -> Int { sqlPort + 2_000 + number - 1 }
  package func linkPort(of number: Int) -> Int { sqlPort + 4_000 + number - 1 }

  package func redisPort(of number: Int) -> Int { sqlPort + RedisConnection.portOffset + number - 1 }

  package func httpPort(of number: Int) -> Int { sqlPort + 3_000 + number - 1 }

  // MARK: The scripts

  @discardableResult
  package func start() throws -> String {
    try checked("start", ["--no-build", "--nodes", "\(nodes)", "--sql-port", "\(sqlPort)"])
  }

  @discardableResult
  package func stop() throws -> String { try checked("stop", []) }

  @discardableResult
  package func destroy() throws -> String { try checked("destroy", []) }

  /// - Parameter verb: start, stop or kill.
  @discardableResult
  package func node(_ number: Int, _ verb: String, _ options: String...) throws -> String {
    try checked("node", ["\(number)", verb] + options)
  }

  /// Has a new node join, which is in a zone of its own.
  /// - Returns: its number.
  package mutating func addNode() throws -> Int {
    _ = try checked("node", ["add"])
    nodes += 1
    return nodes
  }

  /// What `apus node` says, asked of one node.
  package func apusNode(_ arguments: String..., askedOf node: Int, seconds: Int = 120) throws -> Program.Output {
    try Program.run(
      "/usr/bin/timeout",
      ["\(seconds)", binary.path, "node"] + arguments + ["--port", "\(sqlPort + node - 1)"], environment)
  }

  /// What `cluster/status` says, whatever its exit status.
  package func status(_ options: String...) throws -> Program.Output { try run("status", options) }

  private func checked(_ script: String, _ arguments: [String]) throws -> String {
    let output = try run(script, arguments)
    guard output.status == 0 else {
      throw ScriptError(command: "cluster/\(script)", status: output.status, output: output.text)
    }
    return output.text
  }

  /// Runs one script, for two minutes at most.
  package func run(_ script: String, _ arguments: [String]) throws -> Program.Output {
    let path = scripts.appendingPathComponent(script).path
    return try Program.run(
      "/usr/bin/timeout", ["120", path] + arguments + ["--dir", directory.path],
      environment.merging(["APUS_BINARY": binary.path]) { $1 })
  }

  /// What the nodes' logs say of event loops that computed for this long, and served no other work meanwhile. The default is far
  /// above what a slow machine makes of a short turn.
  package func busyLoops(millisecondsMin: Int = 1_000) -> [String] {
    (1...nodes).flatMap { node -> [String] in
      let file = directory.appendingPathComponent("node\(node)/apus.log")
      let text = (try? String(contentsOf: file, encoding: .utf8)) ?? ""
      return text.split(separator: "\n").filter { $0.contains("an event loop was busy for too long") }
        .filter { $0.firstMatch(of: /computed_ms=(\d+)/).flatMap { Int($0.1) } ?? .max >= millisecondsMin }
        .map { "node \(node): \($0)" }
    }
  }

  // MARK: Processes

  /// The process of a node, as its pid file has it.
  package func processID(of number: Int) -> Int32? {
    let file = directory.appendingPathComponent("node\(number)/apus.pid")
    guard let text = try? String(contentsOf: file, encoding: .utf8) else { return nil }
    return Int32(text.trimmingCharacters(in: .whitespacesAndNewlines))
  }

  /// The CPU time of a running node's process.
  package func computedMilliseconds(of number: Int) -> Int {
    var clock = clockid_t()
    var time = timespec()
    guard let process = processID(of: number), clock_getcpuclockid(process, &clock) == 0,
      clock_gettime(clock, &time) == 0
    else { return 0 }
    return time.tv_sec * 1_000 + time.tv_nsec / 1_000_000
  }

  /// Whether a node's process is there and has not ended.
  package func isRunning(_ number: Int) -> Bool {
    guard let process = processID(of: number),
      let stat = try? String(contentsOfFile: "/proc/\(process)/stat", encoding: .utf8),
      let parenthesis = stat.lastIndex(of: ")")
    else { return false }
    // The first thread is a zombie while others still hold the ports and the lock of the folder.
    let threads = (try? FileManager.default.contentsOfDirectory(atPath: "/proc/\(process)/task")) ?? []
    return stat[stat.index(after: parenthesis)...].split(separator: " ").first != "Z" || threads.count > 1
  }

  /// Sends a signal to a node: SIGKILL as a power failure would, SIGSTOP and SIGCONT for a pause.
  package func signal(_ number: Int, _ signal: Int32) {
    if let process = processID(of: number) { kill(process, signal) }
  }

  /// Kills all nodes at the same moment.
  package func killAll() {
    for number in 1...nodes { signal(number, SIGKILL) }
  }
}
