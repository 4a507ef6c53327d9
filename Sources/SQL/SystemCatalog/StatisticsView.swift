import Plan
import Schema
import Values

/// What ANALYZE found, as PostgreSQL shows it.
enum StatisticsView {
  /// A node samples the values of confined tables while the catalog stays the same.
  static let columns = VirtualTable(
    "pg_stats", from: .moment, keys: RowKey.named("tablename"),
    [
      "schemaname", "tablename", "attname", "null_frac", "avg_width", "n_distinct", "most_common_vals",
      "most_common_freqs", "histogram_bounds", "inherited",
    ]
  ) { input in
    input.tables.flatMap { table -> [Row] in
      guard let statistics = input.catalog.statistics(of: table) else { return [] }
      let rights = input.rights
      if rights.isLimited(byPoliciesOf: table) { return [] }
      return table.visibleColumns.filter { rights.has(.select, on: table, column: $0.id) }.compactMap { column in
        guard let known = statistics.columns[column.id], known.type == column.type.kind else { return nil }
        let common: [Datum] =
          known.common.isEmpty
          ? [.null, .null]
          : [
            .array(ArrayValue(known.common.map(\.value), of: known.type)),
            .array(ArrayValue(known.common.map { .float4(Float($0.fraction)) }, of: .float4)),
          ]
        let bounds: Datum = known.bounds.count < 2 ? .null : .array(ArrayValue(known.bounds, of: known.type))
        return [
          .text(table.schema), .text(table.name), .text(column.name), .float4(Float(known.nullFraction)),
          .int4(Int32(clamping: Int64(known.averageWidth.rounded()))),
          .float4(known.shownDistinctCount(of: statistics.rowCount)),
        ] + common + [bounds, .bool(table.isDivided)]
      }
    }
  }
}

extension ColumnStatistics {
  /// Where there are more with every row, their part of the rows, below 0.
  fileprivate func shownDistinctCount(of rowCount: Double) -> Float {
    Float(distinctCount > rowCount / 10 ? -distinctCount / max(1, rowCount) : distinctCount)
  }
}
