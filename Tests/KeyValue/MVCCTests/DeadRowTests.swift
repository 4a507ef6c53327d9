import Expressions
import Keys
import MVCC
import Operations
import Pushdown
import Schema
import Storage
import Tablet
import TestSupport
import Testing
import Values

@Suite("Scans over deleted rows")
struct DeadRowTests {
  private let table = Make.table()

  private func write(_ keys: some Sequence<Int32>, areRows: Bool, to store: any Store, at time: UInt64) throws {
    var writes = try table.writes(of: keys.map { Make.row($0, "x", nil) })
    if !areRows { writes = writes.map { DocumentWrite(documentKey: $0.documentKey, packedRow: nil) } }
    try store.commit(writes, at: HybridTime(microseconds: time))
  }

  /// - Throws: where the scan looks at more than `versionsMax` versions.
  private func keys(
    in store: any Store, at time: UInt64, within bounds: Range<Int32> = .min ..< .max, isBackward: Bool = false,
    versionsMax: Int = .max, through committed: [SpilledWrites] = []
  ) throws -> [Int32] {
    let range = try table.keyRange(
      prefix: [], lower: KeyBound(.int4(bounds.lowerBound), isInclusive: true),
      upper: KeyBound(.int4(bounds.upperBound), isInclusive: false))
    var read = TableRead(
      table: table.id, schemaVersion: table.version, selection: .ranges([range]),
      pipeline: RowPipeline(filter: nil, output: .rows(projection: [Make.a], limit: nil)), isOrdered: true)
    read.isBackward = isBackward
    var limits = BatchLimits()
    (limits.rowsMax, limits.versionsMax, limits.versionsInAllMax) = (.max, .max, versionsMax)
    let reader = RowReader(
      store: store, codec: RowCodec(table: table), historyCutoff: .zero,
      overlay: committed.isEmpty ? nil : OverlayView().over(committed: committed))
    return try ReadExecutor(reader: reader, bounds: [table.wholeRange], context: Make.context)
      .execute(read, at: HybridTime(microseconds: time), limits: limits).rows
      .compactMap { if case .int4(let key) = $0[0] { key } else { nil } }
  }

  private func withStores(_ body: (any Store) throws -> Void) throws {
    let directory = try ScratchDirectory()
    let rocksDB = try RocksDBEngine().openStore(at: directory.path + "/store", options: StoreOptions())
    defer { rocksDB.close() }
    for store in [try Make.store(), rocksDB] { try body(store) }
  }

  @Test("pay for them once, in either direction", arguments: [false, true])
  func once(isBackward: Bool) throws {
    try withStores { store in
      try write(0..<5_000, areRows: true, to: store, at: 1)
      try write(1..<4_999, areRows: false, to: store, at: 2)
      #expect(try keys(in: store, at: 2, isBackward: isBackward).sorted() == [0, 4_999])
      #expect(try keys(in: store, at: 2, versionsMax: 10) == [0, 4_999])
      #expect(try keys(in: store, at: 2, isBackward: true, versionsMax: 10) == [4_999, 0])
      #expect(try keys(in: store, at: 1).count == 5_000)
      try write([2_500], areRows: true, to: store, at: 3)
      #expect(try keys(in: store, at: 3, versionsMax: 20) == [0, 2_500, 4_999])
    }
  }

