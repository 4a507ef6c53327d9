import Keys

/// Commands that the node sends itself, for `WATCH` and for the sweeper. No client can name them.
enum InternalCommands {
  /// `key…`: the version of each key.
  static let watch = Command.write("*watch", -2, keys: .all, versions)
  /// `key version`: whether the key still has that version.
  static let unchanged = Command.read("*unchanged", 3, hasVersion)
  /// `key`: deletes its head if that has expired. The commands of the sweeper reply how many rows went.
  static let expire = Command.write("*expire", 2, deleteExpired)
  /// `key`: deletes some expired fields of a hash. It replies the key, too, if more are left.
  static let expireFields = Command.write("*fields", 2, deleteExpiredFields)
  /// `key generation member`: deletes some rows of a dead generation, from a member on. It replies where to go on, if anywhere.
  static let purge = Command.write("*purge", 4, deleteDead)
  /// `key`: extends the unfinished `RankIndex` of a sorted set. It replies the key, too, if more is left to do.
  static let index = Command.write("*index", 2, extendIndex)

  static func command(named name: Bytes) -> Command? {
    [watch, unchanged, expire, expireFields, purge, index, KeyCommands.gather, Receipt.confirm, Receipt.redeliver].first
    {
      $0.name.utf8.elementsEqual(name)
    }
  }

  /// How long a key that does not exist can be watched, at least.
  private static var watchMilliseconds: Int { 3_600_000 }
  static var purgedRowsMax: Int { 400 }

  /// A key that does not exist gets a row with a version. Creating and deleting the key then leaves none.
  private static func versions(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let keys = args.rest()
    let offsets = try keys.map { try fieldOffset(of: $0, in: space) }
    var versions: [Reply] = []
    for (key, offset) in zip(keys, offsets) {
      var head = try space.head(key)
      if !head.exists, (head.expiry ?? 0) < space.now + watchMilliseconds {
        if head.version == 0 { head.version = space.random() }
        head.expiry = space.now + 2 * watchMilliseconds
        space.buffer.set(head.row, at: head.documentKey, in: head.table)
      }
      versions.append(.integer(head.version &- offset))
    }
    return .array(versions)
  }

  private static func hasVersion(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let key = try args.next()
    return .flag(try space.head(key).version &- fieldOffset(of: key, in: space) == args.integer())
  }

  /// A field that expires changes its key, and writes nothing. So the count of expired fields is a part of the version that
  /// `WATCH` compares. It is shifted, so that writes do not make up for it.
  private static func fieldOffset(of key: Bytes, in space: Keyspace) throws -> Int {
    let head = try space.head(key)
    return (head.size - (try NamedMembers(head: head, space: space).count())) << 32
  }

  private static func deleteExpiredFields(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let head = try space.head(try args.next(), of: .hash)
    let hash = try HashEdit(head, fields: [], expiredMax: purgedRowsMax / 2, in: space)
    try hash.save()
    return .array([.integer(2 * hash.expiredCount)] + (hash.expiredCount < purgedRowsMax / 2 ? [] : [.bulk(head.key)]))
  }

  private static func deleteExpired(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let head = try space.head(try args.next())
    if head.isExpired { space.remove(head) }
    return .array([.flag(head.isExpired)])
  }

  private static func extendIndex(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    var set = SortedSet(try space.head(try args.next(), of: .sortedSet), in: space)
    if RankIndex.isUnfinished(set.head) { try set.extendIndex() }
    return .array([.integer(0)] + (RankIndex.isUnfinished(set.head) ? [.bulk(set.head.key)] : []))
  }

  /// Whether a renamed key may still use a generation. One that has expired counts until its head is deleted.
  private static func hasOwner(_ origin: Origin, in space: Keyspace) throws -> Bool {
    let table = try space.table()
    let key = try origin.documentKeyOfOwner(in: table)
    guard let name = try space.members(at: [key], in: table)[0]?.value else { return false }
    let owner = try space.head(name)
    if owner.generation == origin.generation || owner.isExpired { return true }
    // It may have been renamed again while this command waited for its lock. Only a walk reads the owner row anew.
    let first = PageQuery(table: table, range: try table.range(of: origin.key, generation: origin.generation), limit: 1)
    return try space.steps.walk(first, false) { hasMoved, row in
      hasMoved = row.bytes(.value) != name
      return false
    }
  }

  private static func deleteDead(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    var head = try space.head(try args.next())
    let generation = try args.integer()
    guard generation != head.generation, generation != 0 else { return .array([.integer(0)]) }
    if try hasOwner(Origin(key: head.key, generation: generation), in: space) { return .array([.integer(0)]) }
    // A script's clock stands still, so it could take the head for alive.
    if head.isExpired { space.remove(head) }
    head.generation = generation
    head.formerKey = nil
    var range = try head.table.range(of: head.key, generation: generation)
    range.lower = try space.documentKey(of: try args.next(), in: head)
    let query = PageQuery(table: head.table, range: range, withValues: false, limit: purgedRowsMax)
    let end = try space.steps.walk(query, (count: 0, last: Bytes())) { state, row in
      state = (state.count + 1, row.bytes(.member))
      try space.delete(state.last, from: head)
      return state.count < purgedRowsMax
    }
    return .array([.integer(end.count)] + (end.count < purgedRowsMax ? [] : [.bulk(end.last + [0])]))
  }
}
