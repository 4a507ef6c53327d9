import Keys
import MVCC
import Runtime

/// A local file with the changes of a restore, in small pieces. A window of keys then reads its own pieces, and no whole file of an
/// increment again. Every call blocks.
package final class ChangeSpool {
  struct Piece {
    /// From its first key to behind its last.
    var keys: KeyRange
    fileprivate var offset: UInt64
    fileprivate var byteCount: Int
  }

  private let directory: String
  private let path: String
  private let files: any FileSystem
  private let pieceBytes: Int
  private var file: (any AppendFile)?

  /// The node's log must not run out of space.
  private static let reserveBytes: UInt64 = 1 << 30

  package init(in directory: String, name: String, files: any FileSystem, pieceBytes: Int = 64 << 10) {
    (self.directory, path, self.files, self.pieceBytes) = (directory, "\(directory)/\(name)", files, pieceBytes)
  }

  deinit {
    guard let file else { return }
    file.close()
    try? files.remove(path)
  }

  /// - Parameter run: the bytes of a `VersionRun`.
  /// - Returns: nil where the disk has no space for it.
  func add(_ run: [UInt8]) throws -> [Piece]? {
    var (pieces, bytes): ([Piece], [UInt8]) = ([], [])
    var (piece, keys) = (VersionRun(), KeyRange(lower: [], upper: []))
    let start = file?.size ?? 0
    func endPiece() {
      pieces.append(Piece(keys: keys, offset: start + UInt64(bytes.count), byteCount: piece.bytes.count))
      bytes += piece.bytes
      piece = VersionRun()
    }
    var entries = VersionRun.Entries(of: run)
    while try entries.next() {
      keys = KeyRange(lower: piece.bytes.isEmpty ? entries.key : keys.lower, upper: entries.key + [0])
      piece.append(entries.key, time: entries.time, row: entries.row)
      if piece.bytes.count >= pieceBytes { endPiece() }
    }
    if !piece.bytes.isEmpty { endPiece() }
    do throws(FileError) {
      if file == nil {
        try files.createDirectory(directory)
        file = try files.openForAppend(path)
      }
      guard try files.freeByteCount(directory) >= UInt64(bytes.count) + Self.reserveBytes else { return nil }
      try file?.append(bytes)
      return pieces
    } catch {
      guard error.isOutOfSpace else { throw error }
      return nil
    }
  }

  /// - Returns: the bytes of a `VersionRun`.
  func read(_ pieces: some Sequence<Piece>) throws -> [UInt8] {
    try pieces.flatMap { try files.read(path, offset: $0.offset, count: $0.byteCount) }
  }
}
