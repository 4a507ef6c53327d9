import CRocksDB
import CRocksDBFiles
import Synchronization

/// An iterator of RocksDB, with its options and bounds. To begin one takes about as long as a seek, so one cursor after the other
/// uses it.
@safe final class NativeIterator: @unchecked Sendable {
  // `@unchecked`: used by one thread at a time, the one that has the cursor.

  enum Kind: Equatable {
    /// It may go anywhere within its bounds.
    case range
    /// Its bounds are within one document's versions, so the bloom filters may answer its seeks.
    case point
    /// Every seek is for the versions of one document, and it ends behind these.
    case documents
    /// Files without a version after this hybrid time are not read, and no block enters the cache.
    case later(than: UInt64)
  }

  /// Stays open as long as the iterator lives.
  private let database: RocksDBHandle
  let kind: Kind
  let pointer: OpaquePointer
  private let readOptions: OpaquePointer
  /// The bounds, one after the other: RocksDB keeps pointers to them.
  private var bounds: UnsafeMutableRawBufferPointer

  init(_ database: RocksDBHandle, _ kind: Kind, range: CursorBounds) {
    self.database = database
    self.kind = kind
    let options: OpaquePointer = unsafe rocksdb_readoptions_create()
    var bounds = UnsafeMutableRawBufferPointer.allocate(byteCount: 64, alignment: 1)
    unsafe Self.set(range, in: &bounds, of: options)
    // Without this, RocksDB would use the bloom filter on every seek and miss what lies behind the first prefix.
    unsafe rocksdb_readoptions_set_total_order_seek(options, kind == .point || kind == .documents ? 0 : 1)
    // Behind the versions of the document there may be any number of deleted keys, and RocksDB would step over all of them.
    unsafe rocksdb_readoptions_set_prefix_same_as_start(options, kind == .documents ? 1 : 0)
    unsafe rocksdb_readoptions_set_background_purge_on_iterator_cleanup(options, 1)
    if case .later(let time) = kind { unsafe apus_rocksdb_readoptions_skip_files_through(options, time) }
    unsafe self.bounds = bounds
    unsafe readOptions = options
    unsafe pointer = rocksdb_create_iterator(database.pointer, options)
  }

  deinit {
    unsafe rocksdb_iter_destroy(pointer)
    unsafe rocksdb_readoptions_destroy(readOptions)
    unsafe bounds.deallocate()
  }

  /// Makes it as good as a new one: over the contents as of now, and standing nowhere.
  fileprivate func renew(range: CursorBounds) -> Bool {
    unsafe Self.set(range, in: &bounds, of: readOptions)
    return unsafe apus_rocksdb_iter_refresh(pointer) != 0
  }

  /// An iterator reads its bounds through the options at each seek.
  private static func set(
    _ range: CursorBounds, in bounds: inout UnsafeMutableRawBufferPointer, of options: OpaquePointer
  ) {
    let (lowerCount, upperCount) = (range.lower.count, range.upper.count)
    if bounds.count < lowerCount + upperCount {
      unsafe bounds.deallocate()
      unsafe bounds = .allocate(byteCount: lowerCount + upperCount, alignment: 1)
    }
    let room = unsafe bounds
    unsafe range.lower.withUnsafeBytes { unsafe room.copyMemory(from: $0) }
    unsafe range.upper.withUnsafeBytes {
      unsafe UnsafeMutableRawBufferPointer(rebasing: room[lowerCount...]).copyMemory(from: $0)
    }
    let start = unsafe UnsafeRawPointer(room.baseAddress!).assumingMemoryBound(to: CChar.self)
    unsafe rocksdb_readoptions_set_iterate_lower_bound(options, start, lowerCount)
    unsafe rocksdb_readoptions_set_iterate_upper_bound(options, start + lowerCount, upperCount)
  }
}

/// The iterators of a store that no cursor has now. They keep old files and memtables alive until they are used or dropped.
final class SpareIterators: Sendable {
  private static let countMax = 6
  /// Nil once the store is closed.
  private let spare = Mutex<[NativeIterator]?>([])

  func take(_ kind: NativeIterator.Kind, range: CursorBounds) -> NativeIterator? {
    let found = spare.withLock { spare in spare?.lastIndex { $0.kind == kind }.flatMap { spare?.remove(at: $0) } }
    return found?.renew(range: range) == true ? found : nil
  }

  func giveBack(_ iterator: NativeIterator) {
    if case .later = iterator.kind { return }
    // What is let go of is freed after the lock.
    _ = spare.withLock { spare -> NativeIterator? in
      spare?.append(iterator)
      return spare?.count ?? 0 > Self.countMax ? spare?.removeFirst() : nil
    }
  }

  func drop(forGood: Bool = false) {
    _ = spare.withLock { spare in exchange(&spare, with: forGood || spare == nil ? nil : []) }
  }
}
