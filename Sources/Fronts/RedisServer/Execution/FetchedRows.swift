import Runtime
import Values

/// The rows that a transaction has fetched. For others it throws a `Miss`, and the transaction fetches them.
final class FetchedRows: KeyRowSource {
  enum Miss: Error {
    case table(Int)
    case heads([Bytes], KeyTable)
    case members([Bytes], KeyTable)
    case page(PageQuery)
    /// The changes so far have to be written.
    case room
    /// The command has become heavy.
    case thread
  }

  let locks: Bool
  /// Those that the running command may use.
  var tables: [Int: KeyTable] = [:]
  var nextPage: Page?
  /// By database, the heads that commands have taken for expired since the transaction last looked.
  var expired: [Int: [Row]] = [:]
  /// With the members that were fetched ahead of their commands.
  private var heads: [Bytes: Row?] = [:]
  private var members: [Bytes: Row?] = [:]
  private let memory: MemoryShare
  /// Heads and replies, which stay until the transaction ends.
  private var keptBytes = 0
  /// What the running command holds: in all, and as of its last step.
  private var commandBytes = (now: 0, atStep: 0)

  static var changedBytesMax: Int { 1 << 20 }
  private static var lightBytesMax: Int { 1 << 20 }

  init(within budget: MemoryBudget, locks: Bool) {
    (memory, self.locks) = (MemoryShare(of: budget, bytesMax: RedisLimits.heldBytesMax), locks)
  }

  /// Whether the running command has so much that it should not compute on an event loop.
  var isHeavy: Bool { commandBytes.now > Self.lightBytesMax }

  // MARK: For the transaction

  /// Starts a command's work again and again, until it has all its rows. The first miss is the table of the keyspace's database.
  func complete<Value>(in space: Keyspace, _ work: () async throws -> Value, supply: (Miss) async throws -> Void)
    async throws -> Value
  {
    defer {
      tables = [:]
      nextPage = nil
      members = [:]
      commandBytes = (0, 0)
    }
    var miss = Miss.table(space.database)
    while true {
      try await supply(miss)
      do { return try await work() } catch let next as Miss { miss = next }
      space.rewind()
      commandBytes.now = commandBytes.atStep
    }
  }

  func hasHead(at key: Bytes) -> Bool { heads[key] != nil }

  func add(head row: Row?, at key: Bytes) throws {
    let old = heads.updateValue(row, forKey: key)
    keptBytes -= old.map { key.count + ($0?.storedBytes ?? 0) } ?? 0
    try keep(bytes: key.count + (row?.storedBytes ?? 0))
  }

  func add(member row: Row?, at key: Bytes) throws {
    members.updateValue(row, forKey: key)
    try hold(bytes: key.count + (row?.storedBytes ?? 0))
    commandBytes.atStep = commandBytes.now
  }

  /// The transaction has written a row.
  func note(_ row: Row?, at key: Bytes) throws {
    if heads[key] != nil { try add(head: row, at: key) }
    if members[key] != nil { members.updateValue(row, forKey: key) }
  }

  func keep(bytes: Int) throws {
    keptBytes += bytes
    try hold(bytes: 0)
  }

  // MARK: For commands

  func table(of database: Int) throws -> KeyTable {
    guard let table = tables[database] else { throw Miss.table(database) }
    return table
  }

  func head(of key: Bytes, at documentKey: Bytes, in table: KeyTable) throws -> Row? {
    guard let row = heads[documentKey] else { throw Miss.heads([key], table) }
    return row
  }

  func prefetch(heads keys: [Bytes], in table: KeyTable) throws {
    if try !keys.allSatisfy({ hasHead(at: try table.documentKey(of: $0)) }) { throw Miss.heads(keys, table) }
  }

  func members(at documentKeys: [Bytes], in table: KeyTable) throws -> [Row?] {
    let rows = documentKeys.compactMap { hasHead(at: $0) ? heads[$0] : members[$0] }
    guard rows.count == documentKeys.count else {
      throw Miss.members(documentKeys.filter { members[$0] == nil }, table)
    }
    return rows
  }

  func page(_ query: PageQuery) throws -> Page {
    guard let page = nextPage.take() else { throw Miss.page(query) }
    return page
  }

  func met(expired head: Row, in table: KeyTable) { if !locks { expired[table.database, default: []].append(head) } }

  func hold(bytes: Int) throws {
    commandBytes.now += bytes
    if memory.holds(keptBytes + commandBytes.now) { return }
    let limit = memory.refusing == nil ? "\(RedisLimits.heldBytesMax >> 20) MiB" : "what memory_mib has left"
    throw SQLError(.outOfMemory, "the request needs more memory than \(limit)")
  }

  func stepEnded(changedBytes: Int) throws {
    let wasHeavy = commandBytes.atStep > Self.lightBytesMax
    commandBytes.atStep = commandBytes.now
    if changedBytes > Self.changedBytesMax { throw Miss.room }
    if isHeavy, !wasHeavy { throw Miss.thread }
  }
}
