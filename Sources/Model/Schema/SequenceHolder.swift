import Keys

/// The tablet whose leader hands out all values of a sequence, so that they ascend across nodes.
///
/// It is the last tablet of the sequence's table, which gets the new rows where the values are keys.
package final class SequenceHolder: Sendable {
  /// Nil where each node takes ranges of its own.
  package let tablet: TabletID?
  /// The leader holds the sequence only while these keys are its own. Empty for the catalog's tablet.
  package let keys: KeySelection
  package let counter: StorageID

  fileprivate init(of sequence: TableDescriptor, in catalog: CatalogSnapshot) {
    counter = sequence.storage
    let isHeld =
      catalog.isOpen(.heldSequences) && catalog.cache(of: sequence) == 1 && !catalog.isStandby
      && TemporarySchema.processID(of: sequence.schema) == nil
    // The loss of one tablespace must not stop the tables of another.
    let tables = isHeld && !catalog.isSpread(sequence) ? catalog.tables(using: sequence) : []
    let first = Set(tables.map(\.tablespace)).count == 1 ? tables.first { !catalog.spreadsRows($0) } : nil
    let part = first.flatMap { catalog.parts(of: $0).last }
    tablet = isHeld ? part?.tablet.id ?? .catalog : nil
    keys = .ranges(part.map { [$0.range] } ?? [])
  }
}

extension CatalogSnapshot {
  /// Nil for a sequence that no transaction has committed yet.
  package func sequenceHolder(_ sequence: TableID) -> SequenceHolder? {
    derived.value(for: sequence) {
      tables[sequence].flatMap { $0.sequence == nil ? nil : SequenceHolder(of: $0, in: self) }
    }
  }

  /// The `CACHE` that a sequence has in effect. With 1 its values ascend across nodes.
  package func cache(of sequence: TableDescriptor) -> Int64 {
    if let named = sequence.sequence?.cache { return named }
    return !isOpen(.heldSequences) || isSpread(sequence) ? SequenceDescriptor.cacheStandard : 1
  }

  /// Whether its owner spreads its rows. Without an owner, all tables that use it have to: any other one relies on its order.
  fileprivate func isSpread(_ sequence: TableDescriptor) -> Bool {
    if sequence.mark != nil { return true }
    let users = tables(using: sequence)
    guard let first = users.first else { return false }
    return first.id == sequence.sequenceOwner?.table ? spreadsRows(first) : users.allSatisfy(spreadsRows)
  }

  /// Whether the user has spread its new rows over tablets or regions, whose writers must not wait for one leader.
  fileprivate func spreadsRows(_ table: TableDescriptor) -> Bool {
    if table.isRegional || table.primaryKey.hashColumnCount > 0 { return true }
    return table.partitioning != nil && Set(partitions(of: table).filter { !$0.isDivided }.map(\.tablespace)).count > 1
  }

  /// The tables whose defaults take its values, by id. Its owner comes first.
  fileprivate func tables(using sequence: TableDescriptor) -> [TableDescriptor] {
    let owner = sequence.sequenceOwner.flatMap { tables[$0.table] }
    let others = tables.objects(.mentions(sequence.id)).filter { $0.id != owner?.id }
    return ([owner].compactMap(\.self) + others).filter {
      $0.isTable && TemporarySchema.processID(of: $0.schema) == nil
    }
  }
}
