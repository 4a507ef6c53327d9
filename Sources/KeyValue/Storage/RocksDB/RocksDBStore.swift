import CRocksDB
import CRocksDBFiles
import Keys
import Synchronization

/// A store on RocksDB. Both families lie in one RocksDB column family, behind a byte that names them: RocksDB 7.8's C
/// interface cannot flush two column families together, and with one there is nothing to keep together.
final class RocksDBStore: PlainStore {
  /// Where the frontier lies: before all stored keys, so that no cursor sees it.
  private static let frontierKey: [UInt8] = [0]

  private struct State {
    /// `nil` once closed.
    var database: RocksDBHandle?
    var applied: Frontier?
    var flushed: Frontier?
  }
  private let state: Mutex<State>
  private let spares = SpareIterators()
  private let retention: SharedRetention
  /// Held across a write, so that frontier and data cannot be paired wrongly.
  private let writer = Mutex(NativeBatch())
  private let ingester = Mutex(())
  let rows: RowCache.Part
  private let filter: MemtableFilter

  init(_ database: RocksDBHandle, retention: SharedRetention, rows: RowCache.Part, filter: MemtableFilter)
    throws(StorageError)
  {
    self.filter = filter
    database.removeIncomingFile()
    let frontier = try Self.read(Self.frontierKey, from: database).map { bytes throws(StorageError) in
      try Frontier(decoding: bytes)
    }
    state = Mutex(State(database: database, applied: frontier, flushed: frontier))
    self.retention = retention
    self.rows = rows
  }

  func get(_ family: ColumnFamily, _ key: [UInt8]) throws(StorageError) -> [UInt8]? {
    try Self.read(family.stored(key), from: openDatabase())
  }

  private static func read(_ stored: [UInt8], from database: RocksDBHandle) throws(StorageError) -> [UInt8]? {
    let pinned = try StorageError.check { message in
      unsafe stored.withUnsafeBytes { key in
        unsafe rocksdb_get_pinned(
          database.pointer, database.readOptions, key.baseAddress?.assumingMemoryBound(to: CChar.self), key.count,
          message)
      }
    }
    guard let pinned = unsafe pinned else { return nil }
    defer { unsafe rocksdb_pinnableslice_destroy(pinned) }
    var count = 0
    let start = unsafe rocksdb_pinnableslice_value(pinned, &count)
    return unsafe Array(UnsafeRawBufferPointer(start: start, count: count))
  }

  func write(_ batch: borrowing WriteBatch, frontier: Frontier) throws(StorageError) {
    let database = try openDatabase()
    RocksDBHandle.stopCounting()
    try writer.withLock { native throws(StorageError) in
      frontier.requireNotBefore(appliedFrontier)
      defer { native.clear() }
      native.add(batch)
      native.put(frontier.encoded, at: Self.frontierKey)
      try native.write(to: database)
      rows.wrote(batch)
      state.withLock { $0.applied = frontier }
    }
  }

  func ingest(_ batch: borrowing WriteBatch) throws(StorageError) {
    try addFile(batch)
    rows.wrote(batch)
  }

  func addFile(_ batch: borrowing WriteBatch) throws(StorageError) {
    if batch.isEmpty { return }
    let database = try openDatabase()
    try StoreDirectory("\(database.directory)/CURRENT").requireRoom(
      bytes: UInt64(batch.byteCount) + RocksDBEngine.Settings().freeBytesMin)
    try ingester.withLock { _ throws(StorageError) in try database.ingest(batch) }
  }

  var appliedFrontier: Frontier? { state.withLock(\.applied) }
  var flushedFrontier: Frontier? { state.withLock(\.flushed) }

  func cursor(
    _ family: ColumnFamily, lower: [UInt8], upper: [UInt8]?, pointPrefix: [UInt8]?
  ) throws(StorageError) -> Cursor {
    let range = CursorBounds(family, lower: lower, upper: upper, pointPrefix: pointPrefix)
    return Cursor(
      .rocksDB(try RocksDBIterator(openDatabase(), range.isPoint ? .point : .range, range: range, spares: spares)))
  }

  func cursorAtEnd(_ family: ColumnFamily, lower: [UInt8], upper: [UInt8]) throws(StorageError) -> Cursor {
    let range = CursorBounds(family, lower: lower, upper: upper, pointPrefix: nil)
    return Cursor(.rocksDB(try RocksDBIterator(openDatabase(), .range, range: range, spares: spares, isAtEnd: true)))
  }

