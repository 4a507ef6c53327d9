import CRocksDB
import Glibc

/// The directory of a store or a checkpoint: what RocksDB does not do for it, and its files as they are sent to a new
/// replica and received there.
struct StoreDirectory {
  private let directory: String
  init(_ directory: String) { self.directory = directory }

  var exists: Bool { unsafe access(directory, F_OK) == 0 }
  /// Whether a store was made here to the end: RocksDB writes this file last.
  var hasStore: Bool { unsafe access("\(directory)/CURRENT", F_OK) == 0 }

  /// A store that begins on a disk that is nearly full would take the last room from those that are there.
  func requireRoom(bytes: UInt64) throws(StorageError) {
    let end = directory.lastIndex(of: "/") ?? directory.startIndex
    var status = statvfs()
    // Some file systems do not count.
    guard unsafe statvfs("\(directory[..<end])/", &status) == 0, status.f_blocks > 0 else { return }
    let free = UInt64(status.f_bavail) * UInt64(status.f_frsize)
    if free < bytes { throw .noSpace("\(free) bytes are left for \(directory)") }
  }

  /// Makes the directory's own name durable. RocksDB syncs what is in it, but not its parent.
  func syncName() throws(StorageError) { try sync("\(directory)/..") }

  func list(in content: StoreFiles) throws(StorageError) -> [StoreFile] {
    guard let stream = unsafe opendir(directory) else { throw failure("opendir", directory) }
    defer { unsafe closedir(stream) }
    var files: [StoreFile] = []
    while let entry = unsafe readdir(stream) {
      let name = unsafe withUnsafePointer(to: &entry.pointee.d_name) { tuple in
        unsafe String(cString: UnsafeRawPointer(tuple).assumingMemoryBound(to: CChar.self))
      }
      var status = stat()
      guard unsafe stat("\(directory)/\(name)", &status) == 0 else { throw failure("stat", name) }
      // RocksDB's own log and its lock are of no use elsewhere.
      let isRegular = status.st_mode & S_IFMT == S_IFREG
      if isRegular, name != "LOCK", !name.hasPrefix("LOG") {
        files.append(StoreFile(name: name, byteCount: try content.size(path(name))))
      }
    }
    return files.sorted { $0.name < $1.name }
  }

  func create() throws(StorageError) {
    if unsafe mkdir(directory, 0o700) != 0 && errno != EEXIST { throw failure("mkdir", directory) }
  }

  /// Makes the names of the received files durable, and the directory's own.
  func sync() throws(StorageError) {
    try sync(directory)
    try syncName()
  }

  /// Makes up for the syncs that RocksDB has left out here.
  func syncDraft() throws(StorageError) {
    let code = unsafe apus_rocksdb_sync_draft(directory)
    if code != 0 { throw failure("fsync", "", code: code) }
  }

  /// Removes the directory and what RocksDB left in it.
  func remove() throws(StorageError) {
    guard let stream = unsafe opendir(directory) else { return }
    defer { unsafe closedir(stream) }
    while let entry = unsafe readdir(stream) {
      let name = unsafe withUnsafePointer(to: &entry.pointee.d_name) { tuple in
        unsafe String(cString: UnsafeRawPointer(tuple).assumingMemoryBound(to: CChar.self))
      }
      if name != ".", name != "..", unsafe unlink("\(directory)/\(name)") != 0 { throw failure("unlink", name) }
    }
    if unsafe rmdir(directory) != 0 && errno != ENOENT { throw failure("rmdir", directory) }
    try syncName()
  }

  private func sync(_ path: String) throws(StorageError) {
    let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw failure("open", path) }
    defer { _ = Glibc.close(descriptor) }
    guard fsync(descriptor) == 0 else { throw failure("fsync", path) }
  }

  /// A name comes from another node: it must not lead out of the directory.
  func path(_ name: String) throws(StorageError) -> String {
    guard !name.isEmpty, name != ".", name != "..", !name.utf8.contains(UInt8(ascii: "/")),
      !name.utf8.contains(0)
    else { throw .missing("\(directory)/\(name)") }
    return "\(directory)/\(name)"
  }

  private func failure(_ operation: String, _ name: String, code: CInt = errno) -> StorageError {
    let detail = unsafe "\(operation) \(directory) \(name): \(String(cString: strerror(code)))"
    return switch code {
    case ENOENT: .missing(detail)
    case ENOSPC, EDQUOT, EMFILE, ENFILE: .noSpace(detail)
    default: .failed(detail)
    }
  }
}
