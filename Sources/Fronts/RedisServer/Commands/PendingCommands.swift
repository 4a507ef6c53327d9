/// Commands for the entries that a consumer group has delivered and that are not acknowledged yet.
enum PendingCommands {
  static let all: [Command] = [
    .write("xack", -4, acknowledge), .read("xpending", -3, list), .write("xclaim", -6, claim),
    .write("xautoclaim", -6, claimIdle),
  ]

  /// What the first two arguments name.
  private static func group(_ args: Arguments, _ space: Keyspace) throws -> (Stream, ConsumerGroup) {
    let stream = Stream(try space.head(args.all[1], of: .stream), in: space)
    guard let group = try stream.group(args.all[2]) else { throw stream.lacksKey(orGroup: args.all[2]) }
    return (stream, group)
  }

  private static func acknowledge(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let stream = Stream(try space.head(try args.next(), of: .stream), in: space)
    guard var group = try stream.group(try args.next()) else { return .integer(0) }
    let found = try group.pending(among: try args.rest().map { try StreamID($0) }, in: stream)
    if found.isEmpty { return .integer(0) }
    try group.raiseFloor(in: stream)
    try group.save(found.values.map { ($0, nil) }, in: stream)
    return .integer(found.count)
  }

  private static func list(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    _ = try args.next(2)
    if args.isAtEnd { return try summary(args, space) }
    guard (3...6).contains(args.remainingCount) else { throw CommandError.syntax }
    let idle = args.take("idle") ? try args.integer() : 0
    let bounds = try args.next(2)
    let limit = try args.integer()
    let first = try StreamID(bound: bounds[0], isEnd: false)
    let last = try StreamID(bound: bounds[1], isEnd: true)
    let (stream, group) = try group(args, space)
    let consumer = args.isAtEnd ? nil : try group.consumers(named: [args.all[args.position]], in: stream)[0]
    guard args.isAtEnd || consumer != nil else { return .array([]) }
    let found = try group.pending(
      of: consumer, from: first, through: last, deliveredBy: idle > 0 ? space.now - idle : .max, limit: limit,
      in: stream)
    return .array(
      found.map {
        let idle = max(0, space.now - $0.deliveryTime)
        return .array([.bulk($0.id.text), .bulk($0.consumer), .integer(idle), .integer($0.deliveryCount)])
      })
  }

  private static func summary(_ args: Arguments, _ space: Keyspace) throws -> Reply {
    let (stream, group) = try group(args, space)
    if group.pendingCount == 0 { return .array([.integer(0), .null, .null, .nullArray]) }
    let ends = try [false, true].map { try group.pending(isBackward: $0, limit: 1, in: stream).first?.id.text }
    let busy = try group.consumers(in: stream).filter { $0.pendingCount > 0 }
    let counts = busy.map { Reply.bulks([$0.name, Bytes(decimal: $0.pendingCount)]) }
    return .array([.integer(group.pendingCount), .optional(ends[0]), .optional(ends[1]), .array(counts)])
  }

  // MARK: Claiming

  /// Moves pending entries to one consumer.
  private struct Claim {
    let consumer: Bytes
    /// An entry that was delivered later stays with its consumer.
    let deliveredBy: Int
    var time: Int
    var deliveryCount = -1
    var isForced = false
    var wantsOnlyIDs = false
    private(set) var changes: [ConsumerGroup.Change] = []
    private(set) var claimed: [Reply] = []
    private(set) var dropped: [Reply] = []

    init(_ args: inout Arguments, now: Int) throws {
      consumer = try args.next(3)[2]
      let idle = try args.integer(from: .min, else: "Invalid min-idle-time argument for \(args.command.uppercased())")
      deliveredBy = idle > 0 ? now - idle : .max
      time = now
    }

