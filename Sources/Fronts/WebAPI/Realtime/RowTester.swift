import Keys
import RestQueries
import Runtime
import Schema
import Values

/// Runs the queries that test changed rows, on all query threads of a node.
final class RowTester: Sendable {
  struct Query: Sendable {
    var test: RowTest
    var parameters: [ArraySlice<UInt8>?]
    var caller: APICaller
    /// Of the table.
    var owner: RoleID
    /// Set where the policies are to judge as they would have at an earlier time.
    var time: HybridTime?
  }

  private let services: APIServices
  private let pools: [SessionPool]

  /// So many queries run at a time on each thread, as a policy may wait for other nodes.
  private static let width = 4
  private static let tooSlow = SQLError(
    .configurationLimitExceeded,
    "the filters and policies of a batch of changes take more than \(Limits.batchSeconds) s")

  init(_ services: APIServices) {
    self.services = services
    let threads = services.node.runtime.queries
    pools = (threads.isEmpty ? [services.queryLoop] : threads).map { SessionPool(on: $0, services) }
  }

  func stop() async {
    for pool in pools { await pool.loop.spawn { await pool.stop() }.value }
  }

  /// The numbers of the rows that pass each query. The first queries begin first, and those that are late fail.
  func run(_ queries: [Result<Query, SQLError>]) async -> [Result<Set<Int>, SQLError>] {
    let workerCount = min(queries.count, Self.width * pools.count)
    return await withTaskGroup(of: [(Int, Result<Set<Int>, SQLError>)].self) { group in
      for worker in 0..<workerCount {
        let pool = pools[worker % pools.count]
        group.addTask(executorPreference: pool.loop) {
          let cancellation = Cancellation()
          let timer = pool.loop.schedule(after: Limits.batchSeconds * 1_000_000_000) { cancellation.cancel() }
          defer { timer.cancel() }
          var answers: [(Int, Result<Set<Int>, SQLError>)] = []
          for place in stride(from: worker, to: queries.count, by: workerCount) {
            do throws(SQLError) {
              answers.append((place, .success(try await Self.run(try queries[place].get(), in: pool, cancellation))))
            } catch {
              answers.append((place, .failure(cancellation.isCancelled ? Self.tooSlow : error)))
            }
          }
          return answers
        }
      }
      return await group.reduce(into: []) { $0 += $1 }.sorted { $0.0 < $1.0 }.map(\.1)
    }
  }

  private static func run(_ query: Query, in pool: SessionPool, _ cancellation: Cancellation) async throws(SQLError)
    -> Set<Int>
  {
    let session = try await pool.take(.rowTests(owner: query.owner), for: query.caller, from: nil, cancellation)
    var numbers: Set<Int> = []
    var failure: SQLError?
    do throws(SQLError) {
      let name = try await session.prepare(query.test.sql, for: query.test)
      if let time = query.time {
        try await session.parse("BEGIN AS OF SYSTEM TIME \(time.microseconds).\(time.logical)")
        try await session.run("", [], mayCommit: false) { _, _, _ in }
      }
      try await session.run(name, query.parameters, mayCommit: false) { rows, _, _ throws(SQLError) in
        for row in rows { numbers.insert(Int(try row[0].integer())) }
      }
      // A policy must not tell others what it has seen, and a read-only transaction could still notify them.
      await session.rollBack()
    } catch {
      failure = error
    }
    if query.time != nil { await session.rollBack() }
    await pool.giveBack(session)
    if let failure { throw failure }
    return numbers
  }
}
