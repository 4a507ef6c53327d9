enum HashCommands {
  static let all: [Command] = [
    .write("hset", -4, set), .write("hmset", -4, set), .write("hsetnx", 4, setIfAbsent), .write("hdel", -3, delete),
    .write("hincrby", 4, increment), .write("hincrbyfloat", 4, incrementByFloat),
    .read("hget", 3, get), .read("hmget", -3, getMany), .read("hexists", 3, exists), .read("hstrlen", 3, length),
    .read("hgetall", 2, list), .read("hkeys", 2, list), .read("hvals", 2, list),
    NamedMembers.count("hlen", of: .hash), NamedMembers.scan("hscan", of: .hash),
    NamedMembers.sample("hrandfield", of: .hash, option: "withvalues"),
  ]

  // MARK: Reading

  private static func values(_ args: inout Arguments, _ space: Keyspace) throws -> [Bytes?] {
    let head = try space.head(try args.next(), of: .hash)
    return try space.members(named: args.rest(), of: head).map { $0?.value }
  }

  private static func get(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    .optional(try values(&args, space)[0])
  }

  private static func getMany(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let reply = Reply.array(try values(&args, space).map(Reply.optional))
    // A field may be named many times, and the reply repeats its value.
    try space.source.hold(bytes: reply.byteCount)
    return reply
  }

  private static func exists(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    .flag(try values(&args, space)[0] != nil)
  }

  private static func length(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    .integer(try values(&args, space)[0]?.count ?? 0)
  }

  private static func list(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let fields = try NamedMembers(head: try space.head(try args.next(), of: .hash), space: space).all()
    if args.command == "hvals" { return .array(fields.map(NamedMembers.detail)) }
    return NamedMembers.reply(fields, withDetails: args.command == "hgetall", as: .map)
  }

  // MARK: Writing

  /// - Returns: the field as it is stored.
  private static func put(_ value: Bytes, at id: Bytes, over old: Member?, in head: inout Head, _ space: Keyspace)
    throws -> Member
  {
    let field = Member(id: id, value: value, position: old?.position ?? head.position)
    if old == nil { (head.size, head.position) = (head.size + 1, head.position + 1) }
    try space.put(field, in: head)
    return field
  }

  private static func set(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    guard args.remainingCount % 2 == 1 else { throw CommandError.arity(args.command) }
    var head = try space.collection(try args.next(), of: .hash)
    let (pairs, oldSize) = (args.rest(), head.size)
    let ids = try stride(from: 0, to: pairs.count, by: 2).map { try Member.id(named: pairs[$0]) }
    var added: [Bytes: Member] = [:]
    for (place, stored) in try space.members(ids, of: head).enumerated() {
      let field = try put(pairs[2 * place + 1], at: ids[place], over: stored ?? added[ids[place]], in: &head, space)
      if stored == nil, ids.count > 1 { added[field.id] = field }
    }
    space.save(head)
    return args.all[0].isKeyword("hmset") ? .ok : .integer(head.size - oldSize)
  }

  /// - Parameter change: makes the field's new value from its old one; nil leaves it.
  private static func update(_ key: Bytes, _ name: Bytes, in space: Keyspace, _ change: (Bytes?) throws -> Bytes?)
    throws -> Bytes?
  {
    var head = try space.collection(key, of: .hash)
    let id = try Member.id(named: name)
    let old = try space.members([id], of: head)[0]
    guard let value = try change(old?.value) else { return nil }
    _ = try put(value, at: id, over: old, in: &head, space)
    space.save(head)
    return value
  }

  private static func setIfAbsent(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let (key, name, value) = (try args.next(), try args.next(), try args.next())
    return .flag(try update(key, name, in: space) { $0 == nil ? value : nil } != nil)
  }

  private static func increment(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let (key, name, amount) = (try args.next(), try args.next(), try args.integer())
    var sum = 0
    _ = try update(key, name, in: space) { old in
      guard let number = Numbers.integer(old ?? Bytes(text: "0")) else {
        throw CommandError("hash value is not an integer")
      }
      sum = try Numbers.sum(number, amount)
      return Bytes(decimal: sum)
    }
    return .integer(sum)
  }

  private static func incrementByFloat(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let (key, name, amount) = (try args.next(), try args.next(), try args.next())
    guard Numbers.isLongDouble(amount) else { throw CommandError.notFloat }
    let zero = Bytes(text: "0")
    guard (try? Numbers.sum(zero, amount)) != nil else { throw CommandError("value is NaN or Infinity") }
    let sum = try update(key, name, in: space) { old in
      guard Numbers.isLongDouble(old ?? zero) else { throw CommandError("hash value is not a float") }
      return try Numbers.sum(old ?? zero, amount)
    }
    return .optional(sum)
  }

  private static func delete(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    var head = try space.head(try args.next(), of: .hash)
    let count = try space.delete(named: args.rest(), from: &head).count
    if count > 0 { space.save(head) }
    return .integer(count)
  }
}
