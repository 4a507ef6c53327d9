import Keys
import Operations
import Plan
import Schema
import SessionRegistry
import Values

/// The advisory locks of a session, which hold in its database on all nodes.
///
/// Each is the lock of a key in `sys.advisory_locks`, in a transaction of its own that never writes. So waiting, `NOWAIT`
/// and the end of a node that dies are those of row locks. But it is kept when its tablet gets another leader.
final class AdvisoryLocks {
  typealias Key = AdvisoryLock.Key

  /// One mode of a lock: how often the session has asked for it, and the locks of keys that it consists of.
  private struct Mode {
    var sessionCount = 0
    /// When the session's transaction took it, in the order in which locks were taken.
    var takenByTransaction: Int?
    var kept: [any KeptLock] = []
    var isWanted: Bool { sessionCount > 0 || takenByTransaction != nil }
  }

  private struct Hold {
    var exclusive = Mode()
    /// Without a kept lock, the exclusive lock stands in for it.
    var shared = Mode()
    /// Whether the shared lock is a turn and a reservation, which an exclusive lock of the session can stand beside.
    var isReserved = false

    subscript(isShared isShared: Bool) -> Mode {
      get { isShared ? shared : exclusive }
      set { if isShared { shared = newValue } else { exclusive = newValue } }
    }

    /// Removes the kept locks that no wanted mode needs.
    /// - Returns: these, in the order in which they have to end.
    mutating func removeUnneeded() -> [any KeptLock] {
      var unneeded: [any KeptLock] = []
      if !exclusive.isWanted, !shared.isWanted || !shared.kept.isEmpty {
        unneeded += exchange(&exclusive.kept, with: [])
      }
      if !shared.isWanted {
        unneeded += exchange(&shared.kept, with: [])
        isReserved = false
      }
      return unneeded
    }
  }
  private var holds: [Key: Hold] = [:]
  /// Locks that were taken so far: a savepoint remembers how many.
  private(set) var takenCount = 0

  private let activity: SessionActivity

  init(shownIn activity: SessionActivity) { self.activity = activity }

  var isEmpty: Bool { holds.isEmpty }

  /// Whether others may have been given some of them, as this node was cut off for too long.
  var areLost: Bool {
    !isEmpty
      && holds.values.contains { hold in
        hold.exclusive.kept.contains { $0.isLost }
          || hold.shared.kept.contains { $0.isLost }
      }
  }

  /// - Returns: false where another session has the lock and `tryLock` does not wait.
  func take(
    _ key: Key, of database: TableDescriptor, _ call: AdvisoryCall, in dataPlane: any DataPlane,
    _ options: TransactionOptions,
    deadline: Deadline?
  ) async throws(SQLError) -> Bool {
    defer { show(key) }
    let known = holds[key]?[isShared: call.isShared]
    if known?.isWanted != true, known?.kept.isEmpty != false {
      if call.action == .lock { show(key, awaiting: AdvisoryLock(key, isShared: call.isShared, isGranted: false)) }
      do throws(SQLError) {
        let request = try await AdvisoryLockRequest(
          for: key, of: database, call, in: dataPlane, options, deadline: deadline)
        try await acquire(key, isShared: call.isShared, by: request)
      } catch {
        guard call.action == .tryLock, error.state == .lockNotAvailable else { throw error }
        return false
      }
    }
    takenCount += 1
    if !call.isOfTransaction {
      holds[key]?[isShared: call.isShared].sessionCount += 1
    } else if known?.takenByTransaction == nil {
      holds[key]?[isShared: call.isShared].takenByTransaction = takenCount
    }
    return true
  }

  /// Gets a mode that the session lacks. Where this fails, the session still has the other one.
  private func acquire(_ key: Key, isShared: Bool, by request: AdvisoryLockRequest) async throws(SQLError) {
    guard let hold = holds[key] else {
      var hold = Hold()
      hold[isShared: isShared].kept = [try await request.run()]
      holds[key] = hold
      return
    }
    if isShared {
      do throws(SQLError) {
        try await reserve(key, by: request, mayWait: false)
      } catch  where error.state == .lockNotAvailable {
        // A leader of the previous release allows no lock beside an exclusive one, which then has to stay.
      }
    } else {
      if !hold.isReserved { try await reserve(key, by: request, mayWait: true) }
      let upgraded = try await request.upgrade.run()
      holds[key]?.exclusive.kept = [upgraded]
    }
  }

