enum StringCommands {
  static let all: [Command] = [
    .read("get", 2, get), .read("mget", -2, keys: .all, getMany), .read("strlen", 2, length),
    .read("getrange", 4, getRange), .read("substr", 4, getRange),
    .write("set", -3, set), .write("setnx", 3, setIfAbsent), .write("setex", 4, setExpiring),
    .write("psetex", 4, setExpiring), .write("getset", 3, exchange), .write("getdel", 2, getAndDelete),
    .write("getex", -2, getAndExpire), .write("mset", -3, keys: .leading(last: -1, step: 2), setMany),
    .write("msetnx", -3, keys: .leading(last: -1, step: 2), setMany),
    .write("msetex", -4, keys: .counted(at: 1, step: 2), setManyExpiring), .write("append", 3, append),
    .write("setrange", 4, setRange), .write("incr", 2, increment), .write("decr", 2, increment),
    .write("incrby", 3, increment), .write("decrby", 3, increment), .write("incrbyfloat", 3, incrementByFloat),
  ]

  private static func value(of head: Head, in space: Keyspace) throws -> Reply {
    head.kind == .string ? .bulk(try space.string(of: head)) : .null
  }

  private static func store(_ value: Bytes, at head: Head, expiry: Int?, in space: Keyspace) {
    var head = head
    head.set(value, expiry: expiry)
    space.save(head)
  }

  // MARK: Reading

  private static func get(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    try value(of: try space.head(try args.next(), of: .string), in: space)
  }

  private static func getMany(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let heads = try space.heads(args.rest())
    try reserve(for: heads, in: space)
    return .array(zip(heads, try space.strings(of: heads)).map { $0.kind == .string ? .bulk($1) : .null })
  }

  /// Moves work on long strings off the event loop. A command may name one of them many times.
  static func reserve(for heads: [Head], in space: Keyspace) throws {
    let bytes = heads.reduce(0) { $0 + $1.length }
    if bytes > TabletRows.bytesMax { try space.steps.reserve(bytes: TabletRows.bytesMax + 1) }
  }

  private static func length(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    .integer(try space.head(try args.next(), of: .string).length)
  }

  private static func getRange(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let (key, start, stop) = (try args.next(), try args.integer(), try args.integer())
    let head = try space.head(key, of: .string)
    return .bulk(try space.string(of: head, in: positions(from: start, through: stop, among: head.length)))
  }

  /// Unlike in a list, an end before the start of a string stands for its first byte.
  private static func positions(from start: Int, through stop: Int, among count: Int) -> Range<Int> {
    if start < 0, stop < 0, start > stop { return 0..<0 }
    return Numbers.positions(from: start, through: stop < 0 ? max(0, count + stop) : stop, among: count)
  }

  // MARK: Setting

  private static func set(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let (key, new) = (try args.next(), try args.next())
    let options = try SetOptions(&args, now: space.now)
    let head = options.returnsOld || options.comparison != nil ? try space.head(key, of: .string) : try space.head(key)
    let old = options.returnsOld ? try value(of: head, in: space) : nil
    guard options.mustExist ?? head.exists == head.exists, try options.comparison?.holds(for: head, in: space) ?? true
    else { return old ?? .null }
    store(new, at: head, expiry: options.expiry(replacing: head), in: space)
    return old ?? .ok
  }

  private static func setIfAbsent(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let head = try space.head(try args.next())
    if !head.exists { store(try args.next(), at: head, expiry: nil, in: space) }
    return .flag(!head.exists)
  }

  private static func setExpiring(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let (key, command) = (try args.next(), args.command)
    let option = ExpiryOption(unit: command == "setex" ? .seconds : .milliseconds, amount: try args.next())
    let end = try option.time(now: space.now, command: command)
    store(try args.next(), at: try space.head(key), expiry: end, in: space)
    return .ok
  }

  private static func exchange(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let head = try space.head(try args.next(), of: .string)
    let old = try value(of: head, in: space)
    store(try args.next(), at: head, expiry: nil, in: space)
    return old
  }

