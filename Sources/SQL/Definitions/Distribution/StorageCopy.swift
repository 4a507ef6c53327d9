import Executor
import Keys
import MVCC
import Operations
import Runtime
import Schema
import SessionState
import Values

/// Copies the stored rows of relations to relations that only one transaction sees, in passes, and takes no lock.
///
/// After each pass, the copies have exactly the rows that the sources had at the time of that pass.
struct StorageCopy: Sendable {
  let changes: SchemaChanges
  let plane: any CopyingPlane
  let ingester: any Ingester
  let sources: [TableDescriptor]
  let rekeyer: Rekeyer
  /// Called before each batch. It throws to end the copy.
  let check: @Sendable () throws(SQLError) -> Void

  /// The time of a pass. It keeps the history that the next pass reads.
  typealias Position = (time: HybridTime, hold: any Sendable)

  /// So many ranges catch up at a time.
  private static let width = 8
  /// Clients' writes to a tablet wait behind each log entry.
  private static let entryBytesMax = 64 << 10

  /// The first pass, which ingests all rows.
  /// - Parameter isPaced: whether it rests for half of the time.
  func fill(isPaced: Bool) async throws(SQLError) -> Position {
    let position = try await plane.heldTime()
    var ranges = sources.map(\.wholeRange).merged
    while !ranges.isEmpty {
      try check()
      let began = plane.monotonicNanoseconds
      let rows = try await plane.versions(firstOf: &ranges, since: nil, at: position.time)
      for (copy, run) in try await decode({ try rekeyer.runs(of: rows, bytesMax: changes.limits.runBytesMax) }) {
        guard try await ingester.ingestPaced(run, into: copy.id, deadline: changes.deadline).isEmpty else {
          throw SQLError(.dataCorrupted, "two rows of \"\(copy.name)\" have one key")
        }
        changes.activity.wrote(run.count)
      }
      if isPaced { await changes.loop.sleep(nanoseconds: plane.monotonicNanoseconds - began) }
    }
    return position
  }

  /// A further pass, which writes what has changed since the last one.
  func catchUp(from last: Position) async throws(SQLError) -> Position {
    defer { extendLifetime(last.hold) }
    let position = try await plane.heldTime()
    let ranges = sources.flatMap(changes.catalog.parts).map(\.range)
    let failure = await withTaskGroup(of: SQLError?.self) { group in
      for first in 0..<min(Self.width, ranges.count) {
        let share = stride(from: first, to: ranges.count, by: Self.width).map { ranges[$0] }.merged
        group.addTask {
          do throws(SQLError) { try await copy(share, since: last.time, at: position.time) } catch { return error }
          return nil
        }
      }
      // Nothing may be under way any more when the transaction is rolled back.
      var failure: SQLError?
      for await error in group { failure = failure ?? error }
      return failure
    }
    if let failure { throw failure }
    return position
  }

  private func copy(_ share: [KeyRange], since: HybridTime, at time: HybridTime) async throws(SQLError) {
    var ranges = share
    while !ranges.isEmpty {
      try check()
      let versions = try await plane.versions(firstOf: &ranges, since: since, at: time)
      if versions.isEmpty { continue }
      let batches = try await decode {
        let net = try NetChanges(of: versions)
        return try documents(of: net.deleted, areDeleted: true) + documents(of: net.written, areDeleted: false)
      }
      for batch in batches { try await plane.overwrite(batch, deadline: changes.deadline) }
    }
  }

  private func documents(of rows: [UInt8], areDeleted: Bool) throws -> [[DocumentWrite]] {
    try rekeyer.runs(of: rows, bytesMax: Self.entryBytesMax).map { _, run in
      var documents: [DocumentWrite] = []
      var entries = SortedRun.Entries(of: run)
      while entries.next() {
        documents.append(DocumentWrite(documentKey: entries.key, packedRow: areDeleted ? nil : Array(entries.row)))
      }
      return documents
    }
  }

  /// Runs on the thread for queries.
  private func decode<T: Sendable>(_ work: @escaping @Sendable () throws -> T) async throws(SQLError) -> T {
    try await changes.queryLoop.compute { () throws(SQLError) in
      do { return try work() } catch {
        throw error as? SQLError ?? SQLError(.dataCorrupted, "a stored row cannot be read: \(error)")
      }
    }
  }
}
