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

}

extension CopyProgress: Record {
  package static var blank: Self { Self(copiedBytes: 0, totalBytes: 0, elapsedMicroseconds: 0) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&copiedBytes)
    try coder.field(&totalBytes)
    try coder.field(&elapsedMicroseconds)
  }
}
