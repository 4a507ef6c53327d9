import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Values

/// A tablet was cut in two while a statement was on its way to it. The rows have the same keys and the same history in the new
/// tablet, so the statement goes on there, and its transaction notices nothing.
extension TabletStatement {
  /// What comes of a part that a tablet has refused, since others have some of its rows by now.
  /// - Returns: `moved` where the statement has to be planned anew.
  func answer(toMoved part: Part) async -> Answer {
    await transaction.gateway.awaitMove(from: part.tablet)
    let catalog = transaction.catalog
    guard catalog.tablets[part.tablet.id]?.upper != part.tablet.upper else { return .success(.moved) }
    var result = MutationResult.none
    if case .entries(let changes) = part.payload {
      // The old tablet may have carried out the first of them before the split. It knows those by their ids.
      for change in changes {
        let answer =
          changes.count > 1
          ? await answer(to: (part.tablet, .entries([change])), isWhole: false)
          : await answer(toMoved: (part.tablet, .rows(change.mutation)))
        guard case .success(.done(let done)) = answer else { return answer }
        result.add(done.result)
      }
    } else {
      do throws(SQLError) {
        guard let found = try await self.result(of: part.payload, in: catalog) else { return .success(.moved) }
        result = found
      } catch { return .failure(error) }
    }
    transaction.router.runtime.faults.probe("a statement follows rows to a new tablet")
    return .success(.done(MutateAnswer(result: result)))
  }

  /// Cuts a payload by the tablets of a catalog, and sends these their parts.
  private func result(of payload: MutateRequest.Payload, in catalog: CatalogSnapshot) async throws(SQLError)
    -> MutationResult?
  {
    let relation: (id: TableID, version: UInt32)
    switch payload {
    case .documents, .run, .entries: return nil
    case .hold(let held): relation = (held.table, held.schemaVersion)
    case .rows(let mutation): relation = (mutation.table, mutation.schemaVersion)
    case .lock(let read, _): relation = (read.table, read.schemaVersion)
    }
    guard let table = catalog.tables[relation.id], table.version == relation.version else { return nil }
    if case .hold(let held) = payload {
      let parts = held.proxyParts(of: table, in: catalog)
      guard !parts.isEmpty, try await results(of: parts, of: table) != nil else { return nil }
      return MutationResult.none
    }
    let shares = TabletShares(of: table, in: catalog)
    if case .rows(let mutation) = payload, case .insert(let rows, _) = mutation.mutation {
      let cut = try InsertShares(rows, of: table, shares: shares)
      let parts: [Part] = cut.shares.map { ($0.tablet, .rows(mutation.part($0.positions))) }
      return try await results(of: parts, of: table).map(cut.merged)
    }
    guard let selection = payload.selection else { return nil }
    let parts: [Part] = shares.shares(of: selection).map { ($0.tablet, payload.restricted(to: $0.selection)) }
    return try await results(of: parts, of: table)?.reduce(into: MutationResult.none) { $0.add($1) }
  }

  /// All of them as of one time.
  private func results(of parts: [Part], of table: TableDescriptor) async throws(SQLError) -> [MutationResult]? {
    var statement = self
    if readTime == nil, parts.count > 1 { statement = reading(at: try await transaction.gateway.snapshotTime()) }
    var results: [MutationResult] = []
    for part in parts {
      transaction.state.withLock { state in
        state.note(using: table.id, writes: part.payload.writesRows, in: part.tablet, by: number)
      }
      guard case .done(let done) = try await statement.answer(to: part, isWhole: false).get() else { return nil }
      results.append(done.result)
    }
    return results
  }
}
