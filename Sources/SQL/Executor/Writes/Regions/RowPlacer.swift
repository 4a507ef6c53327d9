import KeyValueLayer
import Keys
import Operations
import Schema
import SessionState
import Values

/// Gives the new rows of a regional table their regions, where no column's value does that.
///
/// A row lies with its parent, which it locks. Without a parent it goes to the writer's region if it is new, and else stays.
struct RowPlacer {
  private let table: TableDescriptor
  private let position: Int
  private let ownNumber: Int16
  private let key: ForeignKey?
  private let keyValues: KeyValueTransaction
  private let deferred: DeferredEvents

  /// Nil for any other table.
  init?(for table: TableDescriptor, _ executor: Executor) throws(SQLError) {
    guard let rule = table.regionalRule, let position = table.partitionPosition else { return nil }
    if case .column = rule.source { return nil }
    let node = ProcessID.node(of: executor.facts.processID)
    guard let own = executor.catalog.region(of: table, writtenAt: node)?.partition?.number else {
      throw .tableChanged(table.name)
    }
    self.table = table
    self.position = position
    ownNumber = own
    key = executor.catalog.placingKey(of: table)
    keyValues = try executor.keyValues
    deferred = try executor.writingStatement.deferred
  }

  func placed(_ given: [RowChange]) async throws(SQLError) -> [RowChange] {
    var changes = given
    for place in changes.indices where changes[place].old == nil { changes[place].new?[position] = .int2(ownNumber) }
    guard let key else { return changes }
    let places = changes.indices.filter { place in
      changes[place].new.map { !key.values(in: $0).contains(where: \.isNull) } == true
        && !changes[place].keeps(key.columns)
    }
    if places.isEmpty { return changes }
    let rows = places.compactMap { changes[$0].new }
    let locator = KeyLocator(
      keys: try ReferencedKeys(of: key, on: table, in: keyValues.base.catalog), child: table, keyValues: keyValues)
    let numbers = try await locator.lock(referredToBy: rows)
    // The transaction's queries see the parent where its snapshot has it.
    let seen =
      keyValues.base.options.isolation == .readCommitted
      ? numbers : try await locator.inSnapshot(referredToBy: rows, likely: numbers)
    for (offset, place) in places.enumerated() {
      if let number = numbers[offset] { changes[place].new?[position] = .int2(number) }
      if numbers[offset] == nil || numbers[offset] != seen[offset] {
        deferred.scattered.note(strayIn: changes[place].new.flatMap(table.partitionNumber))
      }
    }
    return changes
  }
}
