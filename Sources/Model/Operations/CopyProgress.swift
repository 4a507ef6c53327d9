import Coding
import Schema

/// How far a new replica has come with the data that it copies.
package struct CopyProgress: Hashable, Sendable {
  package var copiedBytes: UInt64
  package var totalBytes: UInt64
  package var elapsedMicroseconds: UInt64

  package init(copiedBytes: UInt64, totalBytes: UInt64, elapsedMicroseconds: UInt64) {
    self.copiedBytes = copiedBytes
    self.totalBytes = totalBytes
    self.elapsedMicroseconds = elapsedMicroseconds
  }

  /// At the speed that it had so far; nil where nothing has come yet.
  package var secondsLeft: Double? {
    guard copiedBytes > 0 else { return nil }
    let left = Double(totalBytes - min(totalBytes, copiedBytes)) / Double(copiedBytes)
    return left * Double(elapsedMicroseconds) / 1e6
  }

  package func write(to writer: inout ByteWriter) {
    writer.writeVarint(copiedBytes)
    writer.writeVarint(totalBytes)
    writer.writeVarint(elapsedMicroseconds)
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    copiedBytes = try reader.readVarint()
    totalBytes = try reader.readVarint()
    elapsedMicroseconds = try reader.readVarint()
  }
}