  func cursor(versionsAfter time: HybridTime, lower: [UInt8], upper: [UInt8]) throws(StorageError) -> Cursor {
    let range = CursorBounds(.regular, lower: lower, upper: upper, pointPrefix: nil)
    return Cursor(
      .rocksDB(try RocksDBIterator(openDatabase(), .later(than: time.rawValue), range: range, spares: spares)))
  }

  private static let allRows = CursorBounds(.regular, lower: [], upper: nil, pointPrefix: nil)

  func documentCursor(_ family: ColumnFamily) throws(StorageError) -> Cursor {
    let range = family == .regular ? Self.allRows : CursorBounds(family, lower: [], upper: nil, pointPrefix: nil)
    return Cursor(.rocksDB(try RocksDBIterator(openDatabase(), .documents, range: range, spares: spares)))
  }

  func dropSpareCursors() { spares.drop() }

  func flush() throws(StorageError) {
    let database = try openDatabase()
    if appliedFrontier != flushedFrontier { filter.adapt(database, toFlushOf: memtableBytes) }
    let sequence = unsafe apus_rocksdb_last_sequence(database.pointer)
    try flushMemtables()
    unsafe apus_rocksdb_merge_small_files(database.pointer, sequence)
    spares.drop()
  }

  private func flushMemtables() throws(StorageError) {
    let database = try openDatabase()
    defer { spares.drop() }
    // What is written while the flush runs may or may not be in it: only the frontier of its start is certain.
    let covered = appliedFrontier
    let options = unsafe rocksdb_flushoptions_create()!
    defer { unsafe rocksdb_flushoptions_destroy(options) }
    unsafe rocksdb_flushoptions_set_wait(options, 1)
    try StorageError.check { unsafe rocksdb_flush(database.pointer, options, $0) }
    state.withLock { state in
      if let covered { state.flushed = max(covered, state.flushed ?? covered) }
    }
  }

  /// Without the bloom filter, which an empty memtable has, too.
  var memtableBytes: Int { max(0, property("rocksdb.cur-size-all-mem-tables") - filter.byteCount) }
  var approximateSize: Int { property("rocksdb.live-sst-files-size") }

  func approximateSize(lower: [UInt8], upper: [UInt8]) -> Int {
    guard let database = state.withLock(\.database) else { return 0 }
    return unsafe withBytes(ColumnFamily.regular.stored(lower), ColumnFamily.regular.stored(upper)) {
      lower, lowerCount, upper, upperCount in
      var (lower, upper): (UnsafePointer<CChar>?, UnsafePointer<CChar>?) = unsafe (lower, upper)
      var (lowerCount, upperCount) = (lowerCount, upperCount)
      var size: UInt64 = 0
      try? StorageError.check {
        unsafe rocksdb_approximate_sizes(database.pointer, 1, &lower, &lowerCount, &upper, &upperCount, &size, $0)
      }
      return Int(clamping: size)
    }
  }

  /// Calls `body` with the starts and the lengths of two byte strings, neither of which is empty.
  private func withBytes<T>(
    _ first: [UInt8], _ second: [UInt8], _ body: (UnsafePointer<CChar>, Int, UnsafePointer<CChar>, Int) -> T
  ) -> T {
    unsafe first.withUnsafeBytes { first in
      unsafe second.withUnsafeBytes { second in
        unsafe body(
          first.baseAddress!.assumingMemoryBound(to: CChar.self), first.count,
          second.baseAddress!.assumingMemoryBound(to: CChar.self), second.count)
      }
    }
  }

  private func property(_ name: String) -> Int {
    guard let database = state.withLock(\.database) else { return 0 }
    var value: UInt64 = 0
    let status = unsafe rocksdb_property_int(database.pointer, name, &value)
    return status == 0 ? Int(clamping: value) : 0
  }

  var tableFiles: [String] { ((try? tableFileSizes()) ?? [:]).keys.sorted() }

  func verify(file path: String) throws(StorageError) -> Int {
    guard let size = try tableFileSizes()[path] else { return 0 }
    let database = try openDatabase()
    do {
      try StorageError.check { unsafe apus_rocksdb_verify_file(database.options, path, $0) }
    } catch {
      guard case .missing(let message) = error else { throw error }
      if try tableFileSizes()[path] == nil { return 0 }
      throw .corrupt(message)
    }
    return size
  }

