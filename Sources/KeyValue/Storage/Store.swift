import Keys

/// Makes and opens stores. It holds what all stores of a node share: block cache, background threads.
///
/// All calls block on the disk: make them on a `BlockingWorker`.
package protocol StorageEngine: AnyObject, Sendable {
  /// Of all its stores.
  var rows: RowCache { get }

  /// Opens the store in a directory; creates both if there is none (the directory's parent must exist).
  func openStore(at directory: String, options: StoreOptions) throws(StorageError) -> any Store
  /// Makes a closed copy of a store by hard links, with the writes of `change`. The copy is durable when this returns. After a crash
  /// or an error before that, the caller must not open it. It replaces what is in the directory.
  func fork(_ store: any Store, to directory: String, change: (any Store) throws -> Void) throws
  /// Removes a store that is not open, with its directory. Does nothing where there is none.
  func destroyStore(at directory: String) throws(StorageError)

  /// The files of a checkpoint (or of a store that is not open), sorted by name: what a replica elsewhere needs to
  /// open the same store.
  func files(at directory: String) throws(StorageError) -> [StoreFile]
  /// The `count` bytes of a checkpoint's file from `offset`, fewer at its end.
  func readFile(_ name: String, at directory: String, offset: Int, count: Int) throws(StorageError) -> [UInt8]
  /// Appends to a file of a checkpoint that is being received; makes directory and file where needed.
  func appendFile(_ name: String, at directory: String, bytes: [UInt8]) throws(StorageError)
  /// Makes a received checkpoint durable; then it opens as a store.
  func finishReceiving(at directory: String) throws(StorageError)
}

extension StorageEngine {
  /// The steps of `fork` that all engines share.
  func copy(_ store: any Store, to directory: String, change: (any Store) throws -> Void) throws {
    try store.checkpoint(to: directory)
    let copy = try openStore(at: directory, options: .frozen)
    defer { copy.close() }
    try change(copy)
    try copy.flush()
  }
}

/// A file of a checkpoint.
package struct StoreFile: Hashable, Sendable {
  package var name: String
  package var byteCount: Int
  package init(name: String, byteCount: Int) {
    self.name = name
    self.byteCount = byteCount
  }
}

/// How one store is tuned.
package struct StoreOptions: Sendable {
  /// A memtable of this many bytes is flushed by the engine itself, in the background. The node flushes earlier by its
  /// own rules; this is the backstop.
  package var writeBufferBytes = 32 << 20
  /// A memtable grows by blocks of this many bytes. RocksDB's own default is an eighth of the write buffer, which every
  /// idle tablet would take at its first write.
  package var arenaBlockBytes = 16 << 10
  /// Bits for each document key in the bloom filters; 10 gives about 1 % false positives.
  package var bloomBitsPerKey = 10.0
  /// The store has to exist, and no compaction rewrites its files, since another store shares them.
  var isFrozen = false

  package init() {}

  static var frozen: StoreOptions {
    var options = StoreOptions()
    options.isFrozen = true
    return options
  }
}

