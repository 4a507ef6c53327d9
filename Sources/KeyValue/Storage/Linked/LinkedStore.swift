import Keys
import Synchronization

/// The store of an engine, without a link.
protocol PlainStore: Store {
  /// As `ingest`, for versions that readers have seen all along. The caches do not hear of them.
  func addFile(_ batch: borrowing WriteBatch) throws(StorageError)
  /// Whether compactions have to keep tombstones, since what these cover may lie elsewhere.
  func keepTombstones(_ keeps: Bool)
}

/// A store that shows rows of another store's files under its own versions ("Linked files" on the module's page).
final class LinkedStore: Store {
  /// A checkpoint of the other store. Nothing writes to it.
  final class Source: Sendable {
    let store: any Store
    let link: Link
    /// Set once the rows are copied. The files go when the last cursor has let go.
    let removal = Mutex<(@Sendable () -> Void)?>(nil)

    init(_ store: any Store, _ link: Link) { (self.store, self.link) = (store, link) }

    deinit {
      store.close()
      removal.withLock { $0 }?()
    }
  }

  private struct State {
    var source: Source?
    var hull: Keys.KeyRange?
  }

  private let own: any PlainStore
  private let engine: any StorageEngine
  private let directory: String
  private let state: Mutex<State>
  private let detaching = Mutex(())

  static func sourceDirectory(in directory: String) -> String { "\(directory)/linked" }

  /// The store as its readers see it: itself where it has no link.
  static func around(_ own: any PlainStore, at directory: String, in engine: any StorageEngine)
    throws(StorageError) -> any Store
  {
    do {
      guard let bytes = try own.get(.regular, Link.key), !bytes.isEmpty else {
        // A crash may have left it.
        try engine.destroyStore(at: sourceDirectory(in: directory))
        return own
      }
      let link = try Link(stored: bytes)
      let source = try engine.openStore(at: sourceDirectory(in: directory), options: .frozen)
      return LinkedStore(own, Source(source, link), at: directory, in: engine)
    } catch {
      own.close()
      throw error
    }
  }

  private init(_ own: any PlainStore, _ source: Source, at directory: String, in engine: any StorageEngine) {
    self.own = own
    self.engine = engine
    self.directory = directory
    state = Mutex(State(source: source))
    own.keepTombstones(true)
  }

  /// To be taken before a cursor of `own` begins: once there is none, `own` has all rows.
  private var source: Source? { state.withLock(\.source) }

  // MARK: Reading

  func get(_ family: ColumnFamily, _ key: [UInt8]) throws(StorageError) -> [UInt8]? {
    if VersionedKey.isReserved(key.span) { return try own.get(family, key) }
    let cursor = try cursor(family, lower: key, upper: key + [0], pointPrefix: nil)
    return cursor.isValid ? cursor.value : nil
  }

  func cursor(
    _ family: ColumnFamily, lower: [UInt8], upper: [UInt8]?, pointPrefix: [UInt8]?
  ) throws(StorageError) -> Cursor {
    let source = source
    let cursor = try own.cursor(family, lower: lower, upper: upper, pointPrefix: pointPrefix)
    guard family == .regular, let source else { return cursor }
    guard let pointPrefix else { return Cursor(.linked(LinkedIterator(cursor, try rows(of: source, lower, upper)))) }
    let document = source.link.sourceKey(for: pointPrefix)
    guard pointPrefix.starts(with: source.link.prefix), source.link.range.contains(document),
      document.count == pointPrefix.count, document.dropFirst(8) == pointPrefix.dropFirst(8)
    else { return cursor }
    let versions = try source.store.versions(.regular, of: document)
    let rows = LinkedRows(versions, of: source, lower: lower, upper: upper)
    try rows.seek(to: pointPrefix)
    return Cursor(.linked(LinkedIterator(cursor, rows)))
  }

  func cursor(versionsAfter time: HybridTime, lower: [UInt8], upper: [UInt8]) throws(StorageError) -> Cursor {
    let source = source
    let cursor = try own.cursor(versionsAfter: time, lower: lower, upper: upper)
    guard let source, time < source.link.time else { return cursor }
    return Cursor(.linked(LinkedIterator(cursor, try rows(of: source, lower, upper))))
  }

  func documentCursor(_ family: ColumnFamily) throws(StorageError) -> Cursor {
    let source = source
    let cursor = try own.documentCursor(family)
    guard family == .regular, let source else { return cursor }
    let rows = LinkedRows(try source.store.documentCursor(.regular), of: source, lower: [], upper: nil)
    return Cursor(.linked(LinkedIterator(cursor, rows)))
  }

  private func rows(of source: Source, _ lower: [UInt8], _ upper: [UInt8]?) throws(StorageError) -> LinkedRows {
    let cursor = try source.store.cursor(
      .regular, lower: source.link.sourceKey(for: lower), upper: source.link.range.upper, pointPrefix: nil)
    let rows = LinkedRows(cursor, of: source, lower: lower, upper: upper)
    try rows.seek(to: lower)
    return rows
  }

