import Glibc
import Runtime
import Synchronization

/// Encrypts files that no later process reads. Each has a random key, which is only in memory.
package final class TemporaryFiles: FileSystem {
  private let files: any FileSystem
  /// By path.
  private let keys = Mutex<[String: [UInt8]]>([:])

  package init(_ files: any FileSystem) { self.files = files }

  package func openForAppend(_ path: String) throws(FileError) -> any AppendFile {
    let file = try files.openForAppend(path)
    if file.size == 0 { keys.withLock { $0[path] = Cipher.randomBytes(Cipher.keyByteCount) } }
    return EncryptedFile(file, key: try key(of: path))
  }

  package func read(_ path: String) throws(FileError) -> [UInt8] { try read(path, offset: 0, count: .max) }

  package func read(_ path: String, offset: UInt64, count: Int) throws(FileError) -> [UInt8] {
    let bytes = try files.read(path, offset: offset, count: count)
    return EncryptedFile.apply(try key(of: path), to: bytes, at: offset)
  }

  package func remove(_ path: String) throws(FileError) {
    keys.withLock { $0[path] = nil }
    try files.remove(path)
  }

  package func removeTree(_ path: String) throws(FileError) {
    keys.withLock { $0 = $0.filter { $0.key != path && !$0.key.hasPrefix(path + "/") } }
    try files.removeTree(path)
  }

  private func key(of path: String) throws(FileError) -> [UInt8] {
    if let key = keys.withLock({ $0[path] }) { return key }
    throw FileError(operation: "open", path: path, code: ENOKEY, description: "\(path) is not a file of this process")
  }

  // MARK: What a file that only grows does not do

  package func replace(_ path: String, with bytes: [UInt8]) throws(FileError) { throw refusal("replace", path) }
  package func allocate(_ path: String, byteCount: Int) throws(FileError) { throw refusal("allocate", path) }
  package func truncate(_ path: String, to size: UInt64) throws(FileError) { throw refusal("truncate", path) }
  package func rename(_ from: String, to: String) throws(FileError) { throw refusal("rename", from) }

  private func refusal(_ operation: String, _ path: String) -> FileError {
    FileError(
      operation: operation, path: path, code: ENOTSUP, description: "\(operation) \(path): a temporary file only grows")
  }

  // MARK: What concerns no content

  package func createDirectory(_ path: String) throws(FileError) { try files.createDirectory(path) }
  package func list(_ path: String) throws(FileError) -> [String] { try files.list(path) }
  package func exists(_ path: String) -> Bool { files.exists(path) }
  package func size(_ path: String) throws(FileError) -> UInt64 { try files.size(path) }
  package func freeByteCount(_ path: String) throws(FileError) -> UInt64 { try files.freeByteCount(path) }
  package func syncDirectory(_ path: String) throws(FileError) { try files.syncDirectory(path) }
  package func lock(_ path: String) throws(FileError) -> (any FileLock)? { try files.lock(path) }
}

private final class EncryptedFile: AppendFile {
  private let file: any AppendFile
  private let key: [UInt8]

  init(_ file: any AppendFile, key: [UInt8]) { (self.file, self.key) = (file, key) }

  static func apply(_ key: [UInt8], to bytes: [UInt8], at offset: UInt64) -> [UInt8] {
    let counter = [UInt8](repeating: 0, count: 8) + withUnsafeBytes(of: (offset / 16).bigEndian) { Array($0) }
    var bytes = bytes
    Cipher.apply(key: key, counter: counter, skipping: Int(offset % 16), to: &bytes)
    return bytes
  }

  var size: UInt64 { file.size }
  /// After a failure `size` counts what was written, so the next append goes on in the keystream.
  func append(_ bytes: [UInt8]) throws(FileError) { try file.append(Self.apply(key, to: bytes, at: file.size)) }
  func reserve(_ byteCount: Int) throws(FileError) { try file.reserve(byteCount) }
  func sync() throws(FileError) { try file.sync() }
  func close() { file.close() }
}
