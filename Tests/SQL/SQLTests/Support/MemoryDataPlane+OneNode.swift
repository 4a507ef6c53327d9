import CatalogChanges
import Keys
import Operations
import Schema
import Values

/// What a data plane answers that has no other nodes, no caches and no waits.
extension MemoryDataPlane {
  func cachedValues(of sequence: TableID, count: Int, in transaction: TransactionID?) -> [Int64]? { nil }
  func returnValues(of sequence: TableID, in transaction: TransactionID?) async throws(SQLError) {}

  func leads(_ tablet: TabletID) -> Bool { true }

  func change(
    _ change: CatalogChange, options: TransactionOptions, deadline: Deadline?
  ) async throws(SQLError) -> CatalogChangeResult {
    try await self.change(change, deadline: deadline)
  }
  func works(on relation: TableID, _ isWorking: Bool) {}
  var catalogIsCurrent: Bool { true }
  func requireCurrentCatalog(deadline: Deadline?) async throws(SQLError) {}
  func mind(_ locks: SessionLocks) {}
  var excludesReaders: Bool { false }
  func awaitLocks(
    on tables: [TableID], upTo origin: SessionLocks.Origin, before session: SessionLocks,
    in transaction: TransactionID?, options: TransactionOptions,
    deadline: Deadline?
  ) async throws(SQLError) {}
  func openTransactions() async -> [TransactionActivity] { [] }
  func historyHolds() async -> [HistoryHold] { [] }
  func replicationSlots() async -> [ReplicationSlot] { [] }
  func inconsistencies(of table: TableID, deadline: Deadline?) async throws(SQLError) -> [String] {
    throw SQLError(.featureNotSupported, "checking a table needs a cluster")
  }
  func otherSessions() async -> [SessionStatus] { [] }
  func signal(_ signal: SessionSignal, to processID: Int32) async -> Bool { false }
  func beginNotificationTurn() -> (any NotificationTurn)? { nil }
  func tell(_ messages: [ChannelMessage]) async {}
}
