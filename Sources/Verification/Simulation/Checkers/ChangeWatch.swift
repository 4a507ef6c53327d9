import Changes
import Keys
import Node
import Runtime
import Schema
import SessionState
import Synchronization
import Transactions
import Values

/// Reads a replication slot beside a workload and its faults, through any node. The changes between two ordinary reads of all tables
/// have to lead from the first to the second, and to reads as of commits between them. A replay has to bring the same ones.
///
/// History may be gone only where a node has said that it gives it up (`noteSlotsLoseHistory`). The watch then begins anew.
final class ChangeWatch: Sendable {
  private typealias Sample = BackupWatch.Sample

  private struct State {
    var sample: Sample
    var problem: String?
    var isStopped = false
    /// How often nodes have given up history, and a time after all that.
    var losses = (count: UInt64(0), through: HybridTime.zero)
  }

  /// Of the commits between two samples.
  private static let comparedCommitsMax = 4

  private let state: Mutex<State>

  init(_ cluster: SimulatedCluster) throws {
    let first = try cluster.run(on: 1) { core -> Sample? in
      let slot = ReplicationSlot(
        name: "watch", plugin: "wal2json", database: nil, isTemporary: false,
        confirmed: StreamPosition(after: try await core.gateway.timeForBackup()))
      _ = try await core.gateway.change(.slot(from: nil, to: slot), deadline: nil)
      return try await BackupWatch.sample(of: nil, at: core)
    }
    guard let first else { throw cluster.failed("the catalog has changed before the workload") }
    state = Mutex(State(sample: first))
  }

  func start(as client: SimulatedClient) { client.loop.spawn { await self.run(client) } }

  func stop() { state.withLock { $0.isStopped = true } }

  private func run(_ client: SimulatedClient) async {
    while !state.withLock(\.isStopped) {
      _ = await client.ask(timeoutNanoseconds: 20_000_000_000) { core throws(SQLError) in
        try await self.follow(at: core)
      }
      await client.think(maxNanoseconds: client.oneIn(8) ? 15_000_000_000 : 500_000_000)
    }
  }

  /// Reads the rest, once the cluster is whole again.
  func check(_ cluster: SimulatedCluster) throws {
    try cluster.patiently { try await self.follow(at: $0) }
    if let problem = state.withLock({ $0.problem }) { throw cluster.failed(problem) }
  }

  private func follow(at core: NodeCore) async throws(SQLError) {
    func lossCount() -> UInt64 { core.runtime.faults.probeCount("a slot's history is given up") }
    let (before, count) = (state.withLock(\.sample), lossCount())
    guard let after = try await BackupWatch.sample(of: nil, at: core), after.time > before.time else { return }
    state.withLock { if count > $0.losses.count { $0.losses = (count, max($0.losses.through, after.time)) } }
    do throws(SQLError) {
      let events = try await Self.events(after: before.time, through: [after.time], at: core)
      compare(events, from: before, to: after, core.runtime)
      let middle = before.time.adding(microseconds: (after.time.microseconds - before.time.microseconds) / 2)
      let again = try await Self.events(
        after: before.time, through: [StreamPosition(after: middle).time, after.time], at: core)
      if events.map(Self.text) != again.map(Self.text) { note("a replay from \(before.time) to \(after.time) differs") }
      await compareAtCommits(events, from: before, to: after, at: core)
    } catch  where [SQLError.snapshotTooOld.state, .dataCorrupted, .internalError].contains(error.state) {
      // A request that its client has given up may be behind the slot.
      guard state.withLock(\.sample.time) == before.time else { return }
      let losses = state.withLock(\.losses)
      guard error.state == SQLError.snapshotTooOld.state, before.time < losses.through || lossCount() > losses.count
      else { return note("the changes since \(before.time): \(error.message)") }
      core.runtime.faults.probe("a consumer begins anew with a snapshot")
    }
    state.withLock { if after.time > $0.sample.time { $0.sample = after } }
    guard let old = core.catalogReplica.slots.values.first(where: { $0.name == "watch" }),
      old.confirmed.time < after.time
    else { return }
    var new = old
    new.confirmed = StreamPosition(after: after.time)
    _ = try await core.gateway.change(.slot(from: old, to: new), deadline: nil)
  }

  private func compareAtCommits(_ events: [StreamEvent], from before: Sample, to after: Sample, at core: NodeCore) async
  {
    guard after.catalog.revisions.latest <= before.time else { return }
    let commits = events.enumerated().compactMap { place, event -> (place: Int, time: HybridTime)? in
      guard case .commit(let transaction) = event else { return nil }
      // A sample has all commits of its microsecond.
      let end = StreamPosition(after: transaction.time)
      if case .begin(let next)? = events.dropFirst(place + 1).first, next.commit < end { return nil }
      return (place, end.time)
    }
    for (place, time) in stride(from: 0, to: commits.count, by: commits.count / Self.comparedCommitsMax + 1).map({
      commits[$0]
    }) {
      guard let sample = try? await BackupWatch.sample(of: nil, in: after.catalog, asOf: time, at: core) else { return }
      compare(Array(events[...place]), from: before, to: sample, core.runtime)
      core.runtime.faults.probe("changes are compared at a commit")
    }
  }

