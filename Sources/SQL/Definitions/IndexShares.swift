import Coding
import Keys
import MVCC
import Operations
import Schema
import SessionState
import Values

/// Fills an index beside writers. Each node that leads tablets of a large table takes their rows, and this node takes all others.
struct IndexShares: Sendable {
  let build: IndexBuild
  let table: TableID
  let relation: TableID

  private var changes: SchemaChanges { build.changes }

  /// - Returns: false where all rows have to be locked and looked at. The entries that it has written are right.
  func fill() async throws(SQLError) -> Bool {
    guard let plane = changes.dataPlane.cluster as? any IngestingPlane, let before = changes.catalog.tables[table]
    else { return false }
    let shares = await plane.indexShares(of: before).sorted { $0.key < $1.key }
    if shares.isEmpty { return try await fillHere([.everything]).get() }
    let own = [KeyRange.everything].subtracting(shares.flatMap(\.value).merged)
    let isFilled = await withTaskGroup(of: Result<Bool, SQLError>.self) { group in
      group.addTask { await fillHere(own) }
      for (node, ranges) in shares { group.addTask { await fill(ranges, at: node, through: plane) } }
      for await result in group {
        if case .success(true) = result { continue }
        group.cancelAll()
        return result
      }
      return .success(true)
    }
    // Each share has a snapshot of its own. Between two of them another statement may have copied rows to other keys.
    let kept = Set(changes.catalog.tables[table]?.storages ?? [])
    return try isFilled.get() && kept.isSuperset(of: before.storages)
  }

  private func fillHere(_ ranges: [KeyRange]) async -> Result<Bool, SQLError> {
    do throws(SQLError) {
      return .success(try await build.ingestBesideWriters(relation, of: table, within: ranges))
    } catch {
      return .failure(error)
    }
  }

  /// This node takes the share of a node that fails, unless the rows are at fault.
  private func fill(_ ranges: [KeyRange], at node: NodeID, through plane: any IngestingPlane) async -> Result<
    Bool, SQLError
  > {
    let database = (changes.dataPlane as? DatabasePlane)?.database
    let share = IndexShare(database: database, table: table, relation: relation, ranges: ranges)
    let answer = await plane.fill(indexShare: share.encoded(), at: node, deadline: changes.deadline)
    guard let outcome = try? IndexShare.Outcome(decodingStartOf: answer ?? []) else { return await fillHere(ranges) }
    if case .failure(let error) = outcome.isFilled, !error.blamesRows { return await fillHere(ranges) }
    changes.activity.read(outcome.rowsRead)
    changes.activity.wrote(outcome.rowsWritten)
    return outcome.isFilled
  }
}

extension SQLError {
  /// A bad value, a duplicate, or an entry that is too large.
  fileprivate var blamesRows: Bool { ["22", "23", "54"].contains(state.code.prefix(2)) }
}
