import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// The advisory locks of a session, which hold in its database on all nodes.
///
/// Each is the lock of a key in `sys.advisory_locks`, in a transaction of its own that never writes. So waiting, `NOWAIT`
/// and the end of a node that dies are those of row locks. But it is kept when its tablet gets another leader.
final class AdvisoryLocks {
  typealias Key = AdvisoryLock.Key

  private struct Hold {
    var transaction: any Transaction
    var isExclusive: Bool
    /// How often the session has taken it, exclusively and shared; and its transaction, which need not count.
    var exclusive = 0
    var shared = 0
    /// When the session's transaction took it, in the order in which locks were taken.
    var takenByTransaction: Int?
    var isFree: Bool { exclusive == 0 && shared == 0 && takenByTransaction == nil }
  }
  private var holds: [Key: Hold] = [:]
  /// Locks that were taken so far: a savepoint remembers how many.
  private(set) var takenCount = 0

  private let activity: SessionActivity

  init(shownIn activity: SessionActivity) { self.activity = activity }

  var isEmpty: Bool { holds.isEmpty }

  /// Whether others may have been given some of them, as this node was cut off for too long.
  var areLost: Bool { holds.values.contains { $0.transaction.hasLostLocks } }

  /// - Returns: false where another session has the lock and `tryLock` does not wait.
  func take(
    _ key: Key, of database: TableDescriptor, _ call: AdvisoryCall, in dataPlane: any DataPlane,
    _ options: TransactionOptions,
    deadline: Deadline?
  ) async throws(SQLError) -> Bool {
    if let hold = holds[key] {
      guard call.isShared || hold.isExclusive else {
        throw .unsupported(
          "taking an advisory lock alone that the session shares", hint: "Unlock it first: pg_advisory_unlock_shared.")
      }
    } else {
      if call.action == .lock { activity.has(AdvisoryLock(key, isShared: call.isShared, isGranted: false), on: key) }
      defer { activity.has(holds[key].map { AdvisoryLock(key, isShared: !$0.isExclusive, isGranted: true) }, on: key) }
      do throws(SQLError) {
        let request = try await AdvisoryLockRequest(
          for: key, of: database, call, in: dataPlane, options, deadline: deadline)
        holds[key] = Hold(transaction: try await request.run(), isExclusive: !call.isShared)
      } catch {
        guard call.action == .tryLock, error.state == .lockNotAvailable else { throw error }
        return false
      }
    }
    takenCount += 1
    if call.isOfTransaction {
      if holds[key]?.takenByTransaction == nil { holds[key]?.takenByTransaction = takenCount }
    } else if call.isShared {
      holds[key]?.shared += 1
    } else {
      holds[key]?.exclusive += 1
    }
    return true
  }

  /// - Returns: whether the session had the lock.
  func release(_ key: Key, isShared: Bool) async -> Bool {
    guard var hold = holds[key], (isShared ? hold.shared : hold.exclusive) > 0 else { return false }
    if isShared { hold.shared -= 1 } else { hold.exclusive -= 1 }
    holds[key] = hold
    await releaseFree()
    return true
  }

  /// Whether some of them go with the transaction.
  var hasThoseOfTransaction: Bool { holds.values.contains { $0.takenByTransaction != nil } }

  /// Lets go of what the session's transaction has taken after the first `count` locks: all of it at its end.
  func transactionEnded(after count: Int = 0) async {
    let taken = holds.filter { $0.value.takenByTransaction.map { $0 > count } ?? false }
    if taken.isEmpty { return }
    for key in taken.keys { holds[key]?.takenByTransaction = nil }
    await releaseFree()
  }

  /// Lets go of all that the session has taken, not of what its transaction has.
  func releaseAll() async {
    for key in holds.keys {
      holds[key]?.exclusive = 0
      holds[key]?.shared = 0
    }
    await releaseFree()
  }

  private func releaseFree() async {
    let free = holds.filter { $0.value.isFree }
    for (key, hold) in free {
      holds[key] = nil
      activity.has(nil, on: key)
      await hold.transaction.rollback()
    }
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
