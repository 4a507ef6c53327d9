import Coding
import Keys
import Node
import Operations
import Raft
import Schema
import Simulation
import Tablet
import TestSupport
import Testing
import Transport

/// Frames that have passed the handshake and their checksum, with contents that no node sends.
@Suite("Hostile frames from a peer")
struct HostileFrameTests {
  @Test("end no node, and leave the tablets usable", arguments: Seed.sample(3))
  func frames(seed: Seed) throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 5)
    let leader = try cluster.leaderOfTable()
    try cluster.run(on: leader % 3 + 1, limitNanoseconds: 600_000_000_000) { core in
      let table = try PairTable("t", at: core)
      var frames = HostileFrames(random: seed, table: table)
      let tablet = try #require(core.catalog.current.tablets[table.tablets[0]])
      for _ in 0..<60 {
        for (service, payload) in try NodeService.allCases.map({ ($0, frames.noise()) }) + frames.requests() {
          _ = try? await core.transport.call(
            service.rawValue, payload, to: NodeID(UInt32(leader)), timeoutNanoseconds: 5_000_000)
        }
      }
      for _ in 0..<100 {
        for replica in tablet.replicas {
          core.transport.post(frames.noise(), channel: NodeChannel.raft.rawValue, to: replica.node)
          core.transport.post(
            frames.raft(to: replica, of: tablet), channel: NodeChannel.raft.rawValue, to: replica.node)
        }
        await core.runtime.sleep(nanoseconds: 10_000_000)
      }
    }
    cluster.world.advance(nanoseconds: 10_000_000_000)
    for node in cluster.members {
      let rows = try cluster.run(on: node) {
        try await $0.run("INSERT INTO t VALUES (\(node), 0); SELECT k FROM t WHERE k > 0", timeout: "30s")
      }
      #expect(rows.count == node, "\(seed)")
    }
    #expect(cluster.registry.firstFailure == nil, "\(seed)")
  }
}

private struct HostileFrames {
  var random: Seed
  let table: PairTable

  private mutating func pick<Value>(_ values: [Value]) -> Value { values[Int(random.next() % UInt64(values.count))] }
  private mutating func number() -> UInt64 { pick([0, 0, 1, 1, 2, 3, 1 << 31, 1 << 32 - 1, 1 << 63, .max - 1, .max]) }
  private mutating func narrow() -> UInt32 { UInt32(clamping: number()) }
  private mutating func time() -> HybridTime { HybridTime(rawValue: number()) }

  /// Numbers at the edges, in each encoding that messages have.
  mutating func noise() -> [UInt8] {
    var writer = ByteWriter()
    for _ in 0..<random.next() % 24 {
      switch random.next() % 6 {
      case 0: writer.writeFixed(number())
      case 1: writer.writeVarint(table.tablets[0].rawValue)
      default: writer.writeVarint(number())
      }
    }
    return writer.bytes
  }

  /// Requests of the right shape, with such numbers in their fields.
  mutating func requests() throws -> [(NodeService, [UInt8])] {
    let tablet = table.tablets[0]
    let transaction = TransactionID(start: time(), client: number(), gateway: NodeID(narrow()))
    let id = RequestID(client: number(), sequence: number())
    let context = TransactionContext(
      id: transaction, isolation: pick([.readCommitted, .repeatableRead, .serializable]),
      readTime: pick([nil, time()]),
      statement: narrow(), oldestRunning: narrow(), lastKept: narrow(), epoch: nil, lockTimeoutMilliseconds: number())
    let selection = pick([try table.selection(0), .ranges([table.table.wholeRange]), .points([[]]), .ranges([])])
    let mutation = TableMutation(
      table: table.table.id, schemaVersion: table.table.version,
      mutation: pick([.insert(rows: [[.int8(0), .int8(0)], []], onConflict: .fail), .delete(selection, filter: nil)]),
      returning: nil)
    let write = MutateRequest(
      tablet: tablet, id: id, floor: number(), payload: .rows(mutation), transaction: pick([nil, context]))
    let read = ReadRequest(
      tablet: tablet, read: table.tableRead(of: selection), time: pick([nil, time()]), resume: pick([nil, noise()]),
      maxRows: Int(clamping: number()), maxBytes: Int(clamping: number()), transaction: nil)
    let steps: [TransactionStep] = [
      .rollBack(to: narrow(), through: narrow()), .validate([selection], after: time(), through: time()),
      .commit(CommitStep(id: id, floor: number(), lastKept: narrow(), participants: [], after: time(), time: time())),
      .resolve(commitTime: time()), .settle(id), .forget([transaction]),
      .surrender(to: TabletID(number()), after: noise()),
    ]
    let snapshot = SnapshotTimeRequest(tablet: tablet, ranges: selection.asRanges, waits: pick([true, false]))
    return [
      (.mutate, write.encoded()), (.read, read.encoded()), (.readPast, read.encoded()),
      (.snapshotTime, snapshot.encoded()),
    ]
      + steps.map {
        (.transaction, TransactionRequest(tablet: tablet, transaction: transaction, epoch: 0, step: $0).encoded())
      }
  }

  mutating func raft(to replica: ReplicaDescriptor, of tablet: TabletDescriptor) -> [UInt8] {
    let position = LogPosition(term: Term(number()), index: LogIndex(number()))
    let body: Message.Body = pick([
      .voteRequest(VoteRequest(isPreVote: pick([true, false]), last: position, releasedRound: number())),
      .voteReply(VoteReply(isPreVote: pick([true, false]), granted: false, horizon: number())),
      .append(Append(previous: position, entries: [], commit: LogIndex(number()), round: number(), horizon: number())),
      .heartbeat(Heartbeat(commit: position, round: number(), horizon: number())),
      .appendReply(AppendReply(match: position.index, rejection: nil, round: number(), horizon: number())),
      .timeoutNow(round: number()), .readRequest(request: number()),
    ])
    var writer = ByteWriter()
    // The format's version, and one message.
    writer.writeRaw([2, 1])
    writer.writeVarint(tablet.id.rawValue)
    writer.writeFixed(pick(tablet.replicas.map(\.replica) + [number()]))
    writer.writeFixed(replica.replica)
    Message(term: Term(number()), body: body).encode(into: &writer)
    writer.write(pick([true, false]))
    return writer.bytes
  }
}
