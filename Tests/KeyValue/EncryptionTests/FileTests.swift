import Encryption
import Foundation
import Keys
import Runtime
import Storage
import Testing
import WriteAheadLog

@Suite("Encrypted stores, logs and temporary files")
struct FileTests {
  private let scratch: Scratch
  private let keys: DirectoryKeys
  private let engine: RocksDBEngine
  private var path: String { "\(scratch.path)/tablets/store" }

  init() throws {
    scratch = try Scratch()
    try scratch.files.createDirectory("\(scratch.path)/tablets")
    keys = try #require(try scratch.keys(Scratch.key(1)))
    engine = Self.engine(keys.fileKeys.storeFiles)
  }

  private static func engine(_ files: StoreFiles) -> RocksDBEngine {
    var settings = RocksDBEngine.Settings()
    settings.files = files
    return RocksDBEngine(settings)
  }

  private static func key(_ number: Int) -> [UInt8] { [0, 0, 0, 0] + planted(number) }

  /// A flushed file, and an ingested one that overlaps it and so gets a sequence number.
  private func fill(_ engine: RocksDBEngine, at path: String) throws -> any Store {
    let store = try engine.openStore(at: path, options: StoreOptions())
    var batch = WriteBatch()
    for number in 1...2 { batch.put(.regular, key: Self.key(number), value: planted(10, count: 20_000)) }
    try store.write(batch, frontier: Frontier(index: 1, term: 1, hybridTime: .zero))
    try store.flush()
    batch.clear()
    batch.put(.regular, key: Self.key(2), value: planted(20))
    try store.ingest(batch)
    return store
  }

  private func expectRows(in store: any Store) throws {
    #expect(try store.get(.regular, Self.key(1)) == planted(10, count: 20_000))
    #expect(try store.get(.regular, Self.key(2)) == planted(20))
    for file in store.tableFiles { #expect(try store.verify(file: file) > 0) }
  }

  private func traces(in name: String) throws -> Set<String> {
    Set(try [2, 10, 20].flatMap { try scratch.files(with: planted($0), in: name) })
  }

  @Test("A store opens again, and its checkpoint travels to a plain node and back")
  func checkpoint() throws {
    try fill(engine, at: path).close()
    var (sender, source) = (engine, path)
    for (receiver, name) in [(Self.engine(.plain), "plain"), (engine, "tablets/received")] {
      let store = try sender.openStore(at: source, options: StoreOptions())
      try store.checkpoint(to: source + "-checkpoint")
      store.close()
      let target = "\(scratch.path)/\(name)"
      for file in try sender.files(at: source + "-checkpoint") {
        for offset in stride(from: 0, to: max(1, file.byteCount), by: 7_001) {
          let piece = try sender.readFile(file.name, at: source + "-checkpoint", offset: offset, count: 7_001)
          try receiver.appendFile(file.name, at: target, bytes: piece)
        }
      }
      try receiver.finishReceiving(at: target)
      let received = try receiver.openStore(at: target, options: StoreOptions())
      try expectRows(in: received)
      received.close()
      (sender, source) = (receiver, target)
    }
    #expect(try traces(in: "tablets") == [])
    #expect(try traces(in: "plain").contains { $0.hasPrefix("MANIFEST") })
  }

  @Test("A torn header is harmless, a damaged one is corruption, and a foreign key stops the start")
  func headers() throws {
    let store = try fill(engine, at: path)
    let name = try #require(store.tableFiles.first).replacing(scratch.path + "/", with: "")
    store.close()
    let whole = try scratch.files.read("\(scratch.path)/\(name)")
    for count in [0, 5, 8, 55, 56, 4_095, 4_096] {
      for torn in ["000900.sst", "MANIFEST-000901", "incoming"] {
        try Data(whole[..<count]).write(to: URL(fileURLWithPath: "\(path)/\(torn)"))
      }
      _ = try scratch.keys(Scratch.key(1))
      let store = try engine.openStore(at: path, options: StoreOptions())
      try expectRows(in: store)
      store.close()
    }
    // Magic, key, salt, checksum and content; then a file in use that ends within its header.
    for place in [0, 9, 20, 50, 4_200, nil] {
      try scratch.change(name) { bytes in
        bytes = place == nil ? Array(whole[..<30]) : whole
        if let place { bytes[place] ^= 1 }
      }
      _ = try scratch.keys(Scratch.key(1))
      let message = refusal {
        // With an empty block cache.
        let store = try Self.engine(keys.fileKeys.storeFiles).openStore(at: path, options: StoreOptions())
        defer { store.close() }
        return try store.readAll()
      }
      #expect(message.hasPrefix("the store is corrupt"), "\(place ?? -1): \(message)")
    }

    try scratch.change(name) { $0 = whole }
    let earlierRing = try scratch.files.read("\(scratch.path)/keyring")
    try keys.addKey()
    try fill(engine, at: path + "2").close()
    try scratch.change("keyring") { $0 = earlierRing }
    #expect(refusal { try scratch.keys(Scratch.key(1)) }.contains("keyring does not have"))
  }

  @Test("An open store goes on with the copy of a file, and lets go of the old one")
  func replacement() throws {
    try fill(Self.engine(.plain), at: path).close()
    let store = try engine.openStore(at: path, options: StoreOptions())
    defer { store.close() }
    let (files, copy) = (keys.fileKeys.storeFiles, "\(scratch.path)/copy.sst")
    #expect(try store.get(.regular, Self.key(2)) == planted(20))
    for file in store.tableFiles {
      let found = try StoreFiles.inspect(file)
      try files.append(try files.read(file, offset: 0, count: found.byteCount), to: copy)
      #expect(try files.replace(file, found: found, with: copy))
      #expect(
        try !files.replace(file, found: found, with: copy) && !files.replace(file + "x", found: found, with: copy))
      try scratch.files.remove(copy)
    }
    try expectRows(in: store)
    #expect(try traces(in: "tablets") == [])
    let open = try scratch.files.list("/proc/self/fd").compactMap {
      try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/fd/\($0)")
    }
    #expect(open.filter { $0.hasPrefix(path) && $0.hasSuffix(".sst (deleted)") } == [])
  }

