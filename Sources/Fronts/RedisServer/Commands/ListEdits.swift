/// Commands for the inside of a list. Inserting and removing move the elements of the shorter side.
enum ListEdits {
  static let all: [Command] = [
    .read("lindex", 3, get), .read("lrange", 4, range), .read("lpos", -3, find), .write("lset", 4, set),
    .write("ltrim", 4, trim), .write("linsert", 5, insert), .write("lrem", 4, remove),
  ]

  private static func list(_ key: Bytes, in space: Keyspace) throws -> List {
    List(head: try space.head(key, of: .list), space: space)
  }

  private static func get(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let list = try list(try args.next(), in: space)
    guard list.head.exists, let index = list.index(try args.integer()) else { return .null }
    return .optional(try list.values(at: index..<index + 1).first)
  }

  private static func range(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let (key, start, stop) = (try args.next(), try args.integer(), try args.integer())
    let list = try list(key, in: space)
    return .bulks(try list.values(at: Numbers.positions(from: start, through: stop, among: list.head.size)))
  }

  private static func find(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let (key, value) = (try args.next(), try args.next())
    var (rank, count, length): (Int, Int?, Int) = (1, nil, 0)
    while !args.isAtEnd {
      if args.take("rank", before: 1) {
        rank = try args.signedCount()
        guard rank != 0 else {
          throw CommandError(
            "RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start "
              + "from the end of the list")
        }
      } else if args.take("count", before: 1) {
        count = try args.integer(from: 0, else: "COUNT can't be negative")
      } else if args.take("maxlen", before: 1) {
        length = try args.integer(from: 0, else: "MAXLEN can't be negative")
      } else {
        throw CommandError.syntax
      }
    }
    let list = try list(key, in: space)
    let (skip, wanted) = (min(abs(rank) - 1, list.head.size), count == 0 ? list.head.size : min(count ?? 1, 1 << 60))
    let all = try list.search(value, isBackward: rank < 0, within: length == 0 ? .max : length, limit: skip + wanted)
    let found = all.dropFirst(skip).map(Reply.integer)
    return count == nil ? found.first ?? .null : .array(found)
  }

  private static func set(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let list = try list(try args.next(), in: space)
    guard list.head.exists else { throw CommandError.noSuchKey }
    guard let index = list.index(try args.integer()) else { throw CommandError("index out of range") }
    try list.put(try args.next(), at: index)
    list.save()
    return .ok
  }

  private static func trim(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let (key, start, stop) = (try args.next(), try args.integer(), try args.integer())
    var list = try list(key, in: space)
    guard list.head.exists else { return .ok }
    let kept = Numbers.positions(from: start, through: stop, among: list.head.size)
    if kept.isEmpty {
      space.remove(list.head)
      return .ok
    }
    try list.keep(kept)
    list.save()
    return .ok
  }

  /// Moves elements towards where the walk has begun, so that none is overwritten before it is read.
  /// - Parameters:
  ///   - distance: how far the first one moves.
  ///   - dropped: elements with this value are left out, and those behind them move further.
  private static func shift(
    _ indices: Range<Int>, of list: List, isBackward: Bool, by distance: Int, dropping dropped: Bytes?
  )
    throws
  {
    let direction = isBackward ? 1 : -1
    _ = try list.space.walk(list.ids(indices), of: list.head, isBackward: isBackward, distance) { distance, member in
      if member.value == dropped {
        distance += 1
      } else {
        try list.put(member.value ?? [], at: member.order - list.head.position + direction * distance)
      }
      return true
    }
  }

  private static func insert(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let (key, isBefore) = (try args.next(), try args.either("before", or: "after"))
    var list = try list(key, in: space)
    guard list.head.exists else { return .integer(0) }
    guard let pivot = try list.search(try args.next(), isBackward: false, limit: 1).first else { return .integer(-1) }
    let index = isBefore ? pivot : pivot + 1
    let movesEnd = index > list.head.size / 2
    try shift(movesEnd ? index..<list.head.size : 0..<index, of: list, isBackward: movesEnd, by: 1, dropping: nil)
    if !movesEnd { list.head.position -= 1 }
    list.head.size += 1
    try list.put(try args.next(), at: index)
    list.save()
    return .integer(list.head.size)
  }

  private static func remove(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let (key, count, value) = (try args.next(), try args.integer(), try args.next())
    var list = try list(key, in: space)
    let found = try list.search(value, isBackward: count < 0, limit: count == 0 ? .max : Int(clamping: count.magnitude))
    guard let one = found.first, let other = found.last else { return .integer(0) }
    let (first, end, size) = (min(one, other), max(one, other) + 1, list.head.size)
    // Between the first and the last of them, every element with that value goes.
    let movesStart = end < size - first
    try shift(first..<end, of: list, isBackward: movesStart, by: 0, dropping: value)
    try shift(movesStart ? 0..<first : end..<size, of: list, isBackward: movesStart, by: found.count, dropping: nil)
    try list.keep(movesStart ? found.count..<size : 0..<size - found.count)
    list.save()
    return .integer(found.count)
  }
}
