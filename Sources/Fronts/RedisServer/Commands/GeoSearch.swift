/// `GEOSEARCH`, `GEORADIUS` and their kin.
struct GeoSearch {
  static let all: [Command] = [
    .read("geosearch", -7, run), .write("geosearchstore", -8, keys: .two, run), .read("georadius_ro", -6, run),
    .write("georadius", -6, keys: .withStore(optionsAt: 6), run), .read("georadiusbymember_ro", -5, run),
    .write("georadiusbymember", -5, keys: .withStore(optionsAt: 5), run),
  ]

  private typealias Match = (member: Member, meters: Double)

  private let space: Keyspace
  private let head: Head
  private var center = GeoPoint(longitude: 0, latitude: 0)
  private var shape = GeoShape.circle(radius: 0)
  private var metersPerUnit = 1.0
  /// The names of the options that were given.
  private var given: Set<String> = []
  private var isAscending: Bool?
  private var count = Int.max
  private var target: Bytes?
  private var storesDistances = false

  private var hasDetails: Bool { !given.isDisjoint(with: ["withdist", "withhash", "withcoord"]) }

  private init(_ args: inout Arguments, _ space: Keyspace) throws {
    let name = args.command
    let isSearch = name.hasPrefix("geosearch")
    self.space = space
    if name == "geosearchstore" { target = try args.next() }
    head = try space.head(try args.next(), of: .sortedSet)
    if !isSearch {
      let isByMember = name.hasPrefix("georadiusbymember")
      if isByMember { try readMember(&args) } else { center = try GeoPoint(&args) }
      if isByMember, !head.exists { _ = try args.next(2) } else { try readShape(["radius"], &args) }
    }
    while !args.isAtEnd {
      let word = try args.next().keyword
      given.insert(word)
      switch (word, isSearch, args.remainingCount) {
      case ("withdist", _, _), ("withhash", _, _), ("withcoord", _, _), ("any", _, _): break
      case ("asc", _, _), ("desc", _, _): isAscending = word == "asc"
      case ("count", _, _):
        count = try args.integer()
        guard count > 0 else { throw CommandError("COUNT must be > 0") }
      case ("store", false, _), ("storedist", false, _):
        if name.hasSuffix("_ro") { throw CommandError.syntax }
        target = try args.next()
        storesDistances = word == "storedist"
      case ("storedist", true, _) where target != nil: storesDistances = true
      case ("frommember", true, _) where !given.contains("fromlonlat"): try readMember(&args)
      case ("fromlonlat", true, 2...) where !given.contains("frommember"): center = try GeoPoint(&args)
      case ("byradius", true, 2...) where !given.contains("bybox"): try readShape(["radius"], &args)
      case ("bybox", true, 3...) where !given.contains("byradius"): try readShape(["width", "height"], &args)
      case ("bypolygon", true, _): throw CommandError.unsupported("GEOSEARCH with BYPOLYGON")
      default: throw CommandError.syntax
      }
    }
    if target != nil, hasDetails {
      let subject = isSearch ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS"
      throw CommandError("\(subject) is not compatible with WITHDIST, WITHHASH and WITHCOORD options")
    }
    if isSearch, given.isDisjoint(with: ["frommember", "fromlonlat"]) {
      throw CommandError("exactly one of FROMMEMBER or FROMLONLAT can be specified for \(args.all[0].text)")
    }
    if isSearch, given.isDisjoint(with: ["byradius", "bybox"]) {
      throw CommandError("exactly one of BYRADIUS and BYBOX can be specified for \(args.all[0].text)")
    }
    if given.contains("any"), !given.contains("count") {
      throw CommandError("the ANY argument requires COUNT argument")
    }
    if given.contains("count"), !given.contains("any") { isAscending = isAscending ?? true }
  }

  private mutating func readMember(_ args: inout Arguments) throws {
    let point = try GeoCommands.points(at: head.key, [try args.next()], space)[0]
    guard point != nil || !head.exists else { throw CommandError("could not decode requested zset member") }
    center = point ?? center
  }

  private mutating func readShape(_ names: [String], _ args: inout Arguments) throws {
    let sizes = try names.map { name in
      guard let size = Numbers.double(try args.next()) else { throw CommandError("need numeric \(name)") }
      return size
    }
    if sizes.contains(where: { $0 < 0 }) {
      throw CommandError("\(names.reversed().joined(separator: " or ")) cannot be negative")
    }
    metersPerUnit = try GeoCommands.meters(in: try args.next())
    let meters = sizes.map { $0 * metersPerUnit }
    shape = names.count == 1 ? .circle(radius: meters[0]) : .box(halfWidth: meters[0] / 2, halfHeight: meters[1] / 2)
  }

  private static func run(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let search = try GeoSearch(&args, space)
    let matches = try search.matches()
    guard let target = search.target else { return .array(matches.map(search.reply)) }
    let members = try space.steps.once {
      matches.map { search.storesDistances ? Member(id: $0.id, score: $1 / search.metersPerUnit) : $0 }
    }
    return try SortedSet.store(members, at: try space.head(target), in: space)
  }

  private func matches() throws -> [Match] {
    var parts: [[Match]] = []
    var room = given.contains("any") ? count : .max
    for scores in shape.scores(around: center) where room > 0 {
      let ends = [scores.lowerBound, scores.upperBound].map { SortedSet.id([], Double($0)) }
      let part = try space.walk(.from(ends[0], before: ends[1]), of: head, expecting: room, [Match]()) { part, member in
        let point = GeoPoint(score: member.score ?? 0)
        guard shape.contains(point, around: center) else { return true }
        try space.source.hold(bytes: member.byteCount)
        part.append((member, center.meters(to: point)))
        return part.count < room
      }
      parts.append(part)
      room -= part.count
    }
    return try space.steps.once {
      var all = Array(parts.joined())
      if let isAscending { all.sort { isAscending ? $0.meters < $1.meters : $0.meters > $1.meters } }
      return Array(all.prefix(count))
    }
  }

  private func reply(for match: Match) -> Reply {
    var items: [Reply] = [.bulk(match.member.name)]
    let score = match.member.score ?? 0
    if given.contains("withdist") { items.append(.bulk(Numbers.text(match.meters / metersPerUnit, decimals: 4))) }
    if given.contains("withhash") { items.append(.integer(Int(score))) }
    if given.contains("withcoord") { items.append(GeoPoint(score: score).reply) }
    return items.count == 1 ? items[0] : .array(items)
  }
}
