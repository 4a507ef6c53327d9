import Coding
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
    columns.contains { $0.key != Self.partitionsID && (!$0.value.common.isEmpty || !$0.value.bounds.isEmpty) }
  }

  /// Counts and widths alone.
  package var withoutValues: TableStatistics {
    var bare = TableStatistics(storage: storage, rowCount: rowCount, columns: columns)
    for id in columns.keys where id != Self.partitionsID {
      bare.columns[id]?.common = []
      bare.columns[id]?.bounds = []
    }
    return bare
  }
}

/// Statistics that are only in the memory of one node. They go with the catalog's record that they complete.
package final class LocalStatistics: Sendable {
  private let state = Mutex<[UInt16: ColumnStatistics]?>(nil)
  /// Whether column caches had the rows when this node last read most of the table.
  package let isInColumnCache = Atomic(false)

  package var columns: [UInt16: ColumnStatistics]? {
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

  /// Whether the column has values, and none of them is listed: its table is confined.
  package var withholdsValues: Bool { common.isEmpty && bounds.isEmpty && distinctCount > 0 }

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
  /// The statistics of a table's rows as they lie now; nil where it was not analyzed.
  package func statistics(of table: TableDescriptor) -> TableStatistics? {
    guard var found = statistics[table.id], found.storage == table.storage else { return nil }
    if let columns = found.local.columns { found.columns = columns }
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

extension ByteWriter {
  package mutating func write(_ statistics: TableStatistics) {
    write(SchemaFormat.version)
    write(statistics.storage)
    write(statistics.rowCount)
    writeArray(statistics.columns.sorted { $0.key < $1.key }) { writer, column in
      writer.writeVarint(UInt64(column.key))
      writer.write(column.value.type)
      writer.write(column.value.nullFraction)
      writer.write(column.value.averageWidth)
      writer.write(column.value.distinctCount)
      writer.writeArray(column.value.common) { writer, common in
        writer.write(common.value)
        writer.write(common.fraction)
      }
      writer.writeArray(column.value.bounds) { $0.write($1) }
    }
  }
}

extension ByteReader {
  package mutating func readTableStatistics() throws(CodingError) -> TableStatistics {
    try readFormat(SchemaFormat.version, of: "table statistics")
    var statistics = TableStatistics(storage: try readStorageID(), rowCount: try readDouble(), columns: [:])
    let columns = try readArray(minimumSize: 28) { reader throws(CodingError) in
      let id: UInt16 = try reader.readNarrow()
      let column = ColumnStatistics(
        type: try reader.readTypeKind(), nullFraction: try reader.readDouble(), averageWidth: try reader.readDouble(),
        distinctCount: try reader.readDouble(),
        common: try reader.readArray(minimumSize: 9) { reader throws(CodingError) in
          ColumnStatistics.CommonValue(value: try reader.readDatum(), fraction: try reader.readDouble())
        }, bounds: try reader.readArray { reader throws(CodingError) in try reader.readDatum() })
      return (id, column)
    }
    for (id, column) in columns { statistics.columns[id] = column }
    let numbers =
      [statistics.rowCount] + columns.flatMap { [$0.1.nullFraction, $0.1.distinctCount, $0.1.averageWidth] }
    guard numbers.allSatisfy({ $0.isFinite && $0 >= 0 }) else { throw .malformed(what: "table statistics") }
    return statistics
  }
}
