import Batches
import Expressions
import Keys
import MVCC
import Operations
import Pushdown
import Schema
import Storage
import Synchronization
import TestSupport
import Testing
import Values

/// All versions in a plain list: a definition of what a read sees that is too simple to be wrong.
private struct Model {
  var versions: [Int32: [(time: HybridTime, text: String?)]] = [:]

  mutating func put(_ key: Int32, _ text: String?, at time: HybridTime) {
    versions[key, default: []].append((time, text))
  }

  func read(_ key: Int32, at time: HybridTime) -> String? {
    (versions[key] ?? []).filter { $0.time <= time }.max { $0.time < $1.time }?.text
  }
}

@Suite struct ReadModelTests {
  private static let keys: Range<Int32> = 0..<40

  /// Random puts and deletes at random times, some documents with long chains of versions. They are written in the order
  /// of their times, as a tablet's log has them: history collection counts on it (see the page of `Storage`).
  private func fill(_ store: any Store, _ table: TableDescriptor, using random: inout Seed) throws -> Model {
    let codec = RowCodec(table: table)
    var model = Model()
    var times: Set<HybridTime> = []
    var commits: [(time: HybridTime, writes: [DocumentWrite])] = []
    for step in 0..<600 {
      let time = HybridTime(
        microseconds: .random(in: 1...300, using: &random), logical: .random(in: 0...3, using: &random))
      guard times.insert(time).inserted else { continue }
      var writes: [DocumentWrite] = []
      let keys = Set(
        (0..<Int.random(in: 1...3, using: &random)).map { _ in
          step % 2 == 0 ? Int32.random(in: Self.keys, using: &random) : Int32.random(in: 0...2, using: &random)
        }
      ).sorted()
      for key in keys {
        let text: String? = Int.random(in: 0..<4, using: &random) == 0 ? nil : "v\(step)"
        model.put(key, text, at: time)
        var packed: [UInt8] = []
        try codec.encode(Make.row(key, text, nil), into: &packed)
        writes.append(
          DocumentWrite(
            documentKey: try table.documentKey(keyValues: [.int4(key)]), packedRow: text == nil ? nil : packed))
      }
      commits.append((time, writes))
    }
    for (step, commit) in commits.sorted(by: { $0.time < $1.time }).enumerated() {
      try store.commit(commit.writes, at: commit.time)
      if step % 150 == 75 { try store.flush() }
    }
    return model
  }

  private func randomTime(using random: inout Seed) -> HybridTime {
    HybridTime(microseconds: .random(in: 0...301, using: &random), logical: .random(in: 0...4, using: &random))
  }

  @Test("A read sees what the model sees", arguments: Seed.sample(4), [false, true])
  func readsFollowTheModel(seed: Seed, hashed: Bool) throws {
    try compare(store: try Make.store(), seed: seed, hashed: hashed)
  }

  @Test("History collection takes nothing that a read at or after the cutoff sees", arguments: Seed.sample(8))
  func historyCollection(seed: Seed) throws {
    let directory = try ScratchDirectory()
    let rocksDB = try RocksDBEngine().openStore(at: directory.path + "/store", options: StoreOptions())
    for store in [try Make.store(), rocksDB] {
      try compare(store: store, seed: seed, hashed: false, cutoff: HybridTime(microseconds: 150, logical: 2))
    }
    rocksDB.close()
  }

  @Test("RocksDB gives the same answers, from memtables, files and filters", arguments: Seed.sample(4), [false, true])
  func readsFollowTheModelOnRocksDB(seed: Seed, hashed: Bool) throws {
    let directory = try ScratchDirectory()
    let store = try RocksDBEngine().openStore(at: directory.path + "/store", options: StoreOptions())
    try compare(store: store, seed: seed, hashed: hashed)
    store.close()
  }

