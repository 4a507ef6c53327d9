import Keys
import Operations
import Schema
import Tablet
import Values

/// A home's answer to a `Loan`.
package struct LoanReturn: Sendable {
  /// Nil where the home declines.
  var bytes: [UInt8]?
  /// Nil where the home has committed the transaction.
  var footprint: Footprint?
  /// Nil also for a transaction that has written nothing.
  var commitTime: HybridTime?
  var lastRead: HybridTime?
  var values: [TableID: LentValues] = [:]
  /// The home's round trips: all of them, and those to other nodes.
  var trips = (all: 0, remote: 0)
}

/// The values of one sequence that a home has got from the gateway.
struct LentValues: Sendable {
  var all: [Int64] = []
  var takenCount = 0

  var left: ArraySlice<Int64> { all.dropFirst(takenCount) }
}
