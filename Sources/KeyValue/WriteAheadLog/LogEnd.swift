import Coding
import Runtime

/// How far the log went, in a file of its own beside the segments: so a start notices that the newest segments are gone, or
/// the end of the last one after a clean close. Nothing in the older ones can tell.
///
/// It is written when a segment has been begun, before anything is appended to it, and when the log is closed.
struct LogEnd: Hashable {
  static let fileName = "end"

  /// The newest segment.
  var segment: UInt64
  /// The sequence number that the next frame would have got, where the log was closed; otherwise 0.
  var closedBefore: UInt64 = 0

  func write(in directory: String, _ files: any FileSystem) throws(FileError) {
    let bytes = encoded()
    try files.replace("\(directory)/\(Self.fileName)", with: bytes + FullWidth(CRC32C.of(bytes[...])).encoded())
  }

  /// - Returns: nil where nothing can be said.
  static func read(in directory: String, _ files: any FileSystem) -> LogEnd? {
    let path = "\(directory)/\(fileName)"
    guard files.exists(path), let bytes = try? files.read(path), bytes.count == 20 else { return nil }
    guard bytes[16...].elementsEqual(FullWidth(CRC32C.of(bytes[..<16])).encoded()) else { return nil }
    return try? LogEnd(decodingStartOf: bytes)
  }
}

extension LogEnd: Record {
  static var blank: Self { Self(segment: 0) }

  mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.fixed(&segment)
    try coder.fixed(&closedBefore)
  }
}
