import Foundation
import PostgresClient
import RedisClient
import Server

/// The nodes of `apus demo`, in a temporary directory.
struct DemoCluster {
  static let rpcOffset = 2000
  static let httpOffset = 3000
  static let firstPorts = 1024...(65535 - httpOffset - zones.count + 1)
  private static let zones = ["a", "b", "c"]
  private static let startSecondsMax = 60.0

  /// Starts the nodes, and removes them when its standard input ends. That happens also when the demo is killed.
  private static let keeperScript = """
    trap '' HUP INT QUIT TERM
    for node in "$2"/node*.yaml; do
      "$1" start --config "$node" --set "data_directory=${node%.yaml}" >"${node%.yaml}.log" 2>&1 &
      nodes="$nodes $!"
    done
    read -r _
    kill -KILL $nodes
    wait
    rm -rf "$2"
    """

  let directory: String
  private let sqlPort: Int
  private var keeper: pid_t = 0
  private let lifeline = Pipe()

  init(sqlPort: Int) throws {
    self.sqlPort = sqlPort
    let parent = FileManager.default.temporaryDirectory.path
    var name = (parent + "/apus-demo-XXXXXX").utf8CString.map { $0 }
    guard mkdtemp(&name) != nil else {
      throw CleanExit.failure(
        "error: no directory can be made in \(parent): \(String(cString: strerror(errno)))\nhint: set TMPDIR")
    }
    directory = String(decoding: name.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
    do {
      for index in Self.zones.indices {
        try settings(ofNodeAt: index).write(
          toFile: "\(directory)/node\(index + 1).yaml", atomically: false, encoding: .utf8)
      }
      let program = try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")
      try startKeeper(["/bin/sh", "-c", Self.keeperScript, "apus-demo", program, directory])
    } catch {
      try? FileManager.default.removeItem(atPath: directory)
      throw error
    }
  }

  /// Not by `Process`, which passes on the blocked signals of this thread: the keeper's `wait` would never return.
  private mutating func startKeeper(_ arguments: [String]) throws {
    // A program that the shell starts must not keep the nodes alive.
    _ = fcntl(lifeline.fileHandleForWriting.fileDescriptor, F_SETFD, FD_CLOEXEC)
    var actions = posix_spawn_file_actions_t()
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    posix_spawn_file_actions_adddup2(&actions, lifeline.fileHandleForReading.fileDescriptor, STDIN_FILENO)
    posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0)
    posix_spawn_file_actions_adddup2(&actions, STDOUT_FILENO, STDERR_FILENO)

    var attributes = posix_spawnattr_t()
    posix_spawnattr_init(&attributes)
    defer { posix_spawnattr_destroy(&attributes) }
    var none = sigset_t()
    sigemptyset(&none)
    posix_spawnattr_setsigmask(&attributes, &none)
    // In a process group of their own, the nodes do not get the shell's Ctrl-C.
    posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETPGROUP))

    let words = arguments.map { strdup($0) } + [nil]
    let variables = ProcessInfo.processInfo.environment.map { strdup("\($0.key)=\($0.value)") } + [nil]
    defer { for text in words + variables { free(text) } }
    let code = posix_spawn(&keeper, arguments[0], &actions, &attributes, words, variables)
    guard code == 0 else {
      throw CleanExit.failure("error: \(arguments[0]) cannot be run: \(String(cString: strerror(code)))")
    }
  }

  private func settings(ofNodeAt index: Int) -> String {
    let members = Self.zones.indices.map { "\($0 + 1)=127.0.0.1:\(sqlPort + Self.rpcOffset + $0)" }
    return """
      node: \(index + 1)
      zone: \(Self.zones[index])
      sql_port: \(sqlPort + index)
      kv_port: \(sqlPort + RedisConnection.portOffset + index)
      rpc_port: \(sqlPort + Self.rpcOffset + index)
      http_port: \(sqlPort + Self.httpOffset + index)
      loops: \(NodeConfiguration.loops(amongNodes: Self.zones.count))
      members: \(members.joined(separator: ","))

      """
  }

  /// Waits until every node runs a statement.
  func waitUntilReady() throws {
    let deadline = Date(timeIntervalSinceNow: Self.startSecondsMax)
    for index in Self.zones.indices {
      while (try? PostgresConnection(.init(port: sqlPort + index)).execute("SELECT count(*) FROM sys.nodes")) == nil {
        let errors = logLines.filter { $0.lowercased().hasPrefix("error: ") }
        guard errors.isEmpty, Date() < deadline else {
          let reasons = errors.isEmpty ? logLines.suffix(10) : errors[...]
          throw CleanExit.failure("error: the nodes did not start\n" + reasons.joined(separator: "\n"))
        }
        Thread.sleep(forTimeInterval: 0.1)
      }
    }
  }

  private var logLines: [Substring] {
    Self.zones.indices.flatMap { index in
      ((try? String(contentsOfFile: "\(directory)/node\(index + 1).log", encoding: .utf8)) ?? "").split(separator: "\n")
    }
  }

  /// Ends the nodes and removes their data.
  func remove() {
    try? lifeline.fileHandleForWriting.close()
    while waitpid(keeper, nil, 0) < 0, errno == EINTR {}
  }

  /// Whether all nodes can listen, if the first one has this SQL port.
  static func portsAreFree(from sqlPort: Int) -> Bool {
    zones.indices.allSatisfy { index in
      [0, RedisConnection.portOffset, rpcOffset, httpOffset].allSatisfy { isFree(sqlPort + $0 + index) }
    }
  }

  private static func isFree(_ port: Int) -> Bool {
    let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    defer { close(descriptor) }
    var reuses: Int32 = 1
    setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &reuses, socklen_t(MemoryLayout<Int32>.size))
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_port = UInt16(port).bigEndian
    address.sin_addr.s_addr = INADDR_LOOPBACK.bigEndian
    return withUnsafePointer(to: address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size)) == 0
      }
    }
  }
}
