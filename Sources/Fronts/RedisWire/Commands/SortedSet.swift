/// A sorted set. Each member has two rows: one by its name, and one by its score and name.
///
/// `head.value` is an id at or below that of the first member. A queue deletes at its start, and a scan from there need not pass the deleted rows.
struct SortedSet {
  /// Some members in the order of their scores.
  struct Selection {
    var ids = Member.ordered
    var isBackward = false
    var skip = 0
    var limit = Int.max
  }

  var head: Head
  let space: Keyspace

  init(_ head: Head, in space: Keyspace) { (self.head, self.space) = (head, space) }

  /// The start of an id is a bound as well, and keeps the head small.
  private mutating func setFloor(to id: Bytes) { head.value = Bytes(id.prefix(64)) }

  /// An integer that sorts as the score does.
  static func order(of score: Double) -> Int {
    let bits = Int(truncatingIfNeeded: (score == 0 ? 0 : score).bitPattern)
    return bits < 0 ? bits ^ .max : bits
  }

  static func id(_ name: Bytes, _ score: Double) -> Bytes { Member.id(at: order(of: score), name) }

  // MARK: Single members

  func scores(of names: [Bytes]) throws -> [Double?] { try space.members(named: names, of: head).map { $0?.score } }

  func writeRows(_ name: Bytes, _ score: Double) throws {
    try space.put(Member(id: try Member.id(named: name), score: score), in: head)
    try space.put(Member(id: Self.id(name, score), score: score), in: head)
  }

  private func deleteRows(_ name: Bytes, _ score: Double) throws {
    try space.delete(try Member.id(named: name), from: head)
    try space.delete(Self.id(name, score), from: head)
  }

  mutating func set(_ name: Bytes, to score: Double, from old: Double?) throws {
    if let old { try space.delete(Self.id(name, old), from: head) } else { head.size += 1 }
    try writeRows(name, score)
    let id = Self.id(name, score)
    if Member.ID(id) < Member.ID(head.value) { setFloor(to: id) }
  }

  // MARK: Ranges

  private func narrowed(_ ids: Range<Member.ID>) -> Range<Member.ID> {
    .from(max(ids.lowerBound, Member.ID(head.value)).bytes, before: ids.upperBound.bytes)
  }

  /// The members with these ranks, as a walk from the nearer end.
  func selection(ofRanks ranks: Range<Int>) -> Selection {
    let behind = head.size - ranks.upperBound
    return Selection(isBackward: behind < ranks.lowerBound, skip: min(behind, ranks.lowerBound), limit: ranks.count)
  }

  func members(_ selection: Selection) throws -> [Member] {
    try space.collect(
      narrowed(selection.ids), of: head, isBackward: selection.isBackward, skipping: selection.skip,
      limit: selection.limit)
  }

  func count(_ ids: Range<Member.ID>) throws -> Int {
    try space.walk(narrowed(ids), of: head, 0) { count, _ in
      count += 1
      return true
    }
  }

  /// Deletes in steps, and saves the head.
  /// - Returns: how many members went.
  mutating func remove(_ selection: Selection) throws -> Int {
    guard selection.limit > 0 else { return 0 }
    let ids = narrowed(selection.ids)
    let expected = selection.skip + min(selection.limit, head.size)
    let start = (seen: 0, lastID: head.value)
    let end = try space.walk(ids, of: head, isBackward: selection.isBackward, expecting: expected, start) {
      state, member in
      state = (state.seen + 1, member.id)
      if state.seen > selection.skip { try deleteRows(member.name, member.score ?? 0) }
      return state.seen - selection.skip < selection.limit
    }
    let count = max(0, end.seen - selection.skip)
    if !selection.isBackward, selection.skip == 0, ids.lowerBound == narrowed(Member.ordered).lowerBound {
      setFloor(to: end.lastID)
    }
    head.size -= count
    if count > 0 { space.save(head) }
    return count
  }

  /// Saves the head.
  mutating func pop(_ count: Int, lowest: Bool) throws -> [Member] {
    let members = try members(Selection(isBackward: !lowest, limit: count))
    guard let last = members.last else { return [] }
    for member in members { try deleteRows(member.name, member.score ?? 0) }
    if lowest { setFloor(to: last.id) }
    head.size -= members.count
    space.save(head)
    return members
  }

  /// Replaces a key by a sorted set of these members, in steps.
  static func store(_ members: [Member], at old: Head, in space: Keyspace) throws -> Reply {
    var set = SortedSet(space.replacing(old, by: .sortedSet), in: space)
    try space.steps.each(of: members.indices) { try set.writeRows(members[$0].name, members[$0].score ?? 0) }
    set.head.size = members.count
    if old.exists || !members.isEmpty { space.save(set.head) }
    return .integer(members.count)
  }
}
