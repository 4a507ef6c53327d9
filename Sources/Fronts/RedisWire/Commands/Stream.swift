import Coding

/// A stream. An entry's value is its fields and values, each behind its length. `head.position` is at or below the first entry.
///
/// The head's value has five numbers of 8 bytes: the last id, the greatest deleted id, and the count of entries ever added.
struct Stream {
  var head: Head
  let space: Keyspace
  var lastID: StreamID
  var greatestDeletedID: StreamID
  var addedCount: Int

  init(_ head: Head, in space: Keyspace) {
    (self.head, self.space) = (head, space)
    (lastID, greatestDeletedID) = (StreamID(stored: head.value, at: 0), StreamID(stored: head.value, at: 16))
    addedCount = Int(clamping: head.value.bigEndian(at: 32))
    if head.isNew { self.head.position = .min }
  }

  func save() {
    var head = head
    head.value = []
    for id in [lastID, greatestDeletedID] {
      head.value.append(bigEndian: id.time)
      head.value.append(bigEndian: id.sequence)
    }
    head.value.append(bigEndian: UInt64(addedCount))
    space.save(head)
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

  static func reply(for entry: Member) throws -> Reply {
    var reader = ByteReader(entry.value ?? [])
    var fields: [Bytes] = []
    while !reader.isAtEnd { fields.append(try reader.readBytes()) }
    return .array([.bulk(StreamID(of: entry).text), .bulks(fields)])
  }

  /// It is a step, so a trim may follow.
  mutating func add(_ fields: [Bytes], as id: StreamID) throws {
    var writer = ByteWriter()
    for field in fields { writer.write(field) }
    guard writer.count <= RedisLimits.valueBytesMax else { throw CommandError("Elements are too large to be stored") }
    try space.steps.each(of: 0..<1) { _ in try space.put(Member(id: id.memberID, value: writer.bytes), in: head) }
    (lastID, addedCount, head.size) = (id, min(addedCount, .max - 1) + 1, head.size + 1)
  }

  /// Deletes the oldest entries, in steps.
  /// - Returns: how many went.
  mutating func trim(through last: StreamID, limit: Int) throws -> Int {
    guard limit > 0 else { return 0 }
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
