import Keys
import Values

/// The options of `SCAN` and its kin. A cursor is the 16-bit hash at which the next page begins, so it is valid on every node.
struct ScanOptions {
  /// Nil for a cursor that no page has returned.
  let cursor: UInt16?
  private(set) var count = 10
  private(set) var type: String?
  private var pattern: Glob?

  init(cursor text: Bytes) throws {
    guard let number = UInt64(text.text) else { throw CommandError("invalid cursor") }
    cursor = UInt16(exactly: number)
  }

  mutating func read(_ args: inout Arguments, allowsType: Bool = false) throws {
    while !args.isAtEnd {
      if args.take("count", before: 1) {
        count = try args.integer()
        guard count > 0 else { throw CommandError.syntax }
      } else if args.take("match", before: 1) {
        pattern = try Glob(try args.next())
      } else if allowsType, args.take("type", before: 1) {
        type = try args.next().keyword
      } else {
        throw CommandError.syntax
      }
    }
  }

  func matches(_ name: Bytes) -> Bool { pattern?.matches(name) ?? true }

  /// A page in the making. It ends only between two hashes.
  struct Progress {
    var items: [Reply] = []
    private var seenCount = 0
    private var lastBucket = 0
    private var nextCursor = 0

    /// - Returns: false where the entry belongs to the next page.
    mutating func admits(bucket: Int, count: Int) -> Bool {
      if seenCount >= count, bucket != lastBucket {
        nextCursor = bucket
        return false
      }
      (seenCount, lastBucket) = (seenCount + 1, bucket)
      return true
    }

    var reply: Reply { .array([.bulk(Bytes(decimal: nextCursor)), .array(items)]) }
  }
}

/// Commands that walk over all keys of a database. In a request that writes, they hold the whole table.
enum KeyScans {
  static let all: [Command] = [
    .read("scan", -2, keys: .none, scan), .read("keys", 2, keys: .none, keys), .read("dbsize", 1, keys: .none, count),
    .read("randomkey", 1, keys: .none, randomKey),
  ]

  /// For `INFO`: a database's figures, or null where it has no key.
  static let census = Command.read("*census", 1, keys: .none) { _, space in
    let all = try walk(in: space, (keys: 0, expiring: 0, left: 0.0)) { all, head, _ in
      all.keys += 1
      if let end = head.expiry { (all.expiring, all.left) = (all.expiring + 1, all.left + Double(end - space.now)) }
      return true
    }
    let mean = Int(min(all.left / Double(max(1, all.expiring)), 9e18))
    return all.keys == 0 ? .null : .text("keys=\(all.keys),expires=\(all.expiring),avg_ttl=\(mean)")
  }

  /// Hands the keys that exist to `take`, with their rows.
  private static func walk<State>(
    from bucket: UInt16 = 0, expecting: Int = .max, in space: Keyspace, _ initial: State,
    _ take: (inout State, Head, Row) throws -> Bool
  ) throws -> State {
    let table = try space.table()
    let query = PageQuery(table: table, range: table.range(fromBucket: bucket), withValues: false, limit: expecting)
    return try space.steps.walk(query, skipsMembers: true, initial) { state, row in
      guard row.isHead else { return true }
      let head = Head(row.bytes(.key), at: [], in: table, row: row, now: space.now)
      if head.isExpired, row.isKey { try space.source.met(expired: row, in: table) }
      return try !head.exists || take(&state, head, row)
    }
  }

  private static func scan(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    var options = try ScanOptions(cursor: try args.next())
    try options.read(&args, allowsType: true)
    let start = ScanOptions.Progress()
    guard let cursor = options.cursor else { return start.reply }
    return try walk(from: cursor, expecting: min(options.count, 1 << 20) + 32, in: space, start) { page, head, row in
      guard page.admits(bucket: try head.table.bucket(of: row), count: options.count) else { return false }
      guard options.matches(head.key), options.type ?? head.kind.name == head.kind.name else { return true }
      try space.source.hold(bytes: row.storedBytes)
      page.items.append(.bulk(head.key))
      return true
    }.reply
  }

  private static func keys(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let pattern = try Glob(try args.next())
    let found = try walk(in: space, [Reply]()) { found, head, row in
      guard pattern.matches(head.key) else { return true }
      try space.source.hold(bytes: row.storedBytes)
      found.append(.bulk(head.key))
      return true
    }
    return .array(found)
  }

  private static func count(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let count = try walk(in: space, 0) { count, _, _ in
      count += 1
      return true
    }
    return .integer(count)
  }

  /// One of the keys behind a random hash. Taking the first would favour those behind wide gaps.
  private static func randomKey(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let windowCount = 32
    var keys: Set<Bytes> = []
    for start in [UInt16(truncatingIfNeeded: space.random()), 0] where keys.count < windowCount {
      keys = try walk(from: start, expecting: 2 * windowCount, in: space, keys) { keys, head, _ in
        keys.insert(head.key)
        return keys.count < windowCount
      }
    }
    return keys.isEmpty ? .null : .bulk(keys.sorted(by: KeyRange.isLess)[space.random() % keys.count])
  }
}
