import KeyValueLayer
import Keys
import Operations
import Schema
import SessionState
import Values

/// Gives the new rows of a regional table their regions, where no column's value does that.
///
/// A row lies with its parent, which it locks. Without a parent it goes to the writer's region if it is new, and else stays.
/// If its parent comes later, it waits there in the memory of a leader, and leaves no trace (`TabletLeader.committedWrites`).
struct RowPlacer {
  private let table: TableDescriptor
  private let position: Int
  private let ownNumber: Int16
  private let key: ForeignKey?
  private let keyValues: KeyValueTransaction
  private let statement: WritingStatement
  private let settings: Settings
  /// Whether the rule of another region keeps its rows from the nodes of the writer's.
  private let isOwnRestricted: Bool

  /// Half of what a crowded leader keeps of a transaction before it spills to its disk.
  private static let earlyBytesMax = 2 << 20
  /// What a leader counts for a row or an index entry beside its values, and later for the tombstone.
  private static let bytesPerWrite = 320

  /// Nil for any other table.
  init?(for table: TableDescriptor, _ executor: Executor) throws(SQLError) {
    guard let rule = table.regionalRule, let position = table.partitionPosition else { return nil }
    if case .column = rule.source { return nil }
    let node = ProcessID.node(of: executor.facts.processID)
    guard let own = executor.catalog.region(of: table, writtenAt: node), let number = own.partition?.number else {
      throw .tableChanged(table.name)
    }
    self.table = table
    self.position = position
    ownNumber = number
    isOwnRestricted = !executor.catalog.mayHold(
      rowsOf: executor.catalog.tablespaces(ofRegional: table).values, in: own.tablespace)
    key = executor.catalog.placingKey(of: table)
    keyValues = try executor.keyValues
    statement = try executor.writingStatement
    settings = executor.settings
  }

  func placed(_ given: [RowChange]) async throws(SQLError) -> [RowChange] {
    var changes = given
    for place in changes.indices where changes[place].old == nil { changes[place].new?[position] = .int2(ownNumber) }
    if isOwnRestricted, settings.refusesUnplacedRows, changes.contains(where: { $0.old == nil && !refers($0) }) {
      throw .restoreWithoutRegions(of: table)
    }
    guard let key else { return changes }
    let places = changes.indices.filter { refers(changes[$0]) && !changes[$0].keeps(key.columns) }
    if places.isEmpty { return changes }
    let rows = places.compactMap { changes[$0].new }
    let locator = KeyLocator(
      keys: try ReferencedKeys(of: key, on: table, in: keyValues.base.catalog), child: table, keyValues: keyValues)
    var numbers = try await locator.lock(referredToBy: rows)
    if numbers.contains(nil), try await statement.completeChanges(of: key.referencedTable) {
      numbers = try await locator.lock(referredToBy: rows)
    }
    // The transaction's queries see the parent where its snapshot has it.
    let seen =
      keyValues.base.options.isolation == .readCommitted
      ? numbers : try await locator.inSnapshot(referredToBy: rows, likely: numbers)
    for (offset, place) in places.enumerated() {
      if let number = numbers[offset] { changes[place].new?[position] = .int2(number) }
      if numbers[offset] == nil, changes[place].old == nil, isOwnRestricted {
        try count(early: rows[offset], locator.keys)
      }
      if numbers[offset] == nil || numbers[offset] != seen[offset] {
        statement.deferred.scattered.note(strayIn: changes[place].new.flatMap(table.partitionNumber))
      }
    }
    return changes
  }

  private func refers(_ change: RowChange) -> Bool {
    guard let key, let new = change.new else { return false }
    return !key.values(in: new).contains(where: \.isNull)
  }

  /// - Throws: 54000 where the row could reach a disk before its parent comes, or 23503 if no parent can come.
  private func count(early row: Row, _ keys: ReferencedKeys) throws(SQLError) {
    statement.deferred.scattered.earlyBytes += row.sizeEstimate + (1 + table.indexes.count) * Self.bytesPerWrite
    guard statement.deferred.scattered.earlyBytes > Self.earlyBytesMax else { return }
    guard key?.deferral.isDeferrable == true || statement.hasParts || settings.isReplica else {
      throw keys.missing(for: row)
    }
    throw SQLError(
      .programLimitExceeded, "too many rows of table \"\(table.name)\" come before their parents",
      detail: "The region of such a row is not known, and it must not reach a disk meanwhile.",
      hint: "Insert the parents first.")
  }
}
