import Operations
import Runtime
import Values

/// One run of a batch at its leader, within one turn of the loop.
final class BatchRun {
  private typealias Declined = TabletRows.Declined

  let space: Keyspace
  /// Far more than it takes until the commit has its time. As a rule that is in this turn of the loop.
  var commitMilliseconds = 1_000
  /// Whether a read that has to wait stops the batch, which the node then runs again. Tablets often wait a moment for a common time.
  var waitsAsWhole = false
  private let rows: TabletRows
  private let services: RedisServices
  private var effects = Effects()
  /// Those that the running job has brought.
  private var audiences: [(channel: Bytes, count: Int)] = []
  private var scriptNanoseconds: UInt64 = 0

  /// A batch whose scripts have run so long takes no further request.
  private static var scriptNanosecondsMax: UInt64 { 20_000_000 }
  /// What the scripts of one request may take here.
  private static var scriptMillisecondsMax: Int { 100 }

  init(over rows: TabletRows, _ services: RedisServices) {
    self.rows = rows
    self.services = services
    space = Keyspace(over: rows, now: services.circumstances.milliseconds, seed: services.runtime.random.next())
  }

  /// - Returns: an `Outcome` for each job.
  func run(_ batch: LeaderBatch, write: () throws(SQLError) -> Void) throws(SQLError) -> [Row] {
    defer { services.counters.addRead(rows: rows.rowCount, bytes: rows.byteCount) }
    var outcomes = try batch.jobs.map(outcome)
    try write()
    if rows.locks, let first = outcomes.firstIndex(where: { !$0.messages.isEmpty }) {
      outcomes[first].turn = services.order.open()
    }
    return outcomes.map(\.row)
  }

  /// A job ends before its first request that cannot run here and now.
  private func outcome(of requests: ArraySlice<Request>) throws(SQLError) -> Outcome {
    var outcome = Outcome()
    effects = Effects()
    audiences = requests.first?.audiences ?? []
    for request in requests {
      guard rows.hasRoomForRequest, space.buffer.byteCount < TabletRows.changedBytesMax,
        scriptNanoseconds < Self.scriptNanosecondsMax
      else { break }
      let mark = space.buffer.mark
      let messageCount = effects.messages.count
      let sightingCount = effects.sightings.count
      effects.scope = request.scope
      do {
        let reply = try reply(to: request)
        // The log's entry holds the messages and the sightings, too.
        for message in effects.messages[messageCount...] { try rows.spend(rows: 0, bytes: message.byteCount) }
        for sighting in effects.sightings[sightingCount...] { try rows.spend(rows: 0, bytes: sighting.key.name.count) }
        outcome.replies.append(reply)
        outcome.tally = effects.tally
      } catch {
        if waitsAsWhole, let stop = error as? SQLError { throw stop }
        space.buffer.rollBack(to: mark)
        effects.messages.removeSubrange(messageCount...)
        effects.sightings.removeSubrange(sightingCount...)
        outcome.stop = (error as? Declined)?.stop ?? .needsTransaction
        outcome.lack = (error as? Declined)?.lack
        break
      }
    }
    swap(&outcome.readyKeys, &space.readyKeys)
    outcome.messages = effects.messages
    outcome.sightings = effects.sightings
    return outcome
  }

  private func reply(to request: Request) throws -> Reply {
    rows.beginRequest(changedBytes: space.buffer.byteCount)
    var replies = Request.Replies(to: request)
    for call in request.calls {
      var own: Reply
      do {
        switch call.command.action {
        case .data: own = try reply(to: call, mode: request.mode)
        case .script: own = try reply(toScript: call)
        case .session: own = try effects.publish(call)
        }
      } catch let error as CommandError { own = error.reply }
      if !space.buffer.changes.isEmpty || call.isScript {
        // What the batch has written itself is read at no cost, and the log's entry holds the replies.
        try rows.spend(rows: 0, bytes: own.byteCount / 2)
      }
      if !space.buffer.changes.isEmpty { try space.stampHeads(expiringBefore: space.now + commitMilliseconds) }
      try rows.stepEnded(changedBytes: space.buffer.byteCount)
      if let reply = replies.add(own) { return reply }
    }
    return .array([])
  }

  private func reply(to call: Call, mode: Request.Mode) throws -> Reply {
    space.mode = mode
    effects.begin(call, in: space)
    return try effects.reply(to: call, in: space)
  }

  // MARK: Scripts

  private func script(for call: Call) throws -> Script {
    let word = call.arguments[1]
    if let digest = call.scriptDigest {
      guard let script = services.scripts.own(digest) else { throw Declined(stop: .none, lack: .script) }
      return script
    }
    if call.isFunction {
      let script = FunctionStore(services: services, loop: services.peers.loop).script(pinnedAs: word)
      if let script, script.code.count <= 2 * ScriptCache.briefBytesMax { return script }
    } else {
      if let script = try services.scripts.loadAtOnce(word) { return script }
      services.peers.loop.spawn { [services] in _ = try? await services.scripts.load(word) }
    }
    throw Declined(stop: .needsTransaction)
  }

  private func reply(toScript call: Call) throws -> Reply {
    let clock = services.runtime.clock
    let began = clock.monotonicNanoseconds()
    defer { scriptNanoseconds += clock.monotonicNanoseconds() - began }
    let found = try script(for: call)
    let left = Self.scriptMillisecondsMax - Int(scriptNanoseconds / 1_000_000)
    guard found.source.count <= ScriptCache.briefBytesMax, left > 0 else { throw Declined(stop: .needsTransaction) }
    let script = try ScriptCall(call, of: found)
    // Lua reads the machine's clock, on which a simulation must not depend.
    let limits = LuaState.Limits.brief(milliseconds: services.isSimulated ? 1 << 30 : left)
    return try script.run(within: limits, seed: services.runtime.random.next()) { [self] in
      try reply(fromScript: try script.call($0, in: call.database))
    }
  }

  private func reply(fromScript call: Call) throws -> Reply {
    try rows.spend(rows: 1, bytes: call.publishes ? call.byteCount : 0)
    try rows.stepEnded(changedBytes: space.buffer.byteCount)
    // The scripts of a role that may not write come in batches of reads.
    guard rows.locks || call.privileges == .select, call.mayRunAtLeader else { throw Declined(stop: .needsTransaction) }
    guard case .session(let command) = call.command.action else { return try reply(to: call, mode: .atomic) }
    if let reply = try command.plainReply(to: call.arguments, services) { return reply }
    guard command == .publish else { throw Declined(stop: .needsTransaction) }
    _ = try effects.publish(call)
    let channel = call.arguments[1]
    if let known = audiences.first(where: { $0.channel == channel }) { return .integer(known.count) }
    guard services.channels.nodes(hearing: channel, isShard: false).isEmpty else {
      throw Declined(stop: .none, lack: .audience(channel: channel))
    }
    return .integer(services.channels.deliver(nil, on: channel, isShard: false))
  }
}
