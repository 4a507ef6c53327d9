/// Commands that change a stream.
enum StreamCommands {
  static let all: [Command] = [
    .write("xadd", -5, add), .write("xtrim", -4, trim), .write("xdel", -3, delete), .write("xsetid", -3, setID),
    .write("xdelex", -5, deleteByPolicy), .write("xackdel", -6, deleteByPolicy),
  ]

  /// `MAXLEN` or `MINID`. Apus trims exactly also for `~`, which allows that.
  private struct Trim {
    private var length: Int?
    private var firstID: StreamID?
    private var limit: Int?
    private var isApproximate = false
    private var policy: EntryDeletion.Policy?

    var isGiven: Bool { length != nil || firstID != nil }

    /// - Returns: false where the next argument is no such option.
    mutating func read(_ args: inout Arguments) throws -> Bool {
      if policy == nil, let given = try EntryDeletion.Policy(&args) {
        policy = given
        return true
      }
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
      let policy = policy ?? .keepref
      if let length { return try stream.trim(through: .last, limit: min(most, stream.head.size - length), policy) }
      guard let last = firstID?.previous else { return 0 }
      return try stream.trim(through: last, limit: most, policy)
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
    if args.take("idmp") || args.take("idmpauto") { throw CommandError.unsupported("XADD with IDMP or IDMPAUTO") }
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
    let stream = Stream(try space.head(try args.next(), of: .stream), in: space)
    guard stream.head.exists else { return .integer(0) }
    return .integer(try delete(args.rest(), from: stream, .keepref).count { $0 == true })
  }

  /// `XDELEX` and `XACKDEL`.
  private static func deleteByPolicy(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let stream = Stream(try space.head(try args.next(), of: .stream), in: space)
    let name = args.all[0].isKeyword("xackdel") ? try args.next() : nil
    var policy: EntryDeletion.Policy?
    var ids: [Bytes] = []
    while !args.isAtEnd {
      if policy == nil, let given = try EntryDeletion.Policy(&args) {
        policy = given
        continue
      }
      guard args.take("ids", before: 1) else { throw CommandError.syntax }
      let count = try args.integer(from: 1, else: "Number of IDs must be a positive integer")
      guard count <= args.remainingCount else {
        throw CommandError("The `numids` parameter must match the number of arguments")
      }
      ids = try args.next(count)
    }
    let group = try name.flatMap(stream.group)
    guard stream.head.exists, name == nil || group != nil else { return .array(ids.map { _ in .integer(-1) }) }
    let results = try delete(ids, from: stream, policy ?? .keepref, acknowledger: group)
    return .array(results.map { .integer($0.map { $0 ? 1 : -1 } ?? 2) })
  }

  /// - Parameter acknowledger: a group that first acknowledges each entry. Other entries than its pending ones stay.
  /// - Returns: for each id, whether it was found; nil where the policy has kept its entry.
  private static func delete(
    _ texts: [Bytes], from stream: Stream, _ policy: EntryDeletion.Policy, acknowledger: ConsumerGroup? = nil
  ) throws -> [Bool?] {
    let ids = try texts.map { try StreamID($0) }
    var stream = stream
    // A queue deletes its oldest entries one by one.
    if (stream.addedCount - stream.head.size) % Stream.passedRowsMax + ids.count >= Stream.passedRowsMax {
      stream.head.position = try stream.firstID().order
    }
    var deletion = try EntryDeletion(from: stream, policy, acknowledger: acknowledger)
    // A command that starts again must not see what its own steps have deleted.
    let existing = try stream.space.steps.once {
      try stream.space.members(ids.map(\.memberID), of: stream.head).compactMap { $0.map(StreamID.init(of:)) }
    }
    try deletion.lookUp(ids, existing: existing)
    let results = ids.map { id -> Bool? in
      guard acknowledger != nil else { return deletion.delete(id) }
      return deletion.acknowledge(id) ? deletion.delete(id).map { _ in true } : false
    }
    stream = try deletion.save()
    if let last = deletion.deleted.max() {
      stream.greatestDeletedID = max(stream.greatestDeletedID, last)
      stream.save()
    }
    return results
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
