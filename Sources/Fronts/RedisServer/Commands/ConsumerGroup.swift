/// A reader in a consumer group.
struct Consumer {
  let name: Bytes
  var seenTime: Int
  var pendingCount = 0
}

/// An entry that a consumer has got and not acknowledged.
struct PendingEntry {
  let id: StreamID
  var consumer: Bytes
  var deliveryTime: Int
  var deliveryCount: Int
}

/// A consumer group, as members of its stream. The module's page shows their ids.
///
/// A pending entry has two rows with the same value: one in the group's list, and one in its consumer's.
struct ConsumerGroup {
  /// Of one entry. Nil where it is not pending.
  typealias Change = (old: PendingEntry?, new: PendingEntry?)

  private enum Part: UInt8 { case consumers, pending, pendingByConsumer, end }

  let name: Bytes
  var lastID: StreamID
  /// How many entries the stream has had through `lastID`; nil where that is unknown.
  var readCount: Int?
  private(set) var consumerCount = 0
  private(set) var pendingCount = 0
  /// All pending entries lie within these bounds, so that a scan need not pass the deleted rows of acknowledged ones.
  private var floor = StreamID.zero
  private var ceiling = StreamID.zero
  /// Since the floor was last raised.
  private var removedCount = 0

  static var ids: Range<Member.ID> { .from([2], before: [3]) }

  init(name: Bytes, lastID: StreamID, readCount: Int?) {
    self.name = name
    self.lastID = lastID
    self.readCount = readCount
  }

  // MARK: Rows

  static func id(named name: Bytes) throws -> Bytes {
    guard name.count <= RedisLimits.groupNameBytesMax else { throw nameTooLong }
    return [2] + name
  }

  private static var nameTooLong: CommandError {
    CommandError("the name of a group or consumer may have \(RedisLimits.groupNameBytesMax) bytes")
  }

  private static func counted(_ name: Bytes) throws -> Bytes {
    guard name.count <= RedisLimits.groupNameBytesMax else { throw nameTooLong }
    return [UInt8(name.count >> 8), UInt8(name.count & 0xff)] + name
  }

  private func prefix(_ part: Part) throws -> Bytes { try [3] + Self.counted(name) + [part.rawValue] }

  private func id(ofConsumer name: Bytes) throws -> Bytes { try prefix(.consumers) + Self.counted(name).dropFirst(2) }

  /// - Parameter consumer: nil for the group's list.
  private func id(of entry: StreamID, at consumer: Bytes?) throws -> Bytes {
    guard let consumer else { return try prefix(.pending) + entry.stored }
    return try prefix(.pendingByConsumer) + Self.counted(consumer) + entry.stored
  }

  private static func packed(_ numbers: Int...) -> Bytes {
    numbers.reduce(into: []) { $0.append(bigEndian: UInt64(truncatingIfNeeded: $1)) }
  }

  private static func number(_ place: Int, of member: Member) -> Int {
    Int(truncatingIfNeeded: (member.value ?? []).bigEndian(at: 8 * place))
  }

  init(_ member: Member) {
    name = Bytes(member.id.dropFirst())
    readCount = Self.number(0, of: member) < 0 ? nil : Self.number(0, of: member)
    consumerCount = Self.number(1, of: member)
    pendingCount = Self.number(2, of: member)
    removedCount = Self.number(3, of: member)
    lastID = StreamID(stored: member.value ?? [], at: 32)
    floor = StreamID(stored: member.value ?? [], at: 48)
    ceiling = StreamID(stored: member.value ?? [], at: 64)
  }

  private func member() throws -> Member {
    let counts = Self.packed(readCount ?? -1, consumerCount, pendingCount, removedCount)
    return Member(id: try Self.id(named: name), value: counts + [lastID, floor, ceiling].flatMap(\.stored))
  }

  private func member(_ consumer: Consumer) throws -> Member {
    Member(id: try id(ofConsumer: consumer.name), value: Self.packed(consumer.seenTime, consumer.pendingCount))
  }

  private func consumer(_ member: Member) -> Consumer {
    Consumer(
      name: Bytes(member.id.dropFirst(name.count + 4)), seenTime: Self.number(0, of: member),
      pendingCount: Self.number(1, of: member))
  }

  private func members(_ entry: PendingEntry) throws -> [Member] {
    let value = Self.packed(entry.deliveryTime, entry.deliveryCount) + entry.consumer
    return try [nil, entry.consumer].map { Member(id: try id(of: entry.id, at: $0), value: value) }
  }

  private static func entry(_ member: Member) -> PendingEntry {
    PendingEntry(
      id: StreamID(stored: member.id, at: member.id.count - 16), consumer: Bytes((member.value ?? []).dropFirst(16)),
      deliveryTime: max(0, number(0, of: member)), deliveryCount: number(1, of: member))
  }

  /// All rows of a group that is restored.
  func members(consumers: [Consumer], pending: [PendingEntry]) throws -> [Member] {
    var group = self
    var counts: [Bytes: Int] = [:]
    for entry in pending {
      group.include(entry.id)
      counts[entry.consumer, default: 0] += 1
    }
    let names = Set(consumers.map(\.name))
    guard names.count == consumers.count, names.isSuperset(of: counts.keys),
      Set(pending.map(\.id)).count == pending.count
    else { throw CommandError("Bad data format") }
    group.consumerCount = consumers.count
    let counted = consumers.map { Consumer(name: $0.name, seenTime: $0.seenTime, pendingCount: counts[$0.name] ?? 0) }
    return try [group.member()] + counted.map(member) + pending.flatMap(members)
  }

