import Schema

/// The commands that use no key.
enum SessionCommand: String, CaseIterable, Sendable {
  case auth, hello, quit, reset, select, client
  case multi, exec, discard, watch, unwatch
  case subscribe, psubscribe, unsubscribe, punsubscribe, publish, pubsub
  case ssubscribe, sunsubscribe, spublish, slowlog, latency, acl
  case ping, echo, time, info, config, command, wait, waitaof, role, script, function, flushdb, flushall
  case sentinel, replconf, sync, module, lolwut, cluster, readonly, readwrite, asking

  static let commands = allCases.map { Command($0.rawValue, $0.arity, .reads, .none, action: .session($0)) }

  private var arity: Int {
    switch self {
    case .reset, .multi, .exec, .discard, .unwatch, .time, .role: 1
    case .sync, .readonly, .readwrite, .asking: 1
    case .sentinel, .replconf, .module, .cluster: -2
    case .spublish: 3
    case .sunsubscribe, .lolwut: -1
    case .ssubscribe, .slowlog, .latency, .acl: -2
    case .select, .echo: 2
    case .publish, .wait: 3
    case .waitaof: 4
    case .hello, .quit, .unsubscribe, .punsubscribe, .ping, .info, .command, .flushdb, .flushall: -1
    case .auth, .client, .watch, .subscribe, .psubscribe, .pubsub, .config, .script, .function: -2
    }
  }

  /// On the client's database.
  func privileges(for arguments: [Bytes]) -> Privileges? {
    switch self {
    case .publish, .spublish: Databases.writePrivileges
    case .script where arguments[1].isKeyword("flush"): Databases.writePrivileges
    case .subscribe, .psubscribe, .ssubscribe, .pubsub, .script: .select
    default: nil
    }
  }

  var runsBeforeLogin: Bool { [.auth, .hello, .quit, .reset].contains(self) }

  /// In RESP2, where a reply cannot be told from a message.
  var runsWhileSubscribed: Bool { changesSubscriptions || [.ping, .quit, .reset].contains(self) }

  /// Within a `MULTI` all others are queued.
  var runsInMulti: Bool { [.multi, .exec, .discard, .watch, .quit, .reset].contains(self) }

  var runsInScript: Bool { [.select, .publish, .spublish, .pubsub, .ping, .echo, .time].contains(self) }

  /// The others could not be part of the transaction.
  var mayBeQueued: Bool { !changesSubscriptions && ![.auth, .hello, .flushdb, .flushall, .sync].contains(self) }

  private var changesSubscriptions: Bool { topicKind != nil }

  var topicKind: Channels.Kind? {
    switch self {
    case .subscribe, .unsubscribe: .channel
    case .psubscribe, .punsubscribe: .pattern
    case .ssubscribe, .sunsubscribe: .shard
    default: nil
    }
  }

  /// The reply of a command that needs nothing of a client.
  func plainReply(to arguments: [Bytes], _ services: RedisServices) throws -> Reply? {
    switch self {
    case .ping:
      guard arguments.count <= 2 else { throw CommandError.arity("ping") }
      return arguments.count == 2 ? .bulk(arguments[1]) : .status("PONG")
    case .echo: return .bulk(arguments[1])
    case .time:
      let now = services.circumstances.clock.now().microseconds
      return .bulks([Bytes(decimal: now / 1_000_000), Bytes(decimal: now % 1_000_000)])
    default: return nil
    }
  }
}
