import Operations
import Schema
import Synchronization

/// `CONFIG`. A node's settings come from its file, so few parameters can be set: each `ClusterParameter`, the slow log, and how Redis
/// lays values out in memory. The last change no reply, and Apus only remembers them.
final class Parameters: Sendable {
  private static let fixed = [
    "appendfsync": "always", "appendonly": "yes", "databases": "\(RedisLimits.databaseCount)", "maxmemory": "0",
    "maxmemory-policy": "noeviction",
    "proto-max-bulk-len": "\(RedisLimits.valueBytesMax)",
    "save": "", "timeout": "0",
  ]

  private static let layouts = [
    "hash-max-listpack-entries": "128", "hash-max-listpack-value": "64", "list-compress-depth": "0",
    "list-max-listpack-size": "-2", "set-max-intset-entries": "512", "stream-node-max-bytes": "4096",
    "stream-node-max-entries": "100", "zset-max-listpack-entries": "128", "zset-max-listpack-value": "64",
  ]

  /// Setting it to the number of a database gives that the views and functions of this release.
  private static let renewal = "apus-renew-database"
  private static let slowTime = "slowlog-log-slower-than"
  private static let slowLength = "slowlog-max-len"

  private let values = Mutex(layouts)

  func reply(to args: inout Arguments, mayChange: Bool, _ server: ServerState) async throws -> Reply {
    if args.take("get", before: 1) { return get(try args.rest().map { try Glob(Bytes(text: $0.keyword)) }, server) }
    guard args.take("set", before: 2) else { throw CommandError.subcommand(args.all[1], of: "config") }
    guard mayChange else { throw CommandError("only the superuser apus may use CONFIG SET", code: "NOPERM") }
    var changes: [String: String] = [:]
    while !args.isAtEnd {
      let (given, value) = (try args.next(), try args.next())
      let name = given.keyword.replacing("ziplist", with: "listpack")
      if Self.fixed[name] == value.text { continue }
      if name == ClusterParameter.redeliveredLists.rawValue, value.allSatisfy({ (32...126).contains($0) }) {
        changes[name] = try Glob(value).pattern.text
        continue
      }
      if name == ClusterParameter.announcedVersion.rawValue,
        value.isEmpty || value.count <= 12 && value.text.wholeMatch(of: /[0-9]+\.[0-9]+\.[0-9]+/) != nil
      {
        changes[name] = value.text
        continue
      }
      if name == ClusterParameter.keyEvents.rawValue {
        guard let events = KeyEvents(value.text) else {
          throw CommandError(
            "CONFIG SET failed (possibly related to argument '\(name)') - Invalid event class character. Use 'Ag$lshzxeKEtmdn'."
          )
        }
        changes[name] = events.text
        continue
      }
      guard let number = Numbers.integer(value),
        Self.layouts[name] != nil || name == Self.slowTime || name == Self.slowLength && (0...100_000).contains(number)
          || name == Self.renewal && (0..<RedisLimits.databaseCount).contains(number)
      else {
        throw CommandError.unsupported("CONFIG SET \(given.quoted) \(value.quoted)")
      }
      changes[name] = value.text
    }
    if let database = changes.removeValue(forKey: Self.renewal).flatMap({ Int($0) }) {
      try await server.services.define(DatabaseDefinition(of: database).renewal)
    }
    for parameter in ClusterParameter.allCases {
      if let value = changes.removeValue(forKey: parameter.rawValue) {
        try await store(value, as: parameter, server.services)
      }
    }
    if let time = changes[Self.slowTime].flatMap({ Int($0) }) {
      server.slowLog.thresholdMicroseconds.store(time, ordering: .relaxed)
    }
    if let length = changes[Self.slowLength].flatMap({ Int($0) }) {
      server.slowLog.lengthMax.store(length, ordering: .relaxed)
    }
    values.withLock { $0.merge(changes) { $1 } }
    return .ok
  }

  private func store(_ value: String, as parameter: ClusterParameter, _ services: RedisServices) async throws {
    // The workers of a program all set it when they start, and conflict with each other.
    for attempt in 1... {
      try await services.plane.requireCurrentCatalog(deadline: nil)
      if parameter.value(in: services.plane.catalog) == value { return }
      do { return try await services.define(parameter.statement(for: value)) } catch
        where attempt < 3
      {}
    }
  }

  private func get(_ patterns: [Glob], _ server: ServerState) -> Reply {
    var all = Self.fixed
    all["maxclients"] = "\(server.settings.connectionsMax)"
    for parameter in ClusterParameter.allCases {
      all[parameter.rawValue] = parameter.value(in: server.services.plane.catalog)
    }
    all[Self.slowTime] = "\(server.slowLog.thresholdMicroseconds.load(ordering: .relaxed))"
    all[Self.slowLength] = "\(server.slowLog.lengthMax.load(ordering: .relaxed))"
    for (name, value) in values.withLock({ $0 }) {
      (all[name], all[name.replacing("listpack", with: "ziplist")]) = (value, value)
    }
    let found = all.filter { name, _ in patterns.contains { $0.matches(Bytes(text: name)) } }
    return .map(found.sorted { $0.key < $1.key }.flatMap { [.text($0.key), .text($0.value)] })
  }
}