  // MARK: Reading

  func consumers(in stream: Stream) throws -> [Consumer] {
    try stream.rows(.from(try prefix(.consumers), before: try prefix(.pending)), limit: consumerCount).map(consumer)
  }

  func consumers(named names: [Bytes], in stream: Stream) throws -> [Consumer?] {
    try stream.space.members(try names.map(id(ofConsumer:)), of: stream.head).map { $0.map(consumer) }
  }

  /// Those of these entries that are pending.
  func pending(among ids: [StreamID], in stream: Stream) throws -> [StreamID: PendingEntry] {
    let wanted = try ids.filter { pendingCount > 0 && floor <= $0 && $0 <= ceiling }.map { try id(of: $0, at: nil) }
    var found: [StreamID: PendingEntry] = [:]
    for entry in try stream.space.members(wanted, of: stream.head).compactMap({ $0.map(Self.entry) }) {
      found[entry.id] = entry
    }
    return found
  }

  /// - Parameter time: leaves out the entries that were delivered later.
  func pending(
    of consumer: Consumer? = nil, from first: StreamID = .zero, through last: StreamID = .last,
    deliveredBy time: Int = .max, isBackward: Bool = false, limit: Int = .max, in stream: Stream
  ) throws -> [PendingEntry] {
    let ids = try ids(from: max(first, floor), through: min(last, ceiling), at: consumer?.name)
    return try stream.rows(ids, isBackward: isBackward, limit: min(limit, consumer?.pendingCount ?? pendingCount)) {
      Self.number(0, of: $0) <= time
    }.map(Self.entry)
  }

  private func ids(from first: StreamID, through last: StreamID, at consumer: Bytes?) throws -> Range<Member.ID> {
    .from(try id(of: first, at: consumer), before: try id(of: last, at: consumer) + [0])
  }

  // MARK: Changing

  private mutating func include(_ id: StreamID) {
    if pendingCount == 0 { removedCount = 0 }
    floor = pendingCount == 0 ? id : min(floor, id)
    ceiling = pendingCount == 0 ? id : max(ceiling, id)
    pendingCount += 1
  }

  /// Now and then looks for the first pending entry. That is a loop of `Steps`.
  mutating func raiseFloor(in stream: Stream) throws {
    guard removedCount >= Stream.passedRowsMax, let first = try pending(limit: 1, in: stream).first else { return }
    floor = first.id
    removedCount = 0
  }

  /// Writes the group, with changes to its pending entries.
  /// - Parameter actor: the consumer of the new entries. It is created where it is missing, and counts as seen.
  mutating func save(_ changes: [Change] = [], by actor: Bytes? = nil, in stream: Stream) throws {
    let space = stream.space
    let rowBytes = 2 * (stream.head.key.count + name.count + (actor?.count ?? 0) + RedisLimits.overheadBytes)
    try space.source.hold(bytes: changes.count * 2 * rowBytes)
    var gains: [Bytes: Int] = actor.map { [$0: 0] } ?? [:]
    for (old, new) in changes {
      if let old { gains[old.consumer, default: 0] -= 1 }
      if let new { gains[new.consumer, default: 0] += 1 }
    }
    let names = gains.keys.sorted { $0.lexicographicallyPrecedes($1) }
    let found = try consumers(named: names, in: stream)
    for (old, new) in changes {
      if let old {
        for row in try members(old) { try space.delete(row.id, from: stream.head) }
        pendingCount -= 1
        removedCount += 1
      }
      if let new {
        for row in try members(new) { try space.put(row, in: stream.head) }
        include(new.id)
      }
    }
    for (name, stored) in zip(names, found) {
      var consumer = stored ?? Consumer(name: name, seenTime: 0)
      if stored == nil { consumerCount += 1 }
      if name == actor { consumer.seenTime = space.now }
      consumer.pendingCount += gains[name] ?? 0
      assert(consumer.pendingCount >= 0 && consumer.pendingCount <= pendingCount, "\(consumer) of \(pendingCount)")
      try space.put(try member(consumer), in: stream.head)
    }
    try space.put(try member(), in: stream.head)
    try stream.stamp()
  }

  /// Deletes a consumer and its pending entries, in steps.
  mutating func delete(_ consumer: Consumer, in stream: Stream) throws {
    try stream.space.walk(try ids(from: floor, through: ceiling, at: consumer.name), of: stream.head, ()) { _, own in
      for row in try members(Self.entry(own)) { try stream.space.delete(row.id, from: stream.head) }
      return true
    }
    try stream.space.delete(try id(ofConsumer: consumer.name), from: stream.head)
    consumerCount -= 1
    pendingCount -= consumer.pendingCount
    removedCount += consumer.pendingCount
    try save(in: stream)
  }

  /// Deletes all its rows, in steps.
  func destroy(in stream: inout Stream) throws {
    try stream.space.walk(.from(try prefix(.consumers), before: try prefix(.end)), of: stream.head, ()) { _, row in
      try stream.space.delete(row.id, from: stream.head)
      return true
    }
    try stream.space.delete(try Self.id(named: name), from: stream.head)
    stream.groupCount -= 1
    try stream.stamp()
  }
}
