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
final class RowPlacer {
  private let table: TableDescriptor
  private let position: Int
  private let ownNumber: Int16
  private let key: ForeignKey?
  private let keyValues: KeyValueTransaction
  private let statement: WritingStatement
  private let settings: Settings
  /// Whether the rule of another region keeps its rows from the nodes of the writer's.
  private let isOwnRestricted: Bool
  /// The keys of the last new rows that have found no parent. `ON CONFLICT` may skip them.
  private var earlyKeys: Set<[UInt8]> = []
  /// The first such row that it has written, if the row's parent cannot come before its check.
  private var orphan: Row?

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
    if !earlyKeys.isEmpty, changes.contains(where: { $0.old == nil }) { earlyKeys = [] }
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
        earlyKeys.insert(try table.documentKey(for: rows[offset]))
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

  /// Comes before placed rows are written.
  /// - Returns: whether the leaders have to keep them off their disks. That also holds for the children of an early row.
  func noteWrite(of changes: [RowChange]) throws(SQLError) -> Bool {
    guard isOwnRestricted, !earlyKeys.isEmpty || statement.deferred.hasEarlyRows else { return false }
    let own = changes.compactMap(\.new).filter { table.partitionNumber(of: $0) == ownNumber }
    for row in own where orphan == nil && !earlyKeys.isEmpty {
      guard earlyKeys.contains(try table.documentKey(for: row)) else { continue }
      statement.deferred.hasEarlyRows = true
      guard key?.deferral.isDeferrable == false, !statement.hasParts, !settings.isReplica else { break }
      orphan = row
    }
    return statement.deferred.hasEarlyRows && !own.isEmpty
  }

  /// A leader ends a large statement soon after its first early row. Where that row's check would have failed, this is the error.
  func explained(_ error: SQLError) -> SQLError {
    guard error.state == .programLimitExceeded, let orphan, let key,
      let keys = try? ReferencedKeys(of: key, on: table, in: keyValues.base.catalog)
    else { return error }
    return keys.missing(for: orphan)
  }
}
