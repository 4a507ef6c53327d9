import Coding
import Keys
import Operations
import Schema
import Synchronization

/// The sessions of this node that may hold table locks.
final class LockingSessions: Sendable {
  private struct Entry: Sendable {
    weak var locks: SessionLocks?
  }

  private let state = Mutex<(entries: [Entry], liveCount: Int)>(([], 0))

  func add(_ locks: SessionLocks) {
    state.withLock { state in
      state.entries.append(Entry(locks: locks))
      guard state.entries.count > 2 * state.liveCount else { return }
      state.entries.removeAll { $0.locks == nil }
      state.liveCount = state.entries.count
    }
  }

  var all: [SessionLocks] { state.withLock { $0.entries }.compactMap(\.locks) }

  subscript(processID: Int32?) -> SessionLocks? { all.last { $0.processID == processID } }
}

/// Asks a node which of its sessions have table locks that a statement has to wait for.
struct LockQuestion: Sendable {
  var tables: [TableID]
  var mode: TableLock.Mode
  /// That of the statement.
  var session: Int32
  /// The last kind of locks that count.
  var origin = SessionLocks.Origin.command
  /// The tables that the statement's transaction has locked against queries. A session that has read one of them came later. It may
  /// wait for that transaction already, so to wait for it would risk a deadlock that PostgreSQL's blocked reader cannot have.
  var held: [TableID] = []

  func concerns(_ other: SessionLocks) -> Bool {
    guard other.processID != session else { return false }
    let isEarlier = origin != .command && !other.all.contains { held.contains($0.table) }
    return other.locks(upTo: isEarlier ? origin : .command).contains {
      tables.contains($0.table) && $0.mode.crosses(mode)
    }
  }
}

extension LockQuestion: Record {
  static var blank: Self { Self(tables: [], mode: .accessShare, session: 0) }

  mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&tables)
    try coder.field(&held)
    try coder.field(&mode)
    try coder.bitPattern(&session)
    try coder.field(&origin)
  }
}

extension TableLock.Mode: Coded {}
extension SessionLocks.Origin: Coded {}
