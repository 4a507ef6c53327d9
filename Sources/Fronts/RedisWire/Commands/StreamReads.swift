/// Commands that read a stream.
enum StreamReads {
  static let all: [Command] = [
    .read("xrange", -4, range), .read("xrevrange", -4, range),
    .read("xread", -4, keys: .streams, awaits: .stream, read),
    .read("xinfo", -2, keys: .none, describe), NamedMembers.count("xlen", of: .stream),
  ]

  private static func bound(_ text: Bytes, isEnd: Bool) throws -> StreamID {
    if text.isKeyword("-") { return .zero }
    if text.isKeyword("+") { return .last }
    let isOpen = text.count > 1 && text[0] == "("
    let id = try StreamID(isOpen ? Bytes(text.dropFirst()) : text, sequence: isEnd ? .max : 0)
    guard let bound = isOpen ? (isEnd ? id.previous : id.next) : id else {
      throw CommandError("invalid \(isEnd ? "end" : "start") ID for the interval")
    }
    return bound
  }

  private static func range(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let isBackward = args.all[0].isKeyword("xrevrange")
    let (key, one, other) = (try args.next(), try args.next(), try args.next())
    let first = try bound(isBackward ? other : one, isEnd: false)
    let last = try bound(isBackward ? one : other, isEnd: true)
    var limit = Int.max
    while args.take("count", before: 1) { limit = try args.integer() }
    try args.requireEnd()
    let stream = Stream(try space.head(key, of: .stream), in: space)
    if stream.head.exists, limit <= 0 { return .nullArray }
    let entries = try stream.entries(from: first, through: last, isBackward: isBackward, limit: limit)
    return .array(try entries.map(Stream.reply))
  }

  private static func read(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    var (limit, blocking): (Int, Blocking?) = (0, nil)
    while !args.take("streams", before: 1) {
      if args.take("count", before: 1) {
        limit = try args.integer()
      } else if args.take("block", before: 1) {
        guard let time = Numbers.integer(try args.next()) else {
          throw CommandError("timeout is not an integer or out of range")
        }
        blocking = try Blocking(milliseconds: time, now: space.now)
      } else {
        throw CommandError.syntax
      }
    }
    guard args.remainingCount % 2 == 0 else {
      throw CommandError("Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.")
    }
    let heads = try space.heads(try args.next(args.remainingCount / 2))
    // A later attempt must not read `$` anew.
    var again = Array(args.all.prefix(args.position))
    var found: [Reply] = []
    for (head, text) in zip(heads, args.rest()) {
      guard head.kind == .stream || !head.exists || space.mode == .woken else { throw CommandError.wrongType }
      let stream = Stream(head, in: space)
      if text.isKeyword(">") { throw CommandError.unsupported("the > ID of consumer groups") }
      let seen = text.isKeyword("$") ? stream.lastID : try StreamID(text)
      again.append(seen.text)
      guard head.kind == .stream, seen < stream.lastID, let first = seen.next else { continue }
      let entries = try stream.entries(from: first, limit: limit > 0 ? limit : .max)
      if !entries.isEmpty { found += [.bulk(head.key), .array(try entries.map(Stream.reply))] }
    }
    if !found.isEmpty { return .aggregate(.keyed, found) }
    return blocking?.reply(again: again, in: space) ?? .nullArray
  }

  /// `XINFO STREAM`, without the figures of Redis's radix tree.
  private static func describe(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    guard args.take("stream") else { throw CommandError.subcommand(args.all[1], of: "xinfo") }
    if args.isAtEnd { throw CommandError.arity("xinfo|stream") }
    let stream = Stream(try space.head(try args.next(), of: .stream), in: space)
    guard stream.head.exists else { throw CommandError.noSuchKey }
    let isFull = args.take("full")
    let count = isFull && args.take("count", before: 1) ? try args.integer() : 10
    try args.requireEnd()
    let first = try stream.entries(limit: !isFull ? 1 : count == 0 ? .max : count < 0 ? 10 : count)
    var items: [(String, Reply)] = [
      ("length", .integer(stream.head.size)), ("last-generated-id", .bulk(stream.lastID.text)),
      ("max-deleted-entry-id", .bulk(stream.greatestDeletedID.text)), ("entries-added", .integer(stream.addedCount)),
      ("recorded-first-entry-id", .bulk((first.first.map(StreamID.init(of:)) ?? .zero).text)),
    ]
    if isFull {
      items += [("entries", .array(try first.map(Stream.reply))), ("groups", .array([]))]
    } else {
      let last = try stream.entries(isBackward: true, limit: 1)
      items.append(("groups", .integer(0)))
      items.append(("first-entry", try first.first.map(Stream.reply) ?? .null))
      items.append(("last-entry", try last.first.map(Stream.reply) ?? .null))
    }
    return .map(items.flatMap { [.text($0.0), $0.1] })
  }
}
