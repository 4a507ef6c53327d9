import Keys

/// A sorted set. Each member has two rows: one by its name, and one by its score and name. A `RankIndex` counts the latter.
struct SortedSet {
  /// Some members in the order of their scores.
  struct Selection {
    var ids = Member.ordered
    var isBackward = false
    var skip = 0
    var limit = Int.max
  }

  /// Half of a change: a member gets a score, or loses it.
  private struct Change {
    let name: Bytes
    let score: Double
    let id: Bytes
    /// 1 or -1.
    let count: Int
  }

  /// Without the changes that are not saved.
  var head: Head
  let space: Keyspace
  private var changes: [Change] = []

  /// One command reads so many members of an unfinished index's last run.
  private static var splitRowsMax: Int { 1_024 }

  init(_ head: Head, in space: Keyspace) {
    self.head = head
    self.space = space
  }

  /// An integer that sorts as the score does.
  static func order(of score: Double) -> Int {
    let bits = Int(truncatingIfNeeded: (score == 0 ? 0 : score).bitPattern)
    return bits < 0 ? bits ^ .max : bits
  }

  static func id(_ name: Bytes, _ score: Double) -> Bytes { Member.id(at: order(of: score), name) }

  // MARK: Reading

  func scores(of names: [Bytes]) throws -> [Double?] { try space.members(named: names, of: head).map { $0?.score } }

  /// The members with these ranks, as a walk from the nearer end.
  func selection(ofRanks ranks: Range<Int>) -> Selection {
    let behind = head.size - ranks.upperBound
    return Selection(isBackward: behind < ranks.lowerBound, skip: min(behind, ranks.lowerBound), limit: ranks.count)
  }

  func members(_ selection: Selection) throws -> [Member] {
    var index = try RankIndex(of: head, in: space)
    let near = try shortened(selection, by: &index)
    return try space.collect(near.ids, of: head, isBackward: near.isBackward, skipping: near.skip, limit: near.limit)
  }

  func count(_ ids: Range<Member.ID>) throws -> Int {
    var index = try RankIndex(of: head, in: space)
    if try ids.upperBound <= index.run(with: ids.lowerBound).ids.upperBound {
      return try countRows(index.narrowed(ids))
    }
    return try rank(of: ids.upperBound, by: &index) - rank(of: ids.lowerBound, by: &index)
  }

  /// How many members lie before an id.
  private func rank(of id: Member.ID, by index: inout RankIndex) throws -> Int {
    if id <= Member.ordered.lowerBound { return 0 }
    if id >= Member.ordered.upperBound { return head.size }
    let run = try index.run(with: id)
    return try run.rank + countRows(index.narrowed(.from(run.ids.lowerBound.bytes, before: id.bytes)))
  }

  private func countRows(_ ids: Range<Member.ID>) throws -> Int {
    try space.walk(ids, of: head, 0) { count, _ in
      count += 1
      return true
    }
  }

  /// The same members, with less than a run to skip.
  private func shortened(_ selection: Selection, by index: inout RankIndex) throws -> Selection {
    var near = selection
    let ids = selection.ids
    near.ids = index.narrowed(ids)
    guard selection.skip > RankIndex.runMax, selection.skip < head.size, !index.isUnfinished else { return near }
    let edge = try rank(of: selection.isBackward ? ids.upperBound : ids.lowerBound, by: &index)
    let first = selection.isBackward ? edge - 1 - selection.skip : edge + selection.skip
    guard (0..<head.size).contains(first) else { return Selection(limit: 0) }
    let run = try index.run(atRank: first)
    if selection.isBackward, run.ids.upperBound < ids.upperBound {
      near.ids = .from(near.ids.lowerBound.bytes, before: run.ids.upperBound.bytes)
      near.skip = run.rank + run.count - 1 - first
    } else if !selection.isBackward, run.ids.lowerBound > ids.lowerBound {
      near.ids = .from(run.ids.lowerBound.bytes, before: ids.upperBound.bytes)
      near.skip = first - run.rank
    }
    return near
  }

  // MARK: Changing members

  /// Takes effect at `save`. A score of nil stands for no member.
  mutating func set(_ name: Bytes, to score: Double?, from old: Double?) throws {
    guard name.count <= RedisLimits.nameBytesMax else { throw CommandError.nameTooLong }
    if let old { changes.append(Change(name: name, score: old, id: Self.id(name, old), count: -1)) }
    if let score { changes.append(Change(name: name, score: score, id: Self.id(name, score), count: 1)) }
  }

  /// Writes the changes, if there are any. It may run a loop of `Steps`, so the command writes nothing before it.
  /// - Parameter floor: an id below all members that stay.
  mutating func save(floor: Bytes? = nil) throws {
    if changes.isEmpty { return }
    var index = try RankIndex(of: head, in: space)
    try index.load(above: changes.map(\.id))
    for change in changes { try index.add(change.count, at: change.id) }
    if changes.contains(where: { $0.count > 0 }) { try splitRuns(of: &index) }
    if let floor { index.setFloor(to: floor) }
    for change in exchange(&changes, with: []) {
      try writeRows(change.name, change.id, score: change.count > 0 ? change.score : nil)
      if KeyRange.isLess(change.id, index.floor), change.count > 0 { index.setFloor(to: change.id) }
      head.size += change.count
    }
    try save(with: &index)
  }

