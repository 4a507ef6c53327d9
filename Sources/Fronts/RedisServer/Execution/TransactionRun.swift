import Keys
import Runtime
import Schema
import Values

/// Runs requests as one transaction at their gateway, over any tablets and databases.
final class TransactionRun: @unchecked Sendable {
  // `@unchecked`: one task uses it at a time.

  /// A script that may write has begun to walk over a database which the transaction does not hold.
  private struct NotHeld: Error { let database: Int }

  /// A script has begun where its role may only read, and writes to another database.
  private struct NotLocking: Error {}

  /// A script has waited long for a key that its call does not name. It begins again, and then waits without a thread and in key order.
  private struct SlowKey: Error {}

  /// The snapshot may lack a writer that found alive what the snapshot shows as expired.
  private struct Stale: Error {}

  /// After so many stale snapshots a read takes locks, as a write does. A role that may not lock starts over.
  private static var snapshotsMax: Int { 4 }
  /// Far more than a commit takes, also with elections.
  static var commitMilliseconds: Int { 60_000 }

  let services: RedisServices
  let loop: any Loop
  let caller: Caller
  var role: RoleID { caller.role }
  private var effects = Effects()
  private var turn: MessageOrder.Turn?
  /// By database, the keys that scripts have used without naming them.
  private var foundKeys: [Int: [Bytes]] = [:]
  private var slowKeyNanoseconds: UInt64 = 250_000_000
  private let rows: FetchedRows
  private let fetcher: RowFetcher
  private let space: Keyspace
  private var tables: [Int: KeyTable]
  private var expiries: ExpiryCheck
  private var isLarge = false
  private var hasScript = false

  /// - Throws: with nothing changed, unless the error is 40003.
  static func run(_ requests: ArraySlice<Request>, as caller: Caller, _ services: RedisServices, on loop: any Loop)
    async throws -> Outcome
  {
    var (tables, keys): ([Int: KeyTable], [Int: [Bytes]]) = ([:], [:])
    let role = caller.role
    for request in requests { keys[request.calls[0].database, default: []] += request.busyKeys }
    for call in requests.lazy.flatMap(\.calls) {
      try caller.requireWritable(for: call.privileges)
      let table = try await services.databases.table(call.database, for: role, needing: call.privileges)
      if tables[call.database] == nil { tables[call.database] = table }
      keys[call.database, default: []] += call.keys
    }
    services.counters.add(.transactions)
    var writes = requests.contains {
      $0.calls.contains { $0.command.access == .writes && caller.mayLock(in: $0.database, services) }
    }
    var slowCount = 0
    var walked = Set(requests.flatMap(\.calls).filter(\.command.walksKeys).map(\.database))
    var (expiries, staleCount) = (ExpiryCheck(services.plane), 0)
    while true {
      // A lock may be a write. A script that only reads runs on a standby, too.
      let locks = (writes || staleCount == snapshotsMax) && !services.plane.catalog.isStandby
      let run = TransactionRun(tables, locks: locks, expiries, caller, services, loop)
      run.slowKeyNanoseconds <<= min(slowCount, 16)
      do {
        return try await run.run(requests, keys: keys, holding: locks ? walked : [])
      } catch {
        if let turn = run.turn { services.order.abandon(turn) }
        if (error as? SQLError)?.state != .statementCompletionUnknown { await run.fetcher.rollBack() }
        switch error {
        // Tables come before keys, or two such scripts would wait for each other.
        case let missing as NotHeld: walked.insert(missing.database)
        case is NotLocking: writes = true
        case is SlowKey:
          slowCount += 1
          keys.merge(run.foundKeys, uniquingKeysWith: +)
          for database in keys.keys.sorted() {
            tables[database] = try await services.databases.table(database, for: role, needing: .select)
          }
        case is Stale:
          guard staleCount + 1 < snapshotsMax || run.tables.keys.allSatisfy({ caller.mayLock(in: $0, services) }) else {
            throw SQLError(.serializationFailure, "keys keep expiring while writers hold them")
          }
          (expiries, staleCount) = (run.expiries, staleCount + 1)
          expiries.isStale = false
          for database in tables.keys.sorted() {
            tables[database] = try await services.databases.table(database, for: role, needing: .select)
          }
        default: throw error
        }
        services.counters.add(.reruns)
      }
    }
  }

