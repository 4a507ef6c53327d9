import CRocksDB

/// A cursor's position in a RocksDB store.
@safe final class RocksDBIterator: StoreIterator, @unchecked Sendable {
  // `@unchecked`: used by one thread at a time, the one that has the cursor.

  private let database: RocksDBHandle
  private let native: NativeIterator
  private let iterator: OpaquePointer
  private let range: CursorBounds
  /// Nil after an error.
  private var spares: SpareIterators?

  /// An iterator of the kind `documents` stands nowhere yet.
  init(
    _ database: RocksDBHandle, _ kind: NativeIterator.Kind, range: CursorBounds, spares: SpareIterators,
    isAtEnd: Bool = false
  )
    throws(StorageError)
  {
    RocksDBHandle.stopCounting()
    let native = spares.take(kind, range: range) ?? NativeIterator(database, kind, range: range)
    self.database = database
    self.native = native
    unsafe iterator = native.pointer
    self.range = range
    self.spares = spares
    if isAtEnd {
      _ = try seekToLast()
    } else if kind != .documents {
      _ = try land(at: range.isPoint ? range.target(for: []) : range.lower)
    }
  }

  deinit { spares?.giveBack(native) }

  var isValid: Bool { unsafe rocksdb_iter_valid(iterator) != 0 }

  var entry: (key: UnsafeBufferPointer<UInt8>, value: UnsafeBufferPointer<UInt8>) {
    var (keyCount, valueCount) = (0, 0)
    let keyStart = unsafe UnsafeRawPointer(rocksdb_iter_key(iterator, &keyCount)!)
    let valueStart = unsafe rocksdb_iter_value(iterator, &valueCount)
    let key = unsafe UnsafeRawBufferPointer(start: keyStart + 1, count: keyCount - 1)
    let value = unsafe UnsafeRawBufferPointer(start: valueStart, count: valueCount)
    return unsafe (key.assumingMemoryBound(to: UInt8.self), value.assumingMemoryBound(to: UInt8.self))
  }

  func seek(to key: [UInt8]) throws(StorageError) -> Bool {
    try land(at: range.target(for: key))
  }

  func seek(before key: [UInt8]) throws(StorageError) -> Bool {
    // RocksDB seeks to the last key at or before its target.
    let target = range.family.stored(key)
    try requireOpen()
    unsafe target.withUnsafeBytes { bytes in
      unsafe rocksdb_iter_seek_for_prev(iterator, bytes.baseAddress?.assumingMemoryBound(to: CChar.self), bytes.count)
    }
    guard try landed() else { return false }
    let found = unsafe entry.key
    return unsafe found.span.isBefore(key.span) ? true : try previous()
  }

  func seekToLast() throws(StorageError) -> Bool {
    try requireOpen()
    unsafe rocksdb_iter_seek_to_last(iterator)
    return try landed()
  }

  func next() throws(StorageError) -> Bool {
    try requireOpen()
    unsafe rocksdb_iter_next(iterator)
    return try landed()
  }

  func previous() throws(StorageError) -> Bool {
    try requireOpen()
    unsafe rocksdb_iter_prev(iterator)
    return try landed()
  }

  private func land(at target: [UInt8]) throws(StorageError) -> Bool {
    try requireOpen()
    unsafe target.withUnsafeBytes { bytes in
      unsafe rocksdb_iter_seek(iterator, bytes.baseAddress?.assumingMemoryBound(to: CChar.self), bytes.count)
    }
    return try landed()
  }

  /// An iterator that is not valid has either reached the end or failed, and only its status tells which.
  private func landed() throws(StorageError) -> Bool {
    if isValid { return true }
    do {
      try StorageError.check { unsafe rocksdb_iter_get_error(iterator, $0) }
    } catch {
      spares = nil
      throw error
    }
    return false
  }

  private func requireOpen() throws(StorageError) {
    if database.isClosed { throw .closed }
  }
}
