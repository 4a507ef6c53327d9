import Expressions
import KeyValueLayer
import Node
import Operations
import Schema
import Simulation
import Testing
import Values

@Suite("The key-value layer")
struct KeyValueLayerTests {
  private static func row(_ key: Int64, _ value: Int64) -> Row { [.int8(key), .int8(value)] }

  private static func pairs(_ rows: some Sequence<Row>) -> [[Int64]] { rows.map { $0.compactMap(PairTable.integer) } }

  /// Runs work with the keys 0 to 9 of a table, at its leader's node or at another one.
  private func run(
    isAtLeader: Bool = false,
    _ work:
      @escaping @Sendable (_ begin: () -> KeyValueTransaction, TableDescriptor, _ keys: [[UInt8]]) async throws -> Void
  ) throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 13)
    let leader = try cluster.leaderOfTable()
    try cluster.run(on: try #require(cluster.members.first { ($0 == leader) == isAtLeader })) { core in
      let table = try PairTable("t", at: core).table
      let keys = try (0..<10).map { try table.documentKey(for: Self.row($0, 0)) }
      try await work({ KeyValueTransaction(core.gateway.begin(TransactionOptions()), deadline: nil) }, table, keys)
    }
  }

  @Test("executes a batch in order, and shows it to others at the commit")
  func batch() throws {
    try run { begin, table, keys in
      let (writer, reader) = (begin(), begin())
      var batch = WriteBatch()
      batch.insert([Self.row(1, 1), Self.row(2, 2), Self.row(3, 3), Self.row(4, 4)], into: table)
      batch.putIfAbsent([Self.row(1, 10), Self.row(5, 50)], into: table)
      batch.put([Self.row(2, 20), Self.row(6, 60)], into: table)
      batch.delete([keys[3], keys[9]], from: table)
      batch.delete([keys[4], keys[5]], from: table, ifSameAs: [Self.row(0, 50)], in: [1])
      try await writer.write(batch)
      #expect(try await reader.get(keys, in: table).isEmpty)
      try await writer.commit()
      reader.base.beginStatement(reading: nil)
      let found = try await reader.get(keys, in: table)
      #expect(Self.pairs(keys.compactMap { found[$0] }) == [[1, 1], [2, 20], [4, 4], [6, 60]])
    }
  }

  private struct Program: WriteProgram {
    let work: @Sendable (LocalKeyValues) throws(SQLError) -> [Row]
    var encoded: [UInt8] { [] }

    func run(after _: MutationResult, over tablet: any LocalTransaction, _: EvaluationContext) throws(SQLError)
      -> MutationResult
    {
      MutationResult(affectedCount: 0, returned: try work(LocalKeyValues(tablet)))
    }
  }

  /// Writes a batch, and then locks all keys.
  /// - Returns: the rows; nil where the batch is refused, or would wait.
  private static func write(
    _ batch: WriteBatch, in transaction: KeyValueTransaction, isLocal: Bool, _ table: TableDescriptor, _ keys: [[UInt8]]
  ) async throws -> [[Int64]]? {
    let locking = RowLocking(strength: .keyShare, policy: .wait)
    guard isLocal else {
      transaction.base.setLockTimeout(milliseconds: 100)
      let mark = transaction.mark()
      guard (try? await transaction.write(batch)) != nil else {
        try await transaction.rollback(to: mark)
        return nil
      }
      let found = try await transaction.lock(keys, in: table, locking, seeing: .newest)
      return pairs(keys.compactMap { found[$0] })
    }
    var write = LeaderWrite(.hold(HeldKeys(table: table.id, schemaVersion: table.version, keys: [], locking: locking)))
    write.program = Program { local throws(SQLError) in
      try local.write(batch)
      let found = try local.lock(keys, in: table, locking)
      return keys.compactMap { found[$0] }
    }
    return try await transaction.base.ship(write, deadline: nil).map { pairs($0.returned) }
  }

  @Test("gives the same through the gateway and in a program at the leader", arguments: [false, true])
  func bothImplementations(isLocal: Bool) throws {
    try run(isAtLeader: true) { begin, table, keys in
      let (writer, other) = (begin(), begin())
      var (first, second, refused, locked) = (WriteBatch(), WriteBatch(), WriteBatch(), WriteBatch())
      first.insert([Self.row(1, 1), Self.row(2, 2), Self.row(3, 3)], into: table)
      first.putIfAbsent([Self.row(1, 10), Self.row(5, 50)], into: table)
      second.put([Self.row(2, 20), Self.row(6, 60)], into: table)
      second.delete([keys[1], keys[3]], from: table)
      second.insert([Self.row(3, 30)], into: table)
      refused.insert([Self.row(7, 7), Self.row(2, 0)], into: table)
      locked.put([Self.row(2, 0)], into: table)
      let expected: [[Int64]] = [[2, 20], [3, 30], [5, 50], [6, 60]]
      #expect(
        try await Self.write(first, in: writer, isLocal: isLocal, table, keys) == [[1, 1], [2, 2], [3, 3], [5, 50]])
      #expect(try await Self.write(second, in: writer, isLocal: isLocal, table, keys) == expected)
      #expect(try await Self.write(refused, in: writer, isLocal: isLocal, table, keys) == nil)
      #expect(try await Self.write(locked, in: other, isLocal: isLocal, table, keys) == nil)
      try await writer.commit()
      other.base.beginStatement(reading: nil)
      let found = try await other.get(keys, in: table)
      #expect(Self.pairs(keys.compactMap { found[$0] }) == expected)
    }
  }

  @Test("tells the versions of locked rows apart, whose values are the same")
  func versions() throws {
    try run { begin, table, keys in
      func write(_ ids: [Int64], in transaction: KeyValueTransaction) async throws {
        var batch = WriteBatch()
        batch.put(ids.map { Self.row($0, 0) }, into: table)
        try await transaction.write(batch)
      }
      let (first, transaction, other) = (begin(), begin(), begin())
      try await write([1, 2, 3, 4], in: first)
      try await first.commit()
      try await write([4], in: transaction)
      try await transaction.base.takeSnapshot(for: .statement)
      let mark = transaction.mark()
      try await write([2], in: other)
      try await other.commit()
      try await write([3], in: transaction)
      let locking = RowLocking(strength: .update, policy: .wait)
      let found = try await transaction.lock(keys, in: table, locking, seeing: .snapshot, since: mark)
      #expect(keys[1...4].map { found[$0]?.version } == [.seen, .newer, .own, .seen])
      #expect(Self.pairs(keys.compactMap { found[$0]?.row }) == [[1, 0], [2, 0], [3, 0], [4, 0]])
    }
  }

  @Test("goes back to a mark after a refused insert, and scans as of a mark")
  func marks() throws {
    try run { begin, table, _ in
      let transaction = begin()
      var (first, second, refused) = (WriteBatch(), WriteBatch(), WriteBatch())
      first.insert([Self.row(1, 1)], into: table)
      second.put([Self.row(1, 2)], into: table)
      refused.insert([Self.row(7, 7)], into: table)
      refused.insert([Self.row(1, 3)], into: table)
      try await transaction.write(first)
      let mark = transaction.mark()
      #expect(!transaction.hasWritten(to: table.id, since: mark))
      try await transaction.write(second)
      #expect(transaction.hasWritten(to: table.id, since: mark))
      #expect(Self.pairs(try await transaction.scan(table.wholeRange, of: table, through: mark).all()) == [[1, 1]])

      let later = transaction.mark()
      let error = await #expect(throws: SQLError.self) { try await transaction.write(refused) }
      #expect(error?.state == .uniqueViolation)
      try await transaction.rollback(to: later)
      #expect(Self.pairs(try await transaction.scan(table.wholeRange, of: table).all()) == [[1, 2]])
    }
  }

  @Test("lets a pinned row get new values, and keeps it from being deleted")
  func pins() throws {
    try run { begin, table, keys in
      let (filler, holder, writer) = (begin(), begin(), begin())
      var (insert, put, delete) = (WriteBatch(), WriteBatch(), WriteBatch())
      insert.insert([Self.row(1, 1)], into: table)
      put.put([Self.row(1, 2)], into: table)
      delete.delete([keys[1]], from: table)
      try await filler.write(insert)
      try await filler.commit()
      #expect(try await Array(holder.pin([keys[1], keys[2]], in: table)) == [keys[1]])

      writer.base.setLockTimeout(milliseconds: 100)
      let locked = try await writer.lock(
        keys, in: table, RowLocking(strength: .noKeyUpdate, policy: .wait), seeing: .snapshot)
      #expect(Self.pairs(locked.values) == [[1, 1]])
      try await writer.write(put)
      let error = await #expect(throws: SQLError.self) { try await writer.write(delete) }
      #expect(error?.state == .lockNotAvailable)
    }
  }
}
