/// Commands for a range of a sorted set: by ranks, by scores, or by names.
enum SortedSetRanges {
  static let all: [Command] = [
    range("zrange", nil, isBackward: nil), range("zrevrange", .rank, isBackward: true),
    range("zrangebyscore", .score, isBackward: false), range("zrevrangebyscore", .score, isBackward: true),
    range("zrangebylex", .name, isBackward: false), range("zrevrangebylex", .name, isBackward: true),
    .write("zrangestore", -5, keys: .two, store), count("zcount", .score), count("zlexcount", .name),
    remove("zremrangebyrank", .rank), remove("zremrangebyscore", .score), remove("zremrangebylex", .name),
  ]

  private enum Measure { case rank, score, name }

  private enum Bounds {
    case ranks(start: Int, stop: Int)
    case scores(Range<Member.ID>)
    case names(lower: NameBound, upper: NameBound)

    init(_ lower: Bytes, _ upper: Bytes, by measure: Measure) throws {
      switch measure {
      case .rank:
        guard let start = Numbers.integer(lower), let stop = Numbers.integer(upper) else {
          throw CommandError.notInteger
        }
        self = .ranks(start: start, stop: stop)
      case .score:
        self = .scores(
          .from(try Self.id(ofScore: lower, isUpper: false), before: try Self.id(ofScore: upper, isUpper: true)))
      case .name: self = .names(lower: try NameBound(lower, isUpper: false), upper: try NameBound(upper, isUpper: true))
      }
    }

    private static func id(ofScore text: Bytes, isUpper: Bool) throws -> Bytes {
      let isOpen = text.first == UInt8(ascii: "(")
      guard let score = Numbers.double(isOpen ? Bytes(text.dropFirst()) : text, isBound: true) else {
        throw CommandError("min or max is not a float")
      }
      return Member.id(at: SortedSet.order(of: score) + (isOpen == isUpper ? 0 : 1))
    }

    func selection(in set: SortedSet) throws -> SortedSet.Selection {
      switch self {
      case .ranks(let start, let stop):
        return set.selection(ofRanks: Numbers.positions(from: start, through: stop, among: set.head.size))
      case .scores(let ids): return SortedSet.Selection(ids: ids)
      case .names(let lower, let upper):
        let order = try set.members(SortedSet.Selection(limit: 1)).first?.order ?? 0
        let ids = Range.from(lower.id(at: order), before: upper.id(at: order))
        let last = try set.members(SortedSet.Selection(isBackward: true, limit: 1)).first
        return SortedSet.Selection(
          ids: last?.order == order ? ids : try Self.firstRun(of: set, withNamesIn: ids, at: order))
      }
    }

    /// Bounds of names are meant for members of one score. Among several, they select the first run of members whose names fit.
    private static func firstRun(of set: SortedSet, withNamesIn ids: Range<Member.ID>, at order: Int) throws
      -> Range<Member.ID>
    {
      let run = try set.space.walk(Member.ordered, of: set.head, [Bytes]()) { run, member in
        guard ids.contains(Member.ID(Member.id(at: order, member.name))) else { return run.isEmpty }
        run = [run.first ?? member.id, member.id + [0]]
        return true
      }
      return .from(run.first ?? [], before: run.last ?? [])
    }
  }

  private enum NameBound {
    case lowest, highest
    /// The first name that is not below the bound.
    case before(Bytes)

    init(_ text: Bytes, isUpper: Bool) throws {
      let name = Bytes(text.dropFirst())
      switch Unicode.Scalar(text.first ?? 0) {
      case "-" where name.isEmpty: self = .lowest
      case "+" where name.isEmpty: self = .highest
      case "[": self = .before(isUpper ? name + [0] : name)
      case "(": self = .before(isUpper ? name : name + [0])
      default: throw CommandError("min or max not valid string range item")
      }
    }

    func id(at order: Int) -> Bytes {
      switch self {
      case .lowest: Member.ordered.lowerBound.bytes
      case .highest: Member.ordered.upperBound.bytes
      case .before(let name): Member.id(at: order, name)
      }
    }
  }

  /// The arguments of `ZRANGE` from its key on.
  private struct Query {
    let key: Bytes
    private(set) var withScores = false
    private let bounds: Bounds
    private let isBackward: Bool
    private var (skip, limit) = (0, -1)

    /// - Parameters:
    ///   - given: nil where an option may choose it; so for `direction`.
    init(_ args: inout Arguments, _ given: Measure?, isBackward direction: Bool?, stores: Bool = false) throws {
      key = try args.next()
      let (first, second) = (try args.next(), try args.next())
      var (chosen, direction) = (given, direction)
      while !args.isAtEnd {
        if !stores, args.take("withscores") {
          withScores = true
        } else if args.take("limit", before: 2) {
          (skip, limit) = (try args.integer(), try args.integer())
        } else if direction == nil, args.take("rev") {
          direction = true
        } else if chosen == nil {
          chosen = try args.either("byscore", or: "bylex") ? .score : .name
        } else {
          throw CommandError.syntax
        }
      }
      let measure = chosen ?? .rank
      if limit != -1, measure == .rank {
        throw CommandError("syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX")
      }
      if withScores, measure == .name {
        throw CommandError("syntax error, WITHSCORES not supported in combination with BYLEX")
      }
      isBackward = direction ?? false
      let isSwapped = isBackward && measure != .rank
      bounds = try Bounds(isSwapped ? second : first, isSwapped ? first : second, by: measure)
    }

    func members(in space: Keyspace) throws -> [Member] {
      let set = SortedSet(try space.head(key, of: .sortedSet), in: space)
      var selection = try bounds.selection(in: set)
      guard case .ranks = bounds else {
        (selection.isBackward, selection.skip, selection.limit) = (isBackward, skip, limit < 0 ? .max : limit)
        return skip < 0 ? [] : try set.members(selection)
      }
      let isFromFarEnd = selection.isBackward
      selection.isBackward = isFromFarEnd != isBackward
      let members = try set.members(selection)
      return isFromFarEnd ? members.reversed() : members
    }
  }

  private static func range(_ name: String, _ measure: Measure?, isBackward: Bool?) -> Command {
    .read(name, -4) { args, space in
      let query = try Query(&args, measure, isBackward: isBackward)
      return NamedMembers.reply(try query.members(in: space), withDetails: query.withScores)
    }
  }

  private static func store(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let target = try args.next()
    let members = try Query(&args, nil, isBackward: nil, stores: true).members(in: space)
    return try SortedSet.store(members, at: try space.head(target), in: space)
  }

  private static func count(_ name: String, _ measure: Measure) -> Command {
    .read(name, 4) { args, space in
      let (key, bounds) = (try args.next(), try Bounds(try args.next(), try args.next(), by: measure))
      let set = SortedSet(try space.head(key, of: .sortedSet), in: space)
      return .integer(try set.count(try bounds.selection(in: set).ids))
    }
  }

  private static func remove(_ name: String, _ measure: Measure) -> Command {
    .write(name, 4) { args, space in
      let (key, bounds) = (try args.next(), try Bounds(try args.next(), try args.next(), by: measure))
      var set = SortedSet(try space.head(key, of: .sortedSet), in: space)
      return .integer(try set.remove(try bounds.selection(in: set)))
    }
  }
}
