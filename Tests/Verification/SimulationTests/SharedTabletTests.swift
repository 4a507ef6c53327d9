import Executor
import Expressions
import Keys
import MVCC
import Node
import Operations
import Schema
import Simulation
import Tablet
import Testing
import Values

@Suite("Relations that share a tablet")
struct SharedTabletTests {
  @Test("A transaction does not commit as if a table that it has read were as before, when others write to it")
  func emptiedAfterRead() throws {
    let cluster = try begin("a", "b")
    let (transaction, count) = try cluster.run(on: 1) { core in
      let transaction = core.gateway.beginTransaction(TransactionOptions(isolation: .serializable))
      return (transaction, try await Self.count("a", core, transaction))
    }
    #expect(count == 0)
    // Both have seen the other's table empty.
    try cluster.run(on: 2) { core in
      let rows = try await PairTable("b", at: core).readAll()
      #expect(rows.isEmpty)
      _ = try await core.run("TRUNCATE a", timeout: "9s")
      _ = try await core.run("INSERT INTO a VALUES (1, 1)", timeout: "9s")
    }
    let error = try cluster.run(on: 1) { core in
      do {
        try await Self.insert(1, into: "b", core, transaction)
        try await transaction.commit(deadline: nil)
        return SQLError?.none
      } catch let error as SQLError {
        return error
      }
    }
    #expect(error?.state == .serializationFailure)
  }

