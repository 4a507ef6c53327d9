import Glibc
import Operations
import Runtime
import Schema

/// `INFO`. The figures are those of this node, but for the keyspace. A field that Apus does not measure is left out.
struct Info {
  private typealias Fields = KeyValuePairs<String, Any>

  let server: ServerState
  let caller: Caller
  let dispatcher: Dispatcher

  private var services: RedisServices { server.services }

  private static let usual = [
    "Server", "Clients", "Memory", "Persistence", "Stats", "Replication", "CPU", "Cluster", "Keyspace",
  ]

  private static let ofSentinel = ["Server", "Clients", "CPU", "Stats", "Sentinel"]

  func reply(to args: inout Arguments) async throws -> Reply {
    let named = Set(args.rest().map(\.keyword))
    var sections: [String] = []
    for name in server.mode == .sentinel ? Self.ofSentinel : Self.usual + ["Commandstats"] {
      let isUsual = name != "Commandstats" && (named.isEmpty || named.contains("default"))
      guard isUsual || !named.isDisjoint(with: ["all", "everything", name.lowercased()]) else { continue }
      let lines =
        switch name {
        case "Keyspace": try await keyspace(isNamed: named.contains("keyspace"))
        case "Commandstats": commands
        case "Sentinel": await server.sentinel.infoLines()
        default: fields(of: name).map { "\($0):\($1)" }
        }
      sections.append((["# \(name)"] + lines + [""]).joined(separator: "\r\n"))
    }
    return .text(sections.joined(separator: "\r\n"))
  }

  private func fields(of section: String) -> Fields {
    let counters = services.counters
    var usage = rusage()
    getrusage(__rusage_who_t(RUSAGE_SELF.rawValue), &usage)
    switch section {
    case "Server":
      let uptime = (services.runtime.clock.monotonicNanoseconds() - server.started) / 1_000_000_000
      return [
        "redis_version": ServerCommands.announcedVersion(in: services.plane.catalog),
        "apus_version": server.settings.release,
        "redis_mode": server.mode.rawValue,
        "os": "Linux", "arch_bits": 64, "process_id": getpid(),
        "run_id": Script.digest(of: Bytes(text: "\(services.peers.own) \(server.started)")),
        "tcp_port": server.address.port, "server_time_usec": services.runtime.clock.wallMicroseconds(),
        "uptime_in_seconds": uptime, "uptime_in_days": uptime / 86_400,
      ]
    case "Clients":
      return [
        "connected_clients": counters[.connections], "maxclients": server.settings.connectionsMax,
        "blocked_clients": counters[.blockedClients],
        "tracking_clients": services.clients.all.count { $0.card.tracking != nil },
      ]
    case "Memory":
      let bytes = server.settings.residentBytes()
      let peak = max(bytes, usage.ru_maxrss << 10)
      return [
        "used_memory": bytes, "used_memory_human": "\(bytes >> 20)M", "used_memory_rss": bytes,
        "used_memory_rss_human": "\(bytes >> 20)M", "used_memory_peak": peak,
        "used_memory_peak_human": "\(peak >> 20)M",
        "number_of_cached_scripts": services.scripts.count, "maxmemory": 0, "maxmemory_human": "0B",
        "maxmemory_policy": "noeviction",
      ]
    case "Persistence":
      return ["loading": 0, "rdb_bgsave_in_progress": 0, "aof_enabled": 1, "aof_rewrite_in_progress": 0]
    case "Stats":
      let census = services.channels.ownCensus(ofShards: false)
      return [
        "total_connections_received": counters[.acceptedConnections], "total_commands_processed": counters[.commands],
        "instantaneous_ops_per_sec": server.commandRate.withLock { $0.perSecond },
        "total_net_input_bytes": counters[.inputBytes], "total_net_output_bytes": counters[.outputBytes],
        "rejected_connections": counters[.refusedConnections], "expired_keys": counters[.expiredKeys],
        "evicted_keys": 0,
        "keyspace_hits": counters[.hits], "keyspace_misses": counters[.misses],
        "pubsub_channels": census.channels.count,
        "pubsub_patterns": census.patterns.count,
        "pubsubshard_channels": services.channels.ownCensus(ofShards: true).channels.count,
        "total_error_replies": counters[.errors],
      ]
    case "Replication": return ["role": services.plane.catalog.isStandby ? "slave" : "master", "connected_slaves": 0]
    case "CPU":
      let seconds = [usage.ru_stime, usage.ru_utime].map { "\($0.tv_sec).\("\(1_000_000 + $0.tv_usec)".dropFirst())" }
      return ["used_cpu_sys": seconds[0], "used_cpu_user": seconds[1]]
    default: return ["cluster_enabled": 0]
    }
  }

  private var commands: [String] {
    Dictionary(grouping: server.meters.flatMap(\.totals), by: \.name).sorted { $0.key < $1.key }.map { name, parts in
      let calls = parts.reduce(0) { $0 + $1.calls }
      let time = Int(parts.reduce(0) { $0 + $1.nanoseconds } / 1000)
      return "cmdstat_\(name):calls=\(calls),usec=\(time),usec_per_call=\(Double(time * 100 / calls) / 100),"
        + "rejected_calls=0,failed_calls=\(parts.reduce(0) { $0 + $1.failures })"
    }
  }

  /// A line for each database with keys that the client may read.
  /// - Parameter isNamed: false leaves out what fails or takes long, since clients send `INFO` to see whether a server is ready.
  private func keyspace(isNamed: Bool) async throws -> [String] {
    if isNamed { try await services.plane.requireCurrentCatalog(deadline: nil) }
    let databases = (0..<RedisLimits.databaseCount).filter {
      (try? services.databases.tableAtOnce($0, for: caller.role, needing: .select)) != nil
    }
    var lines: [String] = []
    let end = services.runtime.clock.monotonicNanoseconds() + 500_000_000
    for database in databases {
      let left = end - min(end, services.runtime.clock.monotonicNanoseconds())
      let reply =
        isNamed
        ? await dispatcher.run([SharedCensus.request(for: database)], as: caller).replies[0]
        : await server.census.reply(for: database, within: left, dispatcher, services.runtime.clock)
      if isNamed, case .error(let text) = reply { throw CommandError(text: text) }
      if case .bulk(let figures) = reply { lines.append("db\(database):\(figures.text)") }
    }
    return lines
  }
}
