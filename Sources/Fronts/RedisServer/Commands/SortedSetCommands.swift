/// Commands for single members of a sorted set, and for its two ends.
enum SortedSetCommands {
  static let all: [Command] = [
    .write("zadd", -4, add), .write("zincrby", 4, add), .write("zrem", -3, remove), .read("zscore", 3, scores),
    .read("zmscore", -3, scores), .read("zrank", -3, rank), .read("zrevrank", -3, rank),
    pop("zpopmin", lowest: true), pop("zpopmax", lowest: false), blockingPop("bzpopmin", lowest: true),
    blockingPop("bzpopmax", lowest: false), .write("zmpop", -4, keys: .counted(at: 1), popAny),
    .write("bzmpop", -5, keys: .counted(at: 2), awaits: .sortedSet, popAny),
    NamedMembers.count("zcard", of: .sortedSet), NamedMembers.scan("zscan", of: .sortedSet),
    NamedMembers.sample("zrandmember", of: .sortedSet, option: "withscores"),
  ]

  private struct AddOptions {
    var (nx, xx, gt, lt, ch, increments) = (false, false, false, false, false, false)

    init(_ args: inout Arguments) throws {
      increments = args.all[0].isKeyword("zincrby")
      while !args.isAtEnd, take(args.all[args.position].keyword) { _ = try args.next() }
      guard !args.isAtEnd, args.remainingCount % 2 == 0 else { throw CommandError.syntax }
      if nx, xx { throw CommandError("XX and NX options at the same time are not compatible") }
      if [nx, gt, lt].count(where: { $0 }) > 1 {
        throw CommandError("GT, LT, and/or NX options at the same time are not compatible")
      }
      if increments, args.remainingCount > 2 {
        throw CommandError("INCR option supports a single increment-element pair")
      }
    }

    private mutating func take(_ word: String) -> Bool {
      switch word {
      case "nx": nx = true
      case "xx": xx = true
      case "gt": gt = true
      case "lt": lt = true
      case "ch": ch = true
      case "incr": increments = true
      default: return false
      }
      return true
    }

    /// Nil where the member stays as it is.
    func score(from old: Double?, given: Double) throws -> Double? {
      guard let old else { return xx ? nil : given }
      if nx { return nil }
      let new = increments ? old + given : given
      if new.isNaN { throw CommandError("resulting score is not a number (NaN)") }
      if gt, new <= old { return nil }
      return lt && new >= old ? nil : new
    }
  }

  static func add(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let key = try args.next()
    let options = try AddOptions(&args)
    var pairs: [(score: Double, name: Bytes)] = []
    while !args.isAtEnd { pairs.append((try args.double(), try args.next())) }
    var set = SortedSet(try space.collection(key, of: .sortedSet), in: space)
    var written: [Bytes: Double] = [:]
    var (oldSize, changedCount, last): (Int, Int, Double?) = (set.head.size, 0, nil)
    for (pair, stored) in zip(pairs, try set.scores(of: pairs.map(\.name))) {
      let old = written[pair.name] ?? stored
      last = try options.score(from: old, given: pair.score)
      guard let new = last, new != old else { continue }
      // A small sorted set of Redis stores -0 as 0.
      try set.set(pair.name, to: new == 0 ? 0 : new, from: old)
      if pairs.count > 1 { written[pair.name] = new }
      changedCount += 1
    }
    try set.save()
    if options.increments { return last.map(Reply.double) ?? .null }
    return .integer(options.ch ? changedCount : set.head.size - oldSize)
  }

  private static func remove(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    var set = SortedSet(try space.head(try args.next(), of: .sortedSet), in: space)
    let oldSize = set.head.size
    var seen: Set<Bytes> = []
    let names = args.rest().filter { seen.insert($0).inserted }
    for (name, score) in zip(names, try set.scores(of: names)) { try set.set(name, to: nil, from: score) }
    try set.save()
    return .integer(oldSize - set.head.size)
  }

  private static func scores(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let set = SortedSet(try space.head(try args.next(), of: .sortedSet), in: space)
    let scores = try set.scores(of: args.rest()).map { $0.map(Reply.double) ?? .null }
    return args.all[0].isKeyword("zscore") ? scores[0] : .array(scores)
  }

  private static func rank(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    guard args.remainingCount <= 3 else { throw CommandError.arity(args.command) }
    let key = try args.next()
    let name = try args.next()
    let withScore = args.take("withscore")
    try args.requireEnd()
    let set = SortedSet(try space.head(key, of: .sortedSet), in: space)
    guard let score = try set.scores(of: [name])[0] else { return withScore ? .nullArray : .null }
    let id = SortedSet.id(name, score)
    let before =
      args.all[0].isKeyword("zrank")
      ? Member.ordered.lowerBound..<Member.ID(id) : Member.ID(id + [0])..<Member.ordered.upperBound
    let rank = Reply.integer(try set.count(before))
    return withScore ? .array([rank, .double(score)]) : rank
  }

  private static func pop(_ name: String, lowest: Bool) -> Command {
    .write(name, -2) { args, space in
      let key = try args.next()
      guard args.remainingCount <= 1 else { throw CommandError.syntax }
      let count = args.isAtEnd ? nil : try args.count()
      var set = SortedSet(try space.head(key, of: .sortedSet), in: space)
      let members = try set.pop(count ?? 1, lowest: lowest)
      return NamedMembers.reply(members, withDetails: true, as: count == nil ? .array : .pairs)
    }
  }

  private static func blockingPop(_ name: String, lowest: Bool) -> Command {
    .write(name, -3, keys: .leading(last: -2), awaits: .sortedSet) { args, space in
      let keys = try args.next(args.remainingCount - 1)
      let blocking = try Blocking(seconds: try args.next(), now: space.now)
      guard let head = try Blocking.firstHead(of: keys, kind: .sortedSet, in: space) else {
        return blocking.reply(again: args.all, in: space)
      }
      var set = SortedSet(head, in: space)
      return .array(try [.bulk(head.key)] + set.pop(1, lowest: lowest).flatMap(pair))
    }
  }

  private static func pair(_ member: Member) -> [Reply] { [.bulk(member.name), NamedMembers.detail(of: member)] }

  private static func popAny(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let blocks = args.command == "bzmpop"
    let wanted = try MultiplePop(&args, start: "min", end: "max", blocks: blocks, now: space.now)
    guard let head = try Blocking.firstHead(of: wanted.keys, kind: .sortedSet, in: space) else {
      return wanted.blocking?.reply(again: args.all, in: space) ?? .nullArray
    }
    var set = SortedSet(head, in: space)
    let pairs = try set.pop(wanted.count, lowest: wanted.isFromStart).map { Reply.array(pair($0)) }
    return .array([.bulk(head.key), .array(pairs)])
  }
}
