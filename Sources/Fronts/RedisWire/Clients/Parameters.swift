import Synchronization

/// `CONFIG`. A node's settings come from its file, so only those parameters can be set that tune how Redis lays values out in memory.
/// They change no reply, and Apus only remembers them.
final class Parameters: Sendable {
  private static let fixed = [
    "appendfsync": "always", "appendonly": "yes", "databases": "\(RedisLimits.databaseCount)", "maxmemory": "0",
    "maxmemory-policy": "noeviction", "notify-keyspace-events": "",
    "proto-max-bulk-len": "\(RedisLimits.valueBytesMax)",
    "save": "", "timeout": "0",
  ]

  private static let layouts = [
    "hash-max-listpack-entries": "128", "hash-max-listpack-value": "64", "list-compress-depth": "0",
    "list-max-listpack-size": "-2", "set-max-intset-entries": "512", "stream-node-max-bytes": "4096",
    "stream-node-max-entries": "100", "zset-max-listpack-entries": "128", "zset-max-listpack-value": "64",
  ]

  private let values = Mutex(layouts)

  func reply(to args: inout Arguments, mayChange: Bool) throws -> Reply {
    if args.take("get", before: 1) { return get(try args.rest().map { try Glob(Bytes(text: $0.keyword)) }) }
    guard args.take("set", before: 2) else { throw CommandError.subcommand(args.all[1], of: "config") }
    guard mayChange else { throw CommandError("only the superuser apus may use CONFIG SET", code: "NOPERM") }
    var changes: [String: String] = [:]
    while !args.isAtEnd {
      let (given, value) = (try args.next(), try args.next())
      let name = given.keyword.replacing("ziplist", with: "listpack")
      if Self.fixed[name] == value.text { continue }
      guard Self.layouts[name] != nil, Numbers.integer(value) != nil else {
        throw CommandError.unsupported("CONFIG SET \(given.quoted) \(value.quoted)")
      }
      changes[name] = value.text
    }
    values.withLock { $0.merge(changes) { $1 } }
    return .ok
  }

  private func get(_ patterns: [Glob]) -> Reply {
    var all = Self.fixed
    for (name, value) in values.withLock({ $0 }) {
      (all[name], all[name.replacing("listpack", with: "ziplist")]) = (value, value)
    }
    let found = all.filter { name, _ in patterns.contains { $0.matches(Bytes(text: name)) } }
    return .map(found.sorted { $0.key < $1.key }.flatMap { [.text($0.key), .text($0.value)] })
  }
}