  private mutating func save(with index: inout RankIndex) throws {
    try index.store(in: &head)
    space.save(head)
  }

  /// - Parameter score: nil deletes the rows.
  private func writeRows(_ name: Bytes, _ ordered: Bytes, score: Double?) throws {
    for id in [try Member.id(named: name), ordered] {
      try score == nil ? space.delete(id, from: head) : space.put(Member(id: id, score: score), in: head)
    }
  }

  /// Deletes in steps, and saves the head. A selection with a limit is one of ranks.
  /// - Returns: how many members went.
  mutating func remove(_ selection: Selection) throws -> Int {
    guard selection.limit > 0 else { return 0 }
    var index = try RankIndex(of: head, in: space)
    let near = try shortened(selection, by: &index)
    index = try space.steps.loop(index) { index in
      var ids = near.ids
      if selection.limit < head.size {
        let first = selection.isBackward ? head.size - selection.skip - selection.limit : selection.skip
        let last = try index.run(atRank: first + selection.limit - 1)
        ids = .from(try index.run(atRank: first).ids.lowerBound.bytes, before: last.ids.upperBound.bytes)
      }
      try index.load(above: ids)
      return false
    }
    let isFromStart =
      !near.isBackward && near.skip == 0 && near.ids.lowerBound == index.narrowed(Member.ordered).lowerBound
    let expected = near.skip + min(near.limit, head.size)
    let start = (count: -near.skip, index: index)
    var end = try space.walk(near.ids, of: head, isBackward: near.isBackward, expecting: expected, start) {
      state, member in
      state.count += 1
      if state.count <= 0 { return true }
      try writeRows(member.name, member.id, score: nil)
      try state.index.add(-1, at: member.id)
      if isFromStart { state.index.setFloor(to: member.id) }
      return state.count < near.limit
    }
    guard end.count > 0 else { return 0 }
    head.size -= end.count
    try save(with: &end.index)
    return end.count
  }

  /// Saves the head.
  mutating func pop(_ count: Int, lowest: Bool) throws -> [Member] {
    let members = try members(Selection(isBackward: !lowest, limit: count))
    for member in members { try set(member.name, to: nil, from: member.score) }
    try save(floor: lowest ? members.last?.id : nil)
    return members
  }

  /// Replaces a key by a sorted set of members with distinct names, in steps.
  static func store(_ members: [Member], at old: Head, expiry: Int? = nil, in space: Keyspace) throws -> Reply {
    var set = SortedSet(space.replacing(old, by: .sortedSet), in: space)
    let ids = try space.steps.once { members.map { id($0.name, $0.score ?? 0) } }
    try space.steps.each(of: members.indices) {
      try set.writeRows(members[$0].name, ids[$0], score: members[$0].score ?? 0)
    }
    set.head.size = members.count
    set.head.expiry = expiry
    var index = try RankIndex(of: set.head, in: space)
    if let run = index.longRuns().first {
      index.split(run, among: ids.sorted(by: KeyRange.isLess))
      index.isUnfinished = false
    }
    if old.exists || !members.isEmpty { try set.save(with: &index) }
    return .integer(members.count)
  }

  // MARK: Splitting runs

  /// Adds some members to an unfinished index, and saves the head.
  mutating func extendIndex() throws {
    var index = try RankIndex(of: head, in: space)
    let end = Member.ordered.upperBound.bytes
    try index.load(above: [end])
    try index.add(0, at: end)
    index.isUnfinished = false
    try splitRuns(of: &index)
    try save(with: &index)
  }

  /// The index has counted the changes, and the rows do not have them yet.
  private func splitRuns(of index: inout RankIndex) throws {
    let runs = index.longRuns()
    guard let last = runs.last else { return }
    let parts = head.isNew ? [] : runs.map { index.narrowed($0.ids) }
    let stored = try space.walk(parts: parts, of: head, (ids: [Bytes](), room: Self.splitRowsMax)) { state, member in
      try space.source.hold(bytes: member.byteCount)
      state.ids.append(member.id)
      if last.ids.contains(Member.ID(member.id)) { state.room -= 1 }
      return state.room > 0
    }
    let end = stored.room == 0 ? stored.ids.last : nil
    if last.ids.upperBound == Member.ordered.upperBound { index.isUnfinished = end != nil }
    var net: [Bytes: Int] = [:]
    for change in changes { net[change.id, default: 0] += change.count }
    let added = net.filter { $0.value > 0 && !KeyRange.isLess(end ?? $0.key, $0.key) }.keys
    var rest = (stored.ids.filter { net[$0] != -1 } + added).sorted(by: KeyRange.isLess)
    for run in runs.reversed() {
      let start = rest.lastIndex { Member.ID($0) < run.ids.lowerBound }.map { $0 + 1 } ?? 0
      let ids = rest[start...].filter { Member.ID($0) < run.ids.upperBound }
      guard ids.count == run.count || end != nil && ids.count < run.count else { throw head.damage }
      index.split(run, among: ids)
      rest.removeSubrange(start...)
    }
  }
}
