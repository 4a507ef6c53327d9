import Keys
import Operations
import Schema
import Synchronization

/// What a session does right now, for `pg_stat_activity`. Written by the session, read by any other.
package final class SessionActivity: Sendable {
  package enum State: String, Sendable {
    case active
    case idle
    case idleInTransaction = "idle in transaction"
    case idleInFailedTransaction = "idle in transaction (aborted)"
  }

  /// Times are microseconds since the Unix epoch.
  private struct Moment: Sendable {
    var state = State.idle
    var query = ""
    var queryStart: UInt64?
    var transactionStart: UInt64?
    var stateChange: UInt64
    var applicationName = ""
    var clientAddress: String?
    var clientPort: UInt16?
    var isUpkeep = false
    var advisoryLocks: [AdvisoryLock.Key: [AdvisoryLock]] = [:]
    var changedTable: UInt32?
    var progress: WorkProgress?
    var awaitsAdmission = false
    var counts = SessionCounts(sessions: 1, open: 1)
    var idleInTransactionMicroseconds: UInt64 = 0
  }

  package let user: String
  package let database: String
  package let processID: Int32
  package let startMicroseconds: UInt64
  package let tableLocks: SessionLocks
  private let redact: @Sendable (String) -> String
  private let state: Mutex<Moment>

  /// - Parameter redact: removes the secrets from the text of a query, before another session sees it.
  package init(
    user: String, database: String, processID: Int32, startMicroseconds: UInt64,
    redact: @escaping @Sendable (String) -> String
  ) {
    self.user = user
    self.database = database
    self.processID = processID
    self.startMicroseconds = startMicroseconds
    self.redact = redact
    tableLocks = SessionLocks(processID: processID)
    state = Mutex(Moment(stateChange: startMicroseconds))
  }

  package var status: SessionStatus {
    let now = state.withLock { $0 }
    var status = SessionStatus(processID: processID)
    (status.user, status.database, status.applicationName) = (user, database, now.applicationName)
    (status.clientAddress, status.start) = (now.clientAddress, startMicroseconds)
    (status.transactionStart, status.queryStart) = (now.transactionStart, now.queryStart)
    (status.stateChange, status.state) = (now.stateChange, now.state.rawValue)
    (status.changedTable, status.progress, status.clientPort) = (now.changedTable, now.progress, now.clientPort)
    status.advisoryLocks = now.advisoryLocks.sorted {
      ($0.key.space, $0.key.number) < ($1.key.space, $1.key.number)
    }.flatMap(\.value)
    status.isUpkeep = now.isUpkeep
    for lock in tableLocks.all where !status.tableLocks.contains(lock) { status.tableLocks.append(lock) }
    status.awaitsAdmission = now.awaitsAdmission
    if let table = now.changedTable.map({ TableID($0) }), case let mode = tableLocks.mode,
      !status.tableLocks.contains(TableLock(table, mode, isGranted: true))
    {
      status.tableLocks.append(TableLock(table, mode, isGranted: false))
    }
    status.query = redact(String(decoding: now.query.utf8.prefix(SessionStatus.queryBytesMax), as: UTF8.self))
    return status
  }

  package func began(_ query: String, at time: UInt64, transactionStart: UInt64, applicationName: String) {
    state.withLock { state in
      if state.state == .idleInTransaction || state.state == .idleInFailedTransaction, time > state.stateChange {
        state.idleInTransactionMicroseconds += time - state.stateChange
      }
      state.state = .active
      state.query = query
      state.queryStart = time
      state.transactionStart = transactionStart
      state.stateChange = time
      state.applicationName = applicationName
    }
  }

  package func awaitsAdmission(_ waits: Bool) { state.withLock { $0.awaitsAdmission = waits } }

  /// Its times end at its last change of state.
  package var counts: SessionCounts {
    state.withLock { state in
      var counts = state.counts
      counts.openMicroseconds = max(state.stateChange, startMicroseconds) - startMicroseconds
      counts.idleInTransactionMicroseconds = state.idleInTransactionMicroseconds
      return counts
    }
  }

  package func becameIdle(_ status: TransactionStatus, at time: UInt64, _ counts: SessionCounts) {
    state.withLock { state in
      state.counts = counts
      switch status {
      case .idle:
        state.state = .idle
        state.transactionStart = nil
      case .inBlock: state.state = .idleInTransaction
      case .failed: state.state = .idleInFailedTransaction
      }
      state.stateChange = time
    }
  }

  /// The session waits for a change of a table's definition to reach everybody; nil: it does no more.
  package func changes(_ table: TableID?) { state.withLock { $0.changedTable = table?.rawValue } }

  /// The advisory locks on a key that the session holds or waits for.
  package func has(_ locks: [AdvisoryLock], on key: AdvisoryLock.Key) {
    state.withLock { $0.advisoryLocks[key] = locks.isEmpty ? nil : locks }
  }

  /// The session begins work that shows its progress; nil: it has ended that.
  package func begin(_ progress: WorkProgress?) { state.withLock { $0.progress = progress } }

  /// Whether such work has begun. A trigger's statements run within it.
  package var showsProgress: Bool { state.withLock { $0.progress != nil } }

  package func advance(_ change: (inout WorkProgress) -> Void) {
    state.withLock { state in
      guard var progress = state.progress else { return }
      change(&progress)
      state.progress = progress
    }
  }

  func attached(_ client: SessionClient) {
    state.withLock { state in
      state.clientAddress = client.address
      state.clientPort = client.port
      state.isUpkeep = client.isUpkeep
    }
  }
}
