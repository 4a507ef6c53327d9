import Keys
import Operations
import Schema
import SessionState
import Synchronization
import Values

/// A statement on one table with all of its values, which may become one request to a leader.
package struct WholeWrite: Sendable {
  indirect enum Action: Sendable {
    case change(TableMutation)
    case upsert(Upsert)
    case lock(TableRead, RowLocking)
  }

  var action: Action
  /// The read of an index that leads to the rows.
  var keySource: TableRead?

  init(_ action: Action, keySource: TableRead? = nil) { (self.action, self.keySource) = (action, keySource) }

  /// Those of an insert.
  fileprivate var rows: [Row] {
    switch action {
    case .change(let mutation): if case .insert(let rows, _) = mutation.mutation { rows } else { [] }
    case .upsert(let upsert): upsert.rows
    case .lock: []
    }
  }

  /// - Parameter isAlone: whether it runs outside of a transaction.
  /// - Returns: nil where the operator has to run.
  package func request(in catalog: CatalogSnapshot, isAlone: Bool = false) -> LeaderWrite? {
    switch action {
    case .lock(let read, let locking): return LeaderWrite(.lock(read, locking), keySource: keySource)
    case .upsert(let upsert): return try? upsert.request(in: catalog, isAlone: isAlone)
    case .change(var mutation):
      guard
        let uses = LeaderTable.of(mutation.table, version: mutation.schemaVersion, in: catalog)?.uses(
          of: mutation.mutation, isAlone: isAlone)
      else { return nil }
      if uses.isEmpty { return LeaderWrite(.change(mutation), keySource: keySource) }
      if mutation.wantsChanges { return nil }
      mutation.wantsChanges = true
      var write = LeaderWrite(.change(mutation), keySource: keySource)
      (write.program, write.uses) = (FollowChanges(table: mutation.table, version: mutation.schemaVersion), uses)
      return write
    }
  }
}

/// A statement that a leader did not take.
package struct DeclinedWrite: Sendable {
  /// Those of an INSERT, with the numbers that they have drawn.
  var rows: [Row] = []

  package init(rows: [Row]) { self.rows = rows }

  package init(_ write: WholeWrite) { rows = write.rows }
}

extension Executor {
  /// The rule that runs a whole statement at the leader of its tablet.
  /// - Returns: nil, with nothing done, where the statement takes several steps.
  package func runAtLeader(_ write: WholeWrite, on table: TableDescriptor) async throws(SQLError) -> MutationResult? {
    guard settings.optimizes, version(of: table.id, planned: table.version) == table.version,
      let request = write.request(in: catalog, isAlone: transaction == nil)
    else { return nil }
    limits.spillSpace?.sources?.add(table.allKeys, in: catalog)
    // The leader checks all rows before their index entries. Only the operator knows which row fails first.
    let isUnordered = table.indexes.contains(where: \.isUnique) && write.rows.count > 1
    let mark = isUnordered ? transaction?.mark() : nil
    do throws(SQLError) {
      let result =
        if let transaction { try await transaction.run(request, deadline: deadline) } else {
          try await dataPlane.run(request, deadline: deadline)
        }
      if result != nil, let counters {
        counters.countWrite()
        counters.hasWholeWrite.store(true, ordering: .relaxed)
      }
      return result
    } catch {
      guard isUnordered, ["22", "23"].contains(error.state.code.prefix(2)) else { throw error }
      if let mark { try await transaction?.rollback(to: mark) }
      return nil
    }
  }
}
