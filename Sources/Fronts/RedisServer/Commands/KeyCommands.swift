/// Commands for keys of any type.
enum KeyCommands {
  static let all: [Command] = [
    .write("del", -2, keys: .all, delete), .write("unlink", -2, keys: .all, delete),
    .read("exists", -2, keys: .all, count), .read("touch", -2, keys: .all, count), .read("type", 2, type),
    .write("rename", 3, keys: .two, rename), .write("renamenx", 3, keys: .two, rename),
    .write("copy", -3, keys: .two, copy), .write("move", 3, move),
  ]

  private static var sameKey: CommandError { CommandError("source and destination objects are the same") }

  private static func delete(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    var deleted: Set<Bytes> = []
    for head in try space.heads(args.rest()) where head.exists && deleted.insert(head.key).inserted {
      space.remove(head)
    }
    return .integer(deleted.count)
  }

  private static func count(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    .integer(try space.heads(args.rest()).count(where: \.exists))
  }

  private static func type(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    .status(try space.head(try args.next()).kind.name)
  }

  private static func rename(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let isConditional = args.command == "renamenx"
    let heads = try space.heads(args.rest())
    guard heads[0].exists else { throw CommandError.noSuchKey }
    if isConditional, heads[1].exists { return .integer(0) }
    if heads[0].key != heads[1].key {
      try hand(heads[0], to: heads[1], in: space)
      space.remove(heads[0])
    }
    return isConditional ? .integer(1) : .ok
  }

  private static func copy(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let (from, to) = (try args.next(), try args.next())
    var (database, replaces) = (space.database, false)
    while !args.isAtEnd {
      if args.take("replace") {
        replaces = true
      } else if args.take("db", before: 1) {
        database = try args.database()
      } else {
        throw CommandError.syntax
      }
    }
    guard from != to || database != space.database else { throw sameKey }
    let (source, target) = (try space.head(from), try space.head(to, in: database))
    guard source.exists, replaces || !target.exists else { return .integer(0) }
    try copy(source, to: target, in: space)
    return .integer(1)
  }

  private static func move(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let (key, database) = (try args.next(), try args.database())
    guard database != space.database else { throw sameKey }
    let (source, target) = (try space.head(key), try space.head(key, in: database))
    guard source.exists, !target.exists else { return .integer(0) }
    try copy(source, to: target, in: space)
    space.remove(source)
    return .integer(1)
  }

  /// For the sweeper, which names a key: copies its members to its own name, if they lie in another partition.
  static let gather = Command.write("*gather", 2) { args, space in
    let head = try space.head(try args.next())
    if head.exists, head.table.partition(of: head.keyOfMembers) != head.table.partition(of: head.key) {
      try copy(head, to: head, in: space)
    }
    return .array([.integer(0)])
  }

  /// Gives a value to another key of its database. The rows of a large one stay where they are, if that is in the key's partition.
  private static func hand(_ source: Head, to old: Head, in space: Keyspace) throws {
    // Removing the source deletes the chunks of a shorter string.
    let copiedMax = source.kind == .string ? StoredString.deletedBytesMax : Origin.copiedMembersMax
    let table = source.table
    guard source.size > copiedMax, table.spreadsKeys,
      table.partition(of: source.keyOfMembers) == table.partition(of: old.key)
    else { return try copy(source, to: old, in: space) }
    var target = replacing(old, like: source, in: space)
    target.formerKey = source.keyOfMembers
    target.generation = source.generation
    try space.put(Member(id: Origin.ownerID, value: target.key), in: target)
    space.save(target)
  }

  private static func replacing(_ old: Head, like source: Head, in space: Keyspace) -> Head {
    var target = space.replacing(old, by: source.kind)
    target.expiry = source.expiry
    target.fields = source.fields
    target.size = source.size
    target.position = source.position
    target.value = source.value
    return target
  }

  private static func copy(_ source: Head, to old: Head, in space: Keyspace) throws {
    var target = replacing(old, like: source, in: space)
    if source.kind == .string {
      target.set(try space.string(of: source), expiry: source.expiry)
    } else {
      try space.walk(Member.all, of: source, ()) { _, member in
        try space.put(member, in: target)
        return true
      }
    }
    space.save(target)
  }
}
