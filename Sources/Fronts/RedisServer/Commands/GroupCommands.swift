/// Commands that manage consumer groups, and read a stream through one.
enum GroupCommands {
  static let all: [Command] = [manage, .write("xreadgroup", -7, keys: .streams, awaits: .stream, read)]

  private static let manage = Subcommand.command(
    "xgroup", .writes,
    Subcommand("CREATE <key> <group> <id|$> [MKSTREAM] [ENTRIESREAD <count>]", -5, position),
    Subcommand("SETID <key> <group> <id|$> [ENTRIESREAD <count>]", -5, position),
    Subcommand("DESTROY <key> <group>", 4, destroy),
    Subcommand("CREATECONSUMER <key> <group> <consumer>", 5, changeConsumer),
    Subcommand("DELCONSUMER <key> <group> <consumer>", 5, changeConsumer))

  private static func stream(_ key: Bytes, creates: Bool = false, in space: Keyspace) throws -> Stream {
    let head = try space.collection(key, of: .stream)
    guard creates || !head.isNew else {
      throw CommandError(
        "The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option "
          + "to create an empty stream automatically.")
    }
    return Stream(head, in: space)
  }

  /// `CREATE` and `SETID`.
  private static func position(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let isNew = args.all[1].isKeyword("create")
    let key = try args.next()
    let name = try args.next()
    let text = try args.next()
    var createsStream = false
    var readCount = -1
    while !args.isAtEnd {
      if isNew, args.take("mkstream") {
        createsStream = true
      } else if args.take("entriesread", before: 1) {
        readCount = try args.integer()
        guard readCount >= -1 else { throw CommandError("value for ENTRIESREAD must be positive or -1") }
      } else {
        throw CommandError.syntax
      }
    }
    var stream = try stream(key, creates: createsStream, in: space)
    guard var group = isNew ? ConsumerGroup(name: name, lastID: .zero, readCount: nil) : try stream.group(name) else {
      throw stream.lacks(group: name)
    }
    guard args.all.count <= (isNew ? 8 : 7) else { throw CommandError.syntax }
    group.lastID = try text.isKeyword("$") ? stream.lastID : (isNew ? nil : StreamID(end: text)) ?? StreamID(text)
    group.readCount = readCount < 0 ? nil : readCount
    if isNew {
      if try stream.group(name) != nil { throw CommandError("Consumer Group name already exists", code: "BUSYGROUP") }
      stream.groupCount += 1
    }
    try group.save(in: stream)
    space.notify(isNew ? "xgroup-create" : "xgroup-setid", stream.head)
    stream.wakeReaders()
    return .ok
  }

  private static func destroy(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    var stream = try stream(try args.next(), in: space)
    guard let group = try stream.group(try args.next()) else { return .integer(0) }
    try group.destroy(in: &stream)
    space.notify("xgroup-destroy", stream.head)
    stream.wakeReaders()
    return .integer(1)
  }

  private static func changeConsumer(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let stream = try stream(args.all[2], in: space)
    guard var group = try stream.group(args.all[3]) else { throw stream.lacks(group: args.all[3]) }
    let consumer = try group.consumers(named: [args.all[4]], in: stream)[0]
    if args.all[1].isKeyword("createconsumer") {
      guard consumer == nil else { return .integer(0) }
      try group.save(by: args.all[4], in: stream)
      space.notify("xgroup-createconsumer", stream.head)
      return .integer(1)
    }
    guard let consumer else { return .integer(0) }
    try group.delete(consumer, in: stream)
    space.notify("xgroup-delconsumer", stream.head)
    return .integer(consumer.pendingCount)
  }

  // MARK: Reading

