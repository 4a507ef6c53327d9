import Keys
import Schema
import Values

/// A key that blocked clients may be waiting for.
package struct ReadyKey: Hashable, Sendable {
  let database: Int
  let kind: Head.Kind
  let key: Bytes

  package init(database: Int, kind: Head.Kind, key: [UInt8]) {
    (self.database, self.kind, self.key) = (database, kind, key)
  }
}

/// The keys as a command sees them: heads and members, with the changes of the commands before it.
final class Keyspace {
  let source: any KeyRowSource
  let buffer = RowBuffer()
  let steps: Steps
  /// In milliseconds since the Unix epoch. It stands still during a request.
  var now: Int
  var database = 0
  var mode = Request.Mode.single
  var readyKeys: [ReadyKey] = []
  /// An earlier count of the keys, which a command that counts them brings up to date.
  var census: Census?
  var tally = KeyTally()
  /// The running command's keyspace events that no change of a head shows.
  var events: [KeyEvent] = []
  /// The keys with an expiry that commands have found alive under their locks, by document key.
  private var expiring: [Bytes: (key: Bytes, table: KeyTable, expiry: Int)] = [:]
  /// The document keys of the hashes in which commands without locks have found a field expired.
  private var withExpiredFields: Set<Bytes> = []
  private var seed: UInt64
  private var seedOfCommand: UInt64
  /// Where the running command began; nil once some of its changes have left the buffer.
  private var start: RowBuffer.Mark?

  init(over source: any KeyRowSource, now: Int, seed: UInt64) {
    (self.source, self.now, self.seed, seedOfCommand) = (source, now, seed, seed)
    steps = Steps(over: source, buffer)
  }

  // MARK: Running a command

  func begin(_ call: Call) {
    (database, seedOfCommand, start) = (call.database, seed, buffer.mark)
    steps.beginCommand()
  }

  /// - Throws: what the source throws.
  func reply(to call: Call) throws -> Reply {
    guard case .data(let body) = call.command.action else { throw SQLError.needsSteps }
    var arguments = Arguments(call.arguments)
    do {
      return try body(&arguments, self)
    } catch let error as CommandError {
      guard let start else { throw SQLError(.programLimitExceeded, error.text) }
      buffer.rollBack(to: start)
      return error.reply
    }
  }

  func bufferWasEmptied() {
    start = nil
    steps.bufferWasEmptied()
  }

  /// Prepares the command's next start, on which it draws the same random numbers.
  func rewind() {
    seed = seedOfCommand
    steps.rewind()
  }

  /// A number above 0, by SplitMix64.
  func random() -> Int {
    seed &+= 0x9E37_79B9_7F4A_7C15
    return Self.mix(seed)
  }

  static func mix(_ seed: UInt64) -> Int {
    var mixed = (seed ^ (seed >> 30)) &* 0xBF58_476D_1CE4_E5B9
    mixed = (mixed ^ (mixed >> 27)) &* 0x94D0_49BB_1331_11EB
    return max(1, Int((mixed ^ (mixed >> 31)) >> 1))
  }

  func notify(_ name: String, _ head: Head) { events.append(KeyEvent(name, head)) }

  func table() throws -> KeyTable { try source.table(of: database) }

  // MARK: Heads

  func head(_ key: Bytes, in other: Int? = nil) throws -> Head {
    let table = try source.table(of: other ?? database)
    guard key.count <= RedisLimits.nameBytesMax else { throw CommandError.nameTooLong }
    let documentKey = try table.documentKey(of: key)
    let row =
      if let change = buffer.changes[documentKey] { change.row } else {
        try source.head(of: key, at: documentKey, in: table)
      }
    let head = Head(key, at: documentKey, in: table, row: row, now: now)
    if head.isExpired, let row, row.isKey { try source.met(expired: row, in: table) }
    tally.count(lookUp: head)
    let firstExpiry = head.fields.map { min($0.floor, head.expiry ?? .max) } ?? head.expiry
    if head.exists, let firstExpiry, source.locks { expiring[documentKey] = (key, table, firstExpiry) }
    return head
  }