    /// - Parameter entry: nil where the stream has lost it. It is then pending no longer.
    /// - Returns: what is pending afterwards.
    mutating func take(_ id: StreamID, _ old: PendingEntry?, _ entry: Member?) throws -> PendingEntry? {
      guard let entry else {
        if old != nil { changes.append((old, nil)) }
        dropped.append(.bulk(id.text))
        return nil
      }
      guard old.map({ $0.deliveryTime <= deliveredBy }) ?? isForced else { return old }
      let count = deliveryCount >= 0 ? deliveryCount : (old?.deliveryCount ?? 1) &+ (wantsOnlyIDs ? 0 : 1)
      let new = PendingEntry(id: id, consumer: consumer, deliveryTime: time, deliveryCount: count)
      changes.append((old, new))
      claimed.append(wantsOnlyIDs ? .bulk(id.text) : try Stream.reply(for: entry))
      return new
    }

    func save(_ group: inout ConsumerGroup, in stream: Stream) throws {
      let before = group.consumerCount
      try group.save(changes, by: claimed.isEmpty ? nil : consumer, in: stream)
      if group.consumerCount > before { stream.space.notify("xgroup-createconsumer", stream.head) }
    }
  }

  private static func claim(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    var (stream, group) = try group(args, space)
    var claim = try Claim(&args, now: space.now)
    var ids: [StreamID] = []
    while !args.isAtEnd, let id = try? StreamID(args.all[args.position]) {
      ids.append(id)
      _ = try args.next()
    }
    var lastID = StreamID.zero
    while !args.isAtEnd {
      let word = try args.next()
      let invalid = "Invalid \(word.keyword.uppercased()) option argument for XCLAIM"
      switch (word.keyword, args.isAtEnd) {
      case ("force", _): claim.isForced = true
      case ("justid", _): claim.wantsOnlyIDs = true
      case ("idle", false): claim.time = space.now &- (try args.integer(from: .min, else: invalid))
      case ("time", false): claim.time = try args.integer(from: .min, else: invalid)
      case ("retrycount", false): claim.deliveryCount = try args.integer(from: .min, else: invalid)
      case ("lastid", false): lastID = try StreamID(try args.next())
      default: throw CommandError("Unrecognized XCLAIM option '\(word.quoted)'")
      }
    }
    if claim.time < 0 || claim.time > space.now { claim.time = space.now }
    var pending = try group.pending(among: ids, in: stream)
    for (id, entry) in zip(ids, try stream.entries(ids)) { pending[id] = try claim.take(id, pending[id], entry) }
    if !claim.changes.isEmpty || lastID > group.lastID {
      group.lastID = max(group.lastID, lastID)
      try claim.save(&group, in: stream)
    }
    return .array(claim.claimed)
  }

  private static func claimIdle(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    var start = try Claim(&args, now: space.now)
    let first = try StreamID(bound: try args.next(), isEnd: false)
    var count = 100
    while !args.isAtEnd {
      if args.take("count", before: 1) {
        count = try args.integer(from: 1, else: "COUNT must be > 0")
        guard count <= Int.max / 16 else { throw CommandError("COUNT must be > 0") }
      } else if args.take("justid") {
        start.wantsOnlyIDs = true
      } else {
        throw CommandError.syntax
      }
    }
    var (stream, group) = try group(args, space)
    // As in Redis, it examines ten entries for each one that is wanted. One more gives the cursor.
    let pending = try group.pending(from: first, limit: 10 * count + 1, in: stream)
    let (claim, seenCount) = try space.steps.loop((claim: start, seenCount: 0)) { state in
      let part = pending.prefix(10 * count).dropFirst(state.seenCount).prefix(count)
      for (old, entry) in zip(part, try stream.entries(part.map(\.id))) {
        _ = try state.claim.take(old.id, old, entry)
        state.seenCount += 1
        if state.claim.changes.count == count { return false }
      }
      return !part.isEmpty
    }
    if !claim.changes.isEmpty { try claim.save(&group, in: stream) }
    let cursor = pending.dropFirst(seenCount).first?.id ?? .zero
    return .array([.bulk(cursor.text), .array(claim.claimed), .array(claim.dropped)])
  }
}
