/// Commands that change a stream.
enum StreamCommands {
  static let all: [Command] = [
    .write("xadd", -5, add), .write("xtrim", -4, trim), .write("xdel", -3, delete), .write("xsetid", -3, setID),
  ]

  /// `MAXLEN` or `MINID`. Apus trims exactly also for `~`, which allows that.
  private struct Trim {
    private var length: Int?
    private var firstID: StreamID?
    private var limit: Int?
    private var isApproximate = false

    var isGiven: Bool { length != nil || firstID != nil }

    /// - Returns: false where the next argument is no such option.
    mutating func read(_ args: inout Arguments) throws -> Bool {
      if args.take("limit", before: 1) {
        limit = try args.integer(from: 0, else: "The LIMIT argument must be >= 0.")
        return true
      }
      let isByLength = args.take("maxlen", before: 1)
      guard isByLength || args.take("minid", before: 1) else { return false }
      if isGiven { throw CommandError("syntax error, MAXLEN and MINID options at the same time are not compatible") }
      isApproximate = args.take("~", before: 1)
      if !isApproximate { _ = args.take("=", before: 1) }
      if isByLength { length = try args.integer() } else { firstID = try StreamID(try args.next()) }
      if let length, length < 0 { throw CommandError("The MAXLEN argument must be >= 0.") }
      return true
    }

    func check(isRequired: Bool) throws {
      if let limit, limit > 0, !isGiven {
        throw CommandError("syntax error, LIMIT cannot be used without specifying a trimming strategy")
      }
      if isRequired, !isGiven { throw CommandError("syntax error, XTRIM must be called with a trimming strategy") }
      if limit != nil, !isApproximate {
        throw CommandError("syntax error, LIMIT cannot be used without the special ~ option")
      }
    }

    func apply(to stream: inout Stream) throws -> Int {
      let most = limit == 0 ? .max : limit ?? .max
      if let length { return try stream.trim(through: .last, limit: min(most, stream.head.size - length)) }
      guard let last = firstID?.previous else { return 0 }
      return try stream.trim(through: last, limit: most)
    }
  }

  /// `*`, `time-*` or a whole id.
  private struct WantedID {
    private var id: StreamID?
    private var choosesSequence = false

    init(_ text: Bytes) throws {
      if text.isKeyword("*") { return }
      choosesSequence = text.suffix(2).elementsEqual("-*".utf8)
      id = try StreamID(choosesSequence ? text.dropLast() + Bytes(text: "0") : text)
    }

    var isZero: Bool { id == .zero && !choosesSequence }

    func id(after last: StreamID, now: Int) throws -> StreamID {
      guard let next = last.next else {
        throw CommandError("The stream has exhausted the last possible ID, unable to add more items")
      }
      guard let id else { return max(next, StreamID(time: UInt64(now), sequence: 0)) }
      if choosesSequence, id.time == next.time { return next }
      guard id > last else {
        throw CommandError("The ID specified in XADD is equal or smaller than the target stream top item")
      }
      return id
    }
  }

  private static func add(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let key = try args.next()
    var (trim, creates) = (Trim(), true)
    while true {
      if args.take("nomkstream") { creates = false } else if try !trim.read(&args) { break }
    }
    let wanted = args.isAtEnd ? nil : try WantedID(try args.next())
    try trim.check(isRequired: false)
    guard let wanted, !args.isAtEnd, args.remainingCount % 2 == 0 else { throw CommandError.arity("xadd") }
    if wanted.isZero { throw CommandError("The ID specified in XADD must be greater than 0-0") }
    var stream = Stream(try space.collection(key, of: .stream), in: space)
    guard creates || !stream.head.isNew else { return .null }
    try stream.add(args.rest(), as: try wanted.id(after: stream.lastID, now: space.now))
    _ = try trim.apply(to: &stream)
    stream.save()
    return .bulk(stream.lastID.text)
  }

  private static func trim(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let key = try args.next()
    var trim = Trim()
    while try trim.read(&args) {}
    try args.requireEnd()
    try trim.check(isRequired: true)
    var stream = Stream(try space.head(key, of: .stream), in: space)
    let count = try trim.apply(to: &stream)
    if count > 0 { stream.save() }
    return .integer(count)
  }

  private static func delete(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    var stream = Stream(try space.head(try args.next(), of: .stream), in: space)
    guard stream.head.exists else { return .integer(0) }
    let ids = try args.rest().map { try StreamID($0).memberID }
    // A queue deletes its oldest entries one by one.
    if (stream.addedCount - stream.head.size) % Stream.passedRowsMax + ids.count >= Stream.passedRowsMax {
      stream.head.position = try stream.firstID().order
    }
    var deleted: Set<Bytes> = []
    for case let entry? in try space.members(ids, of: stream.head) where deleted.insert(entry.id).inserted {
      try space.delete(entry.id, from: stream.head)
      stream.greatestDeletedID = max(stream.greatestDeletedID, StreamID(of: entry))
    }
    stream.head.size -= deleted.count
    if !deleted.isEmpty { stream.save() }
    return .integer(deleted.count)
  }

  private static func setID(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let (key, id) = (try args.next(), try StreamID(try args.next()))
    var (addedCount, deletedID): (Int?, StreamID) = (nil, .zero)
    while !args.isAtEnd {
      if args.take("entriesadded", before: 1) {
        let count = try args.integer()
        guard count >= 0 else { throw CommandError("entries_added must be positive") }
        addedCount = count
      } else if args.take("maxdeletedid", before: 1) {
        deletedID = try StreamID(try args.next())
        if id < deletedID {
          throw CommandError("The ID specified in XSETID is smaller than the provided max_deleted_entry_id")
        }
      } else {
        throw CommandError.syntax
      }
    }
    var stream = Stream(try space.head(key, of: .stream), in: space)
    guard stream.head.exists else { throw CommandError.noSuchKey }
    if let top = try stream.entries(isBackward: true, limit: 1).first {
      if id < StreamID(of: top) {
        throw CommandError("The ID specified in XSETID is smaller than the target stream top item")
      }
      if let addedCount, addedCount < stream.head.size {
        throw CommandError("The entries_added specified in XSETID is smaller than the target stream length")
      }
    }
    (stream.lastID, stream.addedCount) = (id, addedCount ?? stream.addedCount)
    if deletedID != .zero { stream.greatestDeletedID = deletedID }
    stream.head.position = min(stream.head.position, id.order)
    try stream.stamp()
    space.notify("xsetid", stream.head)
    return .ok
  }
}