  private static func read(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let options = try StreamReadOptions(&args, now: space.now)
    guard let (name, consumer) = options.reader else { throw CommandError("Missing GROUP option for XREADGROUP") }
    var wanted: [(stream: Stream, seen: StreamID)] = []
    for (head, text) in zip(try space.heads(options.keys), args.rest()) {
      let stream = Stream(head, in: space)
      try requireGroup(name, of: stream)
      if text.isKeyword("$") { throw CommandError("The $ ID is meaningless in the context of XREADGROUP") }
      wanted.append((stream, text.isKeyword(">") ? .last : try StreamID(text)))
    }
    var found: [Reply] = []
    for (stream, seen) in wanted {
      // A later start of this command must not see what this one writes.
      let group = try space.steps.once { [try stream.group(name)].compactMap { $0 } }[0]
      let entries =
        if let first = seen.next {
          try deliverAgain(from: first, to: consumer, group, stream, limit: options.limit)
        } else {
          try deliver(to: consumer, group, stream, options)
        }
      if entries.isEmpty, seen == .last { continue }
      found += [.bulk(stream.head.key), .array(entries)]
      if try stream.group(name)?.consumerCount != group.consumerCount {
        space.notify("xgroup-createconsumer", stream.head)
      }
    }
    if !found.isEmpty { return .aggregate(.keyed, found) }
    return options.blocking?.reply(again: args.all, in: space) ?? .nullArray
  }

  private static func requireGroup(_ name: Bytes, of stream: Stream) throws {
    let head = stream.head
    if head.kind == .stream, try stream.group(name) != nil { return }
    if stream.space.mode == .woken {
      guard head.kind == .stream else { throw CommandError("the stream key no longer exists", code: "UNBLOCKED") }
      throw CommandError("the consumer group this client was blocked on no longer exists", code: "NOGROUP")
    }
    if head.exists, head.kind != .stream { throw CommandError.wrongType }
    throw CommandError(text: stream.lacksKey(orGroup: name).text + " in XREADGROUP with GROUP option")
  }

  /// The entries that the group has not seen.
  private static func deliver(
    to consumer: Bytes, _ group: ConsumerGroup, _ stream: Stream, _ options: StreamReadOptions
  ) throws -> [Reply] {
    guard group.lastID < stream.lastID, let next = group.lastID.next else { return [] }
    let entries = try stream.entries(from: next, limit: options.limit)
    let ids = entries.map(StreamID.init(of:))
    if ids.isEmpty { return [] }
    let oldest = try stream.firstID()
    return try stream.space.steps.once {
      var group = group
      for id in ids {
        // The group's count misses the entries that were trimmed or deleted before it came to them.
        let hasGap = group.lastID < oldest || group.lastID <= stream.greatestDeletedID
        let counted = hasGap ? nil : group.readCount.map { min($0, .max - 1) + 1 }
        group.readCount = counted ?? stream.addedCount(through: id, first: oldest)
        group.lastID = id
      }
      let awaited = options.needsAcknowledgement ? ids : []
      let old = try group.pending(among: awaited, in: stream)
      let new = awaited.map {
        PendingEntry(id: $0, consumer: consumer, deliveryTime: stream.space.now, deliveryCount: 1)
      }
      try group.save(new.map { (old[$0.id], $0) }, by: consumer, in: stream)
      return try entries.map(Stream.reply)
    }
  }

  /// The consumer's pending entries.
  private static func deliverAgain(
    from first: StreamID, to name: Bytes, _ group: ConsumerGroup, _ stream: Stream, limit: Int
  ) throws -> [Reply] {
    let consumer = try stream.space.steps.once { try group.consumers(named: [name], in: stream) }[0]
    let pending = try consumer.map { try group.pending(of: $0, from: first, limit: limit, in: stream) } ?? []
    return try stream.space.steps.once {
      var group = group
      var changes: [ConsumerGroup.Change] = []
      let replies = try zip(pending, try stream.entries(pending.map(\.id))).map { old, entry -> Reply in
        guard let entry else { return .array([.bulk(old.id.text), .nullArray]) }
        var new = old
        new.deliveryTime = stream.space.now
        new.deliveryCount &+= 1
        changes.append((old, new))
        return try Stream.reply(for: entry)
      }
      try group.save(changes, by: name, in: stream)
      return replies
    }
  }
}
