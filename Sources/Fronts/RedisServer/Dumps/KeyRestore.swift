import RedisFiles

/// Replaces a key by a value that `RedisLimits.refusal` has accepted, in steps.
struct KeyRestore {
  let old: Head
  let expiry: Int?
  let space: Keyspace

  func store(_ value: RDBValue) throws {
    switch value {
    case .string(let string):
      var head = old
      head.set(string, expiry: expiry)
      space.save(head)
    case .list(let items):
      space.save(try fill(.list, items.count) { Member(id: Member.id(at: $0), value: items[$0], position: $0) })
    case .set(let names): space.save(try fill(.set, names.count) { Member(id: try Member.id(named: names[$0])) })
    case .hash(let names, let values, let expiries): try storeHash(names, values, expiries)
    case .sortedSet(let names, let scores):
      let members = try space.steps.once {
        try zip(names, scores).map { Member(id: try Member.id(named: $0), score: $1) }
      }
      _ = try SortedSet.store(members, at: old, expiry: expiry, in: space)
    case .stream(let stream): try store(stream)
    case .foreign(let what): preconditionFailure("\(what) was not refused")
    }
  }

  private func fill(_ kind: Head.Kind, _ count: Int, _ member: (Int) throws -> Member) throws -> Head {
    var head = space.replacing(old, by: kind)
    head.expiry = expiry
    head.size = count
    try space.steps.each(of: 0..<count) { try space.put(try member($0), in: head) }
    return head
  }

  /// It leaves out the fields that have expired.
  private func storeHash(_ names: [Bytes], _ values: [Bytes], _ expiries: [Bytes: Int]) throws {
    let fields = try space.steps.once {
      try names.indices.map {
        Member(id: try Member.id(named: names[$0]), value: values[$0], position: $0, expiry: expiries[names[$0]])
      }.filter { $0.expiry ?? .max >= space.now }
    }
    let entries = try space.steps.once { fields.compactMap(FieldExpiries.entry).sorted { $0.order < $1.order } }
    if !entries.isEmpty { try old.table.requireExpiringFields() }
    var head = try fill(.hash, fields.count) { fields[$0] }
    try space.steps.each(of: entries.indices) { try space.put(entries[$0], in: head) }
    head.position = names.count
    if let first = entries.first, let last = entries.last {
      head.fields = FieldExpiries(count: entries.count, floor: first.order, latest: last.order, now: space.now)
    }
    space.save(head)
  }

  private func store(_ value: RDBStream) throws {
    // Each row of a group repeats its name, and a pending entry has two rows with its consumer's.
    var size = 0
    for group in value.groups {
      for consumer in group.consumers {
        let rowBytes = group.name.count + 2 * consumer.name.count + 4 * RedisLimits.overheadBytes
        size += (1 + 2 * consumer.pending.count) * rowBytes
      }
    }
    try space.steps.reserve(bytes: size)
    let groups = try space.steps.once { try value.groups.flatMap(Self.members) }
    let head = try fill(.stream, value.entries.count) {
      try Stream.entry(value.entries[$0].items, as: StreamID(whole: value.entries[$0].id))
    }
    try space.steps.each(of: groups.indices) { try space.put(groups[$0], in: head) }
    var stream = Stream(head, in: space)
    stream.lastID = StreamID(whole: value.lastID)
    stream.greatestDeletedID = StreamID(whole: value.greatestDeletedID)
    stream.addedCount = value.addedCount
    stream.groupCount = value.groups.count
    stream.save()
  }

  private static func members(of group: RDBStream.Group) throws -> [Member] {
    let pending = group.consumers.flatMap { consumer in
      consumer.pending.map {
        PendingEntry(
          id: StreamID(whole: $0.id), consumer: consumer.name, deliveryTime: $0.time, deliveryCount: $0.count)
      }
    }
    return try ConsumerGroup(name: group.name, lastID: StreamID(whole: group.lastID), readCount: group.readCount)
      .members(
        consumers: group.consumers.map { Consumer(name: $0.name, seenTime: max(0, $0.seenTime)) }, pending: pending)
  }
}

extension RedisLimits {
  /// Why Apus cannot store a key, if so.
  package static func refusal(of value: RDBValue, key: [UInt8]) -> String? {
    if key.count > nameBytesMax || value.names.contains(where: { $0.count > nameBytesMax }) {
      return "a key, field or member may have \(nameBytesMax) bytes"
    }
    var sizes: [Int] = []
    switch value {
    case .foreign(let what): return "\(what) is not supported"
    case .set, .sortedSet: break
    case .string(let string): sizes = [string.count]
    case .list(let items): sizes = items.map(\.count)
    case .hash(_, let values, let expiries):
      if expiries.values.contains(where: { $0 > FieldExpiries.timeMax }) {
        return "a field may expire by the year 4199"
      }
      sizes = values.map(\.count)
    case .stream(let stream):
      let names = stream.groups.flatMap { [$0.name] + $0.consumers.map(\.name) }
      if names.contains(where: { $0.count > groupNameBytesMax }) {
        return "the name of a group or consumer may have \(groupNameBytesMax) bytes"
      }
      sizes = stream.entries.map { $0.items.reduce(0) { $0 + $1.count + 4 } }
    }
    return sizes.contains { $0 > valueBytesMax }
      ? "a string, an element or an entry may have \(valueBytesMax) bytes" : nil
  }
}
