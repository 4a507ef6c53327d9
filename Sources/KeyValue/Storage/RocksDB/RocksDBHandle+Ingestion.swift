import CRocksDB
import Glibc

extension RocksDBHandle {
  /// The file that is being written for an ingestion. There is one at a time.
  private var incomingPath: String { "\(directory)/incoming" }

  /// Removes what an ingestion has left that failed, or that a crash has interrupted.
  func removeIncomingFile() { _ = unsafe unlink(incomingPath) }

  /// Writes a batch as a table file, and has RocksDB link it into the database.
  func ingest(_ batch: borrowing WriteBatch) throws(StorageError) {
    defer { removeIncomingFile() }
    try writeIncomingFile(batch)
    let options = unsafe rocksdb_ingestexternalfileoptions_create()!
    defer { unsafe rocksdb_ingestexternalfileoptions_destroy(options) }
    unsafe rocksdb_ingestexternalfileoptions_set_move_files(options, 1)
    try StorageError.check { message in
      unsafe incomingPath.withCString { path in
        var paths: UnsafePointer<CChar>? = unsafe path
        unsafe rocksdb_ingest_external_file(pointer, &paths, 1, options, message)
      }
    }
  }

  private func writeIncomingFile(_ batch: borrowing WriteBatch) throws(StorageError) {
    let files = unsafe rocksdb_envoptions_create()!
    defer { unsafe rocksdb_envoptions_destroy(files) }
    let writer = unsafe rocksdb_sstfilewriter_create(files, options)!
    defer { unsafe rocksdb_sstfilewriter_destroy(writer) }
    Self.stopCounting()
    try StorageError.check { unsafe rocksdb_sstfilewriter_open(writer, incomingPath, $0) }
    let (bytes, changes) = (batch.bytes, batch.changes)
    try StorageError.check { message in
      unsafe bytes.withUnsafeBytes { bytes in
        guard let start = unsafe bytes.baseAddress?.assumingMemoryBound(to: CChar.self) else { return }
        for change in changes where unsafe message.pointee == nil {
          let key = unsafe start + change.start
          unsafe rocksdb_sstfilewriter_put(
            writer, key, change.keyCount, key + change.keyCount, change.valueCount, message)
        }
      }
    }
    try StorageError.check { unsafe rocksdb_sstfilewriter_finish(writer, $0) }
  }
}
