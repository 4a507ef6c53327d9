import Raft
import Runtime
import WriteAheadLog

/// Where one message of a `Backlog` lies. Only the process that wrote a file reads it, so the file has no header and is not synced.
struct BacklogExtent: Sendable {
  var path: String
  var offset: UInt64
  var byteCount: Int
  var checksum: UInt32

  /// Makes a file. Blocks.
  static func write(_ appends: [Append], to path: String, in files: any FileSystem) throws -> [BacklogExtent] {
    let file = try files.openForAppend(path)
    defer { file.close() }
    return try appends.map { append in
      let bytes = Message(term: .zero, body: .append(append)).encoded()
      let offset = file.size
      try file.append(bytes)
      return BacklogExtent(path: path, offset: offset, byteCount: bytes.count, checksum: CRC32C.of(bytes[...]))
    }
  }

  /// Blocks.
  func read(in files: any FileSystem) throws -> Append {
    let bytes = try files.read(path, offset: offset, count: byteCount)
    guard CRC32C.of(bytes[...]) == checksum, case .append(let append) = try Message(decoding: bytes).body else {
      throw CheckpointError(description: "\(path) is damaged")
    }
    return append
  }
}
