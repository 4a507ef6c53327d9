import Catalog
import CatalogChanges
import Keys
import Mutants
import Operations
import Runtime
import Schema
import Tablet
import Values

/// An index of an empty table takes one write to the catalog ("An index of an empty table" on the page of `Catalog`).
extension Gateway {
  /// - Returns: nil, with nothing done, for another change, and where the table has rows or is in use. Otherwise also whether its tablets have the
  ///   table's new version already.
  /// - Throws: what the change throws; 57P03 where a tablet does not answer.
  func createIndex(
    onEmptyTable change: CatalogChange, lockTimeoutMilliseconds timeout: UInt64, deadline: Deadline?
  ) async throws(SQLError) -> (outcome: CatalogChangeOutcome, isFenced: Bool)? {
    guard case .createIndex(let index, let id, let ifNotExists) = change.unwrapped else { return nil }
    let catalog = catalog
    guard let table = catalog.tables[id], !table.isFrozen, catalog.pending[id] == nil,
      catalog.relation(schema: table.schema, name: index.name) == nil,
      (try? await isEmpty(table, in: catalog, deadline: deadline)) == true, await claim(unwritten: id)
    else { return nil }
    do throws(SQLError) {
      var index = index
      index.emptyTable = try await fence(empty: table, in: catalog, deadline: deadline)
      try await router.pass(.publishIndex)
      var proven = CatalogChange.createIndex(index, on: id, ifNotExists: ifNotExists)
      if case .made(_, let version) = change { proven = .made(proven, from: version) }
      let outcome = try await perform(proven, for: nil, lockTimeoutMilliseconds: timeout, deadline: deadline)
      await liftFence(of: table)
      return (outcome, index.emptyTable != nil && outcome.version == catalog.version + 1)
    } catch {
      if error.state != .statementCompletionUnknown { await liftFence(of: table) }
      throw error
    }
  }

  /// Has the table's tablets refuse rows until it has its next version.
  /// - Returns: nil where a row came before that, or the table or its tablets have changed.
  private func fence(
    empty table: TableDescriptor, in catalog: CatalogSnapshot, deadline: Deadline?
  ) async throws(SQLError) -> NewIndex.EmptyTable? {
    var next = table
    next.version += 1
    do throws(SQLError) {
      try await fence([next], owner: nil, deadline: deadline)
      if Rule.checksEmptinessBehindFence.holds, try await !isEmpty(table, in: catalog, deadline: deadline) {
        router.runtime.faults.probe("a row came just before the fence of an empty table")
        return nil
      }
    } catch  where error.state == .serializationFailure {
      return nil
    }
    return NewIndex.EmptyTable(catalogVersion: catalog.version, time: clock.now())
  }

  /// Gives a table its next version where the index did not. The statement's task may be cancelled by now. Where this fails,
  /// a tablet's leader does it later.
  private func liftFence(of table: TableDescriptor) async {
    guard catalog.tables[table.id]?.version == table.version else { return }
    await router.loop.spawn {
      _ = try? await self.perform(
        .nextVersion(of: table), for: nil, deadline: Deadline(nanoseconds: self.router.now + 1_000_000_000))
    }.value
  }

  /// Has new writers wait at their gateways for a moment: the fence would end their transactions.
  /// - Returns: whether no transaction has written to the table.
  private func claim(unwritten table: TableID) async -> Bool {
    let claimant = TransactionID(start: clock.now(), client: router.ids.client, gateway: router.node)
    return await users(TableUsersRequest(tables: [table], claimant: claimant, isOfWriters: true, isClaim: true)).isEmpty
  }

  /// Asks tablet by tablet. A leader that chooses the read's time waits for what is prepared, and sees it if it commits.
  func isEmpty(
    _ table: TableDescriptor, in catalog: CatalogSnapshot, deadline: Deadline?
  ) async throws(SQLError) -> Bool {
    for part in catalog.parts(of: table) {
      if try await read(TableRead(anyRowOf: table, in: part.range), deadline: deadline).next() != nil { return false }
    }
    return true
  }
}
