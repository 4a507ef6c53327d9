enum HashCommands {
  static let all: [Command] = [
    .write("hset", -4, set), .write("hmset", -4, set), .write("hsetnx", 4, setIfAbsent), .write("hdel", -3, delete),
    .write("hgetdel", -5, getAndDelete), .write("hincrby", 4, increment), .write("hincrbyfloat", 4, incrementByFloat),
    .read("hget", 3, get), .read("hmget", -3, getMany), .read("hexists", 3, exists), .read("hstrlen", 3, length),
    .read("hgetall", 2, list), .read("hkeys", 2, list), .read("hvals", 2, list),
    NamedMembers.count("hlen", of: .hash), NamedMembers.scan("hscan", of: .hash),
    NamedMembers.sample("hrandfield", of: .hash, option: "withvalues"),
  ]

  // MARK: Reading

  /// Nil for a field that is missing or has expired.
  static func fields(_ names: [Bytes], of head: Head, in space: Keyspace) throws -> [Member?] {
    try space.members(named: names, of: head).map { try $0.flatMap { try space.isAlive($0, in: head) ? $0 : nil } }
  }

  private static func values(_ args: inout Arguments, _ space: Keyspace) throws -> [Bytes?] {
    let head = try space.head(try args.next(), of: .hash)
    return try fields(args.rest(), of: head, in: space).map { $0?.value }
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

  private static func set(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    guard args.remainingCount % 2 == 1 else { throw CommandError.arity(args.command) }
    let head = try space.collection(try args.next(), of: .hash)
    let pairs = args.rest()
    var hash = try HashEdit(head, fields: stride(from: 0, to: pairs.count, by: 2).map { pairs[$0] }, in: space)
    var addedCount = 0
    for place in hash.places {
      if hash[place] == nil { addedCount += 1 }
      hash.set(place, to: pairs[2 * place + 1], expiry: nil, event: "hset")
    }
    try hash.save()
    return args.all[0].isKeyword("hmset") ? .ok : .integer(addedCount)
  }

  /// The field keeps its expiry.
  /// - Parameter change: makes the field's new value from its old one; nil leaves it.
  private static func update(
    _ key: Bytes, _ name: Bytes, event: String, in space: Keyspace, _ change: (Bytes?) throws -> Bytes?
  ) throws -> Bytes? {
    var hash = try HashEdit(try space.collection(key, of: .hash), fields: [name], in: space)
    guard let value = try change(hash[0]?.value) else { return nil }
    hash.set(0, to: value, expiry: hash[0]?.expiry, event: event)
    try hash.save()
    return value
  }

  private static func setIfAbsent(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let (key, name, value) = (try args.next(), try args.next(), try args.next())
    return .flag(try update(key, name, event: "hset", in: space) { $0 == nil ? value : nil } != nil)
  }

  private static func increment(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let (key, name, amount) = (try args.next(), try args.next(), try args.integer())
    var sum = 0
    _ = try update(key, name, event: "hincrby", in: space) { old in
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
    let sum = try update(key, name, event: "hincrbyfloat", in: space) { old in
      guard Numbers.isLongDouble(old ?? zero) else { throw CommandError("hash value is not a float") }
      return try Numbers.sum(old ?? zero, amount)
    }
    return .optional(sum)
  }

  /// - Returns: the values that the fields had.
  private static func delete(_ names: [Bytes], from head: Head, in space: Keyspace) throws -> [Bytes?] {
    var hash = try HashEdit(head, fields: names, in: space)
    var values: [Bytes?] = []
    for place in hash.places {
      values.append(hash[place]?.value)
      hash.delete(place)
    }
    try hash.save()
    return values
  }

  private static func delete(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let head = try space.head(try args.next(), of: .hash)
    return .integer(try delete(args.rest(), from: head, in: space).count { $0 != nil })
  }

  private static func getAndDelete(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let head = try space.head(try args.next(), of: .hash)
    return .array(try delete(try args.onlyFields(), from: head, in: space).map(Reply.optional))
  }
}
