import CRocksDB

/// A batch of writes in RocksDB's own form. It keeps its memory for the next write, unless that has grown large.
@safe struct NativeBatch: ~Copyable {
  private var pointer: OpaquePointer
  private var byteCount = 0

  private static let keptBytesMax = 16 << 10

  init() { unsafe pointer = rocksdb_writebatch_create() }

  deinit { unsafe rocksdb_writebatch_destroy(pointer) }

  mutating func add(_ batch: borrowing WriteBatch) {
    byteCount += batch.byteCount
    let native = unsafe pointer
    unsafe batch.bytes.withUnsafeBytes { bytes in
      guard let start = unsafe bytes.baseAddress?.assumingMemoryBound(to: CChar.self) else { return }
      for change in batch.changes {
        let key = unsafe start + change.start
        if change.isDeletion {
          unsafe rocksdb_writebatch_delete(native, key, change.keyCount)
        } else {
          unsafe rocksdb_writebatch_put(native, key, change.keyCount, key + change.keyCount, change.valueCount)
        }
      }
    }
  }

  func put(_ value: [UInt8], at key: [UInt8]) {
    let native = unsafe pointer
    unsafe key.withUnsafeBytes { key in
      unsafe value.withUnsafeBytes { value in
        unsafe rocksdb_writebatch_put(
          native, key.baseAddress?.assumingMemoryBound(to: CChar.self), key.count,
          value.baseAddress?.assumingMemoryBound(to: CChar.self), value.count)
      }
    }
  }

  func write(to database: RocksDBHandle) throws(StorageError) {
    let native = unsafe pointer
    try StorageError.check { unsafe rocksdb_write(database.pointer, database.writeOptions, native, $0) }
  }

  mutating func clear() {
    if byteCount > Self.keptBytesMax { self = NativeBatch() } else { unsafe rocksdb_writebatch_clear(pointer) }
    byteCount = 0
  }
}
