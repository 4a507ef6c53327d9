import Expressions
import Keys
import Mutants
import Schema
import Values

/// An index of an empty table takes one write to the catalog ("An index of an empty table" on the page of `Catalog`).
extension Gateway {
  /// Has the tablets of an empty table refuse rows until it has its next version, which the caller has to give it.
  /// - Returns: nil where the table has rows, or is in use.
  /// - Throws: 57014, and 57P03 where a tablet does not answer.
  func fence(ifEmpty id: TableID, deadline: Deadline?) async throws(SQLError) -> NewIndex.EmptyTable? {
    let catalog = catalog
    guard let table = catalog.tables[id], !table.isFrozen, catalog.pending[id] == nil else { return nil }
    do throws(SQLError) {
      guard try await isEmpty(table, in: catalog, deadline: deadline), await claim(unwritten: id) else { return nil }
      var next = table
      next.version += 1
      try await fence([next], owner: nil, deadline: deadline)
      if Rule.checksEmptinessBehindFence.holds, try await !isEmpty(table, in: catalog, deadline: deadline) {
        router.runtime.faults.probe("a row came just before the fence of an empty table")
        return nil
      }
    } catch  where error.state == .serializationFailure {
      // The table or its tablets have changed meanwhile.
      return nil
    }
    try await router.pass(.publishIndex)
    return NewIndex.EmptyTable(catalogVersion: catalog.version, time: clock.now())
  }

  /// Has new writers wait at their gateways for a moment: the fence would end their transactions.
  /// - Returns: whether no transaction has written to the table.
  private func claim(unwritten table: TableID) async -> Bool {
    let claimant = TransactionID(start: clock.now(), client: router.ids.client, gateway: router.node)
    return await users(TableUsersRequest(tables: [table], claimant: claimant, isOfWriters: true, isClaim: true)).isEmpty
  }

  /// Asks tablet by tablet. A leader that chooses the read's time waits for what is prepared, and sees it if it commits.
  private func isEmpty(
    _ table: TableDescriptor, in catalog: CatalogSnapshot, deadline: Deadline?
  ) async throws(SQLError) -> Bool {
    for part in catalog.parts(of: table) {
      if try await read(TableRead(anyRowOf: table, in: part.range), deadline: deadline).next() != nil { return false }
    }
    return true
  }
}
