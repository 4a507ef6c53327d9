/// The keys of a tablet: those whose *positions* lie from `lower` up to but not including `upper`.
///
/// Outside of colocation groups a key is its own position. Within one, the hash counts before the member:
///
/// ```
///   key:       group (4) · member (4) · hash (2) · values
///   position:  group (4) · hash (2) · member (4) · values
/// ```
///
/// So a tablet of a group has one range of keys in each member, and the rows of one hash lie together. A bound is a group alone, a
/// group and a hash, or a position with values: the last divides a tenant that has outgrown a tablet. Rows are never stored by position.
package struct TabletSpan: Hashable, Sendable {
  package let lower: [UInt8]
  package let upper: [UInt8]

  package init(lower: [UInt8], upper: [UInt8]) {
    self.lower = lower
    self.upper = upper
  }

  package static let everything = TabletSpan(lower: [], upper: KeyRange.everything.upper)

  package var isEmpty: Bool { !KeyRange.isLess(lower, upper) }

  /// The group in which it begins.
  package var group: GroupID? { GroupID(startOf: lower) }

  /// One range with all keys of a tablet. In a group it has those of the other tablets, too.
  package var hull: KeyRange { (isEmpty ? nil : group?.keys) ?? KeyRange(lower: lower, upper: upper) }

  /// Whether it has a document key.
  package func contains(_ key: [UInt8]) -> Bool {
    KeyRange(lower: lower, upper: upper).contains(Self.position(of: key))
  }

  /// What it has of a member of a group.
  package func keys(in member: StorageID) -> KeyRange {
    KeyRange(lower: Self.firstKey(from: lower, in: member), upper: Self.firstKey(from: upper, in: member))
  }

  /// What it has of a range. A range over several members of a group stays whole.
  package func narrowing(_ range: KeyRange) -> KeyRange {
    guard let member = GroupID(startOf: range.lower)?.storage(of: range.lower) else {
      return range.intersection(KeyRange(lower: lower, upper: upper))
    }
    return KeyRange.isLess(Self.start(of: Self.hashCount, in: member), range.upper)
      ? range : range.intersection(keys(in: member))
  }

  /// The same part of another group.
  package func moved(to other: GroupID) -> TabletSpan {
    precondition(group != nil, "only a part of a group has a counterpart in another one")
    let keys = other.keys
    return TabletSpan(
      lower: keys.lower + lower.dropFirst(GroupID.byteCount),
      upper: GroupID(startOf: upper) == group ? keys.lower + upper.dropFirst(GroupID.byteCount) : keys.upper)
  }

  // MARK: Keys and positions

  private static var hashCount: Int { 1 << 16 }
  /// Where the hash ends in a position.
  private static var hashEnd: Int { 6 }
  /// Where the values begin, in a key and in a position.
  private static var valuesStart: Int { 10 }

  package static func position(of key: [UInt8]) -> [UInt8] {
    guard GroupID(startOf: key) != nil else { return key }
    let key = key.count < valuesStart ? key + repeatElement(0, count: valuesStart - key.count) : key
    var position = key
    position[4] = key[8]
    position[5] = key[9]
    for place in 0..<4 { position[hashEnd + place] = key[GroupID.byteCount + place] }
    return position
  }

  /// The bound of a tablet that begins at a key. In a group, a key without values stands for its hash in all members.
  package static func bound(at key: [UInt8]) -> [UInt8] {
    let position = position(of: key)
    guard key.count <= valuesStart, let group = GroupID(startOf: key) else { return position }
    return hash(at: position) == 0 ? group.keys.lower : Array(position.prefix(hashEnd))
  }

  /// The hash of a position in a group.
  package static func hash(at position: [UInt8]) -> Int { Int(position.number(at: GroupID.byteCount) >> 16) }

  /// Where those keys of a member begin whose positions are at or behind a bound.
  private static func firstKey(from bound: [UInt8], in member: StorageID) -> [UInt8] {
    precondition(member.group != nil, "\(member) is in no colocation group")
    let first = bound.number(at: 0)
    guard first == member.table else { return start(of: first < member.table ? 0 : hashCount, in: member) }
    let hash = hash(at: bound)
    let divided = bound.number(at: hashEnd)
    guard bound.count > valuesStart, member.index <= divided else { return start(of: hash, in: member) }
    if member.index < divided { return start(of: hash + 1, in: member) }
    return start(of: 0, in: member) + bound[GroupID.byteCount..<hashEnd] + bound[valuesStart...]
  }

  /// The first hash begins where the member does, and the last one ends where the next storage begins.
  private static func start(of hash: Int, in member: StorageID) -> [UInt8] {
    let storage = (UInt64(member.table) << 32 | UInt64(member.index)) + (hash == hashCount ? 1 : 0)
    var key: [UInt8] = []
    key.reserveCapacity(valuesStart)
    withUnsafeBytes(of: storage.bigEndian) { key.append(contentsOf: $0) }
    if hash == 0 || hash == hashCount { return key }
    key.append(UInt8(hash >> 8))
    key.append(UInt8(hash & 0xff))
    return key
  }
}
