import Glibc
import Keys
import Schema
import Values

/// Commands about the server, its scripts and its channels.
struct ServerCommands {
  let server: ServerState
  let client: ClientIdentity
  let dispatcher: Dispatcher

  /// The release whose behaviour Apus has. Clients choose their commands by it.
  static var redisVersion: String { "7.0.15" }

  private var services: RedisServices { server.services }

  func reply(to command: SessionCommand, _ args: inout Arguments) async throws -> Reply {
    if let reply = try command.plainReply(to: args.all, services) { return reply }
    switch command {
    case .publish:
      return .integer(try await services.channels.publish(Publication(channel: args.all[1], payload: args.all[2])))
    case .pubsub: return try await subscriptions(&args)
    case .flushdb: return try await flush(client.database..<client.database + 1, &args)
    case .flushall: return try await flush(0..<RedisLimits.databaseCount, &args)
    case .script: return try await script(&args)
    case .function:
      return try await FunctionCommands(store: FunctionStore(services: services, loop: dispatcher.loop), client: client)
        .reply(to: &args)
    case .sentinel: return try await server.sentinel.reply(to: &args)
    case .info:
      let wanted = Set(args.rest().map(\.keyword))
      return .text(info(wanted, keyspace: wanted.contains("keyspace") ? try await keyspace() : nil))
    case .config: return try server.parameters.reply(to: &args, mayChange: client.role == .superuser)
    case .command: return try CommandDescriptions.reply(to: &args)
    // A standby follows no Redis port, and has no offset.
    case .role where services.plane.catalog.isStandby:
      return .array([.text("slave"), .text(""), .integer(0), .text("unknown"), .integer(-1)])
    case .role: return .array([.text("master"), .integer(0), .array([])])
    case .wait:
      // A write is answered only when a majority has it.
      _ = try args.integer()
      _ = try Blocking(milliseconds: try args.integer(), now: 0)
      return .integer(services.plane.catalog.fewestVoters / 2)
    default: throw CommandError.unsupported("\(command.rawValue) here")
    }
  }

  private static func readFlushMode(_ args: inout Arguments) throws {
    if !args.isAtEnd { _ = try args.either("sync", or: "async") }
    try args.requireEnd()
  }

  private func flush(_ databases: Range<Int>, _ args: inout Arguments) async throws -> Reply {
    try Self.readFlushMode(&args)
    for _ in 0..<3 {
      do {
        try await services.databases.empty(databases, for: client.role)
        return .ok
      } catch let error as SQLError where error.isTransient {}
    }
    throw CommandError("other clients keep changing the table; nothing was changed", code: "TRYAGAIN")
  }

  private func subscriptions(_ args: inout Arguments) async throws -> Reply {
    let (word, census) = (try args.next(), try await services.channels.census())
    switch (word.keyword, args.remainingCount) {
    case ("numpat", 0): return .integer(census.patterns.count)
    case ("numsub", _): return .array(args.rest().flatMap { [.bulk($0), .integer(census.channels[$0] ?? 0)] })
    case ("channels", 0...1):
      let pattern = try args.rest().first.map(Glob.init)
      return .bulks(census.channels.keys.filter { pattern?.matches($0) ?? true }.sorted(by: KeyRange.isLess))
    default: throw CommandError.subcommand(word, of: "pubsub")
    }
  }

  private func script(_ args: inout Arguments) async throws -> Reply {
    let word = try args.next()
    switch (word.keyword, args.remainingCount) {
    case ("load", 1):
      return .text(try await services.scripts.load(try args.next()).digest)
    case ("exists", 1...):
      var flags: [Reply] = []
      for digest in args.rest() { flags.append(.flag(try await services.scripts.find(digest.keyword) != nil)) }
      return .array(flags)
    case ("flush", _):
      guard (try? Self.readFlushMode(&args)) != nil else {
        throw CommandError("SCRIPT FLUSH only support SYNC|ASYNC option")
      }
      try await services.scripts.forgetAll()
      return .ok
    case ("kill", _): throw CommandError.unsupported("SCRIPT KILL")
    case ("load", _), ("exists", _): throw CommandError.arity("script|\(word.keyword)")
    default: throw CommandError.subcommand(word, of: "script")
    }
  }

  /// A line for each database with keys that the client may read. It reads them all.
  private func keyspace() async throws -> [String] {
    try await services.plane.requireCurrentCatalog(deadline: nil)
    var lines: [String] = []
    for database in 0..<RedisLimits.databaseCount {
      guard (try? services.databases.tableAtOnce(database, for: client.role, needing: .select)) != nil else { continue }
      let request = Request([Call(internal: KeyScans.census, [], in: database)])
      let reply = await dispatcher.run([request], as: client.role).replies[0]
      if case .error(let text) = reply { throw CommandError(text: text) }
      if case .bulk(let figures) = reply { lines.append("db\(database):\(figures.text)") }
    }
    return lines
  }

  /// The figures are those of this node, but for the keyspace.
  private func info(_ wanted: Set<String>, keyspace: [String]?) -> String {
    var usage = rusage()
    getrusage(__rusage_who_t(RUSAGE_SELF.rawValue), &usage)
    let memory = [("used_memory", server.settings.residentBytes()), ("used_memory_peak", usage.ru_maxrss << 10)]
      .flatMap { name, bytes in ["\(name):\(bytes)", "\(name)_human:\(bytes >> 20)M"] }
    let counters = services.counters
    let uptime = (services.runtime.clock.monotonicNanoseconds() - server.started) / 1_000_000_000
    let sections: [(name: String, lines: [String])] = [
      (
        "Server",
        [
          "redis_version:\(Self.redisVersion)", "apus_version:\(server.settings.release)", "redis_mode:standalone",
          "arch_bits:64", "process_id:\(getpid())", "tcp_port:\(server.settings.address.port)",
          "uptime_in_seconds:\(uptime)", "uptime_in_days:\(uptime / 86_400)",
        ]
      ),
      (
        "Clients",
        [
          "connected_clients:\(counters[.connections])", "maxclients:\(server.settings.connectionsMax)",
          "blocked_clients:\(counters[.blockedClients])",
        ]
      ),
      ("Memory", memory + ["maxmemory:0", "maxmemory_policy:noeviction"]),
      ("Persistence", ["loading:0"]),
      (
        "Stats",
        [
          "total_connections_received:\(counters[.acceptedConnections])",
          "total_commands_processed:\(counters[.commands])", "rejected_connections:\(counters[.refusedConnections])",
        ]
      ),
      ("Replication", [services.plane.catalog.isStandby ? "role:slave" : "role:master", "connected_slaves:0"]),
      ("Cluster", ["cluster_enabled:0"]),
    ]
    let isAll = wanted.isEmpty || !wanted.isDisjoint(with: ["all", "default", "everything"])
    var shown = sections.filter { isAll || wanted.contains($0.name.lowercased()) }
    if let keyspace { shown.append(("Keyspace", keyspace)) }
    return shown.map { (["# \($0.name)"] + $0.lines + [""]).joined(separator: "\r\n") }.joined(separator: "\r\n")
  }
}
