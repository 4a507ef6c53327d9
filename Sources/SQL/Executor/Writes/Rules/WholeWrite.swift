import Expressions
import Keys
import Operations
import Plan
import Schema
import SessionState
import Synchronization
import Values

extension Executor {
  /// The rule that makes one request of a statement whose rows have no index entries or foreign keys to follow them.
  /// - Returns: nil, with nothing done, where the statement takes several steps.
  func result(atLeader write: LeaderWrite, on table: TableDescriptor) async throws(SQLError) -> MutationResult? {
    let catalog = catalog
    guard settings.optimizes, version(of: table.id, planned: table.version) == table.version,
      write.standsAlone(in: catalog)
    else { return nil }
    limits.spillSources?.add(table.allKeys, in: catalog)
    let result =
      if let transaction { try await transaction.ship(write, deadline: deadline) } else {
        try await dataPlane.ship(write, deadline: deadline)
      }
    guard result != nil, let counters else { return result }
    counters.countWrite()
    counters.hasWholeWrite.store(true, ordering: .relaxed)
    return result
  }
}

extension PhysicalStatement {
  /// Whether its operators need only one request to a leader, and little work on the session's loop.
  package func isOneWrite(in catalog: CatalogSnapshot) -> Bool {
    guard slots.isEmpty, changes.isEmpty, !runsRoutines else { return false }
    guard case .select(let query) = body else {
      return changesRows && body.subqueries.isEmpty && isCheap(in: catalog)
        && !CompiledWrites.of(self).takesSteps(in: catalog)
    }
    guard let (locked, limit) = query.tree.lockedScan, limit?.offset == nil, limit?.ties == nil else {
      return false
    }
    let search = RowSearch(locked.scan.access.rows, of: locked.scan.access.table)
    let hasOneKey = search.keys.isPoints && search.keys.candidates.allSatisfy(\.isOneValue)
    var budget = CostBudget()
    budget.charge(locked.scan.expressions + [limit?.limit].compactMap { $0 })
    return budget.holds && search.fitsLeader(in: nil) && (hasOneKey || limit == nil && query.bound.sort.isEmpty)
  }
}

extension LeaderWrite {
  /// Whether nothing follows from its rows in this catalog, which may be newer than its plan.
  fileprivate func standsAlone(in catalog: CatalogSnapshot) -> Bool {
    guard case .change(let change) = step else { return true }
    guard let table = catalog.tables[change.table], table.version == change.schemaVersion else { return false }
    return switch change.mutation {
    case .insert: !table.hasOwnDependents
    case .update(_, _, let assignments): !table.isFollowed(assignments, in: catalog)
    case .delete: !table.isFollowed(nil, in: catalog)
    }
  }
}

extension TableDescriptor {
  /// Whether a change of its rows concerns a key, an index or a foreign key.
  /// - Parameter assignments: nil for a delete.
  func isFollowed(_ assignments: [Assignment]?, in catalog: CatalogSnapshot) -> Bool {
    guard let assignments else { return !indexes.isEmpty || !catalog.referencing(id).isEmpty }
    guard let followed = try? TableWrites.of(self, in: catalog).followedColumns else { return true }
    return assignments.contains { followed.contains($0.column) }
  }
}