  var approximateSize: Int {
    own.approximateSize
      + (source.map { $0.store.approximateSize(lower: $0.link.range.lower, upper: $0.link.range.upper) } ?? 0)
  }

  func approximateSize(lower: [UInt8], upper: [UInt8]) -> Int {
    let linked = source.map {
      $0.store.approximateSize(lower: $0.link.sourceKey(for: lower), upper: $0.link.sourceKey(for: upper))
    }
    return own.approximateSize(lower: lower, upper: upper) + (linked ?? 0)
  }

  var tableFiles: [String] { own.tableFiles + (source?.store.tableFiles ?? []) }

  func verify(file path: String) throws(StorageError) -> Int {
    guard path.hasPrefix(Self.sourceDirectory(in: directory)) else { return try own.verify(file: path) }
    // The files go with the last reference to the source.
    guard let source else { return 0 }
    defer { withExtendedLifetime(source) {} }
    return try source.store.verify(file: path)
  }

  // MARK: Letting go of the link

  var linkedKey: [UInt8]? { source.map { $0.store.linkedKey ?? $0.link.range.lower } }

  func detach() throws(StorageError) {
    try detaching.withLock { _ throws(StorageError) in
      let (source, hull) = state.withLock { ($0.source, $0.hull) }
      guard let source else { return }
      let rows = try rows(of: source, hull?.lower ?? [], hull?.upper)
      var batch = WriteBatch()
      while rows.isValid {
        if rows.isRow { batch.put(.regular, key: rows.key, value: unsafe Array(rows.value)) }
        try rows.next()
        guard batch.byteCount >= Self.fileBytes || !rows.isValid else { continue }
        try own.addFile(batch)
        batch.clear()
      }
      batch.put(.regular, key: Link.key, value: [])
      try own.addFile(batch)
      let (engine, path) = (engine, Self.sourceDirectory(in: directory))
      source.removal.withLock { $0 = { try? engine.destroyStore(at: path) } }
      state.withLock { $0.source = nil }
    }
  }

  private static let fileBytes = 16 << 20

  func compact() throws(StorageError) {
    try detach()
    try own.compact()
    // Not earlier: a compaction that has chosen "all files" before the last one of `detach` came may still have been running.
    own.keepTombstones(false)
  }

  func compact(lower: [UInt8], upper: [UInt8]) throws(StorageError) {
    try detach()
    try own.compact(lower: lower, upper: upper)
  }

  func setBounds(_ span: TabletSpan) {
    state.withLock { $0.hull = span.hull }
    own.setBounds(span)
  }

  func checkpoint(to directory: String) throws(StorageError) {
    let source = source
    try own.checkpoint(to: directory)
    try source?.store.checkpoint(to: Self.sourceDirectory(in: directory))
  }

  func close() {
    own.close()
    source?.store.close()
  }

  // MARK: What concerns its own files only

  func write(_ batch: borrowing WriteBatch, frontier: Frontier) throws(StorageError) {
    try own.write(batch, frontier: frontier)
  }
  func ingest(_ batch: borrowing WriteBatch) throws(StorageError) { try own.ingest(batch) }
  func flush() throws(StorageError) { try own.flush() }
  func dropSpareCursors() { own.dropSpareCursors() }
  func dropFiles(outside range: Keys.KeyRange) throws(StorageError) { try own.dropFiles(outside: range) }
  func dropForeignFiles() throws(StorageError) { try own.dropForeignFiles() }
  func setHistoryCutoff(_ time: HybridTime) { own.setHistoryCutoff(time) }
  func setRelations(_ kept: KeptRelations) { own.setRelations(kept) }
  func compactIntents() throws(StorageError) { try own.compactIntents() }
  var appliedFrontier: Frontier? { own.appliedFrontier }
  var flushedFrontier: Frontier? { own.flushedFrontier }
  var rows: RowCache.Part { own.rows }
  var memtableBytes: Int { own.memtableBytes }
  var historyCutoff: HybridTime { own.historyCutoff }
}

extension StorageEngine {
  /// Makes a store that shows rows of another one, and shares its files. Blocks.
  /// - Parameter source: has every version up to the link's `sourceTime`, and has collected no history of that time.
  package func makeStore(at directory: String, linkedTo source: any Store, by link: Link) throws(StorageError) {
    try destroyStore(at: directory)
    let own = try openStore(at: directory, options: StoreOptions())
    defer { own.close() }
    let path = LinkedStore.sourceDirectory(in: directory)
    try source.checkpoint(to: path)
    let copy = try openStore(at: path, options: .frozen)
    defer { copy.close() }
    try copy.dropFiles(outside: link.range)
    var batch = WriteBatch()
    batch.put(.regular, key: Link.key, value: link.encoded())
    try own.ingest(batch)
  }
}