  @Test("The log encrypts equal records differently, cuts a torn one, and takes an unknown key for no damage")
  func log() async throws {
    let runtime = RealRuntime.make(loops: 1)
    func open(_ cipher: FileKeys?) async throws -> (log: WriteAheadLog, recovered: LogRecovery) {
      var settings = WriteAheadLog.Settings()
      (settings.cipher, settings.reserveBytes) = (cipher, 0)
      return try await WriteAheadLog.open(
        directory: "\(scratch.path)/wal", runtime: runtime, settings: settings, loop: runtime.loops[0]
      ) { _ in }
    }
    #expect(keys.fileKeys.encrypt(planted(1))?.suffix(40) != keys.fileKeys.encrypt(planted(1))?.suffix(40))
    let entries = (1...3).map { LogEntry(index: $0, term: 1, payload: planted(1)) }
    let killed = try await open(keys.fileKeys).log
    await killed.hasAllGroups()
    for entry in entries { await killed.append([.entries(group: 7, [entry])]) }
    try scratch.change("wal/0000000000000001.wal") { $0.removeLast(5) }
    #expect(try scratch.files(with: planted(1), in: "wal") == [])

    let torn = try scratch.files.read("\(scratch.path)/wal/0000000000000001.wal")
    for cipher in [nil, FileKeys()] {
      let error = await #expect(throws: WriteAheadLogError.self) { try await open(cipher) }
      #expect(error?.description.contains("key ring does not have") == true)
    }
    #expect(try scratch.files.read("\(scratch.path)/wal/0000000000000001.wal") == torn)
    let (log, recovered) = try await open(keys.fileKeys)
    #expect(recovered.damage.isEmpty && recovered.groups[7]?.entries == Array(entries[..<2]))
    await withCheckedContinuation { done in log.close { done.resume() } }
    await runtime.shutdown()
  }

  @Test("A temporary file is read at any offset, and gets another keystream when it is made again")
  func temporary() throws {
    let (files, path, content) = (TemporaryFiles(scratch.files), "\(scratch.path)/spill", planted(1, count: 100))
    var stored: Set<[UInt8]> = [content]
    for _ in 0..<2 {
      for piece in [content[..<7], content[7..<40], content[40...]] {
        try files.openForAppend(path).append(Array(piece))
      }
      for offset in 0..<100 {
        #expect(try files.read(path, offset: UInt64(offset), count: 33) == Array(content[offset...].prefix(33)))
      }
      #expect(stored.insert(try scratch.files.read(path)).inserted)
      try scratch.files.remove(path)
    }
  }
}
