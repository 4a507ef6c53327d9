import Encodings
import Foundation
import Server

/// A file that an operator wrote, in UTF-8. A byte order mark is no part of its text.
enum TextFile {
  static func read(_ path: String) throws(ConfigurationError) -> String {
    // By its descriptor, so that it may be a pipe.
    let file = open(path, O_RDONLY | O_CLOEXEC)
    guard file >= 0 else { throw ConfigurationError("\(path) cannot be read: \(String(cString: strerror(errno)))") }
    let bytes: Data
    do {
      bytes = try FileHandle(fileDescriptor: file, closeOnDealloc: true).readToEnd() ?? Data()
    } catch {
      throw ConfigurationError("\(path) cannot be read; is it a directory?")
    }
    let lines = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
    if let wrong = lines.firstIndex(where: { String(validating: $0, as: UTF8.self) == nil }) {
      throw ConfigurationError("\(path), line \(wrong + 1): this is not UTF-8; save the file in that encoding")
    }
    return String(decoding: bytes.droppingByteOrderMark, as: UTF8.self)
  }
}
