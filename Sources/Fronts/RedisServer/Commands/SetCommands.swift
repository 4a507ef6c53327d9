enum SetCommands {
  static let all: [Command] = [
    .write("sadd", -3, add), .write("srem", -3, remove), .write("smove", 4, keys: .two, move), .write("spop", -2, pop),
    .read("sismember", 3, contains), .read("smismember", -3, contains), .read("smembers", 2, list),
    .read("srandmember", -2, sample), NamedMembers.count("scard", of: .set), NamedMembers.scan("sscan", of: .set),
  ]

  private static func add(_ names: [Bytes], to key: Bytes, in space: Keyspace) throws -> Int {
    var head = try space.collection(key, of: .set)
    let ids = try names.map(Member.id(named:))
    var added: Set<Bytes> = []
    for (id, stored) in zip(ids, try space.members(ids, of: head)) where stored == nil && added.insert(id).inserted {
      try space.put(Member(id: id), in: head)
    }
    head.size += added.count
    if !added.isEmpty { space.save(head) }
    return added.count
  }

  private static func add(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let key = try args.next()
    return .integer(try add(args.rest(), to: key, in: space))
  }

  private static func remove(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    var head = try space.head(try args.next(), of: .set)
    let count = try space.delete(named: args.rest(), from: &head).count
    if count > 0 { space.save(head) }
    return .integer(count)
  }

  private static func move(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let (from, to, name) = (try args.next(), try args.next(), try args.next())
    var source = try space.head(from, of: .set)
    guard source.exists else { return .integer(0) }
    _ = try space.head(to, of: .set)
    if from == to { return .flag(try space.members(named: [name], of: source)[0] != nil) }
    guard try !space.delete(named: [name], from: &source).isEmpty else { return .integer(0) }
    space.save(source)
    _ = try add([name], to: to, in: space)
    return .integer(1)
  }

  private static func pop(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let key = try args.next()
    guard args.remainingCount <= 1 else { throw CommandError.syntax }
    let count = args.isAtEnd ? nil : try args.count()
    var head = try space.head(key, of: .set)
    let members = try NamedMembers(head: head, space: space).sample(count ?? 1)
    for member in members { try space.delete(member.id, from: head) }
    head.size -= members.count
    if !members.isEmpty { space.save(head) }
    return count == nil ? .optional(members.first?.name) : .bulks(members.map(\.name), as: .set)
  }

  private static func contains(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let head = try space.head(try args.next(), of: .set)
    let flags = try space.members(named: args.rest(), of: head).map { Reply.flag($0 != nil) }
    return args.all[0].isKeyword("sismember") ? flags[0] : .array(flags)
  }

  private static func list(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    .bulks(try NamedMembers(head: try space.head(try args.next(), of: .set), space: space).all().map(\.name), as: .set)
  }

  private static func sample(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let key = try args.next()
    guard args.remainingCount <= 1 else { throw CommandError.syntax }
    let count = args.isAtEnd ? nil : try args.signedCount()
    let members = try NamedMembers(head: try space.head(key, of: .set), space: space).sample(count ?? -1)
    return count == nil ? .optional(members.first?.name) : .bulks(members.map(\.name))
  }
}
