import Mutants
import Values

/// Bytes that a function's text or bytea result may have. PostgreSQL allows a gigabyte; a tablet serves many.
package let resultBytesMax = Rule.boundsValues.holds ? 64 << 20 : 1 << 30

extension SQLError {
  package static let resultTooLarge = SQLError(.programLimitExceeded, "requested length too large")
}