  /// Makes a turn and a reservation the session's shared lock.
  private func reserve(_ key: Key, by request: AdvisoryLockRequest, mayWait: Bool) async throws(SQLError) {
    let turn = try await request.turn.run()
    let reservation: any KeptLock
    do throws(SQLError) {
      reservation = try await request.reservation(mayWait: mayWait).run()
    } catch {
      await turn.release()
      throw error
    }
    // The reservation is only worth something if the session has held the lock until now.
    guard !areLost, let former = holds[key]?.shared.kept else {
      await turn.release()
      await reservation.release()
      throw SQLError(.adminShutdown, "advisory locks are lost")
    }
    holds[key]?.shared.kept = [turn, reservation]
    holds[key]?.isReserved = true
    for lock in former { await lock.release() }
  }

  private func show(_ key: Key, awaiting awaited: AdvisoryLock? = nil) {
    var locks: [AdvisoryLock] = []
    if let hold = holds[key] {
      if !hold.exclusive.kept.isEmpty { locks.append(AdvisoryLock(key, isShared: false, isGranted: true)) }
      if hold.shared.isWanted { locks.append(AdvisoryLock(key, isShared: true, isGranted: true)) }
    }
    if let awaited { locks.append(awaited) }
    activity.has(locks, on: key)
  }

  /// - Returns: whether the session had the lock.
  func release(_ key: Key, isShared: Bool) async -> Bool {
    guard let mode = holds[key]?[isShared: isShared], mode.sessionCount > 0 else { return false }
    holds[key]?[isShared: isShared].sessionCount -= 1
    await releaseUnneeded(of: key)
    return true
  }

  /// Whether some of them go with the transaction.
  var hasThoseOfTransaction: Bool {
    !isEmpty && holds.values.contains { $0.exclusive.takenByTransaction != nil || $0.shared.takenByTransaction != nil }
  }

  /// Lets go of what the session's transaction has taken after the first `count` locks: all of it at its end.
  func transactionEnded(after count: Int = 0) async {
    guard hasThoseOfTransaction else { return }
    await changeAll { mode in
      if let taken = mode.takenByTransaction, taken > count { mode.takenByTransaction = nil }
    }
  }

  /// Lets go of all that the session has taken, not of what its transaction has.
  func releaseAll() async { await changeAll { $0.sessionCount = 0 } }

  private func changeAll(_ change: (inout Mode) -> Void) async {
    var changed: [Key] = []
    for (key, before) in holds {
      var hold = before
      change(&hold.exclusive)
      change(&hold.shared)
      holds[key] = hold
      if hold.exclusive.isWanted != before.exclusive.isWanted || hold.shared.isWanted != before.shared.isWanted {
        changed.append(key)
      }
    }
    for key in changed.sorted(by: { ($0.space, $0.number) < ($1.space, $1.number) }) { await releaseUnneeded(of: key) }
  }

  private func releaseUnneeded(of key: Key) async {
    guard var hold = holds[key] else { return }
    let unneeded = hold.removeUnneeded()
    holds[key] = hold.exclusive.isWanted || hold.shared.isWanted ? hold : nil
    show(key)
    for lock in unneeded { await lock.release() }
  }
}

extension SQLSession {
  func advisory(
    _ call: AdvisoryCall, _ keys: [Datum], sink: any ResultSink
  ) async throws(SQLError) -> Datum {
    if call.action == .unlockAll {
      await advisoryLocks.releaseAll()
      return .text("")
    }
    let key: AdvisoryLocks.Key
    switch keys.count == 1 ? (keys[0], .null) : (keys[0], keys[1]) {
    case (.int8(let number), _): key = AdvisoryLocks.Key(space: 1, number: number)
    case (.int4(let high), .int4(let low)):
      key = AdvisoryLocks.Key(space: 2, number: Int64(high) << 32 | Int64(UInt32(bitPattern: low)))
    default: return .null
    }
    if call.action == .unlock {
      let wasHeld = await advisoryLocks.release(key, isShared: call.isShared)
      if !wasHeld {
        let type = call.isShared ? "ShareLock" : "ExclusiveLock"
        try await warn(SQLState(code: "01000"), "you don't own a lock of type \(type)", sink)
      }
      return .bool(wasHeld)
    }
    guard !settings.isOnStandby else { throw .unsupported("an advisory lock on a standby") }
    let options = TransactionOptions(
      lockTimeoutMilliseconds: UInt64(settings.lockTimeoutMilliseconds), processID: facts.processID)
    let isHeld = try await advisoryLocks.take(
      key, of: facts.databaseObject(in: catalog), call, in: dataPlane, options, deadline: statementDeadline())
    return call.action == .lock ? .text("") : .bool(isHeld)
  }
}
