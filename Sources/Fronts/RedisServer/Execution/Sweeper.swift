import Keys
import Runtime
import Schema
import Tablet
import Values

/// Deletes the heads and fields that have expired and the members of dead generations, in the tablets that this node leads.
///
/// No command sees such rows, so the sweeper only frees space. It deletes through the log like any client, under the key's lock.
/// On its way it gives the large sorted sets of cluster version 12 a `RankIndex`, and redelivers the element of each overdue `Receipt`.
/// It brings the members of a renamed key to the partition of its present name. It also converts the schemas of cluster version 13.
struct Sweeper: Sendable {
  let services: RedisServices
  let dispatcher: Dispatcher
  let tablets: TabletDirectory

  private static var pageRows: Int { 500 }
  /// An expired head stays so long. A read runs again where one vanishes that its last snapshot has not settled (`ExpiryCheck`).
  private static var graceMilliseconds: Int { 10_000 }
  private static var second: UInt64 { 1_000_000_000 }

  /// Subscribers hear of an expiry when its rows are deleted, so the sweeper then does not wait.
  private var tellsExpiry: Bool { KeyEvents(of: services.plane.catalog).tellsExpiry }

  /// Until the task is cancelled. Passes that find nothing come less and less often.
  func run() async {
    var pause = Self.second
    var slept: UInt64 = 0
    while await dispatcher.loop.sleep(nanoseconds: dispatcher.loop.delay(every: Self.second)) {
      slept += Self.second
      let redelivers = !ClusterParameter.redeliveredLists.value(in: services.plane.catalog).isEmpty
      guard slept >= pause || tellsExpiry || redelivers else { continue }
      slept = 0
      var count = 0
      for database in 0...RedisLimits.functionDatabase {
        // A pass that fails is repeated by the next one.
        count += (try? await sweep(database)) ?? 0
      }
      pause = count > 0 ? Self.second : min(2 * pause, 32 * Self.second)
    }
  }

  /// - Returns: how many rows it has deleted.
  func sweep(_ database: Int) async throws -> Int {
    let catalog = services.plane.catalog
    guard !catalog.isStandby, let table = try services.databases.known.table(of: database, in: catalog) else {
      return 0
    }
    var count = 0
    for part in catalog.parts(of: table.relation) where await tablets.host(of: part.tablet.id).leads(part.tablet.id) {
      if table.format == .spreadKeys, part.range.lower == table.relation.wholeRange.lower {
        // A user's change of a view may prevent it. Commands then say what to do.
        try? await services.define(DatabaseDefinition(of: database).conversion)
      }
      count += try await sweep(part.range, of: table)
    }
    return count
  }

  private func sweep(_ range: KeyRange, of table: KeyTable) async throws -> Int {
    var (rest, count) = (range, 0)
    var head: Head?
    while !rest.isEmpty {
      let began = services.runtime.clock.monotonicNanoseconds()
      let read = table.read(.ranges([rest]), withValues: false, limit: Self.pageRows)
      let rows = try await services.plane.read(read, deadline: nil).next() ?? []
      guard let last = rows.last else { break }
      let deleted = try await run(work(among: rows, behind: &head, in: table))
      count += deleted
      rest.lower = try table.range(of: last.bytes(.key), generation: last.integer(.generation) ?? 0).upper
      if rows.count == Self.pageRows || deleted > 0 { try await rests(since: began, hasDeleted: deleted > 0) }
    }
    return count
  }

  /// It takes a third of the time while it finds garbage, and else half a per cent.
  private func rests(since began: UInt64, hasDeleted: Bool) async throws {
    let work = services.runtime.clock.monotonicNanoseconds() - began
    guard await dispatcher.loop.sleep(nanoseconds: min(work * (hasDeleted ? 2 : 200), Self.second)) else {
      throw CancellationError()
    }
  }

  /// - Parameter head: the last one before the rows.
  private func work(among rows: [Row], behind head: inout Head?, in table: KeyTable) -> [Call] {
    let now = services.circumstances.milliseconds - (tellsExpiry ? 0 : Self.graceMilliseconds)
    var calls: [Call] = []
    var lastGeneration = 0
    for row in rows {
      let (key, generation) = (row.bytes(.key), row.integer(.generation) ?? 0)
      defer { lastGeneration = generation }
      if row.isHead {
        head = Head(key, at: [], in: table, row: row, now: now)
        if head?.isExpired == true { calls.append(Call(internal: InternalCommands.expire, [key], in: table.database)) }
        if head?.fields?.mayHaveExpired == true {
          calls.append(Call(internal: InternalCommands.expireFields, [key], in: table.database))
        }
        if table.relation.isRegional, head?.formerKey != nil {
          calls.append(Call(internal: KeyCommands.gather, [key], in: table.database))
        }
        if let head, head.kind == .sortedSet, RankIndex.isUnfinished(head) {
          calls.append(Call(internal: InternalCommands.index, [key], in: table.database))
        }
      } else if generation == Receipt.generation {
        guard Receipt.isOverdue(Member(row), now: services.circumstances.milliseconds) else { continue }
        calls.append(Call(internal: Receipt.redeliver, [key, row.bytes(.member)], in: table.database))
      } else if generation != lastGeneration, head?.key != key || head?.generation != generation {
        let arguments = [key, Bytes(decimal: generation), row.bytes(.member)]
        calls.append(Call(internal: InternalCommands.purge, arguments, in: table.database))
      }
    }
    return calls
  }

  /// - Returns: how many rows the calls have deleted.
  private func run(_ calls: [Call]) async throws -> Int {
    var (rest, count, stop) = (calls.map { Request([$0]) }[...], 0, Outcome.Stop.none)
    while !rest.isEmpty {
      let began = services.runtime.clock.monotonicNanoseconds()
      let outcome = await dispatcher.run(rest, as: .superuser, after: stop)
      stop = outcome.stop
      for reply in outcome.replies {
        let call = rest.removeFirst().calls[0]
        guard case .aggregate(_, let items) = reply, case .integer(let deleted) = items[0] else { continue }
        count += deleted
        services.counters.add(.sweptRows, deleted)
        guard case .bulk(let next)? = items.last else { continue }
        rest = (rest + [Request([Call(call.command, call.arguments.dropLast() + [next], in: call.database)])])[...]
      }
      if !rest.isEmpty { try await rests(since: began, hasDeleted: true) }
    }
    return count
  }
}
