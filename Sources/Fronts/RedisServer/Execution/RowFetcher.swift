import KeyValueLayer
import Keys
import Operations
import Runtime
import Schema
import Transactions
import Values

/// A transaction's reads, locks and writes for commands.
///
/// One that writes is `READ COMMITTED` and locks the head of each key that it touches, until its end. One that only reads has a snapshot.
/// Databases in which the caller may not lock are always read from a snapshot.
final class RowFetcher {
  private let layer: KeyValueTransaction
  private let rows: FetchedRows
  private let services: RedisServices
  private let caller: Caller
  var locks: Bool { rows.locks }
  private var lockable: [TableID: Bool] = [:]
  /// Beside a transaction that locks.
  private var snapshot: KeyValueTransaction?
  private(set) var heldDatabases: Set<Int> = []
  /// Keys that had no row, and have one now only to be locked.
  private var placeholders: [Bytes: KeyTable] = [:]

  private static var rowsMax: Int { 4_000 }

  init(_ services: RedisServices, into rows: FetchedRows, as caller: Caller = .superuser) {
    self.services = services
    self.rows = rows
    self.caller = caller
    layer = Self.begin(locks: rows.locks, caller, services)
  }

  private static func begin(locks: Bool, _ caller: Caller, _ services: RedisServices) -> KeyValueTransaction {
    var options = caller.options
    options.isolation = locks ? .readCommitted : .repeatableRead
    options.isReadOnly = !locks
    return KeyValueTransaction(services.plane.begin(options), deadline: nil)
  }

  /// The answer stays the same for the whole transaction.
  func locks(in table: KeyTable) -> Bool {
    guard locks else { return false }
    let mayLock = lockable[table.relation.id] ?? caller.mayLock(in: table.database, services)
    lockable[table.relation.id] = mayLock
    return mayLock
  }

  /// - Parameter ranges: as for `SnapshotUse.transactionNear`.
  func begin(reading ranges: @escaping @Sendable () -> [KeyRange] = { [.everything] }) async throws {
    if !locks { try await layer.base.takeSnapshot(for: .transactionNear(ranges)) }
  }

  /// Nil for a transaction that locks.
  func snapshotTime() async throws -> HybridTime? { locks ? nil : try await layer.base.takeSnapshot(for: .export).time }

  /// Keeps all others from writing to a database.
  /// - Returns: the table's new version.
  func hold(_ table: KeyTable) async throws -> KeyTable {
    let own = try await layer.base.keepWritersOut(of: table.relation)
    heldDatabases.insert(table.database)
    return try KeyTable(own, database: table.database, in: layer.base.catalog)
  }

  // MARK: Reads

  func fetch(heads keys: some Sequence<Bytes>, in table: KeyTable) async throws {
    var missing: [Bytes: Bytes] = [:]
    for key in keys where key.count <= RedisLimits.nameBytesMax {
      let documentKey = try table.documentKey(of: key)
      if !rows.hasHead(at: documentKey) { missing[documentKey] = key }
    }
    guard locks(in: table) else { return try await get(Array(missing.keys), in: table, rows.add(head:at:)) }
    // A row may be deleted between the two requests.
    while !missing.isEmpty {
      for part in Self.parts(of: Array(missing.keys)) {
        let held = try await hold(part, of: missing, in: table)
        layer.base.beginStatement(reading: nil)
        let locking = RowLocking(strength: .update, policy: .wait)
        for (key, row) in try await layer.lock(part, in: table.relation, locking, seeing: .newest) {
          missing[key] = nil
          services.counters.addRead(rows: 1, bytes: row.storedBytes)
          if Head.isPlaceholder(row) { placeholders[key] = table }
          try rows.add(head: Head.isPlaceholder(row) ? nil : aged(row, in: table), at: key)
        }
        for key in held where missing.removeValue(forKey: key) != nil { try rows.add(head: nil, at: key) }
      }
    }
  }

  /// A script's clock stands still, but others may have found a key or a field expired before the script locked it.
  private func aged(_ row: Row, in table: KeyTable) -> Row {
    guard row.integer(.expiresAt) != nil || row.integer(.position) ?? 0 < 0, !heldDatabases.contains(table.database)
    else { return row }
    let head = Head(row.bytes(.key), at: [], in: table, row: row, now: services.circumstances.milliseconds)
    var row = row
    if head.isExpired { row[.expiresAt] = .int8(0) }
    // The value of such a hash has the time by which its fields are judged.
    if head.fields != nil { row[.value] = head.row[.value] }
    return row
  }

  /// Locks keys with and without rows in one order, tablet after tablet, so that two transactions do not wait for each other.
  /// Where a leader declines that, placeholders lock the keys without rows.
  /// - Returns: the keys that are locked without a placeholder.
  private func hold(_ documentKeys: [Bytes], of keys: [Bytes: Bytes], in table: KeyTable) async throws -> [Bytes] {
    var rest = documentKeys[...]
    var held: [Bytes] = []
    while let first = rest.first {
      let range = table.tablets.part(with: first)?.range ?? .everything
      let own = Array(rest.prefix(Lanes.keysMax).prefix(while: range.contains))
      rest = rest.dropFirst(own.count)
      layer.base.beginStatement(reading: nil)
      if try await layer.base.ship(LeaderWrite(holding: own, in: table), deadline: nil) != nil {
        held += own
        continue
      }
      var batch = WriteBatch()
      batch.putIfAbsent(own.map { table.padded(Head.placeholder(for: keys[$0] ?? [])) }, into: table.relation)
      layer.base.beginStatement(reading: nil)
      try await layer.write(batch)
    }
    return held
  }

