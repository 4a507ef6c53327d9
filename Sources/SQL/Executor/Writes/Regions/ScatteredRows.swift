import Schema

/// The partitions in which a transaction may have rows that do not lie with their parents.
///
/// That happens while a foreign key is deferred: a row has come before its parent, or the parent's key has gone to another region.
/// The check of the key brings them together (`RowGathering`). A rollback to a savepoint takes nothing back here.
package struct ScatteredRows: Sendable {
  private var strays: Set<Int16> = []
  /// Where keys that rows follow have gone away, and where some have come.
  private var vacated: Set<Int16> = []
  private var taken: Set<Int16> = []

  var numbers: Set<Int16> { strays.union(vacated.filter { number in taken.contains { $0 != number } }) }

  package var isEmpty: Bool { strays.isEmpty && (vacated.isEmpty || numbers.isEmpty) }

  /// Whether a later write of the transaction may scatter rows.
  package var isLoose: Bool { !strays.isEmpty || !vacated.isEmpty }

  mutating func note(strayIn number: Int16?) {
    if let number { strays.insert(number) }
  }

  /// - Parameter followed: the columns that other rows follow, and that of the partition's number.
  mutating func note(_ change: RowChange, of table: TableDescriptor, followed: [Int]) {
    if change.keeps(followed) { return }
    if let number = change.old.flatMap(table.partitionNumber) { vacated.insert(number) }
    if let number = change.new.flatMap(table.partitionNumber) { taken.insert(number) }
  }
}
