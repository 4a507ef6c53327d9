import CatalogChanges
import Checkers
import Node
import RedisServer
import Runtime
import Schema
import Synchronization
import Values

/// W-KV: Redis commands in batches and in transactions, while the database is created, converted, split and swept.
///
/// Strings and fields of hashes are registers, whose histories must be linearizable. Transfers by `MULTI` must be whole, and happen once.
/// No reader sees a later write of a pipeline without an earlier one. A value that a tracking client has cached, and of which it has no invalidation, must be the last one.
package final class KeyValueWorkload: Workload {
  package let tables: [NewTable] = []
  package let clientCount = 5

  private struct State {
    var histories: [Int: [RegisterOperation]] = [:]
    var ledger = TransferLedger()
    var problems: [String] = []
    var last: [RedisReply] = []
    var caches: [Cache] = []
    /// By client, the number of its pipeline of steps that has not wholly succeeded. It sends no further one.
    var brokenSteps: [Int: Int] = [:]
    /// The numbers that a pipeline has read in a client's steps, from the last step to the first.
    var seenSteps: [(writer: Int, numbers: [Int])] = []
  }

  /// Of a client that has read one register.
  private struct Cache {
    let register: Int
    weak var front: RedisFront?
    var value: RedisReply?
  }

  private let operationsPerClient: Int
  private let registerCount: Int
  private let state = Mutex(State())

  private static let accounts = (0..<TransferLedger.accountCount).map { "account:\($0)" }

  package init(scale: Int) { (operationsPerClient, registerCount) = (16 * scale, 4 * scale) }

  package func run(_ client: SimulatedClient) async {
    let splitsAt = client.number == 0 ? Int(client.random(below: UInt64(operationsPerClient))) : -1
    // Where that comes before the first command, the cluster converts the database under load.
    if client.oneIn(3) {
      _ = await client.ask { core throws(SQLError) in try await core.run(RedisFront.untaggedDefinition, timeout: "4s") }
    }
    for number in 0..<operationsPerClient {
      await client.think(maxNanoseconds: client.oneIn(2) ? 600_000_000 : 1_000_000)
      if number == splitsAt {
        _ = await client.ask { core throws(SQLError) in
          try await core.run("ALTER TABLE kv0.data SPLIT INTO 3 TABLETS", timeout: "4s")
        }
      }
      switch client.random(below: 13) {
      case 10: await writeSteps(number + 1, by: client)
      case 11..<13: await readSteps(of: Int(client.random(below: UInt64(clientCount))), by: client)
      case 0..<6: await useRegisters(client, new: Int64(client.number * 1_000_000 + number * 10))
      case 6..<8: await transfer(client)
      case 8:
        if case .answer(let replies) = await send([["MGET"] + Self.accounts], by: client),
          let all = Self.numbers(replies[0])
        {
          state.withLock { $0.ledger.saw(balances: all) }
        }
      default:
        _ = await client.ask { [registry = client.registry] core in try? await registry.front(of: core)?.sweep() }
      }
    }
  }

  private func send(_ commands: [[String]], atomically: Bool = false, by client: SimulatedClient) async
    -> SimulatedClient.Reply<[RedisReply]>
  {
    await client.ask { [registry = client.registry] core throws(SQLError) in
      guard let replies = try? await registry.front(of: core)?.execute(commands, atomically: atomically) else {
        throw SQLError(.cannotConnectNow, "the node has ended")
      }
      return replies
    }
  }

  private func fate(of reply: RedisReply) -> TransferLedger.Fate {
    guard case .error(let text) = reply else { return .acknowledged }
    if text.hasPrefix("UNKNOWN") { return .unknown }
    if !text.hasSuffix("nothing was changed"), !text.contains("needs cluster version") {
      state.withLock { $0.problems.append("a command failed: \(text)") }
    }
    return .refused
  }

  private static func number(_ reply: RedisReply) -> Int? {
    if case .bulk(let digits) = reply { Int(String(decoding: digits, as: UTF8.self)) } else { nil }
  }

  private static func numbers(_ reply: RedisReply) -> [Int]? {
    if case .aggregate(_, let items) = reply { items.map { number($0) ?? 0 } } else { nil }
  }

  // MARK: Registers

  /// An odd register is the one field of a hash, which `DEL` leaves to the sweeper.
  private static func command(_ kind: RegisterOperation.Kind, on register: Int) -> [String] {
    let key = register % 3 == 0 ? "{tag}:register:\(register)" : "register:\(register)"
    guard register % 2 == 1 else { return kind.command(onString: key) }
    return switch kind {
    case .read: ["HGET", key, "field"]
    case .upsert(let new): ["HSET", key, "field", "\(new)"]
    case .insert(let new, _): ["HSETNX", key, "field", "\(new)"]
    case .update, .compareAndSet, .delete: ["DEL", key]
    }
  }

  /// A pipeline of up to eight commands.
  private func useRegisters(_ client: SimulatedClient, new: Int64) async {
    let count = client.oneIn(2) ? 1 : 1 + Int64(client.random(below: 8))
    let operations = (0..<count).map { place -> (register: Int, kind: RegisterOperation.Kind) in
      let (register, value) = (Int(client.random(below: UInt64(registerCount))), new + place)
      let kinds: [RegisterOperation.Kind] = [
        .read(nil), .read(nil), .read(nil), .upsert(value), .insert(value, succeeded: nil), .delete(found: nil),
        register % 2 == 0 ? .update(value, found: nil) : .upsert(value),
      ]
      return (register, kinds[Int(client.random(below: UInt64(kinds.count)))])
    }
    let start = client.now
    if let read = operations.first(where: { $0.kind == .read(nil) }) { await cache(read.register, by: client) }
    let replies: [RedisReply]
    switch await send(operations.map { Self.command($0.kind, on: $0.register) }, by: client) {
    case .answer(let all): replies = all
    case .unknown: replies = operations.map { _ in .error("UNKNOWN") }
    case .refused, .notSent: return
    }
    for ((register, kind), reply) in zip(operations, replies) {
      let (fate, isRead) = (fate(of: reply), kind == .read(nil))
      guard fate == .acknowledged || fate == .unknown && !isRead else { continue }
      let told = kind.told(value: Self.number(reply).map(Int64.init), succeeded: reply == .ok || reply == .integer(1))
      let operation = RegisterOperation(
        fate == .unknown ? kind : told, start: start, end: fate == .unknown ? nil : client.now)
      state.withLock { $0.histories[register, default: []].append(operation) }
    }
  }

  private func cache(_ register: Int, by client: SimulatedClient) async {
    _ = await client.ask { [self, registry = client.registry] core in
      guard let front = registry.front(of: core) else { return }
      let place = state.withLock { state in
        state.caches.append(Cache(register: register, front: front))
        return state.caches.count - 1
      }
      try? await front.track(Self.command(.read(nil), on: register)) { reply in
        if fate(of: reply) == .acknowledged { state.withLock { $0.caches[place].value = reply } }
      } invalidate: { [weak self] _ in
        self?.state.withLock { $0.caches[place].value = nil }
      }
    }
  }

  // MARK: The order of a pipeline

  private static func steps(of writer: Int) -> [String] { (0..<8).map { "step:\(writer):\($0)" } }

  private func writeSteps(_ number: Int, by client: SimulatedClient) async {
    guard state.withLock({ $0.brokenSteps[client.number] == nil }) else { return }
    let commands = Self.steps(of: client.number).map { ["SET", $0, "\(number)"] }
    async let readers: Void = readSteps(of: client.number, by: client)
    let reply = await send(commands, by: client)
    await readers
    if case .answer(let replies) = reply, replies.allSatisfy({ fate(of: $0) == .acknowledged }) { return }
    state.withLock { $0.brokenSteps[client.number] = number }
  }

  private func readSteps(of writer: Int, by client: SimulatedClient) async {
    guard case .answer(let replies) = await send(Self.steps(of: writer).reversed().map { ["GET", $0] }, by: client)
    else { return }
    let numbers = replies.filter { fate(of: $0) == .acknowledged }.map { Self.number($0) ?? 0 }
    state.withLock { $0.seenSteps.append((writer, numbers)) }
  }

  // MARK: Transfers

  private func transfer(_ client: SimulatedClient) async {
    let (from, to) = (Int(client.random(below: 3)), 3 + Int(client.random(below: 3)))
    let number = state.withLock { $0.ledger.begin(from: from, to: to) }
    let commands = [["DECR", Self.accounts[from]], ["RPUSH", "transfers", "\(number)"], ["INCR", Self.accounts[to]]]
    let outcome: TransferLedger.Fate =
      switch await send(commands, atomically: true, by: client) {
      case .answer(let replies): fate(of: replies[0])
      case .unknown: .unknown
      case .refused, .notSent: .refused
      }
    state.withLock { $0.ledger.end(number, as: outcome) }
  }

  // MARK: The end

  package func readAtEnd(of cluster: SimulatedCluster) throws {
    let reads = (0..<registerCount).map { Self.command(.read(nil), on: $0) }
    let commands = [["LRANGE", "transfers", "0", "-1"], ["MGET"] + Self.accounts] + reads
    let last = try cluster.run(on: cluster.members[0]) { [registry = cluster.registry] core in
      _ = try? await registry.front(of: core)?.sweep()
      return try await registry.front(of: core)?.execute(commands, atomically: true) ?? []
    }
    guard last.count == commands.count else { throw SQLError(.serializationFailure, "the last read failed: \(last)") }
    cluster.world.advance(nanoseconds: 3_000_000_000)
    let fronts = cluster.members.compactMap(cluster.registry.core).compactMap(cluster.registry.front)
    state.withLock { state in
      state.last = last
      for cache in state.caches where fronts.contains(where: { $0 === cache.front }) {
        guard let value = cache.value, value != last[2 + cache.register] else { continue }
        state.problems.append("a client still caches \(value) for register \(cache.register)")
      }
    }
  }

  package func verdict(read: (String) throws -> [Row]?) throws -> String? {
    let state = state.withLock { $0 }
    let (listed, balances) = (Self.numbers(state.last[0]) ?? [], Self.numbers(state.last[1]) ?? [])
    if let problem = (state.problems + state.ledger.problems(listed: listed, balances: balances)).first {
      return problem
    }
    for (writer, numbers) in state.seenSteps
    where zip(numbers, numbers.dropFirst()).contains(where: { $0 > $1 && $0 != state.brokenSteps[writer] }) {
      return "a pipeline has read \(numbers) from the last step of client \(writer) to its first"
    }
    for (register, history) in state.histories.sorted(by: { $0.key < $1.key }) {
      let last = Self.number(state.last[2 + register]).map(Int64.init)
      if let problem = RegisterWorkload.problem(in: history, endingWith: last, of: Int64(register)) { return problem }
    }
    return nil
  }

  package var tally: (operations: Int, unknown: Int) {
    state.withLock { state in
      let all = state.histories.values.joined()
      return (all.count + state.ledger.tally.operations, all.count { $0.end == nil } + state.ledger.tally.unknown)
    }
  }
}
