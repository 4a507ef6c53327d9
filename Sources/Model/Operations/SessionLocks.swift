import Keys
import Synchronization

/// The table locks of one session's transaction. The session writes them, and its gateway reads them for the statements of all nodes
/// that have to wait for one. Taking such a lock sends no message.
package final class SessionLocks: Sendable {
  /// What has taken a lock. A change that waits for one of these also waits for those before it.
  package enum Origin: Int, Comparable, Sendable {
    /// `LOCK`, or a definition.
    case command
    /// A prepared query with an asterisk, which fails if it gets other columns.
    case preparedQuery
    case query

    package static func < (a: Origin, b: Origin) -> Bool { a.rawValue < b.rawValue }
  }

  private struct Entry {
    var lock: TableLock
    var origin: Origin
  }

  private struct State {
    /// Oldest first.
    var entries: [Entry] = []
    var mode = TableLock.Mode.accessExclusive
    var holder: (id: TransactionID, end: @Sendable () -> Void)?

    mutating func add(_ lock: TableLock, from origin: Origin) {
      if entries.contains(where: { $0.lock == lock && $0.origin <= origin }) { return }
      entries.append(Entry(lock: lock, origin: origin))
    }
  }

  package let processID: Int32
  private let state = Mutex(State())

  package init(processID: Int32) { self.processID = processID }

  deinit { release() }

  /// The mode in which the running statement locks the tables that it changes.
  package var mode: TableLock.Mode {
    get { state.withLock { $0.mode } }
    set { state.withLock { $0.mode = newValue } }
  }

  package var all: [TableLock] { state.withLock { $0.entries.map(\.lock) } }

  package var count: Int { state.withLock { $0.entries.count } }

  package func locks(upTo origin: Origin) -> [TableLock] {
    state.withLock { $0.entries.filter { $0.origin <= origin }.map(\.lock) }
  }

  /// The running statement has locked a table in `mode`.
  package func add(_ table: TableID) {
    state.withLock { $0.add(TableLock(table, $0.mode, isGranted: true), from: .command) }
  }

  package func add(reading tables: [TableID], from origin: Origin) {
    state.withLock { state in
      for table in tables { state.add(TableLock(table, .accessShare, isGranted: true), from: origin) }
    }
  }

  /// - Parameter count: `count` at the savepoint to which the transaction rolls back.
  package func release(keeping count: Int = 0) {
    let holder = state.withLock { state in
      if state.entries.count > count { state.entries.removeLast(state.entries.count - count) }
      return count == 0 ? state.holder.take() : nil
    }
    holder?.end()
  }

  /// Nil until a statement has asked for the `holder`.
  package var knownHolder: TransactionID? { state.withLock { $0.holder?.id } }

  /// The transaction that stands for these locks in reports of waits. The first call begins it, and it ends with the locks.
  /// - Returns: nil where they have gone meanwhile.
  package func holder(_ begin: () -> (id: TransactionID, end: @Sendable () -> Void)) -> TransactionID? {
    state.withLock { state in
      if state.entries.isEmpty { return nil }
      state.holder = state.holder ?? begin()
      return state.holder?.id
    }
  }
}
