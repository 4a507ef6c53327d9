import Keys
import Runtime
import Schema
import Tablet
import Values

/// A transaction may drop, detach or empty a partition and write other rows, and the tablets may show that commit before this
/// node's catalog does. A read that was planned for the old partitions would then see a state that never was.
extension Gateway {
  /// Another transaction that is taking a partition from the table, or from the table of an index.
  func partitionDropper(of relation: TableDescriptor, besides reader: TransactionID?) -> TransactionID? {
    let catalog = catalog
    let id = relation.indexedTable ?? relation.id
    guard let holder = catalog.holder(of: id, besides: reader), let table = catalog.tables[id],
      catalog.droppedNumber(of: table, by: holder) != nil
    else { return nil }
    return holder
  }

  /// Called after rows were read at `time`.
  /// - Parameter knownFrom: the table's `readableFrom` when the read began.
  /// - Throws: 40001 where the table has lost a partition between these times.
  func requirePartitions(
    of relation: TableDescriptor, knownFrom: HybridTime, at time: HybridTime, for reader: TransactionID?,
    deadline: Deadline?
  ) async throws(SQLError) {
    let id = relation.indexedTable ?? relation.id
    while let dropper = partitionDropper(of: relation, besides: reader) {
      // The read has seen no write of a transaction that is undecided afterwards.
      if case .done(.status(.pending))? = await step(.status, of: dropper, in: .catalog) { break }
      guard deadline.map({ router.now < $0.nanoseconds }) ?? true, await router.loop.sleep(nanoseconds: 2_000_000)
      else { throw Self.changed(relation.name) }
      try await requireCurrentCatalog(deadline: deadline)
    }
    let catalog = catalog
    guard let table = catalog.tables[id], catalog.tables[relation.id]?.storage == relation.storage else { return }
    if knownFrom < table.readableFrom, table.readableFrom <= time { throw Self.changed(table.name) }
  }
}
