import Coding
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

  package func write(to writer: inout ByteWriter) {
    writer.writeOptional(bytes) { $0.write($1) }
    writer.writeOptional(footprint) { $1.write(to: &$0) }
    writer.writeOptional(commitTime) { $0.writeFixed($1.rawValue) }
    writer.writeOptional(lastRead) { $0.writeFixed($1.rawValue) }
    writer.writeByTable(values) { writer, lent in
      writer.write(values: lent.all)
      writer.writeCount(lent.takenCount)
    }
    writer.writeCount(trips.all)
    writer.writeCount(trips.remote)
  }
}

extension LoanReturn {
  package init(from reader: inout ByteReader) throws(CodingError) {
    bytes = try reader.readOptional { reader throws(CodingError) in try reader.readBytes() }
    footprint = try reader.readOptional { reader throws(CodingError) in try Footprint(from: &reader) }
    commitTime = try reader.readOptionalTime()
    lastRead = try reader.readOptionalTime()
    values = try reader.readByTable { reader throws(CodingError) in
      LentValues(all: try reader.readValues(), takenCount: try reader.readNarrow())
    }
    trips = (try reader.readNarrow(), try reader.readNarrow())
  }
}

/// The values of one sequence that a home has got from the gateway.
struct LentValues: Sendable {
  var all: [Int64] = []
  var takenCount = 0

  var left: ArraySlice<Int64> { all.dropFirst(takenCount) }
}
