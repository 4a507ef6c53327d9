/// Commands for the two ends of a list.
enum ListCommands {
  static let all: [Command] = [
    push("lpush", atStart: true), push("rpush", atStart: false), push("lpushx", atStart: true, creates: false),
    push("rpushx", atStart: false, creates: false), pop("lpop", atStart: true), pop("rpop", atStart: false),
    blockingPop("blpop", atStart: true), blockingPop("brpop", atStart: false),
    .write("lmpop", -4, keys: .counted(at: 1), popAny),
    .write("blmpop", -5, keys: .counted(at: 2), awaits: .list, popAny),
    .write("rpoplpush", 3, keys: .two, move), .write("brpoplpush", 4, keys: .two, awaits: .list, move),
    .write("lmove", 5, keys: .two, move), .write("blmove", 6, keys: .two, awaits: .list, move),
    NamedMembers.count("llen", of: .list),
  ]

  private static func push(_ name: String, atStart: Bool, creates: Bool = true) -> Command {
    .write(name, -3) { args, space in
      var list = List(head: try space.collection(try args.next(), of: .list), space: space)
      guard creates || !list.head.isNew else { return .integer(0) }
      for value in args.rest() { try list.push(value, atStart: atStart) }
      list.save()
      return .integer(list.head.size)
    }
  }

  private static func pop(_ count: Int, from head: Head, atStart: Bool, in space: Keyspace) throws -> [Bytes] {
    var list = List(head: head, space: space)
    let values = try list.pop(count, atStart: atStart)
    if count > 0 { list.save() }
    return values
  }

  private static func pop(_ name: String, atStart: Bool) -> Command {
    .write(name, -2) { args, space in
      let key = try args.next()
      guard args.remainingCount <= 1 else { throw CommandError.arity(name) }
      let count = args.isAtEnd ? nil : try args.count()
      let head = try space.head(key, of: .list)
      guard head.exists else { return count == nil ? .null : .nullArray }
      let values = try pop(count ?? 1, from: head, atStart: atStart, in: space)
      return count == nil ? .optional(values.first) : .bulks(values)
    }
  }

  private static func blockingPop(_ name: String, atStart: Bool) -> Command {
    .write(name, -3, keys: .leading(last: -2), awaits: .list) { args, space in
      let keys = try args.next(args.remainingCount - 1)
      let blocking = try Blocking(seconds: try args.next(), now: space.now)
      guard let head = try Blocking.firstHead(of: keys, kind: .list, in: space) else {
        return blocking.reply(again: args.all, in: space)
      }
      let elements = try pop(1, from: head, atStart: atStart, in: space)
      let receipts = try elements.compactMap { try Receipt.write(for: $0, of: head, atStart: atStart, in: space) }
      return .bulks([head.key] + elements + receipts)
    }
  }

  private static func popAny(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let blocks = args.command == "blmpop"
    let wanted = try MultiplePop(&args, start: "left", end: "right", blocks: blocks, now: space.now)
    guard let head = try Blocking.firstHead(of: wanted.keys, kind: .list, in: space) else {
      return wanted.blocking?.reply(again: args.all, in: space) ?? .nullArray
    }
    return .array([.bulk(head.key), .bulks(try pop(wanted.count, from: head, atStart: wanted.isFromStart, in: space))])
  }

  private static func move(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let (from, to) = (try args.next(), try args.next())
    var (isFromStart, isToStart) = (false, true)
    if args.remainingCount >= 2 {
      isFromStart = try args.either("left", or: "right")
      isToStart = try args.either("left", or: "right")
    }
    let blocking = args.isAtEnd ? nil : try Blocking(seconds: try args.next(), now: space.now)
    guard let head = try Blocking.firstHead(of: [from], kind: .list, in: space) else {
      return blocking?.reply(again: args.all, in: space, else: .null) ?? .null
    }
    var source = List(head: head, space: space)
    var target = List(head: try space.collection(to, of: .list), space: space)
    guard let value = try source.pop(1, atStart: isFromStart).first else { return .null }
    if from == to { target = source } else { source.save() }
    try target.push(value, atStart: isToStart)
    target.save()
    return .bulk(value)
  }
}
