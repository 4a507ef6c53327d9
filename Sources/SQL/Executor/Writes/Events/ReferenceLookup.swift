import KeyValueLayer
import Keys
import Operations
import Schema
import Values

/// Stands in for the index that a foreign key lacks, during one statement. Without it, each link of a chain would cost a scan of the
/// referring table.
struct ReferenceLookup {
  private struct Name: Hashable {
    var child: TableID
    var key: String
  }

  private var scanCounts: [Name: Int] = [:]
  /// The document keys of the referring rows, by the key that they refer to.
  private var rows: [Name: [GroupKey: [[UInt8]]]] = [:]
  /// The partitions that these rows are of.
  private var ranges: [Name: [KeyRange]] = [:]
  private var served: [ReferenceAction] = []

  /// So many scans cost about as much as reading the table once.
  private static let scansMax = 16
  private static let rowsMax = 500_000
  /// A search travels in one message.
  private static let searchedKeysMax = 100_000

  /// - Returns: the document keys of the rows that an action concerns; nil where it has to search for them.
  mutating func candidates(for action: ReferenceAction, _ keyValues: KeyValueTransaction) async throws(SQLError)
    -> [[UInt8]]?
  {
    let (checks, name) = (
      ForeignKeyChecks(action.key, of: action.child, keyValues), Name(child: action.child.id, key: action.key.name)
    )
    guard try checks.isUnindexed(action.keys[0]) else { return nil }
    scanCounts[name, default: 0] += 1
    guard scanCounts[name, default: 0] > Self.scansMax else { return nil }
    let wanted = ReferencingRows(action.child, action.key, action.keys, in: keyValues.base.catalog).scannedRanges
    if !wanted.subtracting(ranges[name] ?? []).isEmpty {
      let all = (wanted + (ranges[name] ?? [])).merged
      rows[name] = try await Self.read(all, for: action, checks, keyValues)
      ranges[name] = all
    }
    if let place = served.lastIndex(where: { $0.child.id == name.child && $0.key.name == name.key }),
      served[place].keys.count < Self.searchedKeysMax
    {
      served[place].keys += action.keys
    } else {
      served.append(action)
    }
    return action.keys.flatMap { rows[name]?[checks.comparable($0.old)] ?? [] }.sortedOnce
  }

  /// An action that it has served and that has not run with a search since.
  mutating func takeServed() -> ReferenceAction? { served.popLast() }

  private static func read(
    _ ranges: [KeyRange], for action: ReferenceAction, _ checks: ForeignKeyChecks, _ keyValues: KeyValueTransaction
  )
    async throws(SQLError) -> [GroupKey: [[UInt8]]]
  {
    let (child, count) = (action.child, action.key.columns.count)
    let read = child.read(
      action.key.columns + child.keyPositions, of: .ranges(ranges), where: nil,
      limit: rowsMax)
    let batches = try await keyValues.base.read(
      keyValues.current(read), seeing: .snapshot, locking: nil, deadline: keyValues.deadline)
    var rows: [GroupKey: [[UInt8]]] = [:]
    while let batch = try await batches.next() {
      for row in batch {
        rows[checks.comparable(Array(row[..<count])), default: []].append(
          try child.documentKey(keyValues: Array(row[count...])))
      }
    }
    return rows
  }
}
