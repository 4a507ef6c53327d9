import Keys
import Schema
import Values

/// A statement that a leader did not take.
package struct DeclinedWrite: Sendable {
  /// Those of an INSERT, with the numbers that they have drawn.
  var rows: [Row] = []

  package init(rows: [Row]) { self.rows = rows }

  package init(_ write: LeaderWrite) {
    if case .change(let mutation) = write.action, case .insert(let proposed, _) = mutation.mutation { rows = proposed }
  }
}

extension Executor {
  /// The rule that runs a whole statement at the leader of its tablet. EXPLAIN ANALYZE counts the steps instead.
  /// - Returns: nil, with nothing done, where the statement takes several steps.
  package func runAtLeader(_ write: LeaderWrite, on table: TableDescriptor) async throws(SQLError) -> MutationResult? {
    guard counters == nil, settings.optimizes, version(of: table.id, planned: table.version) == table.version else {
      return nil
    }
    limits.spillSpace?.sources?.add(table.allKeys, in: catalog)
    // The leader checks all rows before their index entries. Only the operator knows which row fails first.
    let isUnordered = table.indexes.contains(where: \.isUnique) && DeclinedWrite(write).rows.count > 1
    let mark = isUnordered ? transaction?.mark() : nil
    do throws(SQLError) {
      if let transaction { return try await transaction.run(write, deadline: deadline) }
      return try await dataPlane.run(write, deadline: deadline)
    } catch {
      guard isUnordered, ["21", "22", "23"].contains(error.state.code.prefix(2)) else { throw error }
      if let mark { try await transaction?.rollback(to: mark) }
      return nil
    }
  }
}
