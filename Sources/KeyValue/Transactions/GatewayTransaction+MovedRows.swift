import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Values

/// A tablet was cut in two while a statement was on its way to it. The rows have the same keys and the same history in the new
/// tablet, so the statement goes on there, and its transaction notices nothing.
extension GatewayTransaction {
  typealias Part = (tablet: TabletDescriptor, payload: MutateRequest.Payload)

  /// What comes of a part of a statement that a tablet has refused since others have some of its rows by now.
  /// - Returns: `moved` where the statement has to be planned anew.
  func answer(
    toMoved payload: MutateRequest.Payload, from tablet: TabletDescriptor, statement: UInt32, readTime: HybridTime?,
    isolation: IsolationLevel, early: EarlyChanges?, deadline: Deadline?
  ) async -> Result<TabletAnswer<MutateAnswer>, SQLError> {
    await gateway.awaitMove(from: tablet)
    let catalog = catalog
    guard catalog.tablets[tablet.id]?.upper != tablet.upper else { return .success(.moved) }
    /// All of them as of one time.
    func results(of parts: [Part], _ table: TableDescriptor) async throws(SQLError) -> [MutationResult]? {
      var readTime = readTime
      if readTime == nil, parts.count > 1 { readTime = try await gateway.snapshotTime() }
      var results: [MutationResult] = []
      for part in parts {
        state.withLock { state in
          let writes = if case .rows = part.payload { true } else { false }
          state.participants[part.tablet.id, default: Participant(tablet: part.tablet)].touch(table.id, writes: writes)
          state.relations.note(using: table.id, writes: writes, by: statement)
        }
        let answer = try await self.answer(
          of: part, isWhole: false, statement: statement, readTime: readTime, isolation: isolation, early: early,
          deadline: deadline
        ).get()
        guard case .done(let done) = answer else { return nil }
        results.append(done.result)
      }
      return results
    }
    func found(_ id: TableID, _ version: UInt32) -> TableDescriptor? {
      catalog.tables[id].flatMap { $0.version == version ? $0 : nil }
    }
    do throws(SQLError) {
      var result = MutationResult.none
      switch payload {
      case .documents, .run: return .success(.moved)
      case .hold(let held):
        guard let table = found(held.table, held.schemaVersion),
          case let parts = held.proxyParts(of: table, in: catalog),
          !parts.isEmpty, try await results(of: parts, table) != nil
        else { return .success(.moved) }
      case .rows(let mutation):
        guard let table = found(mutation.table, mutation.schemaVersion) else { return .success(.moved) }
        let shares = TabletShares(of: table, in: catalog)
        switch mutation.mutation {
        case .insert(let rows, _):
          let cut = try InsertShares(rows, of: table, shares: shares)
          let parts: [Part] = cut.shares.map { ($0.tablet, .rows(mutation.part($0.positions))) }
          guard let all = try await results(of: parts, table) else { return .success(.moved) }
          result = cut.merged(all)
        case .update(let selection, _, _), .delete(let selection, _):
          let parts = shares.shares(of: selection).map { share -> Part in
            (share.tablet, payload.restricted(to: share.selection))
          }
          guard let all = try await results(of: parts, table) else { return .success(.moved) }
          for one in all { result.add(one) }
        }
      case .lock(let read, _):
        guard let table = found(read.table, read.schemaVersion) else { return .success(.moved) }
        let parts = TabletShares(of: table, in: catalog).shares(of: read.selection).map { share -> Part in
          (share.tablet, payload.restricted(to: share.selection))
        }
        guard let all = try await results(of: parts, table) else { return .success(.moved) }
        for one in all { result.add(one) }
      case .entries(let changes):
        // The old tablet may have carried out the first of them before the split. It knows those by their ids.
        for change in changes {
          let answer =
            changes.count > 1
            ? await self.answer(
              of: (tablet, .entries([change])), isWhole: false, statement: statement, readTime: readTime,
              isolation: isolation,
              deadline: deadline)
            : await self.answer(
              toMoved: .rows(change.mutation), from: tablet, statement: statement, readTime: readTime,
              isolation: isolation, early: early, deadline: deadline)
          guard case .success(.done(let done)) = answer else { return answer }
          result.add(done.result)
        }
      }
      router.runtime.faults.probe("a statement follows rows to a new tablet")
      return .success(.done(MutateAnswer(result: result)))
    } catch {
      return .failure(error)
    }
  }
}
