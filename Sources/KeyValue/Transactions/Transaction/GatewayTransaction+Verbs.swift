import Keys
import Operations
import Schema
import Values

/// Chooses for each verb between a call of a tablet on this node (`LocalRead`, `LeaderCall`) and requests. A call that returns nil
/// has done nothing.
extension GatewayTransaction {
  package func read(
    _ read: TableRead, seeing versions: ReadVersions, locking: RowLocking?, deadline: Deadline?
  ) async throws(SQLError) -> any RowBatches {
    switch versions {
    case .snapshot:
      if let locking, let locked = LeaderCall.lock(read, locking, in: self) { return ListedBatches(locked.returned) }
      if locking == nil, let rows = LocalRead.rows(of: read, in: self) { return ListedBatches(rows) }
      return try await request(read, locking: locking, at: nil, deadline: deadline)
    case .current: return try await request(read, locking: locking, at: beginCurrentRead(read), deadline: deadline)
    case .newest(let time):
      guard let locking else { return try await requestNewest(read, at: time, deadline: deadline) }
      if let locked = LeaderCall.lock(read, locking, isNewest: true, in: self) { return ListedBatches(locked.returned) }
      return try await requestNewest(read, locking, deadline: deadline)
    }
  }

  package func lock(_ lock: KeyLock, deadline: Deadline?) async throws(SQLError) -> [LockedRow] {
    if let rows = LeaderCall.lock(lock, in: self) { return rows }
    return try await lock.rows(
      in: lock.isNewest
        ? requestNewest(lock.read, lock.locking, deadline: deadline)
        : request(lock.read, locking: lock.locking, at: nil, deadline: deadline))
  }

  @discardableResult
  package func lock(_ lock: RowlessLock, deadline: Deadline?) async throws(SQLError) -> Bool {
    switch lock {
    case .proxies(let locks): return try await take(locks, deadline: deadline)
    case .table(let table):
      try await willLock(table, deadline: deadline)
      return true
    }
  }

  package func write(
    _ mutation: TableMutation, early: EarlyChanges?, deadline: Deadline?
  ) async throws(SQLError) -> MutationResult {
    if let result = LeaderCall.write(mutation, in: self) { return result }
    return try await request(mutation, early: early, deadline: deadline)
  }

  package func write(inOrder mutations: [TableMutation], deadline: Deadline?) async throws(SQLError) {
    var left = mutations.dropFirst(LeaderCall.write(startOf: mutations[...], in: self))
    while !left.isEmpty {
      if left.count > 1, case let batch = try BatchWrite(startOf: left, in: self), batch.count > 1 {
        try await batch.run(deadline: deadline)
        left.removeFirst(batch.count)
      } else {
        _ = try await request(left.removeFirst(), early: nil, deadline: deadline)
      }
      left.removeFirst(LeaderCall.write(startOf: left, in: self))
    }
  }

  package func ship(_ write: LeaderWrite, deadline: Deadline?) async throws(SQLError) -> MutationResult? {
    if let result = call(write) { return result }
    return try await request(write, deadline: deadline)
  }

  private func call(_ write: LeaderWrite) -> MutationResult? {
    guard write.program == nil else { return nil }
    return switch write.step {
    case .change(let mutation): LeaderCall.write(mutation, keysFrom: write.keySource, in: self)
    case .lock(let read, let locking): LeaderCall.lock(read, locking, keysFrom: write.keySource, in: self)
    case .hold: nil
    }
  }
}
