/// `XINFO`.
enum StreamInfo {
  static let command = Subcommand.command(
    "xinfo", .reads,
    Subcommand("STREAM <key> [FULL [COUNT <count>]]", -3, describe), Subcommand("GROUPS <key>", 3, groups),
    Subcommand("CONSUMERS <key> <group>", 4, consumers))

  private static func stream(_ args: inout Arguments, _ space: Keyspace) throws -> Stream {
    let head = try space.head(try args.next(), of: .stream)
    guard head.exists else { throw CommandError.noSuchKey }
    return Stream(head, in: space)
  }

  private static func fields(_ pairs: KeyValuePairs<String, Reply>) -> [Reply] { pairs.flatMap { [.text($0), $1] } }

  private static func describe(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let stream = try stream(&args, space)
    let isFull = args.take("full")
    let count = isFull && args.take("count", before: 1) ? try args.integer() : 10
    try args.requireEnd()
    let limit = !isFull ? 1 : count == 0 ? .max : count < 0 ? 10 : count
    let entries = try stream.entries(limit: limit)
    let first = entries.first.map(StreamID.init(of:)) ?? .zero
    // Clients expect the two figures of Redis's tree. Here each entry is a row with a key of its own.
    let size = Reply.integer(stream.head.size)
    var items = fields([
      "length": size, "radix-tree-keys": size, "radix-tree-nodes": size, "last-generated-id": .bulk(stream.lastID.text),
      "max-deleted-entry-id": .bulk(stream.greatestDeletedID.text), "entries-added": .integer(stream.addedCount),
      "recorded-first-entry-id": .bulk(first.text),
    ])
    let shown = try entries.map(Stream.reply)
    if isFull {
      let groups = try stream.groups().map { try details(of: $0, in: stream, first: first, limit: limit) }
      items += fields(["entries": .array(shown), "groups": .array(groups)])
    } else {
      let last = try stream.entries(isBackward: true, limit: 1).first.map(Stream.reply) ?? .null
      items += fields(["groups": .integer(stream.groupCount), "first-entry": shown.first ?? .null, "last-entry": last])
    }
    return .map(items)
  }

  private static func details(of group: ConsumerGroup, in stream: Stream, first: StreamID, limit: Int) throws -> Reply {
    func pending(of consumer: Consumer?) throws -> [Reply] {
      let entries = try group.pending(of: consumer, limit: limit, in: stream).map { entry -> Reply in
        let names = consumer == nil ? [entry.id.text, entry.consumer] : [entry.id.text]
        return .array(names.map(Reply.bulk) + [.integer(entry.deliveryTime), .integer(entry.deliveryCount)])
      }
      return fields(["pel-count": .integer(consumer?.pendingCount ?? group.pendingCount), "pending": .array(entries)])
    }
    let consumers = try group.consumers(in: stream).map {
      Reply.map(try fields(["name": .bulk($0.name), "seen-time": .integer($0.seenTime)]) + pending(of: $0))
    }
    let start = fields(["name": .bulk(group.name)]) + progress(of: group, in: stream, first: first)
    return .map(try start + pending(of: nil) + fields(["consumers": .array(consumers)]))
  }

  private static func progress(of group: ConsumerGroup, in stream: Stream, first: StreamID) -> [Reply] {
    // The group's count does not give the lag where an entry that it has not read may have been trimmed or deleted.
    let hasGap = group.lastID < first || group.lastID <= stream.greatestDeletedID
    let counted = stream.head.size == 0 ? stream.addedCount : hasGap ? nil : group.readCount
    let lag = (counted ?? stream.addedCount(through: group.lastID, first: first)).map { stream.addedCount &- $0 }
    return fields([
      "last-delivered-id": .bulk(group.lastID.text), "entries-read": group.readCount.map(Reply.integer) ?? .null,
      "lag": lag.map(Reply.integer) ?? .null,
    ])
  }

  private static func groups(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let stream = try stream(&args, space)
    let first = try stream.firstID()
    return .array(
      try stream.groups().map {
        let start = fields([
          "name": .bulk($0.name), "consumers": .integer($0.consumerCount), "pending": .integer($0.pendingCount),
        ])
        return .map(start + progress(of: $0, in: stream, first: first))
      })
  }

  private static func consumers(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let stream = try stream(&args, space)
    guard let group = try stream.group(args.all[3]) else { throw stream.lacks(group: args.all[3]) }
    return .array(
      try group.consumers(in: stream).map {
        let idle = max(0, space.now &- $0.seenTime)
        return .map(fields(["name": .bulk($0.name), "pending": .integer($0.pendingCount), "idle": .integer(idle)]))
      })
  }
}
