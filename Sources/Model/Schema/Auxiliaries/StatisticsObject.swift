import Coding
import Keys
import Values

/// What `CREATE STATISTICS` asks ANALYZE to measure in a table. It goes with the table, and with each column that it reads.
///
/// It names columns by their names, since a rewrite or `ATTACH` gives them other ids.
package struct StatisticsObject: Sendable {
  package enum Kind: String, CaseIterable, Sendable {
    case distinctCounts = "ndistinct"
    case dependencies
    case commonValues = "mcv"
  }

  /// A table, a partition or a materialized view.
  package var table: TableID
  package var columns: [String] = []
  /// As stored SQL, and the columns that they read.
  package var expressions: [String] = []
  package var expressionColumns: [String] = []
  /// In the order of `Kind.allCases`; none for a single expression.
  package var kinds: [Kind] = []
  /// `SET STATISTICS`; nil for the default. ANALYZE leaves out an object with 0.
  package var target: UInt16?

  package init(on table: TableID) { self.table = table }

  package func reads(_ column: String) -> Bool { columns.contains(column) || expressionColumns.contains(column) }
}

extension TableDescriptor {
  package var statisticsObject: StatisticsObject? {
    if case .statistics(let own)? = auxiliary?.definition { own } else { nil }
  }
}

extension CatalogSnapshot {
  /// Those on exactly this table or partition.
  package func statisticsObjects(on id: TableID) -> [TableDescriptor] {
    tables.objects(.mentions(id)).filter { $0.statisticsObject?.table == id }
  }

  /// Those on a table and on its partitions.
  package func statisticsObjects(within table: TableDescriptor) -> [TableDescriptor] {
    ([table] + partitions(of: table)).flatMap { statisticsObjects(on: $0.id) }
  }
}

extension ByteWriter {
  mutating func write(_ object: StatisticsObject) {
    writeVarint(UInt64(object.table.rawValue))
    for texts in [object.columns, object.expressions, object.expressionColumns] { writeArray(texts) { $0.write($1) } }
    for kind in StatisticsObject.Kind.allCases { write(object.kinds.contains(kind)) }
    writeOptional(object.target) { $0.writeVarint(UInt64($1)) }
  }
}

extension ByteReader {
  mutating func readStatisticsObject() throws(CodingError) -> StatisticsObject {
    var object = StatisticsObject(on: try readTableID())
    object.columns = try readArray { reader throws(CodingError) in try reader.readString() }
    object.expressions = try readArray { reader throws(CodingError) in try reader.readStoredSQL() }
    object.expressionColumns = try readArray { reader throws(CodingError) in try reader.readString() }
    for kind in StatisticsObject.Kind.allCases where try readBool() { object.kinds.append(kind) }
    object.target = try readOptional { reader throws(CodingError) -> UInt16 in try reader.readNarrow() }
    return object
  }
}
