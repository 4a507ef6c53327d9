import Keys
import Values

/// The options of `SCAN` and its kin. A cursor says at which hash the next page begins, so it is valid on every node.
struct ScanOptions {
  let cursor: UInt64
  private(set) var count = 10
  private(set) var type: String?
  /// The values of fields, or the scores of members.
  private(set) var wantsDetails = true
  private var pattern: Glob?

  init(cursor text: Bytes) throws {
    guard let number = UInt64(text.text) else { throw CommandError("invalid cursor") }
    cursor = number
  }

  /// - Parameter kind: of the collection; nil for the keys.
  mutating func read(_ args: inout Arguments, of kind: Head.Kind?) throws {
    while !args.isAtEnd {
      if args.take("count", before: 1) {
        count = try args.integer()
        guard count > 0 else { throw CommandError.syntax }
      } else if args.take("match", before: 1) {
        pattern = try Glob(try args.next())
      } else if kind == .hash && args.take("novalues") || kind == .sortedSet && args.take("noscores") {
        wantsDetails = false
      } else if kind == nil, args.take("type", before: 1) {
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
    private var deadCount = 0
    private var lastBucket = 0
    private var nextCursor = 0

    /// - Parameter isDead: the entry only waits for the sweeper. A page passes ten times as many of those.
    /// - Returns: false where the entry belongs to the next page.
    mutating func admits(bucket: Int, count: Int, isDead: Bool = false) -> Bool {
      if seenCount >= count && !isDead || deadCount / 10 >= count, bucket != lastBucket {
        nextCursor = bucket
        return false
      }
      if isDead { deadCount += 1 } else { seenCount += 1 }
      lastBucket = bucket
      return true
    }

    var reply: Reply { .array([.bulk(Bytes(decimal: nextCursor)), .array(items)]) }
  }
}

/// Commands that walk over all keys of a database. In a request that writes, they hold the whole table.
enum KeyScans {
  static let all: [Command] = [
    .read("scan", -2, keys: .none, scan), .read("keys", 2, keys: .none, keys), size,
    .read("randomkey", 1, keys: .none, randomKey),
  ]

  private static let size = Command.read("dbsize", 1, keys: .none) { _, space in .integer(try count(in: space).keyCount)
  }

  /// For `INFO`: a database's figures, or null where it has no key.
  static let census = Command.read("*census", 1, keys: .none) { _, space in
    let all = try count(in: space)
    let mean = Int(min(max(0, all.expirySum / Double(max(1, all.expiringCount)) - Double(space.now)), 9e18))
    return all.keyCount == 0 ? .null : .text("keys=\(all.keyCount),expires=\(all.expiringCount),avg_ttl=\(mean)")
  }

  /// Whether a command uses `Keyspace.census`.
  static func counts(_ command: Command) -> Bool { command === size || command === census }

  private static func count(in space: Keyspace) throws -> Census.Tally {
    var census = space.census ?? Census()
    try census.count(in: space)
    if space.census != nil { space.census = census }
    return census.total
  }

  /// Hands each key that has rows to `take`, with the first of them. The key need not exist.
  private static func walk<State>(
    from position: Int = 0, expecting: Int = .max, in space: Keyspace, _ initial: State,
    _ take: (inout State, Head, Row) throws -> Bool
  ) throws -> State {
    let table = try space.table()
    let range = try table.positions.range(of: min(position, table.positions.end)..<table.positions.end)
    let query = PageQuery(table: table, range: range, withValues: false, limit: expecting)
    return try space.steps.walk(query, skipsMembers: true, (own: initial, key: Bytes?.none)) { state, row in
      let key = row.bytes(.key)
      guard exchange(&state.key, with: key) != key else { return true }
      let head = Head(key, at: [], in: table, row: row, now: space.now)
      if head.isExpired, row.isKey { try space.source.met(expired: row, in: table) }
      return try take(&state.own, head, row)
    }.own
  }

  private static func scan(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    var options = try ScanOptions(cursor: try args.next())
    try options.read(&args, of: nil)
    let positions = try space.table().positions
    let start = positions.position(ofCursor: options.cursor)
    let expected = min(options.count, 1 << 20) + 32
    return try walk(from: start, expecting: expected, in: space, ScanOptions.Progress()) { page, head, row in
      let cursor = positions.cursor(at: try head.table.position(of: row))
      guard page.admits(bucket: cursor, count: options.count, isDead: !head.exists) else { return false }
      guard head.exists, options.matches(head.key), options.type ?? head.kind.name == head.kind.name else {
        return true
      }
      try space.source.hold(bytes: row.storedBytes)
      page.items.append(.bulk(head.key))
      return true
    }.reply
  }

  private static func keys(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let pattern = try Glob(try args.next())
    let found = try walk(in: space, [Reply]()) { found, head, row in
      guard head.exists, pattern.matches(head.key) else { return true }
      try space.source.hold(bytes: row.storedBytes)
      found.append(.bulk(head.key))
      return true
    }
    return .array(found)
  }

  /// One of the keys behind a random position. Taking the first would favour those behind wide gaps.
  private static func randomKey(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let windowCount = 32
    // All keys may have one tag. So it looks for the next tag, and draws again among its positions.
    var tag: Int?
    for start in [space.random() % (try space.table().positions.end), 0] where tag == nil {
      tag = try walk(from: start, expecting: 1, in: space, tag) { tag, head, row in
        tag = try head.table.position(of: row) / KeyPositions.tagWidth
        return false
      }
    }
    var keys: Set<Bytes> = []
    let drawn = (tag ?? 0) * KeyPositions.tagWidth + space.random() % KeyPositions.tagWidth
    for start in [drawn, 0] where keys.count < windowCount {
      keys = try walk(from: start, expecting: 2 * windowCount, in: space, keys) { keys, head, _ in
        if head.exists { keys.insert(head.key) }
        return keys.count < windowCount
      }
    }
    return keys.isEmpty ? .null : .bulk(keys.sorted(by: KeyRange.isLess)[space.random() % keys.count])
  }
}