  private init(
    _ tables: [Int: KeyTable], locks: Bool, _ expiries: ExpiryCheck, _ caller: Caller, _ services: RedisServices,
    _ loop: any Loop
  ) {
    (self.tables, self.expiries, self.caller, self.services, self.loop) = (tables, expiries, caller, services, loop)
    rows = FetchedRows(within: services.runtime.memory, locks: locks)
    fetcher = RowFetcher(services, into: rows, as: caller)
    space = Keyspace(over: rows, now: 0, seed: services.runtime.random.next())
  }

  private func run(
    _ requests: ArraySlice<Request>, keys: [Int: [Bytes]], holding held: Set<Int>
  ) async throws -> Outcome {
    isLarge = requests.contains { $0.byteCount > Lanes.bytesMax }
    hasScript = requests.contains(where: \.hasScript)
    try await fetcher.begin { [tables] in
      let walks = requests.contains { $0.calls.contains(where: \.command.walksKeys) }
      return tables.values.flatMap { walks ? [$0.relation.wholeRange] : $0.ranges(around: keys[$0.database] ?? []) }
        .merged
    }
    for database in held.sorted() {
      let table = try await services.databases.table(database, for: role, needing: .select)
      if fetcher.locks(in: table) { tables[database] = try await fetcher.hold(table) }
    }
    // A snapshot's keys expire by its own time, and locked ones by the time of the locks.
    space.now = services.circumstances.milliseconds
    for (database, table) in tables.sorted(by: { $0.key < $1.key }) {
      try await perform {
        try await self.fetcher.fetch(heads: keys[database] ?? [], in: table)
        try await self.fetcher.fetch(membersOf: requests.flatMap(\.calls), in: table)
      }
    }
    if fetcher.locks { space.now = services.circumstances.milliseconds }
    var all: [Reply] = []
    for request in requests {
      var replies = Request.Replies(to: request)
      effects.scope = request.scope
      for call in request.calls {
        let own: Reply
        if call.isScript {
          own = try await ScriptRun(call, in: self).reply()
        } else if call.publishes {
          own = try publish(call)
        } else {
          own = try await reply(to: call, mode: request.mode)
        }
        try rows.keep(bytes: own.byteCount)
        guard let whole = replies.add(own) else { continue }
        all.append(whole)
        break
      }
    }
    if expiries.isStale { throw Stale() }
    // A blocked command runs again anyway, so its attempt need not be checked by a commit.
    if all.allSatisfy(\.isBlocked), effects.messages.isEmpty {
      await fetcher.rollBack()
    } else {
      if fetcher.locks {
        try await perform { [self] in
          try space.stampHeads(expiringBefore: services.circumstances.milliseconds + Self.commitMilliseconds)
          try await fetcher.write(space.buffer, isLast: true)
        }
      }
      if !effects.messages.isEmpty { turn = await services.order.open(for: effects.messages, in: Array(tables.values)) }
      try await fetcher.commit(on: loop)
    }
    var outcome = Outcome(replies: all, readyKeys: space.readyKeys)
    outcome.messages = effects.messages
    outcome.sightings = effects.sightings
    outcome.tally = effects.tally
    outcome.turn = turn
    return await services.order.publish([outcome], in: Array(tables.values), on: loop)[0]
  }

  func publish(_ call: Call) throws -> Reply {
    try rows.keep(bytes: call.byteCount)
    do { return try effects.publish(call) } catch let error as CommandError { return error.reply }
  }

