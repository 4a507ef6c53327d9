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

extension StatisticsObject: Record {
  package static var blank: Self { Self(on: TableID(0)) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&table)
    try coder.field(&columns)
    try coder.storedSQL(&expressions)
    try coder.field(&expressionColumns)
    let asked = kinds
    kinds = []
    for kind in Kind.allCases {
      var isAsked = asked.contains(kind)
      try coder.field(&isAsked)
      if isAsked { kinds.append(kind) }
    }
    try coder.field(&target)
  }
}
