import Keys
import Logging
import Operations
import Runtime
import Schema
import Synchronization
import Values

/// Copies the tables that a subscription lacks. Each of its lanes has a session and a connection, and takes one table at a time.
final class Copier: Sendable {
  private let context: WorkerContext
  /// Partitions stand under their table, whose storage they share.
  private let parts: [TableID: [TableCopy.Part]]
  private let waiting: Mutex<ArraySlice<TableID>>
  private let failures = Mutex<[SQLError]>([])

  private static let lanesMax = 4

  /// Nil where no table is left.
  init?(besides copies: [Int64: StreamPosition], _ context: WorkerContext) {
    let catalog = context.dataPlane.catalog
    let all = context.own.tables.filter { $0.isCopied && copies[$0.number] == nil }.compactMap { entry in
      catalog.tables[entry.id].map { TableCopy.Part(table: $0, number: entry.number) }
    }
    if all.isEmpty { return nil }
    self.context = context
    parts = Dictionary(grouping: all) { $0.table.partition?.table ?? $0.table.id }
    waiting = Mutex(parts.keys.sorted()[...])
  }

  /// - Returns: for how many lanes the publisher has room. Where it can, that leaves a slot and a sender to others.
  func prepare() async throws(SQLError) -> Int {
    let publisher = try await context.connect()
    // Those of a node that has lost its power or network still hold slots and locks.
    if context.importRecord != nil, let slot = context.own.slot { try? await publisher.endCopies(of: slot) }
    return max(1, min(Self.lanesMax, parts.count, try await publisher.roomForCopies() - 1))
  }

  /// - Returns: why tables are still missing.
  func run(laneCount: Int) async throws(SQLError) -> [SQLError] {
    // A lane that gets no connection leaves its tables to the others.
    let refusals = await withTaskGroup(of: SQLError?.self) { group in
      for number in 0..<laneCount {
        group.addTask { await self.runLane(number) }
      }
      var refusals: [SQLError] = []
      for await case let refusal? in group { refusals.append(refusal) }
      return refusals
    }
    if let refusal = refusals.first, !waiting.withLock({ $0.isEmpty }) { throw refusal }
    return failures.withLock { $0 }
  }

  private func runLane(_ number: Int) async -> SQLError? {
    do throws(SQLError) {
      try await context.sessions.withSession(number: number) { session, _ throws(SQLError) in
        try await context.takeOwnersRole(in: session)
        var publisher: Publisher?
        while !waiting.withLock({ $0.isEmpty }) {
          if publisher == nil { publisher = try await context.connect() }
          guard let table = waiting.withLock({ $0.popFirst() }) else { return }
          await copy(parts[table, default: []][...], from: &publisher, session)
          // A worker that was replaced takes no further table.
          if publisher == nil { try await context.progress(in: session).requireOwn() }
        }
      }
      return nil
    } catch { return error }
  }

  /// - Parameter publisher: nil after a failure, which frees its slot and its locks.
  private func copy(_ parts: ArraySlice<TableCopy.Part>, from publisher: inout Publisher?, _ session: LocalSession)
    async
  {
    var left = parts
    // The partitions of an import have the same bounds on both sides, so their rows can go through their table.
    var joinsParts = context.importRecord?.isOfRowsOnly == false
    while let first = left.first {
      do throws(SQLError) {
        let connection = if let publisher { publisher } else { try await context.connect() }
        publisher = connection
        let copy = TableCopy(of: joinsParts ? Array(left) : [first], from: connection, context)
        left.removeFirst(try await copy.run(in: session))
      } catch {
        publisher = nil
        _ = try? await session.run("ROLLBACK")
        context.logger.notice(
          "a copy has failed", metadata: ["table": "\(first.name.shown)", "state": "\(error.state.code)"])
        // One by one, the error names its partition.
        if error.mayPass || !joinsParts || left.count == 1 {
          failures.withLock { $0.append(error.about("copy of table \"\(first.name.shown)\"")) }
          if error.mayPass { return }
          left.removeFirst()
        }
      }
      joinsParts = false
    }
  }
}
