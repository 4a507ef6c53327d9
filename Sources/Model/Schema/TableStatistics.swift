import Coding
import Expressions
import Keys
import Synchronization
import Values

/// What ANALYZE found in a table's rows. It helps to choose a plan, and never decides about a result.
package struct TableStatistics: Sendable {
  /// Where the rows lay. A table that was emptied or rewritten since has another storage: these are not its statistics.
  package var storage: StorageID
  package var rowCount: Double
  /// By `ColumnDescriptor.id`.
  package var columns: [UInt16: ColumnStatistics]
  package var expressions: [ExpressionStatistics] = []
  package var dependencies: [ColumnDependency] = []
  package var groups: [ColumnGroup] = []
  /// Where the catalog has no values of a confined table, a node that may hold its rows keeps its own sample of them here.
  package let local = LocalStatistics()

  package init(storage: StorageID, rowCount: Double, columns: [UInt16: ColumnStatistics]) {
    self.storage = storage
    self.rowCount = rowCount
    self.columns = columns
  }
}

extension TableStatistics {
  /// No column has this id. Its entry lists the numbers of the partitions as common values.
  package static let partitionsID: UInt16 = 0

  /// - Parameter counts: by the numbers of all partitions that are not divided again.
  package mutating func setRowCounts(ofPartitions counts: [Int16: Double]) {
    columns[Self.partitionsID] = ColumnStatistics(
      type: Partitioning.columnType.kind, nullFraction: 0, averageWidth: 2, distinctCount: 0,
      common: counts.sorted { $0.key < $1.key }.map {
        .init(value: .int2($0.key), fraction: $0.value / max(1, rowCount))
      },
      bounds: [])
  }

  fileprivate func rowCount(ofPartition number: Int16) -> Double? {
    let own = columns[Self.partitionsID]?.common.first { if case .int2(number) = $0.value { true } else { false } }
    return own.map { ($0.fraction * rowCount).rounded() }
  }

  package var hasValues: Bool {
    expressions.contains { $0.values.hasValues || !$0.terms.isEmpty }
      || columns.contains { $0.key != Self.partitionsID && $0.value.hasValues }
  }

  var hasShares: Bool {
    expressions.contains { !$0.values.shares.isEmpty || !$0.termShares.isEmpty }
      || columns.values.contains { !$0.shares.isEmpty }
  }

  /// Counts and widths alone, or with shares.
  fileprivate func withoutValues(keepsShares: Bool) -> TableStatistics {
    func withheld(_ given: ColumnStatistics) -> ColumnStatistics {
      var own = given
      if given.hasValues { own.shares = CommonShares(values: given.common, rowCount: rowCount) }
      if !keepsShares { own.shares = CommonShares() }
      own.common = []
      own.bounds = []
      return own
    }
    var bare = TableStatistics(storage: storage, rowCount: rowCount, columns: columns)
    for (id, column) in columns where id != Self.partitionsID { bare.columns[id] = withheld(column) }
    for var own in expressions {
      own.values = withheld(own.values)
      if !own.terms.isEmpty {
        own.termShares = CommonShares(terms: own.terms, rowCount: rowCount)
        own.rareTermFraction = max(own.rareTermFraction, CommonShares.unlistedShare(rowCount: rowCount))
      }
      if !keepsShares { own.termShares = CommonShares() }
      own.terms = [:]
      bare.expressions.append(own)
    }
    bare.dependencies = dependencies
    bare.groups = groups
    return bare
  }
}

/// Statistics that are only in the memory of one node. They go with the catalog's record that they complete.
package final class LocalStatistics: Sendable {
  private let state = Mutex<(statistics: TableStatistics, ranges: [KeyRange])?>(nil)
  /// Whether column caches had the rows when this node last read most of the table.
  package let isInColumnCache = Atomic(false)

  /// With the keys of the rows that they are of.
  package var sampled: (statistics: TableStatistics, ranges: [KeyRange])? {
    get { state.withLock { $0 } }
    set { state.withLock { $0 = newValue } }
  }
}