  func fetch(members keys: [Bytes], in table: KeyTable) async throws {
    try await get(keys, in: table, rows.add(member:at:))
  }

  /// Commands that read the member which follows their key, and whose reply is as large as that.
  private static let memberReaders: Set = ["hget", "hincrby", "hincrbyfloat", "sadd", "sismember", "srem", "zscore"]

  /// Fetches at once what many calls would each ask for. Their heads are here.
  func fetch(membersOf calls: [Call], in table: KeyTable) async throws {
    var keys: [Bytes] = []
    for call in calls where call.database == table.database && Self.memberReaders.contains(call.command.name) {
      let key = call.arguments[1]
      guard let row = try? rows.head(of: key, at: try table.documentKey(of: key), in: table),
        let id = try? Member.id(named: call.arguments[2])
      else { continue }
      let head = Head(key, at: [], in: table, row: row, now: 0)
      keys.append(try table.documentKey(of: head.keyOfMembers, generation: head.generation, member: id))
    }
    try await get(keys, in: table, rows.add(head:at:))
  }

  /// Batch by batch, so that memory is checked before all rows are here.
  private func get(_ keys: [Bytes], in table: KeyTable, _ add: (Row?, Bytes) throws -> Void) async throws {
    for part in Self.parts(of: keys) {
      var (missing, read) = (Set(part), table.read(.points(part)))
      read.isOrdered = false
      let batches = try await open(read, of: table)
      while let batch = try await batches.next() {
        services.counters.addRead(rows: batch.count, bytes: batch.reduce(0) { $0 + $1.storedBytes })
        for row in batch {
          let key = try table.documentKey(for: row)
          missing.remove(key)
          try add(row, key)
        }
      }
      for key in missing { try add(nil, key) }
    }
  }

  /// In key order, and each small enough for one request.
  private static func parts(of keys: [Bytes]) -> [[Bytes]] {
    let sorted = keys.sortedOnce
    return stride(from: 0, to: sorted.count, by: rowsMax).map { Array(sorted[$0...].prefix(rowsMax)) }
  }

  func fetch(_ query: PageQuery) async throws {
    let limit = min(query.limit, Self.rowsMax)
    var read = query.table.read(.ranges(query.ranges), withValues: query.withValues, limit: limit)
    read.isBackward = query.isBackward
    let batches = try await open(read, of: query.table)
    var (page, byteCount) = (Page(rows: [], isLast: false), 0)
    while page.rows.count < limit, byteCount < 1 << 20 {
      guard let batch = try await batches.next() else {
        page.isLast = true
        break
      }
      page.rows += batch
      byteCount += batch.reduce(0) { $0 + $1.storedBytes }
    }
    services.counters.addRead(rows: page.rows.count, bytes: byteCount)
    rows.nextPage = page
  }

  /// A new statement sees what the last holders of the locks have committed.
  private func open(_ read: TableRead, of table: KeyTable) async throws -> any RowBatches {
    var layer = layer
    if locks, !locks(in: table) {
      layer = snapshot ?? Self.begin(locks: false, caller, services)
      if exchange(&snapshot, with: layer) == nil { try await layer.base.takeSnapshot(for: .transaction) }
    }
    layer.base.beginStatement(reading: nil)
    return try await layer.base.read(layer.current(read), seeing: .snapshot, locking: nil, deadline: nil)
  }

  // MARK: Writes

  func write(_ buffer: RowBuffer, isLast: Bool = false) async throws {
    for (key, change) in buffer.changes {
      placeholders[key] = nil
      if !isLast { try rows.note(change.row, at: key) }
    }
    if isLast { for (key, table) in placeholders { buffer.set(nil, at: key, in: table) } }
    for batch in buffer.takeBatches(bytesMax: 2 * FetchedRows.changedBytesMax) {
      // Reads stamp and remove heads that expire.
      if batch.mutations.contains(where: { lockable[$0.table] == false }) { continue }
      layer.base.beginStatement(reading: nil)
      try await layer.write(batch)
    }
  }

  /// Also where nothing was written: only a commit shows that no lock was lost.
  func commit(on loop: any Loop) async throws {
    await snapshot.take()?.base.rollback()
    try await layer.base.commitUnlessCancelled(on: loop)
  }

  func rollBack() async {
    await snapshot.take()?.base.rollback()
    await layer.base.rollback()
  }
}

extension LeaderWrite {
  init(holding keys: [Bytes], in table: KeyTable) {
    let locking = RowLocking(strength: .update, policy: .wait)
    self.init(
      .hold(HeldKeys(table: table.relation.id, schemaVersion: table.relation.version, keys: keys, locking: locking)))
  }
}

extension Transaction {
  /// A commit that has begun ignores a cancellation, which would leave its outcome unknown.
  func commitUnlessCancelled(on loop: any Loop) async throws {
    try Task.checkCancellation()
    try await Task(executorPreference: loop) { try await self.commit(deadline: nil) }.value
  }
}
