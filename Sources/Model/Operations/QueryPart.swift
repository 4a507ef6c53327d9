import Coding
import Keys
import Schema
import Values

/// The work of a query on one range of hashes of a colocation group. The node that leads these hashes runs it on a query thread.
package struct QueryPart: Sendable {
  /// The module `Plan` has its form.
  package var plan: [UInt8]
  package var arguments: PlanArguments
  package var hashes: Range<Int>
  /// Set where the gateway needs only the first rows.
  package var rowsMax: Int?
  /// The session's `work_mem`.
  package var memoryBytesMax = 0
  /// The part waits in this database's queue.
  package var database = ""

  package init(plan: [UInt8], arguments: PlanArguments, hashes: Range<Int>) {
    self.plan = plan
    self.arguments = arguments
    self.hashes = hashes
  }

}

extension QueryPart: Record {
  package static var blank: Self {
    Self(plan: [], arguments: PlanArguments(parameters: [], session: nil), hashes: 0..<0)
  }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&plan)
    try coder.field(&arguments)
    var (lower, upper) = (hashes.lowerBound, hashes.upperBound)
    try coder.field(&lower)
    try coder.field(&upper)
    try coder.require(lower < upper && upper <= HashBound.count, "hashes of a query")
    hashes = lower..<upper
    try coder.field(&rowsMax)
    try coder.field(&memoryBytesMax)
    try coder.field(&database)
  }
}

/// All rows of a `QueryPart`.
package struct PartAnswer: Sendable {
  package var rows: [Row]
  /// What the operators have counted for EXPLAIN ANALYZE; otherwise empty.
  package var counts: [Row]
  package var node = NodeID(0)

  package init(rows: [Row], counts: [Row]) {
    self.rows = rows
    self.counts = counts
  }
}

/// Runs a part in a transaction that has the snapshot of its query. It yields nil where the query's gateway has to run the part.
package typealias PartRunner = @Sendable (QueryPart, any Transaction) async -> PartAnswer?
