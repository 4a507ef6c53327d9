import Glibc
import Keys
import Storage
import Testing

@Suite("A store on RocksDB that is large beside its cache and its changes")
struct LargeStoreTests {
  private func key(_ number: Int, at time: UInt64 = 1, table: UInt8 = 7) -> [UInt8] {
    let name = document(String(1_000_000 + number), table: table)
    return VersionedKey.encode(document: name, time: HybridTime(rawValue: time), writeID: 0)
  }

  /// Bytes that the calling thread has read from files.
  private func bytesRead() throws -> Int {
    let file = try #require(fopen("/proc/thread-self/io", "r"))
    defer { fclose(file) }
    var line = [CChar](repeating: 0, count: 64)
    try #require(fgets(&line, 64, file) != nil)
    let text = String(decoding: line.map { UInt8(bitPattern: $0) }, as: UTF8.self)
    return try #require(Int(text.filter(\.isNumber)))
  }

  @Test("reads a few blocks for a key, and finds every key across the partitions of its filter")
  func pointReads() throws {
    let scratch = ScratchDirectory()
    var settings = RocksDBEngine.Settings()
    settings.blockCacheBytes = 16 << 10
    let store = try RocksDBEngine(settings).openStore(at: scratch.path + "/store", options: StoreOptions())
    defer { store.close() }
    // The whole filter has 50 KB.
    let count = 40_000
    try store.put((0..<count).flatMap { [(key($0, at: 2), row("new")), (key($0), row("old"))] }, at: 1)
    try store.compact()
    let before = try bytesRead()
    for number in stride(from: 0, to: count, by: count / 100) {
      #expect(try store.contents(.regular, of: document(String(1_000_000 + number))).count == 2)
    }
    #expect(try (bytesRead() - before) / 100 < 20 << 10)

    var cursor = try store.documentCursor(.regular)
    var missed: [Int] = []
    for number in 0..<count {
      for time in UInt64(1)...2 {
        try cursor.seek(to: key(number, at: time))
        if !cursor.isValid || cursor.key != key(number, at: time) { missed.append(number) }
      }
    }
    #expect(missed == [])
  }

  /// A store with 2 MB of rows that no compressor can shrink, in its last level.
  private func filled() throws -> Bench {
    let bench = try Bench(.rocksDB)
    var random = Seeded(7)
    let noise = (0..<4_000).map { _ in (0..<64).flatMap { _ in withUnsafeBytes(of: random.next(), Array.init) } }
    try bench.store.put(noise.enumerated().map { (key($0.offset), row("") + $0.element) }, at: 1)
    try bench.store.compact()
    return bench
  }

  @Test("merges small flushes among themselves, and leaves its large files alone")
  func trickle() throws {
    let bench = try filled()
    let large = bench.store.tableFiles
    for round in UInt64(2)...30 {
      try bench.store.put([(key(0, at: round), row("first")), (key(3_999, at: round), row("last"))], at: round)
      try bench.store.flush()
      let files = bench.store.tableFiles
      try #require(files.count <= large.count + 2 && large.allSatisfy(files.contains), "round \(round)")
    }
    try bench.restart()
    #expect(bench.store.flushedFrontier == frontier(30))
    #expect(try bench.store.contents(.regular).count == 4_000 + 2 * 29)
  }

  @Test("keeps the newest value of each key through merges, ingestions and restarts", arguments: 1...3)
  func order(seed: UInt64) throws {
    let bench = try filled()
    var random = Seeded(seed)
    var expected: [[UInt8]: [UInt8]] = [:]
    for step in UInt64(2)...120 {
      let key = self.key(Int.random(in: 0..<6, using: &random), table: 8)
      var batch = WriteBatch()
      switch Int.random(in: 0..<10, using: &random) {
      case 0:
        batch.put(.regular, key: self.key(5_000 + Int(step)), value: row("ingested"))
        try bench.store.ingest(batch)
      case 1:
        try bench.store.flush()
        try bench.restart()
      case 2, 3:
        batch.delete(.intents, key: key)
        try bench.store.write(batch, frontier: frontier(step))
        expected[key] = nil
      case 4...6:
        try bench.store.put([(key, row("\(step)"))], in: .intents, at: step)
        expected[key] = row("\(step)")
      default: try bench.store.flush()
      }
      let found = Dictionary(uniqueKeysWithValues: try bench.store.contents(.intents).map { ($0.key, $0.value) })
      try #require(found == expected, "SEED=\(seed), step \(step)")
    }
  }
}
