/// Deletes entries of a stream, with regard to the consumer groups that refer to them. It changes nothing before `save`.
struct EntryDeletion {
  enum Policy: String {
    /// Pending entries stay.
    case keepref
    /// Pending entries go, too.
    case delref
    /// An entry stays until each group has read and acknowledged it.
    case acked

    /// Consumes the next argument if it is a policy.
    init?(_ args: inout Arguments) throws {
      guard !args.isAtEnd, let policy = Self(rawValue: args.all[args.position].keyword) else { return nil }
      self = policy
      _ = try args.next()
    }
  }

  private struct Group {
    var group: ConsumerGroup
    /// Among the entries that were looked up.
    var pending: [StreamID: PendingEntry] = [:]
    var released: [PendingEntry] = []

    mutating func release(_ id: StreamID) -> Bool {
      guard let entry = pending.removeValue(forKey: id) else { return false }
      released.append(entry)
      return true
    }
  }

  private let policy: Policy
  private var stream: Stream
  private var groups: [Group]
  /// Among the entries that were looked up.
  private var existing: Set<StreamID> = []
  private(set) var deleted: [StreamID] = []

  /// - Parameter acknowledger: the group of `acknowledge`.
  init(from stream: Stream, _ policy: Policy, acknowledger: ConsumerGroup? = nil) throws {
    self.stream = stream
    self.policy = policy
    let others = policy == .keepref ? [] : try stream.groups().filter { $0.name != acknowledger?.name }
    groups = ((acknowledger.map { [$0] } ?? []) + others).map { Group(group: $0) }
  }

  /// The last id that the policy could let go.
  var lastDeletable: StreamID { policy == .acked ? groups.map(\.group.lastID).min() ?? .last : .last }

  /// Reads what `acknowledge` and `delete` need to know of some entries.
  /// - Parameter existing: those of them that the stream has.
  mutating func lookUp(_ ids: [StreamID], existing: [StreamID]) throws {
    self.existing = Set(existing)
    for place in groups.indices { groups[place].pending = try groups[place].group.pending(among: ids, in: stream) }
  }

  /// - Returns: false where the entry is not pending in the acknowledging group.
  mutating func acknowledge(_ id: StreamID) -> Bool { groups[0].release(id) }

  /// - Returns: whether the stream had the entry; nil where the policy keeps it.
  mutating func delete(_ id: StreamID) -> Bool? {
    if policy == .acked, groups.contains(where: { $0.group.lastID < id || $0.pending[id] != nil }) { return nil }
    if policy == .delref { for place in groups.indices { _ = groups[place].release(id) } }
    guard existing.remove(id) != nil else { return false }
    deleted.append(id)
    return true
  }

  /// Deletes the rows, in steps, and writes the groups.
  /// - Returns: the stream, which the caller has to save if entries went.
  mutating func save() throws -> Stream {
    let changed = groups.indices.filter { !groups[$0].released.isEmpty }
    for place in changed { try groups[place].group.raiseFloor(in: stream) }
    try stream.space.steps.each(of: deleted.indices) { [stream, deleted] in
      try stream.space.delete(deleted[$0].memberID, from: stream.head)
    }
    for place in changed { try groups[place].group.save(groups[place].released.map { ($0, nil) }, in: stream) }
    stream.head.size -= deleted.count
    return stream
  }
}
