import Coding

/// A stream. An entry's value is its fields and values, each behind its length. `head.position` is at or below the first entry.
///
/// The head's value has five numbers of 8 bytes: the last id, the greatest deleted id, and the count of entries ever added.
/// A sixth counts the consumer groups, if there are any.
struct Stream {
  var head: Head
  let space: Keyspace
  var lastID: StreamID
  var greatestDeletedID: StreamID
  var addedCount: Int
  var groupCount: Int

  /// After so many deletions a command looks for the first row that is left, where later scans then begin.
  static var passedRowsMax: Int { 128 }

  init(_ head: Head, in space: Keyspace) {
    (self.head, self.space) = (head, space)
    (lastID, greatestDeletedID) = (StreamID(stored: head.value, at: 0), StreamID(stored: head.value, at: 16))
    addedCount = Int(clamping: head.value.bigEndian(at: 32))
    groupCount = Int(clamping: head.value.bigEndian(at: 40))
    if head.isNew { self.head.position = .min }
  }

  private var currentHead: Head {
    var head = head
    head.value = lastID.stored + greatestDeletedID.stored
    head.value.append(bigEndian: UInt64(addedCount))
    if groupCount > 0 { head.value.append(bigEndian: UInt64(groupCount)) }
    return head
  }

  func save() { space.save(currentHead) }

  /// Stores the head after a change that touches no entry. That wakes no reader, and `WATCH` ignores it, as in Redis.
  func stamp() throws { if head.isNew { save() } else { try space.stamp(currentHead) } }

  func wakeReaders() { space.readyKeys.append(ReadyKey(database: head.table.database, kind: .stream, key: head.key)) }

  // MARK: Groups

  func group(_ name: Bytes) throws -> ConsumerGroup? {
    try space.members([try ConsumerGroup.id(named: name)], of: head)[0].map(ConsumerGroup.init)
  }

  func groups() throws -> [ConsumerGroup] { try rows(ConsumerGroup.ids, limit: groupCount).map(ConsumerGroup.init) }

  func lacks(group name: Bytes) -> CommandError {
    CommandError("No such consumer group '\(name.quoted)' for key name '\(head.key.quoted)'", code: "NOGROUP")
  }

  func lacksKey(orGroup name: Bytes) -> CommandError {
    CommandError("No such key '\(head.key.quoted)' or consumer group '\(name.quoted)'", code: "NOGROUP")
  }

  /// Rows of groups, which the head's size does not count.
  func rows(
    _ ids: Range<Member.ID>, isBackward: Bool = false, limit: Int, where isWanted: (Member) -> Bool = { _ in true }
  ) throws -> [Member] {
    guard limit > 0 else { return [] }
    return try space.walk(ids, of: head, isBackward: isBackward, expecting: limit, [Member]()) { found, row in
      guard isWanted(row) else { return true }
      try space.source.hold(bytes: row.byteCount)
      found.append(row)
      return found.count < limit
    }
  }

  // MARK: Entries

  /// 0-0 where the stream is empty.
  func firstID() throws -> StreamID { try entries(limit: 1).first.map(StreamID.init(of:)) ?? .zero }

  /// How many entries were ever added through an id. The counters tell that only at the two ends of the stream.
  func addedCount(through id: StreamID, first: StreamID) -> Int? {
    if addedCount == 0 || id == lastID || head.size == 0 && id < lastID { return addedCount }
    guard id <= first, greatestDeletedID < first else { return nil }
    return addedCount - head.size + (id == first ? 1 : 0)
  }

  func entries(_ ids: [StreamID]) throws -> [Member?] {
    let found = try space.members(ids.map(\.memberID), of: head)
    // An id may be named many times, and the reply repeats its entry.
    try space.source.hold(bytes: found.reduce(0) { $0 + ($1?.byteCount ?? 0) })
    return found
  }

  private func ids(from first: StreamID, through last: StreamID) -> Range<Member.ID> {
    let floor = Member.ID(Member.id(at: head.position))
    return .from(max(floor, Member.ID(first.memberID)).bytes, before: last.memberID + [0])
  }

  func entries(from first: StreamID = .zero, through last: StreamID = .last, isBackward: Bool = false, limit: Int)
    throws -> [Member]
  {
    try space.collect(ids(from: first, through: last), of: head, isBackward: isBackward, limit: limit)
  }

  static func fields(of entry: Member) throws -> [Bytes] {
    var reader = ByteReader(entry.value ?? [])
    var fields: [Bytes] = []
    while !reader.isAtEnd { fields.append(try reader.readBytes()) }
    return fields
  }

  static func reply(for entry: Member) throws -> Reply {
    .array([.bulk(StreamID(of: entry).text), .bulks(try fields(of: entry))])
  }

  static func entry(_ fields: [Bytes], as id: StreamID) throws -> Member {
    var writer = ByteWriter()
    for field in fields { writer.write(field) }
    guard writer.count <= RedisLimits.valueBytesMax else { throw CommandError("Elements are too large to be stored") }
    return Member(id: id.memberID, value: writer.bytes)
  }

  /// It is a step, so a trim may follow.
  mutating func add(_ fields: [Bytes], as id: StreamID) throws {
    try space.steps.each(of: 0..<1) { _ in try space.put(try Self.entry(fields, as: id), in: head) }
    (lastID, addedCount, head.size) = (id, min(addedCount, .max - 1) + 1, head.size + 1)
  }

  /// Deletes the oldest entries that a policy lets go.
  /// - Returns: how many went.
  mutating func trim(through last: StreamID, limit: Int, _ policy: EntryDeletion.Policy) throws -> Int {
    guard limit > 0 else { return 0 }
    if policy == .keepref || groupCount == 0 { return try trim(through: last, limit: limit) }
    var deletion = try EntryDeletion(from: self, policy)
    let last = min(last, deletion.lastDeletable)
    var next: StreamID? = .zero
    var count = min(limit, head.size)
    var floor: Int?
    while let first = next, deletion.deleted.count < limit {
      let found = try entryIDs(from: first, through: last, limit: count)
      floor = floor ?? found.first?.order
      try deletion.lookUp(found, existing: found)
      for id in found where deletion.deleted.count < limit { _ = deletion.delete(id) }
      next = found.count < count ? nil : found.last?.next
      count *= 2
    }
    self = try deletion.save()
    head.position = floor ?? head.position
    return deletion.deleted.count
  }

  private func entryIDs(from first: StreamID, through last: StreamID, limit: Int) throws -> [StreamID] {
    try space.walk(ids(from: first, through: last), of: head, expecting: limit, [StreamID]()) { found, entry in
      try space.source.hold(bytes: RedisLimits.overheadBytes)
      found.append(StreamID(of: entry))
      return found.count < limit
    }
  }

  /// Deletes the oldest entries, in steps and in bounded memory.
  /// - Returns: how many went.
  private mutating func trim(through last: StreamID, limit: Int) throws -> Int {
    let start = (count: 0, lastOrder: head.position)
    let end = try space.walk(ids(from: .zero, through: last), of: head, expecting: limit, start) { state, entry in
      try space.delete(entry.id, from: head)
      state = (state.count + 1, entry.order)
      return state.count < limit
    }
    head.size -= end.count
    // An entry that is added later has an id above those that went.
    head.position = end.lastOrder
    return end.count
  }
}
