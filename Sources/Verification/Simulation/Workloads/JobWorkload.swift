import CatalogChanges
import Checkers
import Node
import RedisServer
import Runtime
import Schema
import Synchronization
import Values

/// W-JOBS: many Redis clients on the few keys of one queue.
///
/// A script, or a `MULTI` behind a `WATCH`, reads a counter and adds the next job to a log, a list, a stream and a channel.
/// Blocking pops and a consumer group take the jobs, and each node has a subscriber. Each node also has a reader of the stream that
/// blocks without a timeout, and must get every job.
package final class JobWorkload: Workload {
  package let tables: [NewTable] = []
  package let clientCount = 6

  private struct State {
    var ledger = JobLedger()
    /// Of each start of a node.
    var counters: [RedisCounters] = []
    /// By the same numbers: the last job that the node's reader has got.
    var readThrough: [Int] = []
    var last: [[Int]] = []
    var tally = (operations: 0, unknown: 0)

    var unorderedCount: Int { counters.reduce(0) { $0 + $1[.unorderedMessages] } }
  }

  private let roundCount: Int
  private let state = Mutex(State())

  private static let keys = ["count", "log", "list", "stream"]
  private static let createGroup = ["XGROUP", "CREATE", "stream", "group", "0", "MKSTREAM"]
  private static let add = """
    local count = tonumber(redis.call('get', 'count') or 0)
    local last = redis.call('xrevrange', 'stream', '+', '-', 'count', 1)[1]
    assert((last and last[1] or '0-0') == count .. '-0', 'the stream does not end at the count')
    redis.call('set', 'count', count + 1)
    redis.call('rpush', 'log', ARGV[1])
    redis.call('rpush', 'list', count + 1)
    redis.call('xadd', 'stream', count + 1, 'tag', ARGV[1])
    redis.call('publish', 'jobs', ARGV[1])
    return count + 1
    """
  /// Only the lock of a key that does not exist keeps two clients from setting one flag each.
  private static let flag = """
    local count = redis.call('exists', KEYS[1], KEYS[2])
    assert(count < 2, 'both flags are set')
    return count == 0 and redis.call('incr', KEYS[1]) or redis.call('del', KEYS[1], KEYS[2])
    """

  package init(scale: Int) { roundCount = 3 * scale }

  package func run(_ client: SimulatedClient) async {
    let splitsAt = client.number == 0 ? Int(client.random(below: UInt64(2 * roundCount))) : -1
    for round in 0..<roundCount {
      // All clients begin at the same instants.
      await client.loop.sleep(nanoseconds: 1_000_000_000 - client.now % 1_000_000_000)
      if round == splitsAt {
        _ = await client.ask { core throws(SQLError) in
          try await core.run("ALTER TABLE kv0.data SPLIT INTO 3 TABLETS", timeout: "4s")
        }
      }
      for _ in 0..<3 {
        switch client.random(below: 8) {
        case 0..<4: await addJob(client)
        case 4: await pop(client)
        case 5: await readGroup(client)
        default: await send(["EVAL", Self.flag, "2"] + (client.oneIn(2) ? ["a", "b"] : ["b", "a"]), by: client)
        }
      }
    }
  }

  // MARK: Requests

  private typealias Answer = (fate: TransferLedger.Fate, numbers: [Int])

  @discardableResult
  private func send(_ command: [String], by client: SimulatedClient) async -> Answer {
    await ask(client) { front, _ in try await front.execute([command])[0] }
  }

  /// - Parameter body: gets the number of the node's subscriber, too.
  private func ask(_ client: SimulatedClient, _ body: @escaping @Sendable (RedisFront, Int) async throws -> RedisReply)
    async -> Answer
  {
    let reply = await client.ask { [self, registry = client.registry] core throws(SQLError) in
      guard let front = registry.front(of: core), let reply = try? await body(front, subscriber(of: front, core)) else {
        throw SQLError(.cannotConnectNow, "the node has ended")
      }
      return reply
    }
    var answer: Answer = (.refused, [])
    switch reply {
    case .unknown: answer.fate = .unknown
    case .answer(.error(let text)) where text.hasPrefix("UNKNOWN"): answer.fate = .unknown
    case .answer(.error(let text)):
      if ["nothing was changed", "needs cluster version", "NOGROUP", "BUSYGROUP"].contains(where: { text.contains($0) })
      {
        break
      }
      state.withLock { $0.ledger.failures.append(text) }
    case .answer(.nullArray), .refused, .notSent: break
    case .answer(let reply): answer = (.acknowledged, Self.numbers(in: reply))
    }
    state.withLock { $0.tally = ($0.tally.operations + 1, $0.tally.unknown + (answer.fate == .unknown ? 1 : 0)) }
    return answer
  }

  private func subscriber(of front: RedisFront, _ core: NodeCore) -> Int {
    state.withLock { state in
      if let known = state.counters.firstIndex(where: { $0 === front.counters }) { return known }
      let number = state.counters.count
      state.counters.append(front.counters)
      state.readThrough.append(0)
      core.runtime.loops[0].spawn { await self.readStream(as: number, front, core.runtime) }
      front.subscribe(to: "jobs") { [self] tag in
        self.state.withLock { $0.ledger.heard[number, default: []].append(Int(tag) ?? -1) }
      }
      return number
    }
  }

  private func readStream(as number: Int, _ front: RedisFront, _ runtime: Runtime) async {
    while await runtime.sleep(nanoseconds: 100_000_000) {
      let last = state.withLock { $0.readThrough[number] }
      let reply = try? await front.execute([["XREAD", "BLOCK", "0", "STREAMS", "stream", "\(last)"]])[0]
      guard case .aggregate(_, let items)? = reply, let entries = items.last else { continue }
      state.withLock { $0.readThrough[number] = Self.numbers(in: entries).last ?? last }
    }
  }

  /// An id of the stream counts as its job's number.
  private static func numbers(in reply: RedisReply) -> [Int] {
    switch reply {
    case .integer(let number): [number]
    case .bulk(let text): Int(String(decoding: text.prefix { $0 != 45 }, as: UTF8.self)).map { [$0] } ?? []
    case .aggregate(_, let items): items.flatMap { numbers(in: $0).prefix(1) }
    default: []
    }
  }

  private func addJob(_ client: SimulatedClient) async {
    let tag = state.withLock { $0.ledger.begin() }
    let named = client.oneIn(3) ? nil : Self.keys.prefix(client.oneIn(2) ? 4 : 1)
    let answer = await ask(client) { [self] front, subscriber in
      let before = state.withLock { $0.unorderedCount }
      let reply =
        if let named { try await front.execute([["EVAL", Self.add, "\(named.count)"] + named + ["\(tag)"]])[0] } else {
          try await Self.addWatching(tag, front)
        }
      state.withLock { if case .integer = reply, $0.unorderedCount == before { $0.ledger.ordered[tag] = subscriber } }
      return reply
    }
    state.withLock { $0.ledger.end(tag, as: answer.fate, number: answer.numbers.first) }
  }

  private static func addWatching(_ tag: Int, _ front: RedisFront) async throws -> RedisReply {
    guard let version = await front.watch("count") else { return .nullArray }
    let count = try await front.execute([["GET", "count"]])[0]
    if case .error = count { return count }
    let next = (numbers(in: count).first ?? 0) + 1
    let commands = [
      ["SET", "count", "\(next)"], ["RPUSH", "log", "\(tag)"], ["RPUSH", "list", "\(next)"],
      ["XADD", "stream", "\(next)", "tag", "\(tag)"], ["PUBLISH", "jobs", "\(tag)"],
    ]
    let first = try await front.execute(commands, atomically: true, watched: [("count", version)])[0]
    return first == .ok ? .integer(next) : first
  }

  private func pop(_ client: SimulatedClient) async {
    let answer = await send(["BLPOP", "list"] + (client.oneIn(2) ? ["empty"] : []) + ["0.3"], by: client)
    state.withLock {
      if answer.fate == .unknown { $0.ledger.unknownPopCount += 1 } else { $0.ledger.popped += answer.numbers }
    }
  }

  private func readGroup(_ client: SimulatedClient) async {
    if state.withLock({ $0.ledger.delivered.isEmpty }) { await send(Self.createGroup, by: client) }
    let read = [
      "XREADGROUP", "GROUP", "group", "\(client.number)", "COUNT", "1", "BLOCK", "300", "STREAMS", "stream", ">",
    ]
    guard let number = await send(read, by: client).numbers.first else { return }
    let fate = client.oneIn(3) ? .refused : await send(["XACK", "stream", "group", "\(number)"], by: client).fate
    state.withLock { $0.ledger.delivered.append((number, fate)) }
  }

  // MARK: The end

  package func readAtEnd(of cluster: SimulatedCluster) throws {
    let commands = [
      ["LRANGE", "log", "0", "-1"], ["LRANGE", "list", "0", "-1"], ["XRANGE", "stream", "-", "+"],
      ["XPENDING", "stream", "group", "-", "+", "100000"],
    ]
    let last = try cluster.run(on: cluster.members[0]) { [registry = cluster.registry] core in
      try await registry.front(of: core)?.execute(commands, atomically: true) ?? []
    }
    guard last.count == commands.count else { throw SQLError(.serializationFailure, "the last read failed: \(last)") }
    cluster.world.advance(nanoseconds: 3_000_000_000)
    let fronts = cluster.members.compactMap(cluster.registry.core).compactMap(cluster.registry.front)
    state.withLock { state in
      state.last = last.map(Self.numbers)
      for (counters, job) in zip(state.counters, state.readThrough) where job < state.last[2].last ?? 0 {
        guard fronts.contains(where: { $0.counters === counters }) else { continue }
        state.ledger.failures.append("a blocked reader has missed the job behind \(job)")
      }
    }
  }

  package func verdict(read: (String) throws -> [Row]?) throws -> String? {
    state.withLock { $0.ledger.problem(log: $0.last[0], list: $0.last[1], stream: $0.last[2], pending: $0.last[3]) }
  }

  package var tally: (operations: Int, unknown: Int) { state.withLock { $0.tally } }
}
