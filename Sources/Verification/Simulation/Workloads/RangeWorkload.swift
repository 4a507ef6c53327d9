import Node
import Runtime
import Schema
import Synchronization
import Values

/// W-RANGE: statements of their own (no `BEGIN`) change ranges of rows and insert rows, while another client changes the
/// table's columns. Each acknowledged statement counts exactly once, each of unknown outcome at most once, and one that was
/// refused not at all. Some of them could not run a second time: their filter divides by a value that they change.
package final class RangeWorkload: Workload {
  /// One client's rows are in two tablets.
  package let tables = [Pairs.table("ranges", splits: [21])]
  package let clientCount = 5
  private let operationsPerClient: Int
  private static let blockSize = 3

  /// The rows of one client, which all have one value.
  private struct Block {
    var acknowledged: Int64 = 0
    var unknown: Int64 = 0
  }
  private enum Outcome {
    case there
    case notThere
    case unknown
  }
  private struct State {
    var blocks: [Int: Block] = [:]
    var inserted: [Int64: Outcome] = [:]
    var operations = 0
    var unknown = 0
    var problem: String?
  }
  private let state = Mutex(State())

  package init(scale: Int) { operationsPerClient = 16 * scale }

  package func run(_ client: SimulatedClient) async {
    if client.number == clientCount - 1 { return await changeColumns(client) }
    await open(client)
    for step in 0..<operationsPerClient {
      await client.think(maxNanoseconds: 250_000_000)
      if client.oneIn(4) {
        await insert(Int64(1_000 * (client.number + 1) + step), client)
      } else {
        await change(client)
      }
    }
  }

  private static func firstKey(_ client: Int) -> Int64 { Int64(client * 10) }

  private func open(_ client: SimulatedClient) async {
    let first = Self.firstKey(client.number)
    let values = (0..<Int64(Self.blockSize)).map { "(\(first + $0), 0)" }.joined(separator: ", ")
    for _ in 0..<40 {
      let reply = await client.ask { core throws(SQLError) in
        try await core.run("INSERT INTO ranges (k, v) VALUES \(values) ON CONFLICT DO NOTHING", timeout: "4s")
      }
      if case .answer = reply { return state.withLock { $0.blocks[client.number] = Block() } }
      await client.think(maxNanoseconds: 500_000_000)
    }
  }

  // MARK: Statements

  private func change(_ client: SimulatedClient) async {
    guard state.withLock({ $0.blocks[client.number] }) != nil else { return }
    let first = Self.firstKey(client.number)
    // Only odd values pass, and they are even afterwards.
    let filter = client.oneIn(2) ? " AND 10 / (v % 2) > 0" : ""
    let sql = "UPDATE ranges SET v = v + 1 WHERE k BETWEEN \(first) AND \(first + 9)\(filter) RETURNING v"
    let reply = await client.ask { core throws(SQLError) in try await core.run(sql, timeout: "4s") }
    state.withLock { state in
      state.operations += 1
      switch reply {
      case .answer(let rows):
        state.blocks[client.number]?.acknowledged += 1
        if rows.count != Self.blockSize {
          state.problem = state.problem ?? "a change of \(Self.blockSize) rows says that it changed \(rows.count)"
        }
      case .unknown:
        state.unknown += 1
        state.blocks[client.number]?.unknown += 1
      case .refused, .notSent: break
      }
    }
  }

  private func insert(_ key: Int64, _ client: SimulatedClient) async {
    let reply = await client.ask { core throws(SQLError) in
      try await core.run("INSERT INTO ranges (k, v) VALUES (\(key), 0)", timeout: "4s")
    }
    state.withLock { state in
      state.operations += 1
      switch reply {
      case .answer: state.inserted[key] = .there
      case .unknown:
        state.unknown += 1
        state.inserted[key] = .unknown
      case .refused(let error) where error.state == .uniqueViolation:
        state.problem = state.problem ?? "key \(key) was refused, and only this statement has it"
      case .refused, .notSent: state.inserted[key] = .notThere
      }
    }
  }

  private func changeColumns(_ client: SimulatedClient) async {
    for step in 0..<operationsPerClient {
      await client.think(maxNanoseconds: 500_000_000)
      _ = await client.ask(timeoutNanoseconds: 12_000_000_000) { core throws(SQLError) in
        try await core.run("ALTER TABLE ranges ADD COLUMN c\(step) int8", timeout: "9s")
      }
    }
  }

  // MARK: Judging

  package func verdict(read: (String) throws -> [Row]?) throws -> String? {
    var values: [Int64: Int64] = [:]
    for row in try read("ranges") ?? [] {
      if let key = PairTable.integer(row[0]), let value = PairTable.integer(row[1]) { values[key] = value }
    }
    let state = state.withLock { $0 }
    if let problem = state.problem { return problem }
    for (client, block) in state.blocks.sorted(by: { $0.key < $1.key }) {
      let first = Self.firstKey(client)
      let found = (first..<first + Int64(Self.blockSize)).map { values[$0] ?? -1 }
      guard Set(found).count == 1 else { return "the rows of client \(client) have the values \(found)" }
      guard (block.acknowledged...block.acknowledged + block.unknown).contains(found[0]) else {
        return "client \(client) changed its rows \(block.acknowledged) times, and \(block.unknown) times perhaps: "
          + "they were changed \(found[0]) times"
      }
    }
    for (key, outcome) in state.inserted.sorted(by: { $0.key < $1.key }) {
      switch (outcome, values[key] != nil) {
      case (.there, false): return "key \(key) was inserted, and is not there"
      case (.notThere, true): return "key \(key) was refused, and is there"
      default: continue
      }
    }
    return nil
  }

  package var tally: (operations: Int, unknown: Int) { state.withLock { ($0.operations, $0.unknown) } }
}
