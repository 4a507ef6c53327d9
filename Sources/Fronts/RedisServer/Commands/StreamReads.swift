/// Commands that read a stream.
enum StreamReads {
  static let all: [Command] = [
    .read("xrange", -4, range), .read("xrevrange", -4, range),
    .read("xread", -4, keys: .streams, awaits: .stream, read),
    StreamInfo.command, NamedMembers.count("xlen", of: .stream),
  ]

  private static func range(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let isBackward = args.all[0].isKeyword("xrevrange")
    let (key, one, other) = (try args.next(), try args.next(), try args.next())
    let first = try StreamID(bound: isBackward ? other : one, isEnd: false)
    let last = try StreamID(bound: isBackward ? one : other, isEnd: true)
    var limit = Int.max
    while args.take("count", before: 1) { limit = try args.integer() }
    try args.requireEnd()
    let stream = Stream(try space.head(key, of: .stream), in: space)
    if stream.head.exists, limit <= 0 { return .nullArray }
    let entries = try stream.entries(from: first, through: last, isBackward: isBackward, limit: limit)
    return .array(try entries.map(Stream.reply))
  }

  private static func read(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let options = try StreamReadOptions(&args, now: space.now)
    let heads = try space.heads(options.keys)
    // A later attempt must not read `$` anew.
    var again = Array(args.all.prefix(args.position))
    var found: [Reply] = []
    for (head, text) in zip(heads, args.rest()) {
      guard head.kind == .stream || !head.exists || space.mode == .woken else { throw CommandError.wrongType }
      let stream = Stream(head, in: space)
      if text.isKeyword(">") { throw CommandError("The > ID can be specified only when calling XREADGROUP") }
      let wantsLast = text.isKeyword("+")
      let seen = wantsLast || text.isKeyword("$") ? stream.lastID : try StreamID(text)
      again.append(seen.text)
      guard head.kind == .stream else { continue }
      var entries = wantsLast ? try stream.entries(isBackward: true, limit: 1) : []
      if seen < stream.lastID, let first = seen.next { entries = try stream.entries(from: first, limit: options.limit) }
      if !entries.isEmpty { found += [.bulk(head.key), .array(try entries.map(Stream.reply))] }
    }
    if !found.isEmpty { return .aggregate(.keyed, found) }
    return options.blocking?.reply(again: again, in: space) ?? .nullArray
  }
}
