import Expressions
import Keys
import Operations
import Schema
import SessionState
import Synchronization
import Values

/// A statement that a leader did not take.
package struct DeclinedWrite: Sendable {
  /// Those of an INSERT, with the numbers that they have drawn.
  var rows: [Row] = []

  package init(rows: [Row]) { self.rows = rows }

  package init(_ write: LeaderWrite) {
    if case .change(let change) = write.step, case .insert(let inserted, _) = change.mutation { rows = inserted }
  }
}

extension Executor {
  /// The rule that makes one request of a statement whose rows have no index entries or foreign keys to follow them.
  package func runAtLeader(_ write: LeaderWrite, on table: TableDescriptor) -> LeaderWrite.Outcome {
    let catalog = catalog
    guard settings.optimizes, version(of: table.id, planned: table.version) == table.version,
      write.standsAlone(in: catalog)
    else { return .declined }
    limits.spillSources?.add(table.allKeys, in: catalog)
    if let transaction { return transaction.run(write, deadline: deadline) }
    return .waits { [dataPlane, deadline] () throws(SQLError) in try await dataPlane.run(write, deadline: deadline) }
  }

  /// The same for an operator.
  /// - Returns: nil, with nothing done, where the statement takes several steps.
  func result(atLeader write: LeaderWrite, on table: TableDescriptor) async throws(SQLError) -> MutationResult? {
    guard let result = try await runAtLeader(write, on: table).awaitResult() else { return nil }
    counters?.countWrite()
    counters?.hasWholeWrite.store(true, ordering: .relaxed)
    return result
  }
}

extension LeaderWrite {
  /// Whether nothing follows from its rows in this catalog, which may be newer than its plan.
  package func standsAlone(in catalog: CatalogSnapshot) -> Bool {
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
