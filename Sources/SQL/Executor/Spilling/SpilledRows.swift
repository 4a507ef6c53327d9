import Coding
import Runtime
import Values

/// Writes rows to a file, which is then read in the same order, once or more. Letting go of it removes the file.
final class SpilledRows {
  private let space: SpillSpace
  private let path: String
  private let cipher = SpillCipher()
  private var file: (any AppendFile)?
  private var writer = ByteWriter(writesBinaryJSON: true)
  private var rowsWaiting = 0
  private var pieces: [SpilledFile.Piece] = []
  private var (rowCount, byteCount) = (0, 0)
  private let pieceByteCount: Int
  /// What was written, once that has ended.
  private(set) var written: SpilledFile?

  /// - Parameter memoryMax: of the query; a piece takes a small part of it.
  init(in space: SpillSpace, memoryMax: Int) {
    self.space = space
    path = space.newPath()
    pieceByteCount = min(max(memoryMax / 64, 8 << 10), 256 << 10)
  }

  deinit {
    file?.close()
    if written == nil, byteCount > 0 { space.remove(path, byteCount: byteCount) }
  }

  func append(_ rows: [Row]) async throws(SQLError) {
    for row in rows {
      writer.writeArray(row) { $0.write($1) }
      rowsWaiting += 1
      if writer.count >= pieceByteCount { try await writePiece() }
    }
  }

  private func writePiece() async throws(SQLError) {
    let bytes = try cipher.apply(to: writer.bytes, at: byteCount)
    writer = ByteWriter(reservingCapacity: bytes.count, writesBinaryJSON: true)
    try space.reserve(bytes.count)
    pieces.append(
      SpilledFile.Piece(firstRow: rowCount, rowCount: rowsWaiting, offset: byteCount, byteCount: bytes.count))
    byteCount += bytes.count
    rowCount += rowsWaiting
    rowsWaiting = 0
    file = try await space.append(bytes, to: file, at: path)
  }

  /// Ends the writing.
  @discardableResult
  func finish() async throws(SQLError) -> SpilledFile {
    if rowsWaiting > 0 { try await writePiece() }
    file?.close()
    file = nil
    let all = SpilledFile(space, path, cipher, pieces, rowCount: rowCount)
    written = all
    return all
  }

}

/// Rows in a file, complete: for any number of readers. Letting go of it removes the file.
package final class SpilledFile: Sendable {
  /// Of what was written together.
  package struct Piece {
    var firstRow: Int
    package var rowCount: Int
    package var offset: Int
    package var byteCount: Int
  }

  private let space: SpillSpace
  private let path: String
  private let cipher: SpillCipher
  package let pieces: [Piece]
  package let rowCount: Int

  fileprivate init(_ space: SpillSpace, _ path: String, _ cipher: SpillCipher, _ pieces: [Piece], rowCount: Int) {
    self.cipher = cipher
    self.space = space
    self.path = path
    self.pieces = pieces
    self.rowCount = rowCount
  }

  deinit { if let last = pieces.last { space.remove(path, byteCount: last.offset + last.byteCount) } }

  /// All rows, from the first on.
  var reader: any Operator {
    var rest = pieces[...]
    return AwaitedRows(rows: { () throws(SQLError) in
      guard let piece = rest.popFirst() else { return nil }
      return try await self.rows(of: piece)
    })
  }

  package func rows(of piece: Piece) async throws(SQLError) -> [Row] {
    let stored = try await space.read(path, offset: piece.offset, count: piece.byteCount)
    let bytes = try cipher.apply(to: stored, at: piece.offset)
    do throws(CodingError) {
      var reader = ByteReader(bytes)
      var rows: [Row] = []
      rows.reserveCapacity(piece.rowCount)
      for _ in 0..<piece.rowCount {
        rows.append(try reader.readArray(minimumSize: 1) { (reader) throws(CodingError) in try reader.readDatum() })
      }
      return rows
    } catch {
      throw SQLError(.dataCorrupted, "a temporary file cannot be read: \(error)")
    }
  }
}
