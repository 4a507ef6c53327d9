/// Commands for single places in a sorted set.
enum GeoCommands {
  static let all: [Command] = [
    .write("geoadd", -5, add), .read("geodist", -4, distance),
    .read("geopos", -2) { args, space in
      .array(try points(at: try args.next(), args.rest(), space).map { $0?.reply ?? .nullArray })
    },
    .read("geohash", -2) { args, space in
      .array(try points(at: try args.next(), args.rest(), space).map { .optional($0?.text) })
    },
  ]

  static func points(at key: Bytes, _ names: [Bytes], _ space: Keyspace) throws -> [GeoPoint?] {
    let set = SortedSet(try space.head(key, of: .sortedSet), in: space)
    return try set.scores(of: names).map { $0.map(GeoPoint.init(score:)) }
  }

  static func meters(in unit: Bytes) throws -> Double {
    guard let meters = ["m": 1, "km": 1000, "ft": 0.3048, "mi": 1609.34][unit.keyword] else {
      throw CommandError("unsupported unit provided. please use M, KM, FT, MI")
    }
    return meters
  }

  private static func add(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let options = args.all.dropFirst(2).prefix { ["nx", "xx", "ch"].contains($0.keyword) }.map(\.keyword)
    var words = try [Bytes(text: "zadd")] + args.next(1 + options.count)
    if args.remainingCount % 3 != 0 || options.contains("nx") && options.contains("xx") { throw CommandError.syntax }
    while !args.isAtEnd { words += [Bytes(decimal: try GeoPoint(&args).hash()), try args.next()] }
    var scored = Arguments(words)
    return try SortedSetCommands.add(&scored, space)
  }

  private static func distance(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    guard args.all.count <= 5 else { throw CommandError.syntax }
    let unit = args.all.count == 5 ? try meters(in: args.all[4]) : 1
    let ends = try points(at: try args.next(), try args.next(2), space)
    guard let from = ends[0], let to = ends[1] else { return .null }
    return .bulk(Numbers.text(from.meters(to: to) / unit, decimals: 4))
  }
}
