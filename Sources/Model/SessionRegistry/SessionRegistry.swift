import Keys
import Operations
import Schema
import Synchronization
import Values

/// The sessions of one node, by process id, so that one can look at, cancel or end another.
package final class SessionRegistry: Sendable {
  private struct Entry {
    var activity: SessionActivity
    var cancel: @Sendable (RunningStatement.Reason) -> Void
    var client: SessionClient?
    var channels: TextSet = []
    /// Of the channels.
    var database = ""
    /// When it began to listen to each, on the monotonic clock.
    var listensSince: TextMap<UInt64> = [:]
  }
  private let entries = Mutex<[Int32: Entry]>([:])
  /// What sessions did that have ended, by database.
  private let ended = Mutex<[String: SessionCounts]>([:])
  /// Rows that they have changed since tables were analyzed.
  package let rowsChanged = ChangedRows()
  package let scans = ScanCounts()
  /// Counts the changes of `cron.job` that the node has heard of.
  package let jobChanges = Atomic(0)
  /// The statements that they have run.
  package let statements = StatementStatistics()
  private let connectedMonitor = Mutex<(any MonitorPlane)?>(nil)
  private let lifted = Atomic<UInt64>(0)
  private let restarts = Atomic<UInt64>(0)
  /// How often a transaction could have been replayed, by what came of it.
  package let replays = Mutex<[ReplayOutcome: Int]>([:])

  package init() {}

  /// Nil without a cluster.
  package var monitor: (any MonitorPlane)? { connectedMonitor.withLock { $0 } }

  package func connect(_ monitor: any MonitorPlane) { connectedMonitor.withLock { $0 = monitor } }

  /// Statements that lost against another transaction and ran again without their clients noticing, since the start.
  package var statementRestarts: UInt64 { restarts.load(ordering: .relaxed) }

  /// Statements that ran with the plan of another text.
  package var liftedRuns: UInt64 { lifted.load(ordering: .relaxed) }

  package func countLiftedRun() { lifted.add(1, ordering: .relaxed) }

  package func countRestart() { restarts.add(1, ordering: .relaxed) }

  package func add(_ activity: SessionActivity, cancel: @escaping @Sendable (RunningStatement.Reason) -> Void) {
    entries.withLock { $0[activity.processID] = Entry(activity: activity, cancel: cancel) }
  }

  /// Nil for a session without TLS.
  package func tls(of processID: Int32) -> (version: String, cipher: String)? {
    entries.withLock { $0[processID]?.client?.tls }
  }

  package func attach(_ client: SessionClient, to processID: Int32) {
    entries.withLock { entries in
      entries[processID]?.client = client
      entries[processID]?.activity.attached(client)
    }
  }

  package func remove(_ processID: Int32, _ ending: SessionEnding) {
    guard let activity = entries.withLock({ $0.removeValue(forKey: processID) })?.activity else { return }
    var counts = activity.counts
    counts.open = 0
    switch ending {
    case .orderly: break
    case .abandoned: counts.abandoned = 1
    case .fatal: counts.fatal = 1
    case .killed: counts.killed = 1
    }
    ended.withLock { $0[activity.database, default: SessionCounts()] += counts }
  }

  package func channels(of processID: Int32) -> TextSet { entries.withLock { $0[processID]?.channels ?? [] } }

  /// Changes what a session listens to.
  package func listen(_ processID: Int32, in database: String, at now: UInt64, _ change: (inout TextSet) -> Void) {
    entries.withLock { entries in
      guard var entry = entries[processID] else { return }
      entry.database = database
      change(&entry.channels)
      let before = exchange(&entry.listensSince, with: [:])
      for channel in entry.channels { entry.listensSince[channel] = before[channel] ?? now }
      entries[processID] = entry
    }
  }

  /// Brings messages to the sessions that listen to their channels.
  package func deliver(_ messages: [ChannelMessage]) {
    if messages.contains(where: { $0.channel == CronObjects.channel }) { jobChanges.add(1, ordering: .relaxed) }
    let listeners = entries.withLock { $0.values.filter { !$0.channels.isEmpty } }
    for listener in listeners {
      for message in messages
      where message.database == listener.database && listener.channels.contains(message.channel) {
        listener.client?.hear(message)
      }
    }
  }

  /// Ends the sessions that would have heard a message which this node has missed.
  package func endListeners(of missed: MissedMessages) {
    jobChanges.add(1, ordering: .relaxed)
    let error = SQLError(
      .adminShutdown, "terminating connection because its node has missed notifications",
      hint: "Connect and listen again, and then read what may have changed.")
    let listeners = entries.withLock { $0.filter { !$0.value.channels.isEmpty } }.sorted { $0.key < $1.key }
    for (processID, listener) in listeners
    where listener.listensSince.contains(where: { missed.includes($0.key, listener.database, $0.value) }) {
      end(processID, with: error)
    }
  }

  /// Stops the session's statement, and ends its connection with the error.
  package func end(_ processID: Int32, with error: SQLError) {
    guard let entry = entries.withLock({ $0[processID] }) else { return }
    entry.client?.end(error)
    entry.cancel(.termination)
  }

  /// What all sessions have done, by database.
  package var counts: [String: SessionCounts] {
    let open = entries.withLock { $0.values.map(\.activity) }
    return open.reduce(into: ended.withLock { $0 }) { $0[$1.database, default: SessionCounts()] += $1.counts }
  }

  /// In order of process id.
  package var statuses: [SessionStatus] {
    entries.withLock { $0.values.map(\.activity) }.map(\.status).sorted { $0.processID < $1.processID }
  }

  /// - Returns: whether there is such a session.
  package func signal(_ signal: SessionSignal, to processID: Int32) -> Bool {
    guard let entry = entries.withLock({ $0[processID] }) else { return false }
    let reason: RunningStatement.Reason = signal == .terminate ? .termination : .userRequest
    if signal == .terminate { entry.client?.end(reason.error) }
    entry.cancel(reason)
    return true
  }
}

/// Whom a session serves.
package struct SessionClient: Sendable {
  /// An IP address; nil where there is none.
  package var address: String?
  package var port: UInt16?
  /// As in `SessionStatus`.
  package var isUpkeep = false
  /// Ends the connection with a FATAL error, as soon as no statement runs. From any thread.
  package var end: @Sendable (SQLError) -> Void
  /// Tells it, between its transactions, what came by a channel that it listens to. From any thread.
  package var hear: @Sendable (ChannelMessage) -> Void = { _ in }
  /// Nil without TLS.
  package var tls: (version: String, cipher: String)?

  package init(address: String?, end: @escaping @Sendable (SQLError) -> Void) {
    self.address = address
    self.end = end
  }
}

package enum TransactionStatus: UInt8, Sendable {
  case idle = 0x49  // I
  case inBlock = 0x54  // T
  case failed = 0x45  // E
}
