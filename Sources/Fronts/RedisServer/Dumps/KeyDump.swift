import RedisFiles
import Values

/// Writes a key that exists in the RDB format. All output is made within steps, so a command that starts again repeats none.
struct KeyDump {
  let head: Head
  let space: Keyspace
  let writer: RDBWriter
  /// A file has the key's name and expiry, and its bytes leave between the steps.
  let isForFile: Bool

  /// Up to this size Redis keeps a hash's fields in the order of their insertion.
  private static var orderedFieldsMax: Int { 512 }

  func write() throws {
    switch head.kind {
    case .none: preconditionFailure("a key that does not exist has no value")
    case .string:
      let string = try space.string(of: head)
      try begin(.string) { writer.add(string) }
    case .list:
      let list = List(head: head, space: space)
      try write(list.ids(list.indices), as: .list) { writer.add($0.value ?? []) }
    case .set: try write(Member.named, as: .set) { writer.add($0.name) }
    case .hash: try writeHash()
    case .sortedSet:
      try write(Member.named, as: .sortedSet) { member in
        writer.add(member.name)
        writer.add(score: member.score ?? 0)
      }
    case .stream:
      let rest = try withoutEntries(Stream(head, in: space))
      try write(Member.ordered, as: .stream2) {
        writer.add(RDBStream.Entry(id: StreamID(of: $0).whole, items: try Stream.fields(of: $0)))
      }
      try space.steps.each(of: 0..<1) { _ in writer.end(rest) }
    }
  }

  private func writeHash() throws {
    let hash = NamedMembers(head: head, space: space)
    // A file is a snapshot, in which no expiry needs to be final.
    let size = isForFile ? head.size - (try hash.expiredCount()) : try hash.count()
    let isOrdered = head.size <= Self.orderedFieldsMax
    try begin(.hash, count: size)
    let start = (count: 0, held: [Member]())
    let end = try space.walk(Member.named, of: head, expecting: head.size + 1, start) { state, field in
      if head.fields?.hasExpired(field) == true { return true }
      if isOrdered || !isForFile { try space.source.hold(bytes: field.byteCount) }
      if isOrdered { state.held.append(field) } else { add(field: field) }
      state.count += 1
      return true
    }
    try requireSize(end.count + head.size - size)
    try space.steps.each(of: 0..<1) { _ in end.held.sorted { $0.position ?? 0 < $1.position ?? 0 }.forEach(add(field:))
    }
  }

  private func add(field: Member) { writer.add(field: field.name, value: field.value ?? [], expiry: field.expiry) }

  private func begin(_ type: RDBType, count: Int? = nil, _ more: () -> Void = {}) throws {
    try space.steps.each(of: 0..<1) { _ in
      if isForFile, let expiry = head.expiry { writer.add(expiry: expiry) }
      writer.begin(type, key: isForFile ? head.key : nil, count: count ?? head.size, expiryBase: head.fields?.floor)
      more()
    }
  }

  private func write(_ ids: Range<Member.ID>, as type: RDBType, _ add: (Member) throws -> Void) throws {
    try begin(type)
    let count = try space.walk(ids, of: head, expecting: head.size + 1, 0) { count, member in
      if !isForFile { try space.source.hold(bytes: member.byteCount) }
      try add(member)
      count += 1
      return true
    }
    try requireSize(count)
  }

  private func requireSize(_ count: Int) throws {
    if count != head.size { throw SQLError(.internalError, "a key of size \(head.size) has \(count) members") }
  }

  private func withoutEntries(_ stream: Stream) throws -> RDBStream {
    var rest = RDBStream()
    rest.lastID = stream.lastID.whole
    rest.greatestDeletedID = stream.greatestDeletedID.whole
    rest.addedCount = stream.addedCount
    let groups = try stream.groups().map { ($0, try $0.consumers(in: stream), try $0.pending(in: stream)) }
    rest.groups = try space.steps.once {
      groups.map { group, consumers, pending in
        let owned = Dictionary(grouping: pending, by: \.consumer).mapValues { entries in
          entries.map { RDBStream.Delivery(id: $0.id.whole, time: $0.deliveryTime, count: $0.deliveryCount) }
        }
        return RDBStream.Group(
          name: group.name, lastID: group.lastID.whole, readCount: group.readCount,
          consumers: consumers.map { .init(name: $0.name, seenTime: $0.seenTime, pending: owned[$0.name] ?? []) })
      }
    }
    return rest
  }
}

extension StreamID {
  init(whole id: RDBStream.ID) { self.init(time: id.time, sequence: id.sequence) }

  var whole: RDBStream.ID { .init(time: time, sequence: sequence) }
}
