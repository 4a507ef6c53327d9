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

  package func write(to writer: inout ByteWriter) {
    writer.write(plan)
    arguments.write(to: &writer)
    writer.writeCount(hashes.lowerBound)
    writer.writeCount(hashes.upperBound)
    writer.writeOptional(rowsMax) { $0.writeCount($1) }
    writer.writeCount(memoryBytesMax)
    writer.write(database)
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    plan = try reader.readBytes()
    arguments = try PlanArguments(from: &reader)
    let lower: Int = try reader.readNarrow()
    let upper: Int = try reader.readNarrow()
    guard lower < upper, upper <= HashBound.count else { throw .malformed(what: "hashes of a query") }
    hashes = lower..<upper
    rowsMax = try reader.readOptional { reader throws(CodingError) in try reader.readNarrow() }
    memoryBytesMax = try reader.readNarrow()
    database = try reader.readString()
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