  private func compare(
    store: any Store, seed: Seed, hashed: Bool, cutoff: HybridTime = .zero
  ) throws {
    var random = seed
    let table = Make.table(hashed: hashed)
    let model = try fill(store, table, using: &random)
    if cutoff > .zero {
      store.setHistoryCutoff(cutoff)
      try store.compact()
    }
    let reader = RowReader(store: store, codec: RowCodec(table: table), historyCutoff: cutoff)
    let executor = ReadExecutor(reader: reader, bounds: [table.wholeRange], context: Make.context)

    for _ in 0..<300 {
      let time = randomTime(using: &random)
      if time < cutoff {
        #expect(throws: MVCCError.self, "\(seed)") {
          _ = try readAll(executor, table, table.wholeRange, at: time, BatchLimits())
        }
        continue
      }
      let key = Int32.random(in: Self.keys, using: &random)
      let row = try reader.get(try table.documentKey(keyValues: [.int4(key)]), at: time)
      #expect(row.map { show([$0]) } == model.read(key, at: time).map { ["\(key) \($0) -"] }, "\(seed)")

      // A range of keys, or all of them where keys are hashed; in batches of any size.
      let low = Int32.random(in: 0..<40, using: &random)
      let high = Int32.random(in: low...40, using: &random)
      let keys = hashed ? Self.keys : low..<high
      let range =
        hashed
        ? table.wholeRange
        : try table.keyRange(
          prefix: [], lower: KeyBound(.int4(low), isInclusive: true), upper: KeyBound(.int4(high), isInclusive: false))
      var limits = BatchLimits()
      limits.rowsMax = .random(in: 1...5, using: &random)
      if Bool.random(using: &random) { limits.versionsMax = 3 }
      let rows = show(try readAll(executor, table, range, at: time, limits, inColumns: .random(using: &random)))
      let expected = keys.compactMap { key in model.read(key, at: time).map { "\(key) \($0)" } }
      #expect(hashed ? rows.sorted() == expected.sorted() : rows == expected, "\(seed)")
      let limit = Int.random(in: 0...8, using: &random)
      let first = show(try readAll(executor, table, range, at: time, limits, inColumns: true, limit: limit))
      #expect(first == Array(rows.prefix(limit)), "\(seed)")
      let backward = show(try readAll(executor, table, range, at: time, limits, isBackward: true))
      #expect(backward == rows.reversed(), "\(seed)")
    }
  }

  private func readAll(
    _ executor: ReadExecutor, _ table: TableDescriptor, _ range: KeyRange, at time: HybridTime, _ limits: BatchLimits,
    inColumns: Bool = false, isBackward: Bool = false, limit: Int? = nil
  ) throws -> [Row] {
    var read = TableRead(
      table: table.id, schemaVersion: table.version, selection: .ranges([range]),
      pipeline: RowPipeline(filter: nil, output: .rows(projection: [Make.a, Make.b], limit: limit)), isOrdered: true)
    read.wantsColumns = inColumns
    read.isBackward = isBackward
    var rows: [Row] = []
    var resume: [UInt8]?
    repeat {
      let batch = try executor.execute(read, at: time, resume: resume, limits: limits)
      rows += batch.rows + batch.columns.flatMap { $0.rows(types: [Make.a, Make.b].map(\.type.kind)) }
      resume = batch.resume
    } while resume != nil
    return rows
  }

  @Test("A long chain of newer versions is jumped over")
  func longChains() throws {
    let (store, table) = (try Make.store(), Make.table())
    for time in 1...2_000 { try store.commit([Make.row(1, "v\(time)", nil)], of: table, at: UInt64(time)) }
    try store.commit([Make.row(2, "other", nil)], of: table, at: 1)
    let reader = RowReader(store: store, codec: RowCodec(table: table), historyCutoff: .zero)
    let executor = ReadExecutor(reader: reader, bounds: [table.wholeRange], context: Make.context)
    let time = HybridTime(microseconds: 3)
    let rows = try readAll(executor, table, table.wholeRange, at: time, BatchLimits())
    #expect(show(rows) == ["1 v3", "2 other"])
  }

  /// How many reads a thread has begun.
  private final class Begun: Sendable {
    let count = Atomic(0)
  }

  @Test("Reads of many keys beside a write leave nothing in the row cache that was written over")
  func readsBesideAWrite() async throws {
    let directory = try ScratchDirectory()
    let store = try RocksDBEngine().openStore(at: directory.path + "/store", options: StoreOptions())
    let table = Make.table()
    let reader = RowReader(store: store, codec: RowCodec(table: table), historyCutoff: .zero)
    let executor = ReadExecutor(reader: reader, bounds: [table.wholeRange], context: Make.context)
    for round in Int32(0)..<400 {
      let rows = round * 64..<(round + 1) * 64
      let keys = try rows.map { try table.documentKey(keyValues: [.int4($0)]) }
      let read = TableRead(
        table: table.id, schemaVersion: table.version, selection: .points(keys),
        pipeline: RowPipeline(filter: nil, output: .rows(projection: [Make.c], limit: nil)), isOrdered: false)
      @Sendable func seen() -> [Row] {
        (try? executor.execute(read, at: .max))?.rows ?? []
      }
      try store.commit(rows.map { Make.row($0, "x", 1) }, of: table, at: UInt64(round) * 2 + 1)
      let begun = Begun()
      let writes = try table.writes(of: rows.map { Make.row($0, "x", 2) })
      await withTaskGroup(of: Void.self) { group in
        group.addTask {
          // A document is kept when it is missed a second time: just then.
          while begun.count.load(ordering: .relaxed) < 2 { await Task.yield() }
          try? store.commit(writes, at: HybridTime(microseconds: UInt64(round) * 2 + 2))
        }
        group.addTask {
          for _ in 0..<6 {
            begun.count.add(1, ordering: .relaxed)
            _ = seen()
          }
        }
      }
      try #require(show(seen()) == rows.map { _ in "2" }, "round \(round)")
    }
    store.close()
  }

  @Test("Below the history there is an error, never a wrong row")
  func snapshotTooOld() throws {
    let (store, table) = (try Make.store(), Make.table())
    let reader = RowReader(
      store: store, codec: RowCodec(table: table), historyCutoff: HybridTime(microseconds: 100))
    let key = try table.documentKey(keyValues: [.int4(1)])
    #expect {
      _ = try reader.get(key, at: HybridTime(microseconds: 99))
    } throws: { error in
      guard case .statement(let error)? = error as? MVCCError else { return false }
      return error.state == "72000" && error.message == "snapshot too old"
    }
    #expect(try reader.get(key, at: HybridTime(microseconds: 100)) == nil, "the cutoff itself can be read")
  }

  @Test("A row that cannot be unpacked stops the replica, not the process")
  func corruptRow() throws {
    let (store, table) = (try Make.store(), Make.table())
    let key = try table.documentKey(keyValues: [.int4(1)])
    try store.commit([DocumentWrite(documentKey: key, packedRow: [0xff, 1, 2])], at: HybridTime(microseconds: 1))
    let reader = RowReader(store: store, codec: RowCodec(table: table), historyCutoff: .zero)
    #expect {
      _ = try reader.get(key, at: .max)
    } throws: { error in
      guard case .storage(.corrupt)? = error as? MVCCError else { return false }
      return true
    }
  }
}
