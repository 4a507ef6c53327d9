import CRocksDB

/// The files of RocksDB's stores, plain or encrypted. Sizes and offsets are those of the content, which is the same under any key.
///
/// All calls block.
@safe package final class StoreFiles: Sendable {
  /// A file as it was found on the disk.
  package struct Found: Sendable {
    fileprivate let native: apus_store_file

    /// Equal for all hard links of a file.
    package var inode: [UInt64] { [native.device, native.inode] }
    package var byteCount: Int { Int(native.content_bytes) }
    /// 0 for a plain file; nil where its header is damaged.
    package var keyID: UInt64? { native.is_damaged ? nil : native.key }
  }

  package static let plain = unsafe StoreFiles(native: nil)

  // Thread-safe, and never freed.
  nonisolated(unsafe) let native: OpaquePointer?

  private init(native: OpaquePointer?) { unsafe self.native = native }

  /// Files that get their keys from `use`. Plain ones stay readable.
  package static func encrypted() -> StoreFiles { unsafe StoreFiles(native: apus_store_files_create()) }

  private var keyed: OpaquePointer {
    guard let native = unsafe native else { preconditionFailure("plain files have no keys") }
    return unsafe native
  }

  /// Replaces all keys. When this returns, no file is begun under an earlier one.
  /// - Parameters:
  ///   - secrets: 32 bytes each, by id.
  ///   - current: the key of new files; 0 for none.
  package func use(_ secrets: [UInt64: [UInt8]], current: UInt64) {
    precondition(secrets.values.allSatisfy { $0.count == 32 }, "a key has 32 bytes")
    unsafe apus_store_files_set_keys(keyed, Array(secrets.keys), secrets.values.flatMap { $0 }, secrets.count, current)
  }

  /// Whether a file of this name in a tablet's directory may have keys or values. The others stay plain.
  package static func holdsRows(_ path: String) -> Bool { unsafe apus_store_files_hold_rows(path) }

  package static func inspect(_ path: String) throws(StorageError) -> Found {
    Found(native: try StorageError.check { unsafe apus_store_files_inspect(path, $0) })
  }

  func size(_ path: String) throws(StorageError) -> Int {
    Int(try StorageError.check { unsafe apus_store_files_size(native, path, $0) })
  }

  /// The `count` bytes at `offset`, fewer at the end of the file.
  package func read(_ path: String, offset: Int, count: Int) throws(StorageError) -> [UInt8] {
    var bytes = [UInt8](repeating: 0, count: max(0, count))
    let found = try StorageError.check {
      unsafe apus_store_files_read(native, path, UInt64(clamping: offset), &bytes, max(0, count), $0)
    }
    bytes.removeSubrange(found...)
    return bytes
  }

  /// Makes the file where it is missing. Each piece is synced: one sync of a whole file would hold up the syncs of the log.
  package func append(_ bytes: [UInt8], to path: String) throws(StorageError) {
    try StorageError.check { unsafe apus_store_files_append(native, path, bytes, bytes.count, $0) }
  }

  /// A `replace` under way cannot bring the name back.
  package func remove(_ path: String) throws(StorageError) {
    try StorageError.check { unsafe apus_store_files_remove(native, path, $0) }
  }

  /// Makes `path` a hard link of a copy that has the same content, also in an open store. Durable once its directory is synced.
  /// - Returns: false where the file is gone, has changed since it was found, or is being written.
  package func replace(_ path: String, found: Found, with copy: String) throws(StorageError) -> Bool {
    try StorageError.check { unsafe apus_store_files_replace(keyed, path, found.native, copy, $0) }
  }

  /// A walk of the directories has met every file that lacks the current key if this is the same before and after it.
  package var moveCount: UInt64 { unsafe apus_store_files_move_count(keyed) }
}
