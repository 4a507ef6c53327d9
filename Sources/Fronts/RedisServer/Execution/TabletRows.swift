import KeyValueLayer
import Keys
import Operations
import Schema
import Values

/// The rows of one tablet at its leader, during one turn of its loop.
final class TabletRows: KeyRowSource {
  enum Access {
    case reads(any LeaderRows)
    case writes(LocalKeyValues)
  }

  /// The leader leaves a request to its gateway.
  struct Declined: Error {
    let stop: Outcome.Stop
    var lack: Outcome.Lack?
  }

  /// What one request may read and write here. A batch takes no further request once it has used as much.
  static var rowsMax: Int { 4_000 }
  static var bytesMax: Int { 1 << 20 }
  static var changedBytesMax: Int { 480 << 10 }

  private let table: KeyTable
  private let access: Access
  private(set) var rowCount = 0
  private(set) var byteCount = 0
  private var heldBytes = 0
  private var start = (rowCount: 0, byteCount: 0, heldBytes: 0, changedBytes: 0)

  private static let locking = RowLocking(strength: .update, policy: .wait)

  init(_ table: KeyTable, _ access: Access) { (self.table, self.access) = (table, access) }

  var locks: Bool { if case .writes = access { true } else { false } }

  var hasRoomForRequest: Bool { rowCount < Self.rowsMax && max(byteCount, heldBytes) < Self.bytesMax }

  func beginRequest(changedBytes: Int) { start = (rowCount, byteCount, heldBytes, changedBytes) }

  func table(of database: Int) throws -> KeyTable {
    guard database == table.database else { throw Declined(stop: .needsTransaction) }
    return table
  }

  func head(of key: Bytes, at documentKey: Bytes, in table: KeyTable) throws -> Row? {
    let head = try row(at: documentKey, table.withoutKey, ifLocked: Declined(stop: .busy, lack: .lock(key: key)))
    if let origin = head.flatMap(Origin.init) {
      // This declines where the members lie in another tablet.
      _ = try members(at: [try origin.documentKeyOfOwner(in: table)], in: table)
    }
    return head
  }

  func members(at documentKeys: [Bytes], in table: KeyTable) throws -> [Row?] {
    try documentKeys.map { try row(at: $0, table.whole, ifLocked: Declined(stop: .needsTransaction)) }
  }

  private func row(at key: Bytes, _ use: RelationUse, ifLocked declined: @autoclosure () -> Declined) throws -> Row? {
    let found: Row?
    switch access {
    case .reads(let tablet):
      var row = table.padded(KeyTable.nulls)
      found = try tablet.read(use, at: key, into: &row) ? row : nil
    case .writes(let tablet):
      guard let rows = try? tablet.base.lock([key], in: table.relation, Self.locking, columns: use.columns) else {
        throw declined()
      }
      found = rows[0]
    }
    try spend(rows: 1, bytes: found?.storedBytes ?? 0)
    return found
  }

  func page(_ query: PageQuery) throws -> Page {
    let limit = min(query.limit, 500)
    var rows: [Row] = []
    switch access {
    case .reads(let tablet):
      var (row, bytes) = (table.padded(KeyTable.nulls), 0)
      let use = query.withValues ? table.whole : table.withoutValue
      _ = try tablet.scan(use, query.ranges, isBackward: query.isBackward, versionsMax: 8_000, into: &row) { row in
        rows.append(row)
        bytes += row.storedBytes
        return rows.count < limit && bytes <= Self.bytesMax
      }
    case .writes(let tablet):
      var read = table.read(.ranges(query.ranges), withValues: query.withValues, limit: limit)
      read.isBackward = query.isBackward
      guard let found = try? tablet.base.read(read) else { throw Declined(stop: .needsTransaction) }
      rows = found
    }
    try spend(rows: rows.count, bytes: rows.reduce(0) { $0 + $1.storedBytes })
    return Page(rows: rows, isLast: rows.count < limit)
  }

  func met(expired head: Row, in table: KeyTable) throws {
    if !locks { throw Declined(stop: .busy) }
  }

  func hold(bytes: Int) throws {
    guard bytes <= Self.bytesMax - (heldBytes - start.heldBytes) else { throw Declined(stop: .needsTransaction) }
    heldBytes += bytes
  }

  func prefetch(heads keys: [Bytes], in table: KeyTable) {}

  func stepEnded(changedBytes: Int) throws {
    if changedBytes - start.changedBytes > Self.changedBytesMax { throw Declined(stop: .needsTransaction) }
  }

  func spend(rows: Int, bytes: Int) throws {
    (rowCount, byteCount) = (rowCount + rows, byteCount + bytes)
    guard rowCount - start.rowCount <= Self.rowsMax, byteCount - start.byteCount <= Self.bytesMax else {
      throw Declined(stop: .needsTransaction)
    }
  }
}