  @Test("A read that was planned before its table was emptied, and begins after that, is planned anew")
  func emptiedBeforeRead() throws {
    let cluster = try begin("a")
    let answers = try cluster.run(on: try leader(cluster)) { core in
      let former = try PairTable("a", at: core)
      _ = try await former.insert([[.int8(1), .int8(1)]])
      let snapshot = core.clock.now()
      _ = try await core.run("TRUNCATE a", timeout: "9s")
      var answers: [TabletAnswer<ReadAnswer>] = []
      for time in [snapshot, nil] {
        let request = ReadRequest(
          tablet: former.tablets[0], read: former.tableRead(of: .ranges([former.table.wholeRange])), time: time,
          resume: nil, maxRows: 10, maxBytes: 1_000)
        answers.append(await core.tablets.host(of: request.tablet).read(request))
      }
      return answers
    }
    if case .done(let early) = answers[0] { #expect(early.rows.count == 1) } else { Issue.record("\(answers[0])") }
    if case .schemaMismatch = answers[1] {} else { Issue.record("\(answers[1])") }
  }

  @Test("A change of a table ends the statements that are just writing to it under its former version")
  func fenced() throws {
    let cluster = try begin("a")
    let isCommitted = try cluster.run(on: try leader(cluster)) { core in
      let pairs = try PairTable("a", at: core)
      let (table, tablet) = (pairs.table, pairs.tablets[0])
      let host = core.tablets.host(of: tablet)
      let keys = Int64(1)...500
      _ = try await pairs.insert(keys.map { [.int8($0), .int8(0)] })
      let points = try keys.map { try table.documentKey(keyValues: [.int8($0)]) }.sorted(by: KeyRange.isLess)
      let id = TransactionID(start: core.clock.now(), client: 99, gateway: core.configuration.node)
      let statement = MutateRequest(
        tablet: tablet, id: RequestID(client: 99, sequence: 1), floor: 0,
        payload: .rows(
          TableMutation(
            table: table.id, schemaVersion: table.version,
            mutation: .update(.points(points), filter: nil, [Assignment(column: 1, value: Pairs.constant(1))]),
            returning: nil)),
        transaction: TransactionContext(
          id: id, isolation: .readCommitted, readTime: nil, statement: 1, oldestRunning: 1, lastKept: 0, epoch: nil,
          lockTimeoutMilliseconds: 0))
      // In one turn of the loop: the statement has its locks, and has written nothing yet.
      async let answer = host.mutate(statement)
      async let fence = host.mutate(
        MutateRequest(
          tablet: tablet, id: RequestID(client: 98, sequence: 1), floor: 0,
          payload: .documents([SchemaFence(table.id, version: table.version + 1, owner: nil).document])))
      _ = await fence
      guard case .done(let done) = await answer else { return false }
      let commit = TransactionRequest(
        tablet: tablet, transaction: id, epoch: done.epoch,
        step: .commit(
          CommitStep(
            id: RequestID(client: 99, sequence: 2), floor: 0, lastKept: 1, participants: [], after: .zero)))
      if case .done = await host.step(commit) { return true } else { return false }
    }
    #expect(!isCommitted)
  }

  @Test("A row that refers to a table waits for the transaction that is changing the table")
  func refersToChanged() throws {
    let cluster = try begin()
    let change = try cluster.run(on: 1) { core in
      _ = try await core.run("CREATE TABLE p (k int PRIMARY KEY)", timeout: "9s")
      _ = try await core.run("CREATE TABLE c (k int PRIMARY KEY REFERENCES p)", timeout: "9s")
      _ = try await core.run("INSERT INTO p VALUES (1)", timeout: "9s")
      let transaction = core.gateway.beginTransaction(TransactionOptions())
      var table = try #require(core.gateway.catalog.table(schema: "public", name: "p"))
      table.comments = [.whole: "changed"]
      _ = try await transaction.change(.redefine(table), deadline: nil)
      return transaction
    }
    let core = try #require(cluster.registry.core(of: 2))
    let insertion = Task(executorPreference: core.runtime.loops[0]) { () -> SQLError? in
      do throws(SQLError) {
        _ = try await core.run("INSERT INTO c VALUES (1)", timeout: "30s")
        return nil
      } catch {
        return error
      }
    }
    cluster.world.advance(nanoseconds: 5_000_000_000)
    try cluster.run(on: 1) { _ in await change.rollback() }
    #expect(try cluster.run(on: 2) { _ in await insertion.value } == nil)
  }

  @Test("A transaction commits though a table that it had filled was not made in the end")
  func madeInVain() throws {
    let cluster = try begin("a")
    let count = try cluster.run(on: 2) { core in
      _ = try await core.run(
        """
        BEGIN; SAVEPOINT s; CREATE TABLE x (k int PRIMARY KEY); INSERT INTO x VALUES (1); ROLLBACK TO s;
        INSERT INTO a VALUES (1, 1); COMMIT
        """, timeout: "20s")
      return try await PairTable("a", at: core).readAll().count
    }
    #expect(count == 1)
  }

  private func begin(_ tables: String...) throws -> SimulatedCluster {
    let cluster = SimulatedCluster(seed: 9)
    let watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
    try cluster.run(on: 1) { core in
      for name in tables {
        _ = try await core.gateway.change(
          .createTable(Pairs.table(name, tablets: 0), ifNotExists: false), deadline: nil)
      }
    }
    try watch.settle()
    return cluster
  }

  /// The node that leads the tablet.
  private func leader(_ cluster: SimulatedCluster) throws -> Int {
    let leader = try cluster.members.first { node in
      try cluster.run(on: node) { core in
        let tablet = try PairTable("a", at: core).tablets[0]
        return await core.tablets.host(of: tablet).isServing(tablet)
      }
    }
    return try #require(leader)
  }

  private static func count(_ name: String, _ core: NodeCore, _ transaction: any Transaction) async throws -> Int {
    let pairs = try PairTable(name, at: core)
    let rows = try await transaction.read(
      pairs.tableRead(of: .ranges([pairs.table.wholeRange])), seeing: .snapshot, locking: nil, deadline: nil)
    var count = 0
    while let batch = try await rows.next() { count += batch.count }
    return count
  }

  private static func insert(
    _ key: Int64, into name: String, _ core: NodeCore, _ transaction: any Transaction
  ) async throws {
    let table = try PairTable(name, at: core).table
    _ = try await transaction.write(
      TableMutation(
        table: table.id, schemaVersion: table.version,
        mutation: .insert(rows: [[.int8(key), .int8(key)]], onConflict: .fail), returning: nil), deadline: nil)
  }
}
