/// What a port is to its clients, as `INFO` and `HELLO` name it.
///
/// The Redis port answers `SENTINEL`, too. But StackExchange.Redis takes a port for a sentinel only if it has that mode, and for a
/// master only if it does not.
enum PortMode: String {
  case standalone, sentinel

  private static let sentinelCommands: Set = [
    "acl", "auth", "client", "command", "echo", "hello", "info", "ping", "psubscribe", "punsubscribe", "quit", "reset",
    "role", "sentinel", "subscribe", "unsubscribe",
  ]

  /// A sentinel has no keys.
  func require(_ command: Command) throws {
    guard self == .sentinel, !Self.sentinelCommands.contains(command.name) else { return }
    throw CommandError("unknown command '\(command.name)': this is a sentinel's port; ask it for the master's address")
  }
}
