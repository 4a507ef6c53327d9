import Keys
import MVCC
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Values

extension Gateway: IngestingPlane {
  package func ingester(for transaction: TransactionID) -> (any Ingester)? {
    transactions[transaction]
  }

  /// Sends the tablet of the first key its part of a run, and takes that part off. The run stays as it is where the tablet was
  /// split meanwhile, or the relation has a new version.
  /// - Parameter run: within one storage.
  /// - Returns: the entries that the tablet has skipped.
  package func ingestFirstPart(
    of run: inout SortedRun, into relation: TableDescriptor, in catalog: CatalogSnapshot, snapshot: HybridTime?,
    deadline: Deadline?
  ) async throws(SQLError) -> [SortedRun] {
    guard relation.holds(run.firstKey),
      let part = catalog.parts(of: relation).first(where: { [run] in $0.range.contains(run.firstKey) })
    else {
      throw Self.changed(relation.name)
    }
    let isWhole = part.range.contains(run.lastKey)
    let ingestion = Ingestion(
      relation: relation.id, version: relation.version, snapshot: snapshot,
      run: isWhole ? run : run.filter { part.range.contains($1) })
    switch try await router.mutate(part.tablet, .run(ingestion), deadline: deadline) {
    case .done(let answer):
      run = isWhole ? SortedRun() : run.filter { !part.range.contains($1) }
      return [ingestion.skipped(in: answer.result)].filter { !$0.isEmpty }
    case .failed(let error): throw error
    case .moved, .unknownTablet:
      router.runtime.faults.probe("a run follows its keys to another tablet")
      await awaitMove(from: part.tablet)
    case .schemaMismatch: _ = await changed(relation)
    case .notLeader, .notReady, .noRoom, .outcomeUnknown:
      throw SQLError(.internalError, "the router passed on an answer that it must handle")
    }
    guard self.catalog.version > catalog.version else { throw Self.changed(relation.name) }
    return []
  }
}

/// Brings sorted runs to their tablets ("Bulk writes" on the module's page).
extension GatewayTransaction: Ingester {
  package func ingest(
    _ run: SortedRun, into relation: TableID, deadline: Deadline?
  ) async throws(SQLError) -> [SortedRun] {
    try requireActive()
    do throws(SQLError) {
      try await router.pass(.ingest)
      var skipped: [SortedRun] = []
      // In one pass: taking off part after part would copy the rest for each tablet.
      for var rest in run.split(at: catalog.map.parts(of: run.span).dropFirst().map(\.range.lower)) {
        while !rest.isEmpty {
          if hasLostChanges { throw .transactionLost }
          let catalog = catalog
          guard let relation = catalog.tables[relation] else { throw Gateway.dropped }
          skipped += try await gateway.ingestFirstPart(
            of: &rest, into: relation, in: catalog, snapshot: hasSnapshot ? state.withLock { $0.snapshot.time } : nil,
            deadline: deadline)
        }
      }
      return skipped
    } catch  where error.state == .statementCompletionUnknown {
      // No reader sees the run, whether it is there or not.
      throw SQLError(
        .serializationFailure, "could not write rows in bulk", detail: error.message, hint: "Run the statement again.")
    }
  }

  package func willLoad(_ table: TableID, deadline: Deadline?) async throws(SQLError) {
    while !uses(table) {
      try await gateway.awaitWritable(table, for: self, deadline: deadline)
      state.withLock { _ = $0.loading.insert(table) }
      // A claim may have come in between, and its claimant has not seen this transaction.
      if gateway.claimant(of: table, before: self, in: gateway.catalog) != nil {
        state.withLock { _ = $0.loading.remove(table) }
      }
    }
  }

  package func hasRows(in table: TableID) -> Bool {
    state.withLock { $0.participants.hasRows(of: table) }
  }

  /// Asks tablet by tablet. A leader that chooses the read's time waits for what is prepared, and sees it if it commits.
  package func isEmpty(_ table: TableDescriptor, deadline: Deadline?) async throws(SQLError) -> Bool {
    for part in catalog.parts(of: table) {
      let read = TableRead(anyRowOf: table, in: part.range)
      let reader = TableReader(
        gateway: gateway, table: table, read: read, shares: [(part.tablet, read.selection)], deadline: deadline)
      if try await reader.next() != nil { return false }
    }
    return true
  }

  package func claim(_ tables: [TableID]) async -> Bool {
    guard (try? await router.pass(.claim)) != nil else { return false }
    return await gateway.users(TableUsersRequest(tables: tables, claimant: id, isClaim: true)).isEmpty
  }
}
