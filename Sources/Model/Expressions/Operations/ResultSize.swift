import Mutants
import Values

/// Bytes that a function's text or bytea result may have. PostgreSQL allows a gigabyte; a tablet serves many.
package let resultBytesMax = Rule.boundsValues.holds ? 64 << 20 : 1 << 30

extension MemoryClaim {
  /// Covers a result of so many characters or bytes, for a function that makes a large value of small ones.
  /// - Parameter factor: the bytes of working memory for each.
  /// - Throws: 54000 beyond `resultBytesMax`, and 53200.
  package mutating func cover(result count: Int, factor: Int) throws(SQLError) {
    guard count <= resultBytesMax else { throw .resultTooLarge }
    try cover(count * factor)
  }
}

extension SQLError {
  package static let resultTooLarge = SQLError(.programLimitExceeded, "requested length too large")
}