  /// By path.
  private func tableFileSizes() throws(StorageError) -> [String: Int] {
    let database = try openDatabase()
    let files = unsafe rocksdb_livefiles(database.pointer)
    defer { unsafe rocksdb_livefiles_destroy(files) }
    var sizes: [String: Int] = [:]
    for index in unsafe 0..<rocksdb_livefiles_count(files) {
      // The name begins with a slash.
      let name = unsafe String(cString: rocksdb_livefiles_name(files, index))
      sizes[database.directory + name] = unsafe rocksdb_livefiles_size(files, index)
    }
    return sizes
  }

  func checkpoint(to directory: String) throws(StorageError) {
    try StoreDirectory(directory).requireRoom(bytes: RocksDBEngine.Settings().freeBytesMin)
    try flushMemtables()
    let database = try openDatabase()
    let checkpoint = try StorageError.check { unsafe rocksdb_checkpoint_object_create(database.pointer, $0) }
    defer { unsafe rocksdb_checkpoint_object_destroy(checkpoint) }
    try StorageError.check { unsafe rocksdb_checkpoint_create(checkpoint, directory, 0, $0) }
    try StoreDirectory(directory).syncName()
  }

  func setHistoryCutoff(_ time: HybridTime) {
    retention.update { $0.cutoff = max($0.cutoff, time) }
  }

  var historyCutoff: HybridTime { retention.current.cutoff }

  func setBounds(_ span: TabletSpan) { retention.update { $0.span = span } }

  func setRelations(_ kept: KeptRelations) {
    retention.update { $0.relations = kept }
  }

  func keepTombstones(_ keeps: Bool) { retention.update { $0.keepsTombstones = keeps } }

  /// The reserved keys lie before it.
  private static let firstDocument: [UInt8] = [0, 0, 0, 1]

  func dropFiles(outside range: Keys.KeyRange) throws(StorageError) {
    let regular = ColumnFamily.regular
    try dropFiles(from: regular.stored(Self.firstDocument), to: regular.stored(range.lower))
    try dropFiles(from: regular.stored(range.upper), to: [ColumnFamily.intents.rawValue + 1])
  }

  func dropForeignFiles() throws(StorageError) {
    guard let span = retention.current.span else { return }
    let regular = ColumnFamily.regular
    for foreign in try ranges(beside: span, in: regular) {
      try dropFiles(from: regular.stored(foreign.lower), to: regular.stored(foreign.upper))
    }
  }

  /// No version's key is an end of the range, so it does no harm that RocksDB includes both ends.
  private func dropFiles(from lower: [UInt8], to upper: [UInt8]) throws(StorageError) {
    let database = try openDatabase()
    defer { spares.drop() }
    try StorageError.check { message in
      unsafe withBytes(lower, upper) {
        unsafe rocksdb_delete_file_in_range(database.pointer, $0, $1, $2, $3, message)
      }
    }
  }

  func compact() throws(StorageError) { try compact(within: nil) }

  func compact(lower: [UInt8], upper: [UInt8]) throws(StorageError) {
    for family in ColumnFamily.allCases { try compact(within: (family.stored(lower), family.stored(upper))) }
  }

  func compactIntents() throws(StorageError) {
    try compact(within: (ColumnFamily.intents.stored([]), [ColumnFamily.intents.rawValue + 1]))
  }

  private func compact(within range: (lower: [UInt8], upper: [UInt8])?) throws(StorageError) {
    try flushMemtables()
    let database = try openDatabase()
    let options = unsafe rocksdb_compactoptions_create()!
    defer { unsafe rocksdb_compactoptions_destroy(options) }
    // Rewrite the last level even if nothing came down to it: only a pass over all files collects tombstones.
    let forceBottommost: UInt8 = 2
    unsafe rocksdb_compactoptions_set_bottommost_level_compaction(options, forceBottommost)
    // The C interface does not say whether this worked, but the database counts its failures.
    let failures = property("rocksdb.background-errors")
    if let range {
      unsafe withBytes(range.lower, range.upper) { lower, lowerCount, upper, upperCount in
        unsafe rocksdb_compact_range_opt(database.pointer, options, lower, lowerCount, upper, upperCount)
      }
    } else {
      unsafe rocksdb_compact_range_opt(database.pointer, options, nil, 0, nil, 0)
    }
    spares.drop()
    if database.isClosed { throw .closed }
    if property("rocksdb.background-errors") > failures { throw .failed("a compaction failed") }
  }

  func close() {
    let database = state.withLock { $0.database.take() }
    spares.drop(forGood: true)
    database?.markClosed()
  }

  private func openDatabase() throws(StorageError) -> RocksDBHandle {
    guard let database = state.withLock(\.database) else { throw .closed }
    return database
  }
}
