import Keys
import MVCC
import Operations
import Runtime
import Schema
import Tablet
import Values

extension Gateway: CopyingPlane {
  package var monotonicNanoseconds: UInt64 { router.now }

  package var hasSpareDisk: Bool { router.tablets.hosts[0].neededHistory.crampedNodes.isEmpty }

  package func serves(_ tablet: TabletID) async -> Bool { await router.tablets.host(of: tablet).isServing(tablet) }

  package func heldTime() async throws(SQLError) -> (time: HybridTime, hold: any Sendable) {
    let time = try await timeForBackup()
    return (time, history.register(HistoryRegistry.Scan(time: time)))
  }

  package func versions(firstOf ranges: inout [KeyRange], since: HybridTime?, at time: HybridTime)
    async throws(SQLError) -> [UInt8]
  {
    let batch = try await export(firstOf: &ranges, since: since, at: time, withFormerRows: since != nil)
    guard since == nil || !batch.isWhole else { throw .snapshotTooOld }
    return batch.bytes
  }

  package func overwrite(_ documents: [DocumentWrite], deadline: Deadline?) async throws(SQLError) {
    var rest = documents
    while let first = rest.first {
      let seen = catalog
      guard let tablet = seen.tablet(of: first.documentKey) else { throw .transactionLost }
      let start = rest.partition { seen.map.tablet(of: $0.documentKey) == tablet.id }
      if try await write(Array(rest[start...]), to: tablet, deadline: deadline) {
        router.runtime.faults.probe("a table's copy catches up with writers")
        rest.removeSubrange(start...)
        continue
      }
      router.runtime.faults.probe("a table's copy follows its keys to another tablet")
      await awaitMove(from: tablet)
      guard catalog.version > seen.version else { throw .transactionLost }
    }
  }

  /// - Returns: false where another tablet has some of the keys by now.
  private func write(_ documents: [DocumentWrite], to tablet: TabletDescriptor, deadline: Deadline?)
    async throws(SQLError) -> Bool
  {
    do throws(SQLError) {
      switch try await router.mutate(tablet, .documents(documents), deadline: deadline) {
      case .done: return true
      case .moved, .unknownTablet: return false
      case .failed(let error): throw error
      case .schemaMismatch, .notLeader, .notReady, .noRoom, .outcomeUnknown:
        throw SQLError(.internalError, "the router passed on an answer that it must handle")
      }
    } catch  where error.state == .statementCompletionUnknown {
      // No reader sees the documents, whether they are there or not.
      throw SQLError(
        .serializationFailure, "could not copy rows", detail: error.message, hint: "Run the statement again.")
    }
  }

  package func awaitPresentUsers(of table: TableID, in id: TransactionID, deadline: Deadline?) async throws(SQLError) {
    guard let transaction = transactions[id] else { throw .transactionLost }
    let question = TableUsersRequest(tables: [table], claimant: id)
    var present: [TransactionID]?
    try await wait(for: transaction, on: table, deadline: deadline) {
      let all = await self.users(question) + [self.catalog.holder(of: table, besides: id)].compactMap(\.self)
      let left = present?.filter(all.contains) ?? all
      present = left
      return left
    }
  }
}
