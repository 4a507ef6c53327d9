import Glibc
import Storage
import Testing

@Suite("Idle stores of RocksDB")
struct IdleStoreTests {
  /// The names of the files in a directory that this process has open.
  private func openFiles(in directory: String) -> [String] {
    ScratchDirectory.names(in: "/proc/self/fd").compactMap { number in
      var target = [CChar](repeating: 0, count: 4_096)
      let count = readlink("/proc/self/fd/\(number)", &target, target.count)
      let path = String(decoding: target.prefix(max(0, count)).map { UInt8(bitPattern: $0) }, as: UTF8.self)
      return path.hasPrefix(directory) ? path : nil
    }
  }

  @Test("hold descriptors of table files only")
  func descriptors() throws {
    let bench = try Bench(.rocksDB)
    #expect(openFiles(in: bench.scratch.path + "/") == [])
    try bench.store.put([(version("a", 1), row("one"))], at: 1)
    try bench.store.flush()
    try bench.restart()
    #expect(try bench.store.get(.regular, version("a", 1)) == row("one"))
    #expect(openFiles(in: bench.scratch.path + "/").allSatisfy { $0.hasSuffix(".sst") })
  }

  @Test("read more table files than the process may have open")
  func tableFiles() async {
    await #expect(processExitsWith: .success) {
      var limits = rlimit(rlim_cur: 96, rlim_max: 96)
      try #require(setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limits) == 0)
      let scratch = ScratchDirectory()
      let engine = RocksDBEngine()
      let stores = try (0..<100).map { number in
        let store = try engine.openStore(at: "\(scratch.path)/\(number)", options: StoreOptions())
        try store.put([(version("a", 1), row("\(number)"))], at: 1)
        try store.flush()
        return store
      }
      for (number, store) in stores.enumerated() {
        #expect(try store.get(.regular, version("a", 1)) == row("\(number)"))
        store.close()
      }
    }
  }

  @Test("find their rows while their memtables gain and lose a filter")
  func filters() throws {
    var settings = RocksDBEngine.Settings()
    settings.filteredStoresMax = 0
    let scratch = ScratchDirectory()
    let store = try RocksDBEngine(settings).openStore(at: scratch.path + "/store", options: StoreOptions())
    defer { store.close() }
    for (time, length) in [(UInt64(1), 2 << 20), (2, 1), (3, 1)] {
      try store.put([(version("a", time), row(String(repeating: "x", count: length)))], at: time)
      #expect(try store.contents(.regular, of: document("a")).count == Int(time))
      #expect(store.memtableBytes > 0)
      try store.flush()
      #expect(store.memtableBytes < 64 << 10)
    }
  }
}