  /// Stamps the heads that commands have found alive and left as they were, where they or a field may expire before the commit.
  /// A lock leaves no trace, and a snapshot that shows such a head as expired has to notice that it lacks this commit.
  func stampHeads(expiringBefore time: Int) throws {
    if expiring.isEmpty { return }
    let due = exchange(&expiring, with: [:]).filter { $0.value.expiry < time && buffer.changes[$0.key] == nil }
    for (documentKey, head) in due.sorted(by: { KeyRange.isLess($0.key, $1.key) }) {
      guard let row = try source.head(of: head.key, at: documentKey, in: head.table) else { continue }
      buffer.set(Head.stamped(row, of: head.key), at: documentKey, in: head.table)
    }
  }

  func heads(_ keys: [Bytes]) throws -> [Head] { try keys.map { try head($0) } }

  /// - Throws: `WRONGTYPE` where the key exists as something else.
  func head(_ key: Bytes, of kind: Head.Kind) throws -> Head {
    let head = try head(key)
    guard head.kind == kind || !head.exists else { throw CommandError.wrongType }
    return head
  }

  /// The key's collection, or a new, empty one that `save` stores.
  func collection(_ key: Bytes, of kind: Head.Kind) throws -> Head {
    let head = try head(key, of: kind)
    return head.exists ? head : replacing(head, by: kind)
  }

  /// A new, empty collection for a key.
  func replacing(_ old: Head, by kind: Head.Kind) -> Head {
    var head = old
    (head.kind, head.generation, head.expiry, head.isNew) = (kind, random(), nil, true)
    (head.size, head.position, head.value) = (0, 0, [])
    head.formerKey = nil
    head.fields = nil
    return head
  }

  /// Stores the head with a new version. An empty collection is removed, unless it is a stream.
  func save(_ head: Head) {
    if head.size == 0, head.kind != .string, head.kind != .stream { return remove(head) }
    tally.count(replacing: head)
    var head = head
    head.version = head.version == 0 ? head.versionAfterExpiry ?? random() : head.version &+ 1
    if head.kind == .string { StoredString.split(&head, in: self) }
    StoredString.trim(head, isRemoved: false, in: self)
    buffer.set(head.row, at: head.documentKey, in: head.table)
    if head.kind == .stream || head.isNew && (head.kind == .list || head.kind == .sortedSet) {
      readyKeys.append(ReadyKey(database: head.table.database, kind: head.kind, key: head.key))
    }
  }

  /// Stores a head that exists, and keeps its version. So `WATCH` ignores the change.
  func stamp(_ head: Head) throws {
    let key = head.documentKey
    let old = try buffer.changes[key]?.row ?? source.head(of: head.key, at: key, in: head.table)
    var row = head.row
    row[.score] = old?[.score] ?? .null
    buffer.set(Head.stamped(row, of: head.key), at: key, in: head.table)
  }

  /// The members stay until the sweeper finds them.
  func remove(_ head: Head) {
    tally.count(replacing: head)
    StoredString.trim(head, isRemoved: true, in: self)
    buffer.set(nil, at: head.documentKey, in: head.table)
  }

  // MARK: Strings

  /// A string, or what it has of a part. A command reads it before it saves or removes the head.
  func string(of head: Head, in part: Range<Int>? = nil) throws -> Bytes {
    if part == nil, !head.hasChunks { return head.value }
    return try StoredString.read([(head, (part ?? 0..<Int.max).clamped(to: 0..<head.length))], in: self)[0]
  }

  /// Of keys in one database; empty for a key that is no string.
  func strings(of heads: [Head]) throws -> [Bytes] {
    try StoredString.read(heads.map { ($0, 0..<($0.kind == .string ? $0.length : 0)) }, in: self)
  }

  // MARK: Expired fields

  /// False for a field that has expired.
  func isAlive(_ member: Member, in head: Head) throws -> Bool {
    guard head.fields?.hasExpired(member) == true else { return true }
    try metExpiredField(of: head)
    return false
  }