  @Test("pay once for those that are committed and not resolved, and miss no row that comes among them")
  func unresolved() throws {
    try withStores { store in
      func spill(_ keys: Range<Int32>, areRows: Bool, mark: UInt64) throws -> SpilledWrites {
        let intents = try table.writes(of: keys.map { Make.row($0, "x", nil) }).map { write in
          let document = DocumentWrite(documentKey: write.documentKey, packedRow: areRows ? write.packedRow : nil)
          return IntentWrite(statement: 1, strength: .update, document: document)
        }
        var batch = WriteBatch()
        PackedIntents(intents).put(into: &batch, mark: HybridTime(microseconds: mark))
        try store.write(batch, frontier: try #require(store.appliedFrontier))
        return SpilledWrites(mark: HybridTime(microseconds: mark), range: table.wholeRange)
      }
      try write(0..<3_000, areRows: true, to: store, at: 1)
      let deleted = try spill(0..<2_999, areRows: false, mark: 2)
      try write([-5], areRows: true, to: store, at: 4)
      // A later row keeps the span from being recorded.
      #expect(try keys(in: store, at: 3, through: [deleted]) == [2_999])
      #expect(try keys(in: store, at: 4, through: [deleted]) == [-5, 2_999])
      try write([-5], areRows: false, to: store, at: 5)
      #expect(try keys(in: store, at: 5, through: [deleted]) == [2_999])
      #expect(try keys(in: store, at: 5, versionsMax: 10, through: [deleted]) == [2_999])
      #expect(try keys(in: store, at: 4, through: [deleted]) == [-5, 2_999])
      let inserted = try spill(-3 ..< -2, areRows: true, mark: 6)
      #expect(try keys(in: store, at: 7, through: [deleted, inserted]) == [-3, 2_999])
      try write([-4], areRows: true, to: store, at: 8)
      #expect(try keys(in: store, at: 8, through: [deleted]) == [-4, 2_999])
    }
  }

  @Test("keep their cost at the head of a queue, also at a slightly older snapshot", arguments: [false, true])
  func queue(isBackward: Bool) throws {
    try withStores { store in
      let sign: Int32 = isBackward ? -1 : 1
      for job in Int32(1)...2_000 {
        let time = UInt64(job) * 2
        try write([job * sign], areRows: true, to: store, at: time - 1)
        // Every 50th job takes long.
        let done = [job - 3].filter { $0 % 50 > 0 } + [job - 40].filter { $0 % 50 == 0 }
        try write(done.filter { $0 > 0 }.map { $0 * sign }, areRows: false, to: store, at: time)
        for snapshot in [time, time - min(time, 6)] {
          _ = try keys(in: store, at: snapshot, isBackward: isBackward, versionsMax: 400)
        }
      }
      #expect(store.rows.emptySpans.count < 30)
    }
  }

  @Test("see what a model sees, between writes and compactions", arguments: Seed.sample(6))
  func model(seed: Seed) throws {
    try withStores { store in
      var random = seed
      var history: [Set<Int32>] = [[]]
      var cutoff = 0
      for time in 1...300 {
        let areRows = Bool.random(using: &random)
        let first = Int32.random(in: 0..<200, using: &random)
        let written = first..<first + .random(in: 1...(areRows && time % 8 > 0 ? 3 : 60), using: &random)
        try write(written, areRows: areRows, to: store, at: UInt64(time))
        history.append(areRows ? history[time - 1].union(written) : history[time - 1].subtracting(written))
        if time % 120 == 0 {
          cutoff = time - 30
          store.setHistoryCutoff(HybridTime(microseconds: UInt64(cutoff)))
          try store.compact()
        }
        for snapshot in [time, .random(in: cutoff...time, using: &random)] {
          let lower = Int32.random(in: 0..<130, using: &random)
          let bounds = lower..<lower + .random(in: 0...200, using: &random)
          let isBackward = Bool.random(using: &random)
          let expected = history[snapshot].filter(bounds.contains).sorted { isBackward ? $0 > $1 : $0 < $1 }
          try #require(
            keys(in: store, at: UInt64(snapshot), within: bounds, isBackward: isBackward) == expected, "\(seed)")
        }
      }
      #expect(store.rows.emptySpans.count > 0, "\(seed)")
    }
  }

  @Test("skip them in a change of many rows by their keys, near each other or far apart", arguments: [1, 3, 40])
  func sweep(distance: Int32) throws {
    try withStores { store in
      for time in UInt64(1)...3 { try write(0..<2_000, areRows: true, to: store, at: time) }
      try write(stride(from: 0, to: 2_000, by: 7), areRows: false, to: store, at: 4)
      let named = Array(stride(from: -40, to: 2_100, by: Int(distance)) as StrideTo<Int32>)
      let keys = try named.map { try table.documentKey(keyValues: [.int4($0)]) }
      let mutation = TableMutation(
        table: table.id, schemaVersion: table.version, mutation: .delete(.points(keys), filter: nil),
        returning: [Make.a])
      let target = WriteTarget(
        codec: RowCodec(table: table), bounds: [table.wholeRange], evaluator: Make.evaluator.prepare(table))
      let deleted = try target.evaluate(mutation, reading: store).result.returned
      #expect(show(deleted) == named.filter { (0..<2_000).contains($0) && $0 % 7 > 0 }.map(String.init))
    }
  }

  @Test("remember them in bounded memory")
  func bounded() throws {
    let engine = MemoryStorageEngine()
    let store = try engine.openStore(at: "t", options: StoreOptions())
    try write(0..<6_000, areRows: true, to: store, at: 1)
    try write((0..<6_000).filter { $0 % 4 > 0 }, areRows: false, to: store, at: 2)
    #expect(try keys(in: store, at: 2).count == 1_500)
    #expect((1..<300).contains(store.rows.emptySpans.count))
  }

  @Test("lose no row that is written while another thread searches the run")
  func besideWrites() async throws {
    let directory = try ScratchDirectory()
    let store = try RocksDBEngine().openStore(at: directory.path + "/store", options: StoreOptions())
    defer { store.close() }
    for round in Int32(0)..<60 {
      let (bounds, time) = (round * 400..<(round + 1) * 400, UInt64(round) * 100)
      try write(bounds, areRows: false, to: store, at: time + 1)
      let added = Array(stride(from: bounds.lowerBound + 30, to: bounds.upperBound, by: 30))
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask {
          let found = try keys(in: store, at: time + 1, within: bounds, isBackward: round % 2 == 0)
          #expect(found.isEmpty)
        }
        for (step, key) in added.enumerated() {
          try write([key], areRows: true, to: store, at: time + 2 + UInt64(step))
        }
        try await group.waitForAll()
      }
      try #require(keys(in: store, at: time + 99, within: bounds) == added, "round \(round)")
    }
  }
}
