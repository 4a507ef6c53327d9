import RedisFiles

/// `DUMP` and `RESTORE`, in Redis's format.
enum DumpCommands {
  static let all: [Command] = [.read("dump", 2, dump), .write("restore", -4, restore)]

  private static func dump(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let head = try space.head(try args.next())
    guard head.exists else { return .null }
    let writer = try space.steps.once { [RDBWriter()] }[0]
    try KeyDump(head: head, space: space, writer: writer, isForFile: false).write()
    return .bulk(writer.endPayload())
  }

  private static func restore(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let given = try args.next(3)
    var replaces = false
    var start = space.now
    // `IDLETIME` and `FREQ` guide eviction, which Apus has not.
    var hasUsage = false
    while !args.isAtEnd {
      if args.take("replace") {
        replaces = true
      } else if args.take("absttl") {
        start = 0
      } else if !hasUsage, args.take("idletime", before: 1) {
        guard try args.integer() >= 0 else { throw CommandError("Invalid IDLETIME value, must be >= 0") }
        hasUsage = true
      } else if !hasUsage, args.take("freq", before: 1) {
        guard (0...255).contains(try args.integer()) else {
          throw CommandError("Invalid FREQ value, must be >= 0 and <= 255")
        }
        hasUsage = true
      } else {
        throw CommandError.syntax
      }
    }
    let old = try space.head(given[0])
    guard replaces || !old.exists else { throw CommandError("Target key name already exists.", code: "BUSYKEY") }
    guard let life = Numbers.integer(given[1]) else { throw CommandError.notInteger }
    guard life >= 0 else { throw CommandError("Invalid TTL value, must be >= 0") }
    guard life <= .max - start else { throw CommandError("invalid expire time in 'restore' command") }
    // A compressed string may grow 88 times.
    try space.steps.reserve(bytes: min(88 * given[2].count, 2 << 20))
    let value = try space.steps.once { [try Self.value(in: given[2], for: old.key, space)] }[0]
    if life == 0 || start + life > space.now {
      try KeyRestore(old: old, expiry: life == 0 ? nil : start + life, space: space).store(value)
    } else if old.exists {
      space.remove(old)
    }
    return .ok
  }

  private static func value(in payload: Bytes, for key: Bytes, _ space: Keyspace) throws -> RDBValue {
    let value = try read(payload, { try $0.value() }) { try space.source.hold(bytes: 2 * $0) }
    if let reason = RedisLimits.refusal(of: value, key: key) { throw CommandError(reason) }
    return value
  }

  /// Reads a payload, and fails with Redis's errors.
  static func read<Value>(_ bytes: Bytes, _ body: (RDBPayload) throws -> Value, hold: @escaping (Int) throws -> Void)
    throws -> Value
  {
    guard let payload = try? RDBPayload(bytes, hold: hold) else {
      throw CommandError("DUMP payload version or checksum are wrong")
    }
    do { return try body(payload) } catch is RDBError { throw CommandError("Bad data format") }
  }
}
