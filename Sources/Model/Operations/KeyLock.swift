import Expressions
import Keys
import Schema
import Values

/// Asks a transaction to lock each of some keys that has a row.
package struct KeyLock: Sendable {
  package let relation: TableDescriptor
  /// The version by which requests name the relation.
  package let schemaVersion: UInt32
  /// Sorted, each once.
  package let keys: [[UInt8]]
  package let locking: RowLocking
  /// Whether it looks for the rows that are committed now, whatever the transaction's snapshot is.
  package let isNewest: Bool
  /// False where the caller only asks which keys have a row.
  package let wantsRows: Bool

  package init(
    _ keys: [[UInt8]], in relation: TableDescriptor, version: UInt32, _ locking: RowLocking, isNewest: Bool,
    wantsRows: Bool
  ) {
    self.keys = keys
    self.relation = relation
    self.locking = locking
    self.isNewest = isNewest
    self.wantsRows = wantsRows
    schemaVersion = version
  }

  /// The positions of the columns that a request has to yield.
  package var columns: [Int] { wantsRows ? Array(relation.columns.indices) : relation.keyPositions }

  /// What a tablet gets whose leader the transaction cannot call.
  package var read: TableRead {
    var read = relation.read(columns, of: .points(keys), where: nil)
    read.schemaVersion = schemaVersion
    read.isOrdered = false
    return read
  }

  /// - Parameter batches: the rows of `read`.
  package func rows(in batches: any RowBatches) async throws(SQLError) -> [LockedRow] {
    var found: [LockedRow] = []
    while let answers = try await batches.next() {
      for answer in answers { found.append(try row(of: answer)) }
    }
    return found
  }

  private func row(of answer: Row) throws(SQLError) -> LockedRow {
    let onlyKey = keys.count == 1 ? keys[0] : nil
    if wantsRows { return try LockedRow(answer, at: onlyKey, of: relation) }
    let key = if let onlyKey { onlyKey } else { try relation.documentKey(keyValues: answer) }
    return LockedRow([], at: key)
  }
}

/// A row that a lock has found.
package struct LockedRow: Sendable {
  package let key: [UInt8]
  /// Empty without `KeyLock.wantsRows`.
  package let row: Row
  package let version: RowVersion

  package init(_ row: Row, at key: [UInt8], version: RowVersion = .seen) {
    self.key = key
    self.row = row
    self.version = version
  }

  /// - Parameter answer: of a read of all columns, which may have `RowLocking.tellsVersionsSince`.
  package init(_ answer: consuming Row, at key: [UInt8]? = nil, of relation: TableDescriptor) throws(SQLError) {
    var row = answer
    var version = RowVersion.seen
    if row.count > relation.columns.count, case .int2(let number) = row.removeLast() {
      version = RowVersion(rawValue: number) ?? .newer
    }
    let own = if let key { key } else { try relation.documentKey(for: row) }
    self.init(row, at: own, version: version)
  }

  /// Whether it is the version that the command has read before.
  package func isStill(_ read: some Sequence<Datum>) -> Bool {
    version == .seen && row.elementsEqual(read) { $0.isIdentical(to: $1) }
  }
}
