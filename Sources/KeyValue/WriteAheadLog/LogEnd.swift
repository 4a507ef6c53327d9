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
    var writer = ByteWriter()
    writer.writeFixed(segment)
    writer.writeFixed(closedBefore)
    writer.writeFixed(CRC32C.of(writer.bytes[...]))
    try files.replace("\(directory)/\(Self.fileName)", with: writer.bytes)
  }

  /// - Returns: nil where nothing can be said.
  static func read(in directory: String, _ files: any FileSystem) -> LogEnd? {
    let path = "\(directory)/\(fileName)"
    guard files.exists(path), let bytes = try? files.read(path), bytes.count == 20 else { return nil }
    var reader = ByteReader(bytes)
    guard let segment = try? reader.readFixed(UInt64.self), let closedBefore = try? reader.readFixed(UInt64.self),
      (try? reader.readFixed(UInt32.self)) == CRC32C.of(bytes[..<16])
    else { return nil }
    return LogEnd(segment: segment, closedBefore: closedBefore)
  }
}