  func reply(to call: Call, mode: Request.Mode) async throws -> Reply {
    guard KeyScans.counts(call.command), let table = tables[call.database], let time = try await fetcher.snapshotTime()
    else { return try await complete(call, mode: mode) }
    space.census = await services.censuses.census(of: table, at: time)
    defer { space.census = nil }
    let reply = try await complete(call, mode: mode)
    if let census = space.census, census.changed == [], !expiries.isStale {
      services.censuses.keep(census, of: table, at: time)
    }
    return reply
  }

  private func complete(_ call: Call, mode: Request.Mode) async throws -> Reply {
    try Task.checkCancellation()
    if space.buffer.byteCount > FetchedRows.changedBytesMax {
      try await perform { try await self.fetcher.write(self.space.buffer) }
    }
    space.mode = mode
    effects.begin(call, in: space)
    let messageCount = effects.messages.count
    let sightingCount = effects.sightings.count
    let reply: Reply
    do {
      reply = try await rows.complete(in: space) {
        try await perform { try self.effects.reply(to: call, in: self.space) }
      } supply: { miss in
        try await confirmExpiries()
        try await perform { try await self.supply(miss, for: call) }
      }
    } catch let error as CommandError {
      return error.reply
    }
    try await confirmExpiries()
    try rows.keep(bytes: effects.messages[messageCount...].reduce(0) { $0 + $1.byteCount })
    try rows.keep(bytes: effects.sightings[sightingCount...].reduce(0) { $0 + $1.key.byteCount })
    return reply
  }

  private func confirmExpiries() async throws {
    let expired = exchange(&rows.expired, with: [:])
    for (database, heads) in expired.sorted(by: { $0.key < $1.key }) {
      if let table = tables[database] { try await expiries.confirm(heads, in: table) }
    }
  }

  /// Work on much data runs on a thread for queries, since the loop also drives consensus.
  private func perform<Value: Sendable>(_ work: @escaping @Sendable () async throws -> Value) async throws -> Value {
    guard isLarge || rows.isHeavy || space.buffer.byteCount > 2 * FetchedRows.changedBytesMax,
      let thread = services.runtime.queries.last
    else { return try await work() }
    return try await Task(executorPreference: thread) { try await work() }.valueOrCancellation()
  }

  private func fetch(found keys: [Bytes], in table: KeyTable) async throws {
    guard hasScript, fetcher.locks(in: table), keys.count <= Lanes.keysMax else {
      return try await fetcher.fetch(heads: keys, in: table)
    }
    foundKeys[table.database, default: []] += keys
    let task = Task(executorPreference: loop) { try await self.fetcher.fetch(heads: keys, in: table) }
    let timer = loop.schedule(after: slowKeyNanoseconds, task.cancel)
    defer { timer.cancel() }
    do { try await task.valueOrCancellation() } catch  where task.isCancelled {}
    try Task.checkCancellation()
    if task.isCancelled { throw SlowKey() }
  }

  private func supply(_ miss: FetchedRows.Miss, for call: Call) async throws {
    switch miss {
    case .table(let database):
      try caller.requireWritable(for: call.privileges)
      let current = try await services.databases.table(database, for: role, needing: call.privileges)
      let table = tables[database] ?? current
      if call.command.access == .writes, !fetcher.locks(in: table) {
        guard fetcher.locks else { throw NotLocking() }
        throw SQLError(.serializationFailure, "the role's privileges have changed")
      }
      if call.command.walksKeys, fetcher.locks(in: table), !fetcher.heldDatabases.contains(database) {
        throw NotHeld(database: database)
      }
      tables[database] = table
      rows.tables[database] = table
    case .thread: break
    case .heads(let keys, let table):
      try await fetch(found: keys + (table.database == call.database ? call.keys : []), in: table)
    case .members(let keys, let table): try await fetcher.fetch(members: keys, in: table)
    case .page(let query): try await fetcher.fetch(query)
    case .room:
      try await fetcher.write(space.buffer)
      space.bufferWasEmptied()
    }
  }
}
