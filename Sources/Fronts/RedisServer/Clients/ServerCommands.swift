import Keys
import Schema
import Values

/// Commands about the server, its scripts and its channels.
struct ServerCommands {
  let server: ServerState
  let client: ClientIdentity
  let dispatcher: Dispatcher

  /// The release whose behaviour Apus has.
  static var redisVersion: String { "7.0.15" }

  /// For `INFO` and `HELLO`. Some clients use later commands only where it is higher.
  static func announcedVersion(in catalog: CatalogSnapshot) -> String {
    let chosen = ClusterParameter.announcedVersion.value(in: catalog)
    return chosen.isEmpty ? redisVersion : chosen
  }

  private var services: RedisServices { server.services }

  func reply(to command: SessionCommand, _ args: inout Arguments) async throws -> Reply {
    if let reply = try command.plainReply(to: args.all, services) { return reply }
    switch command {
    case .publish, .spublish:
      return .integer(try await services.channels.send(args.all[2], on: args.all[1], isShard: command == .spublish))
    case .pubsub: return try await services.channels.describe(&args)
    case .slowlog:
      return try server.slowLog.reply(to: &args, with: Databases.rights(of: client.role, in: services.plane.catalog))
    // As in a Redis whose latency monitor is off.
    case .latency where args.take("latest") || args.take("history", before: 1): return .array([])
    case .acl where args.take("whoami"): return .text(client.user ?? "")
    case .module where args.take("list"): return .array([])
    case .lolwut: return .text("Apus \(server.settings.release), as Redis ver. \(Self.redisVersion)\n")
    // Clients tell a standalone Redis by this text.
    case .cluster, .readonly, .readwrite, .asking: throw CommandError("This instance has cluster support disabled")
    case .latency, .acl, .module: throw CommandError.subcommand(args.all[1], of: command.rawValue)
    case .flushdb: return try await flush(client.database..<client.database + 1, &args)
    case .flushall: return try await flush(0..<RedisLimits.databaseCount, &args)
    case .script: return try await script(&args)
    case .function:
      return try await FunctionCommands(store: FunctionStore(services: services, loop: dispatcher.loop), client: client)
        .reply(to: &args)
    case .sentinel: return try await server.sentinel.reply(to: &args, on: server.mode)
    case .info: return try await Info(server: server, caller: client.caller, dispatcher: dispatcher).reply(to: &args)
    case .config: return try await server.parameters.reply(to: &args, mayChange: client.role == .superuser, server)
    case .command: return try CommandDescriptions.reply(to: &args)
    case .role where server.mode == .sentinel: return server.sentinel.role
    // A standby follows no Redis port, and has no offset.
    case .role where services.plane.catalog.isStandby:
      return .array([.text("slave"), .text(""), .integer(0), .text("unknown"), .integer(-1)])
    case .role: return .array([.text("master"), .integer(0), .array([])])
    case .wait, .waitaof:
      // A write is answered only when a majority has it on disk.
      if command == .waitaof, !(0...1).contains(try args.integer()) { throw CommandError("numlocal must be 0 or 1") }
      _ = try args.integer()
      _ = try Blocking(milliseconds: try args.integer(), now: 0)
      let replicas = Reply.integer(services.plane.catalog.fewestVoters / 2)
      return command == .wait ? replicas : .array([.integer(1), replicas])
    default: throw CommandError.unsupported("\(command.rawValue) here")
    }
  }

  private static func readFlushMode(_ args: inout Arguments) throws {
    if !args.isAtEnd { _ = try args.either("sync", or: "async") }
    try args.requireEnd()
  }

  private func flush(_ databases: Range<Int>, _ args: inout Arguments) async throws -> Reply {
    try Self.readFlushMode(&args)
    try client.caller.requireWritable(for: .truncate)
    for _ in 0..<3 {
      do {
        try await services.databases.empty(databases, for: client.role)
        return .ok
      } catch let error as SQLError where error.isTransient {}
    }
    throw CommandError("other clients keep changing the table; nothing was changed", code: "TRYAGAIN")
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
}