  /// As with a key, the expiry of a field is only final under the head's lock.
  func metExpiredField(of head: Head) throws {
    guard !source.locks, !withExpiredFields.contains(head.documentKey),
      var row = try source.head(of: head.key, at: head.documentKey, in: head.table)
    else { return }
    // The check then holds for this time only. At a later one, more fields have expired under the same head.
    row[.expiresAt] = .int8(Int64(now))
    try source.met(expired: row, in: head.table)
    withExpiredFields.insert(head.documentKey)
  }

  // MARK: Members

  func members(_ ids: [Bytes], of head: Head) throws -> [Member?] {
    if !head.exists || head.isNew { return ids.map { _ in nil } }
    return try members(at: try ids.map { try documentKey(of: $0, in: head) }, in: head.table)
  }

  func members(at keys: [Bytes], in table: KeyTable) throws -> [Member?] {
    let rows = try buffer.rows(at: keys) { places in
      try source.members(at: places.map { keys[$0] }, in: table)
    }
    return rows.map { $0.map(Member.init) }
  }

  func members(named names: some Sequence<Bytes>, of head: Head) throws -> [Member?] {
    try members(try names.map(Member.id(named:)), of: head)
  }

  func put(_ member: Member, in head: Head) throws {
    if member.expiry != nil { try head.table.requireExpiringFields() }
    buffer.set(member.row(in: head), at: try documentKey(of: member.id, in: head), in: head.table)
  }

  func delete(_ id: Bytes, from head: Head) throws {
    buffer.set(nil, at: try documentKey(of: id, in: head), in: head.table)
  }

  /// Deletes the named members that exist.
  /// - Returns: these, each once.
  func delete(named names: some Sequence<Bytes>, from head: inout Head) throws -> [Member] {
    var seen: Set<Bytes> = []
    let found = try members(named: names.filter { seen.insert($0).inserted }, of: head).compactMap { $0 }
    for member in found { try delete(member.id, from: head) }
    head.size -= found.count
    return found
  }

  /// As `Steps.walk`.
  /// - Parameter expecting: how many members `take` will probably want.
  func walk<State>(
    _ ids: Range<Member.ID>, of head: Head, isBackward: Bool = false, expecting: Int = .max, _ initial: State,
    _ take: (inout State, Member) throws -> Bool
  ) throws -> State {
    guard head.exists else { return initial }
    let range = try range(of: ids, in: head)
    let query = PageQuery(table: head.table, range: range, isBackward: isBackward, limit: max(1, expecting))
    return try steps.walk(query, initial) { state, row in try take(&state, Member(row)) }
  }

  /// Walks forward over sorted, disjoint ranges, which it computes once.
  func walk<State>(
    parts: @autoclosure () -> [Range<Member.ID>], of head: Head, _ initial: State,
    _ take: (inout State, Member) throws -> Bool
  ) throws -> State {
    let ranges = try steps.once { try parts().filter { !$0.isEmpty }.map { try range(of: $0, in: head) } }
    let query = PageQuery(table: head.table, range: try range(of: Member.all, in: head), parts: ranges)
    return try steps.walk(query, initial) { state, row in try take(&state, Member(row)) }
  }

  func collect(
    _ ids: Range<Member.ID>, of head: Head, isBackward: Bool = false, skipping skip: Int = 0, limit: Int = .max
  ) throws -> [Member] {
    if limit <= 0 || skip >= head.size { return [] }
    let start = (skip: skip, members: [Member]())
    let expected = skip + min(limit, head.size + 1)
    return try walk(ids, of: head, isBackward: isBackward, expecting: expected, start) { state, member in
      guard try isAlive(member, in: head) else { return true }
      guard state.skip == 0 else {
        state.skip -= 1
        return true
      }
      try source.hold(bytes: member.byteCount)
      state.members.append(member)
      return state.members.count < limit
    }.members
  }

  private func range(of ids: Range<Member.ID>, in head: Head) throws -> KeyRange {
    KeyRange(
      lower: try documentKey(of: ids.lowerBound.bytes, in: head),
      upper: try documentKey(of: ids.upperBound.bytes, in: head))
  }

  func documentKey(of id: Bytes, in head: Head) throws -> Bytes {
    try head.table.documentKey(of: head.keyOfMembers, generation: head.generation, member: id)
  }
}
