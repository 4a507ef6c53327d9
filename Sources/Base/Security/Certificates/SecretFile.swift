import Encodings
import Foundation

/// Files of certificates, keys and passwords. They belong to the operator, and lie outside of the simulated disk.
package enum SecretFile {
  private static let byteCountMax = 1 << 20

  /// - Parameter isPrivate: refuses a file that other users can read, by PostgreSQL's rule for keys.
  /// - Returns: nil where there is no such file.
  package static func read(_ path: String, isPrivate: Bool = false) throws(SecurityError) -> [UInt8]? {
    let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
    guard descriptor >= 0 else {
      if errno == ENOENT { return nil }
      throw failure(path, "read")
    }
    let file = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
    var status = stat()
    guard fstat(descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFREG, status.st_size <= byteCountMax else {
      throw SecurityError("\(path) is not a file of at most 1 MiB")
    }
    if isPrivate {
      guard status.st_uid == geteuid() || status.st_uid == 0 || geteuid() == 0 else {
        throw SecurityError("\(path) belongs to another user; give it to the node's user or to root")
      }
      guard status.st_mode & (status.st_uid == 0 ? 0o037 : 0o077) == 0 else {
        throw SecurityError("other users have access to \(path); run chmod 600 on it")
      }
    }
    guard let bytes = try? file.read(upToCount: byteCountMax) ?? Data() else { throw failure(path, "read") }
    return Array(bytes)
  }

  package static func require(_ path: String, isPrivate: Bool = false) throws(SecurityError) -> [UInt8] {
    guard let bytes = try read(path, isPrivate: isPrivate) else { throw SecurityError("there is no file \(path)") }
    return bytes
  }

  /// Replaces the file atomically and durably, and makes its directory.
  package static func write(_ bytes: [UInt8], to path: String, isPrivate: Bool = false) throws(SecurityError) {
    let directory = URL(fileURLWithPath: path).deletingLastPathComponent().path
    try? FileManager.default.createDirectory(
      atPath: directory, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o750])
    let aside = path + ".new"
    unlink(aside)
    let descriptor = open(aside, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, isPrivate ? 0o600 : 0o644)
    guard descriptor >= 0 else { throw failure(path, "written") }
    defer { close(descriptor) }
    guard Glibc.write(descriptor, bytes, bytes.count) == bytes.count, fsync(descriptor) == 0, rename(aside, path) == 0
    else { throw failure(path, "written") }
    let parent = open(directory, O_RDONLY | O_CLOEXEC)
    defer { close(parent) }
    guard fsync(parent) == 0 else { throw failure(path, "written") }
  }

  /// The text is UTF-8, and its lines may end with CRLF.
  package static func lines(of bytes: [UInt8], from path: String) throws(SecurityError) -> [String] {
    let text = String(validating: bytes.droppingByteOrderMark, as: UTF8.self)
    guard let scalars = text?.unicodeScalars, !scalars.contains("\0") else {
      throw SecurityError("\(path) is not UTF-8; save the file in that encoding")
    }
    guard !scalars.dropLast().contains("\r") || scalars.contains("\n") else {
      throw SecurityError("the lines of \(path) end with CR alone; save the file with LF or CRLF")
    }
    return scalars.split(separator: "\n", omittingEmptySubsequences: false).map {
      String($0.last == "\r" ? $0.dropLast() : $0)
    }
  }

  private static func failure(_ path: String, _ verb: String) -> SecurityError {
    SecurityError("\(path) cannot be \(verb): \(String(cString: strerror(errno)))")
  }
}