/// The ordered key-value store of one tablet replica: two maps (`ColumnFamily`), multi-version keys (`VersionedKey`),
/// no log of its own. What was written since the last completed flush is gone after a crash, all of it or none, and
/// `appliedFrontier` then says where to replay from.
///
/// Calls may come from any thread. After `close`, calls throw `closed`.
package protocol Store: AnyObject, Sendable {
  /// The value at exactly this key.
  func get(_ family: ColumnFamily, _ key: [UInt8]) throws(StorageError) -> [UInt8]?

  /// Applies a batch together with the frontier that it reaches: both are visible, and both survive a crash, or neither.
  /// One writer at a time; the frontier must not go back.
  func write(_ batch: borrowing WriteBatch, frontier: Frontier) throws(StorageError)

  /// Adds a batch as one file, past the memtable. Blocks.
  ///
  /// The batch is on stable storage when the call returns, whatever the frontier says. So it must be harmless in a store that a
  /// crash takes back to its last flush, and harmless to add again.
  /// - Parameter batch: puts only, in ascending order of their keys.
  func ingest(_ batch: borrowing WriteBatch) throws(StorageError)

  /// The frontier of the last write; at open, what is on disk. `nil` for a store never written.
  var appliedFrontier: Frontier? { get }

  /// The greatest frontier that a completed flush is known to cover: the log may be cut up to there. The engine's
  /// background flushes are noticed at the next open only, so this can be less than what is on disk, never more.
  var flushedFrontier: Frontier? { get }

  /// Newest versions of documents, in memory: asked before a cursor is.
  var rows: RowCache.Part { get }

  /// A cursor at the first key in `[lower, upper)` (without `upper`: to the end), over the contents as of now.
  ///
  /// - Parameter pointPrefix: a document key. The cursor then sees only versions of this document, and the bloom
  ///   filters spare it the files that have none.
  func cursor(
    _ family: ColumnFamily, lower: [UInt8], upper: [UInt8]?, pointPrefix: [UInt8]?
  ) throws(StorageError) -> Cursor

  /// A cursor at the last key in `[lower, upper)`.
  func cursorAtEnd(_ family: ColumnFamily, lower: [UInt8], upper: [UInt8]) throws(StorageError) -> Cursor

  /// A cursor for one pass over many versions. It meets all that are later than `time`, and perhaps others.
  func cursor(versionsAfter time: HybridTime, lower: [UInt8], upper: [UInt8]) throws(StorageError) -> Cursor

  /// A cursor for `seek(toVersionOf:notAfter:)` only, over the contents as of now: one for many documents costs much less
  /// than one for each. As with a `pointPrefix`, the bloom filters spare it the files that have none of a document.
  func documentCursor(_ family: ColumnFamily) throws(StorageError) -> Cursor

  /// Lets go of what ended cursors have left for later ones, and of the files that this keeps alive.
  func dropSpareCursors()

  /// Puts everything written before the call on stable storage, both families atomically. Blocks.
  func flush() throws(StorageError)

  /// Bytes in memory that a flush would free.
  var memtableBytes: Int { get }
  /// Bytes on disk in live files.
  var approximateSize: Int { get }
  /// Bytes on disk of the committed documents in `[lower, upper)`, about.
  func approximateSize(lower: [UInt8], upper: [UInt8]) -> Int

  /// The paths of the files that have its versions and intents now.
  var tableFiles: [String] { get }
  /// Reads one of `tableFiles` from the disk, past all caches, and checks its checksums. Blocks.
  /// - Returns: the file's size; 0 where a compaction has replaced it.
  func verify(file path: String) throws(StorageError) -> Int

  /// Flushes, then makes a copy in a directory that must not exist yet, by hard links. Blocks.
  func checkpoint(to directory: String) throws(StorageError)

  /// Versions superseded at or before `time` may be collected from now on. It never goes back.
  func setHistoryCutoff(_ time: HybridTime)
  /// The cutoff that was set. A read at or after it has missed nothing that was collected before this call.
  var historyCutoff: HybridTime { get }
  /// Document keys outside of the span may be dropped from now on (after a split).
  func setBounds(_ span: TabletSpan)
  /// Documents of other relations may be dropped from now on.
  func setRelations(_ kept: KeptRelations)
  /// Flushes and rewrites the whole store, collecting all that may go. Blocks, for long.
  func compact() throws(StorageError)
  /// Rewrites the documents and intents in `[lower, upper)`, with what lies in the same files. Deletions may stay. Blocks.
  func compact(lower: [UInt8], upper: [UInt8]) throws(StorageError)
  /// Rewrites the files that have intents, deleted ones included. Blocks.
  func compactIntents() throws(StorageError)

  /// Where it shows rows of another store's files: the first key that these rows have there (`Link`). A compaction that is asked
  /// for ends that.
  var linkedKey: [UInt8]? { get }
  /// Copies the linked rows within its bounds, and lets go of the other store's files. Blocks, for long.
  func detach() throws(StorageError)
  /// Deletes files that have only documents outside of a range, or intents. What it shows there afterwards is undefined. Blocks.
  func dropFiles(outside range: Keys.KeyRange) throws(StorageError)
  /// The same for its bounds, and all intents stay. A compaction would read these files, and keep nothing. Blocks.
  func dropForeignFiles() throws(StorageError)

  /// Refuses further calls and lets go of the files, without a flush. If cursors are alive, the last of them takes the
  /// files with it; they throw `closed` at their next move.
  func close()
}

extension Store {
  package func dropSpareCursors() {}
  package func cursorAtEnd(_ family: ColumnFamily, lower: [UInt8], upper: [UInt8]) throws(StorageError) -> Cursor {
    var cursor = try cursor(family, lower: lower, upper: upper, pointPrefix: nil)
    try cursor.seekToLast()
    return cursor
  }
  package func cursor(versionsAfter time: HybridTime, lower: [UInt8], upper: [UInt8]) throws(StorageError) -> Cursor {
    try cursor(.regular, lower: lower, upper: upper, pointPrefix: nil)
  }
  package func compactIntents() throws(StorageError) { try compact() }
  package var linkedKey: [UInt8]? { nil }
  package var isLinked: Bool { linkedKey != nil }
  package func detach() throws(StorageError) {}
  package func dropForeignFiles() throws(StorageError) {}
  package func dropFiles(outside range: Keys.KeyRange) throws(StorageError) {}

  /// Reads everything once. Blocks, for long.
  /// - Throws: `corrupt` where bytes on the disk are not what was written.
  package func readAll() throws(StorageError) {
    for family in ColumnFamily.allCases {
      var cursor = try cursor(family, lower: [], upper: nil, pointPrefix: nil)
      while cursor.isValid { try cursor.next() }
    }
  }

  /// A cursor over all versions of one document that a reader at `time` may see, newest first.
  package func versions(
    _ family: ColumnFamily, of document: [UInt8], notAfter time: HybridTime = .max
  ) throws(StorageError) -> Cursor {
    try cursor(
      family, lower: VersionedKey.encode(document: document, time: time, writeID: .max), upper: nil,
      pointPrefix: document)
  }
}