/// The distribution of one column's values, in the form of PostgreSQL's `pg_stats`.
package struct ColumnStatistics: Sendable {
  /// Of the values below. A column whose type was changed since has no statistics.
  package var type: TypeKind
  package var nullFraction: Double
  /// Bytes of a value that is not NULL.
  package var averageWidth: Double
  /// Different values, NULL not among them.
  package var distinctCount: Double
  /// The most common values, each with its part of all rows, the most common first.
  package var common: [CommonValue]
  /// They cut the values that are not in `common` into parts of equal size: the least value, the cuts, the greatest.
  package var bounds: [Datum]
  /// In a confined table they stand for `common`.
  package var shares = CommonShares()

  fileprivate var hasValues: Bool { !common.isEmpty || !bounds.isEmpty }

  /// Whether the column has values, and none of them is listed: its table is confined.
  package var withholdsValues: Bool { !hasValues && distinctCount > 0 }

  package struct CommonValue: Sendable {
    package var value: Datum
    package var fraction: Double
    package init(value: Datum, fraction: Double) {
      self.value = value
      self.fraction = fraction
    }
  }

  package init(
    type: TypeKind, nullFraction: Double, averageWidth: Double, distinctCount: Double, common: [CommonValue],
    bounds: [Datum]
  ) {
    self.type = type
    self.nullFraction = nullFraction
    self.averageWidth = averageWidth
    self.distinctCount = distinctCount
    self.common = common
    self.bounds = bounds
  }
}

extension CatalogSnapshot {
  /// As the catalog may store them for this table.
  package func storable(_ statistics: TableStatistics, of table: TableDescriptor) -> TableStatistics {
    isConfined(table) ? statistics.withoutValues(keepsShares: exportsShares(of: table)) : statistics
  }

  /// The statistics of a table's rows as they lie now; nil where it was not analyzed.
  package func statistics(of table: TableDescriptor) -> TableStatistics? {
    guard var found = statistics[table.id], found.storage == table.storage else { return nil }
    if let sampled = found.local.sampled?.statistics {
      found.columns = sampled.columns
      found.expressions = sampled.expressions
    }
    return found
  }

  /// What ANALYZE of its table found in a partition; nil where that was before the partition was made or emptied.
  package func rowCount(ofPartition object: TableDescriptor) -> Double? {
    guard let table = object.partition.flatMap({ tables[$0.table] }), let found = statistics(of: table) else {
      return nil
    }
    let counts = leaves(of: object).compactMap { $0.partition.flatMap { found.rowCount(ofPartition: $0.number) } }
    return counts.isEmpty ? nil : counts.reduce(0, +)
  }
}

/// The values of an expression of an index or a statistics object, or the terms of a column of arrays or documents.
package struct ExpressionStatistics: Sendable {
  /// Over the table's row.
  package var expression: Expression
  package var values: ColumnStatistics
  /// Set where the values consist of terms. Then `values` lists none of them.
  package var termKind: TermKind?
  /// The most common terms, each with its part of all rows.
  package var terms: [IndexTerm: Double] = [:]
  /// In a confined table they stand for `terms`.
  package var termShares = CommonShares()
  /// The part of the rows that any other term is expected in.
  package var rareTermFraction = 0.0

  package init(_ expression: Expression, values: ColumnStatistics) {
    self.expression = expression
    self.values = values
  }
}

/// Says that rows which are equal in one column tend to be equal in another, as a city tells its country.
package struct ColumnDependency: Sendable {
  /// `ColumnDescriptor.id`s.
  package var determining: UInt16
  package var dependent: UInt16
  /// From 0, where the columns are independent, to 1.
  package var degree: Double

  package init(of dependent: UInt16, on determining: UInt16, degree: Double) {
    self.dependent = dependent
    self.determining = determining
    self.degree = degree
  }
}

/// Several columns of a statistics object, with the number of the combinations of their values. NULL counts as a value.
package struct ColumnGroup: Sendable {
  /// `ColumnDescriptor.id`s.
  package var columns: [UInt16]
  package var distinctCount: Double

  package init(_ columns: [UInt16], distinctCount: Double) {
    self.columns = columns
    self.distinctCount = distinctCount
  }
}