  /// A table may move between these schemas. No change tells of the rows that it brings along, so the watch has to read both.
  private static func isWatched(schema: String) -> Bool {
    schema == "public" || schema.hasPrefix(Alterations.sidePrefix)
  }

  private static func events(after start: HybridTime, through limits: [HybridTime], at core: NodeCore)
    async throws(SQLError) -> [StreamEvent]
  {
    let order = ChangeStream.Order(
      database: nil, selection: .tables(.all) { isWatched(schema: $0.schema) },
      facts: SessionFacts(ofNodeIn: "apus"))
    // No rule forbids a node that the catalog does not have. The rules of a seed may leave no other one for all tables.
    let stream = ChangeStream(order, from: StreamPosition(after: start), through: core.gateway, on: NodeID(0))
    var events: [StreamEvent] = []
    for limit in limits {
      while stream.time < limit {
        try await stream.advance(towards: limit) { event in
          events.append(event)
          return true
        }
      }
    }
    return events
  }

  private static func text(of event: StreamEvent) -> String {
    switch event {
    case .begin(let transaction), .commit(let transaction): "\(transaction.commit)"
    case .change(let change, let position, _):
      "\(position) \(effects(of: change).map { "\($0.table.id) \([$0.old, $0.new])" })"
    }
  }

  /// - Returns: neither row for `TRUNCATE`.
  private static func effects(of change: Change) -> [(table: ChangedTable, old: String?, new: String?)] {
    func text(_ row: Row, _ table: ChangedTable) -> String { "\(table.columns.map { row[$0.position] })" }
    return switch change {
    case .insert(let table, let row): [(table, nil, text(row, table))]
    case .update(let table, let old, let new): [(table, text(old, table), text(new, table))]
    case .delete(let table, let row): [(table, text(row, table), nil)]
    case .truncate(let tables): tables.map { ($0, nil, nil) }
    case .message: []
    }
  }

  private func compare(_ events: [StreamEvent], from before: Sample, to after: Sample, _ runtime: Runtime) {
    var (changes, last) = ([(table: ChangedTable, old: String?, new: String?)](), StreamPosition(after: before.time))
    for event in events {
      switch event {
      case .begin: break
      case .change(let change, _, _): changes += Self.effects(of: change)
      case .commit(let transaction):
        if transaction.commit < last { note("the commit at \(transaction.commit) is out of order") }
        last = transaction.end
      }
    }
    let watched = after.catalog.tables.values.filter { Self.isWatched(schema: $0.schema) }
    // No change tells of a column that comes, goes or gets another type, and the samples do not tell partitions apart.
    tables: for table in watched.sorted(by: { $0.id < $1.id })
    where table.isPublishable && table.isTable && table.partitioning == nil {
      let (former, own) = (before.catalog.tables[table.id], changes.filter { $0.table.id == table.id })
      let columns = table.columns.enumerated().filter { !$1.isHidden }.map { "\($0) \($1.type)" }
      func stored(_ table: TableDescriptor) -> [String] { table.visibleColumns.map { "\($0.id) \($0.type)" } }
      guard own.allSatisfy({ $0.table.columns.map { "\($0.position) \($0.type)" } == columns }),
        former.map({ $0.isTable && stored($0) == stored(table) }) ?? true
      else { continue }
      var rows = Self.counts(of: former.flatMap { before.tables[$0.name] })
      for (_, old, new) in own {
        if old == nil, new == nil { rows = [:] }
        if let old {
          guard let count = rows[old] else {
            note("\(table.name) from \(before.time) to \(after.time): a change names \(old), which is not there")
            continue tables
          }
          rows[old] = count > 1 ? count - 1 : nil
        }
        if let new { rows[new, default: 0] += 1 }
      }
      let expected = Self.counts(of: after.tables[table.name])
      let differing = Set(rows.keys).union(expected.keys).filter { rows[$0] != expected[$0] }.sorted()
      if let row = differing.first {
        note(
          "\(table.name) from \(before.time) to \(after.time): the changes leave \(rows[row] ?? 0) of \(row), not \(expected[row] ?? 0)"
        )
      }
      if !own.isEmpty { runtime.faults.probe("changes are compared with a table") }
    }
  }

  private static func counts(of rows: [String]?) -> [String: Int] {
    Dictionary((rows ?? []).map { ($0, 1) }, uniquingKeysWith: +)
  }

  private func note(_ problem: String) { state.withLock { $0.problem = $0.problem ?? problem } }
}
