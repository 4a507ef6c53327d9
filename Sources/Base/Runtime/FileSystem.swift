import Glibc

/// Files as the durable parts of a node need them. All calls block, so they run on a `BlockingWorker`
/// (start-up may call them directly). Paths are absolute.
package protocol FileSystem: Sendable {
  func createDirectory(_ path: String) throws(FileError)
  /// Names in a directory, sorted; empty where it does not exist.
  func list(_ path: String) throws(FileError) -> [String]
  func exists(_ path: String) -> Bool
  func read(_ path: String) throws(FileError) -> [UInt8]
  /// The `count` bytes at `offset`, fewer at the end of the file.
  func read(_ path: String, offset: UInt64, count: Int) throws(FileError) -> [UInt8]
  func size(_ path: String) throws(FileError) -> UInt64
  /// Bytes that can still be written to the disk on which the file or directory is.
  func freeByteCount(_ path: String) throws(FileError) -> UInt64
  /// Replaces the file atomically and durably: write aside, sync, rename, sync the directory.
  func replace(_ path: String, with bytes: [UInt8]) throws(FileError)
  /// Creates (or opens, to append at its end) a file. A new name is durable after `syncDirectory`.
  func openForAppend(_ path: String) throws(FileError) -> any AppendFile
  /// Makes a file of so many bytes that have their places on the disk; one that is there already grows. What it holds is not said.
  func allocate(_ path: String, byteCount: Int) throws(FileError)
  func truncate(_ path: String, to size: UInt64) throws(FileError)
  func rename(_ from: String, to: String) throws(FileError)
  func remove(_ path: String) throws(FileError)
  func removeTree(_ path: String) throws(FileError)
  func syncDirectory(_ path: String) throws(FileError)
  /// Locks a file, which is made if it does not exist, until the lock is let go of or the process ends.
  /// - Returns: nil where another process has it locked, or this one has already.
  func lock(_ path: String) throws(FileError) -> (any FileLock)?
}

/// A file that this process has locked. Letting go of it ends the lock.
package protocol FileLock: AnyObject, Sendable {}

package protocol AppendFile: AnyObject, Sendable {
  /// Where the next `append` goes.
  var size: UInt64 { get }
  func append(_ bytes: [UInt8]) throws(FileError)
  /// Fills the file with zeros behind its end, that appends then write over: what they change is content alone, so a sync
  /// need not write the file's length and places as well. Who reads the file sees the zeros; this handle's `size` stays.
  ///
  /// After it throws, for want of room perhaps, a part of the zeros may be there, and appends go on as before.
  func reserve(_ byteCount: Int) throws(FileError)
  /// `fdatasync`: everything appended so far is on stable storage when it returns. After it throws, the state of the
  /// file is unknown and the process must end.
  func sync() throws(FileError)
  func close()
}

/// A system call on a file failed.
package struct FileError: Error, Sendable, CustomStringConvertible {
  package var operation: String
  package var path: String
  /// The C `errno`.
  package var code: Int32
  package var description: String

  package init(operation: String, path: String, code: Int32, description: String) {
    self.operation = operation
    self.path = path
    self.code = code
    self.description = description
  }

  /// Whether the same call may succeed later: the disk or the quota is full, or no file descriptor is free.
  package var isOutOfSpace: Bool { code == ENOSPC || code == EDQUOT || isOutOfDescriptors }
  package var isOutOfDescriptors: Bool { code == EMFILE || code == ENFILE }
}