  private static func getAndDelete(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let head = try space.head(try args.next(), of: .string)
    let old = try value(of: head, in: space)
    if head.exists { space.remove(head) }
    return old
  }

  private static func getAndExpire(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let key = try args.next()
    var expiry = ExpiryOption()
    while !args.isAtEnd { try expiry.read(&args, plainWord: "persist") }
    var head = try space.head(key, of: .string)
    guard head.exists else { return .null }
    let end = try expiry.time(now: space.now, command: "getex")
    let value = try value(of: head, in: space)
    if let end, end <= space.now {
      space.remove(head)
    } else if end != nil || expiry.isPlain && head.expiry != nil {
      head.expiry = end
      space.save(head)
    }
    return value
  }

  private static func setMany(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    guard args.remainingCount % 2 == 0 else { throw CommandError.arity(args.command) }
    let isConditional = args.all[0].isKeyword("msetnx")
    let hasStored = try store(pairs: args.rest(), mustExist: isConditional ? false : nil, in: space) { _ in nil }
    return isConditional ? .flag(hasStored) : .ok
  }

  private static func setManyExpiring(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let count = try args.integer(from: 1, else: "invalid numkeys value")
    guard count <= args.remainingCount / 2 else { throw CommandError("wrong number of key-value pairs") }
    let pairs = try args.next(2 * count)
    let options = try SetOptions(&args, now: space.now)
    return .flag(try store(pairs: pairs, mustExist: options.mustExist, in: space, expiry: options.expiry))
  }

  /// Stores all keys with their values, or none.
  private static func store(pairs: [Bytes], mustExist: Bool?, in space: Keyspace, expiry: (Head) -> Int?) throws -> Bool
  {
    let heads = try space.heads(stride(from: 0, to: pairs.count, by: 2).map { pairs[$0] })
    if let mustExist, heads.contains(where: { $0.exists != mustExist }) { return false }
    // Of a key that is named twice, the earlier value would leave chunks behind.
    var seen: Set<Bytes> = []
    for (place, head) in heads.enumerated().reversed() where seen.insert(head.key).inserted {
      store(pairs[2 * place + 1], at: head, expiry: expiry(head), in: space)
    }
    return true
  }

  // MARK: Changing

  private static func append(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let head = try space.head(try args.next(), of: .string)
    return try write(try args.next(), at: head.length, of: head, in: space)
  }

  private static func setRange(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let (key, offset, part) = (try args.next(), try args.integer(), try args.next())
    guard offset >= 0 else { throw CommandError("offset is out of range") }
    let head = try space.head(key, of: .string)
    return part.isEmpty ? .integer(head.length) : try write(part, at: offset, of: head, in: space)
  }

  private static func write(_ part: Bytes, at offset: Int, of head: Head, in space: Keyspace) throws -> Reply {
    guard offset <= RedisLimits.valueBytesMax - part.count else { throw CommandError.valueTooLong }
    var string = try StoredString(head, parts: [offset..<offset + part.count], in: space)
    string.write(part, at: offset)
    try string.save()
    return .integer(string.head.length)
  }

  private static func increment(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let key = try args.next()
    var amount = args.isAtEnd ? 1 : try args.integer()
    if args.command.hasPrefix("decr") {
      guard amount != .min else { throw CommandError("decrement would overflow") }
      amount.negate()
    }
    var head = try space.head(key, of: .string)
    guard let old = head.exists ? Numbers.integer(try space.string(of: head)) : 0 else { throw CommandError.notInteger }
    let sum = try Numbers.sum(old, amount)
    head.update(Bytes(decimal: sum))
    space.save(head)
    return .integer(sum)
  }

  private static func incrementByFloat(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    var head = try space.head(try args.next(), of: .string)
    let (old, amount) = (head.exists ? try space.string(of: head) : Bytes(text: "0"), try args.next())
    guard Numbers.isLongDouble(old), Numbers.isLongDouble(amount) else { throw CommandError.notFloat }
    head.update(try Numbers.sum(old, amount))
    space.save(head)
    return .bulk(head.value)
  }
}
