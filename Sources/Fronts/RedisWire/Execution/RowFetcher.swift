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
final class RowFetcher {
  private let layer: KeyValueTransaction
  private let rows: FetchedRows
  private let services: RedisServices
  var locks: Bool { rows.locks }
  private(set) var heldDatabases: Set<Int> = []
  /// Keys that had no row, and have one now only to be locked.
  private var placeholders: [Bytes: KeyTable] = [:]

  private static var rowsMax: Int { 4_000 }

  init(_ services: RedisServices, into rows: FetchedRows) {
    let options = TransactionOptions(
      isolation: rows.locks ? .readCommitted : .repeatableRead, isReadOnly: !rows.locks,
      lockTimeoutMilliseconds: RedisLimits.lockWaitMilliseconds)
    layer = KeyValueTransaction(services.plane.begin(options), deadline: nil)
    (self.services, self.rows) = (services, rows)
  }

  func begin() async throws { if !locks { try await layer.base.fixSnapshot() } }

  /// Nil for a transaction that locks.
  func snapshotTime() async throws -> HybridTime? { locks ? nil : try await layer.base.exportSnapshot() }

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
    guard locks else { return try await get(Array(missing.keys), in: table, rows.add(head:at:)) }
    // A row may be deleted between the two requests.
    while !missing.isEmpty {
      for part in Self.parts(of: Array(missing.keys)) {
        try await putPlaceholders(part, for: missing, in: table)
        layer.base.beginStatement()
        let locking = RowLocking(strength: .update, policy: .wait)
        for (key, row) in try await layer.lock(part, in: table.relation, locking, seeing: .newest) {
          missing[key] = nil
          if Head.isPlaceholder(row) { placeholders[key] = table }
          try rows.add(head: Head.isPlaceholder(row) ? nil : aged(row, in: table), at: key)
        }
      }
    }
  }

  /// A script's clock stands still, but others may have found a key expired before the script locked it.
  private func aged(_ head: Row, in table: KeyTable) -> Row {
    guard let end = head.integer(.expiresAt), end < services.circumstances.milliseconds,
      !heldDatabases.contains(table.database)
    else { return head }
    var head = head
    head[.expiresAt] = .int8(0)
    return head
  }

  /// Only a write locks a key that has no row. Tablet after tablet, so that two transactions do not wait for each other.
  private func putPlaceholders(_ documentKeys: [Bytes], for keys: [Bytes: Bytes], in table: KeyTable) async throws {
    var rest = documentKeys[...]
    while let first = rest.first {
      let range = table.tablets.part(with: first)?.range ?? .everything
      let own = rest.prefix(while: range.contains)
      var batch = WriteBatch()
      batch.putIfAbsent(own.map { table.padded(Head.placeholder(for: keys[$0] ?? [])) }, into: table.relation)
      layer.base.beginStatement()
      try await layer.write(batch)
      rest = rest.dropFirst(own.count)
    }
  }

  func fetch(members keys: [Bytes], in table: KeyTable) async throws {
    try await get(keys, in: table, rows.add(member:at:))
  }

  /// Batch by batch, so that memory is checked before all rows are here.
  private func get(_ keys: [Bytes], in table: KeyTable, _ add: (Row?, Bytes) throws -> Void) async throws {
    for part in Self.parts(of: keys) {
      var (missing, read) = (Set(part), table.read(.points(part)))
      read.isOrdered = false
      let batches = try await open(read)
      while let batch = try await batches.next() {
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
    let batches = try await open(read)
    var (page, byteCount) = (Page(rows: [], isLast: false), 0)
    while page.rows.count < limit, byteCount < 1 << 20 {
      guard let batch = try await batches.next() else {
        page.isLast = true
        break
      }
      page.rows += batch
      byteCount += batch.reduce(0) { $0 + $1.storedBytes }
    }
    rows.nextPage = page
  }

  /// A new statement sees what the last holders of the locks have committed.
  private func open(_ read: TableRead) async throws -> any RowBatches {
    layer.base.beginStatement()
    return try await layer.base.read(layer.current(read), locking: nil, deadline: nil)
  }

  // MARK: Writes

  func write(_ buffer: RowBuffer, isLast: Bool = false) async throws {
    for (key, change) in buffer.changes {
      placeholders[key] = nil
      if !isLast { try rows.note(change.row, at: key) }
    }
    if isLast { for (key, table) in placeholders { buffer.set(nil, at: key, in: table) } }
    for batch in buffer.takeBatches(bytesMax: 2 * FetchedRows.changedBytesMax) {
      layer.base.beginStatement()
      try await layer.write(batch)
    }
  }

  /// Also where nothing was written: only a commit shows that no lock was lost.
  func commit(on loop: any Loop) async throws { try await layer.base.commitUnlessCancelled(on: loop) }

  func rollBack() async { await layer.base.rollback() }
}

extension Transaction {
  /// A commit that has begun ignores a cancellation, which would leave its outcome unknown.
  func commitUnlessCancelled(on loop: any Loop) async throws {
    try Task.checkCancellation()
    try await Task(executorPreference: loop) { try await self.commit(deadline: nil) }.value
  }
}
