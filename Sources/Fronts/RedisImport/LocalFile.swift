import Foundation

typealias Bytes = [UInt8]

/// An open file that is read and written by offsets.
final class LocalFile {
  private(set) var size: Int
  private let descriptor: Int32
  private let name: String

  init(reading path: String) throws {
    name = path
    descriptor = open(path, O_RDONLY | O_NONBLOCK)
    size = descriptor < 0 ? -1 : lseek(descriptor, 0, SEEK_END)
    if size < 0 { throw failure }
  }

  /// A temporary file. It has no name, so it ends with the process.
  init() throws {
    name = "a temporary file in \(NSTemporaryDirectory()) (TMPDIR)"
    var path = Array((NSTemporaryDirectory() + "/apus-import-XXXXXX").utf8CString)
    descriptor = mkstemp(&path)
    size = 0
    if descriptor < 0 || unlink(path) != 0 { throw failure }
  }

  deinit { close(descriptor) }

  func append(_ bytes: Bytes) throws {
    var rest = bytes[...]
    while !rest.isEmpty {
      let count = rest.withUnsafeBytes { pwrite(descriptor, $0.baseAddress, $0.count, size) }
      if count < 0 { throw failure }
      size += count
      rest = rest.dropFirst(count)
    }
  }

  /// Some bytes from an offset on, which advances; none at the end.
  func read(at offset: inout Int) throws -> Bytes {
    try Bytes(unsafeUninitializedCapacity: 64 << 10) { room, count in
      let result = pread(descriptor, room.baseAddress, room.count, offset)
      if result < 0 { throw failure }
      count = result
      offset += result
    }
  }

  func removeAll() throws {
    if ftruncate(descriptor, 0) != 0 { throw failure }
    size = 0
  }

  private var failure: ImportFailure { ImportFailure("\(name): \(String(cString: strerror(errno)))") }
}
