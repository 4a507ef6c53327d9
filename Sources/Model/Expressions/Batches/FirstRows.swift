import Batches
import Values

/// The first rows of an order, out of batches. A row is made only where its first key does not already place it behind all that are kept.
package struct FirstRows: Sendable {
  private var top: TopRows
  private let key: SortKey?
  private let types: [TypeKind]

  package init(_ limit: Int, by keys: [SortKey], types: [SQLType]) {
    top = TopRows(limit: limit, sorter: RowSorter(keys: keys, types: types))
    self.types = types.map(\.kind)
    let plain: [TypeKind] = [.int2, .int4, .int8, .numeric, .float4, .float8, .date, .time, .timestamp, .timestampTZ]
    key = keys.first.flatMap { types.indices.contains($0.column) && plain.contains(types[$0.column].kind) ? $0 : nil }
  }

  package var memoryEstimate: Int { top.memoryEstimate }

  package mutating func insert(_ batch: Batch) {
    for row in candidates(in: batch) ?? [Int32](rows: 0..<batch.count) { top.insert(batch.row(Int(row), types: types)) }
  }

  package mutating func takeSorted() -> [Row] { top.takeSorted() }

  /// Nil for all rows.
  private func candidates(in batch: Batch) -> [Int32]? {
    guard let key, let last = top.last?[key.column], !last.isNull, let column = batch.columns[key.column],
      column.nulls.isEmpty || !key.nullsFirst
    else { return nil }
    switch (column, Column.repeating(last, as: types[key.column], count: 1)) {
    case (.integers(let values, _), .integers(let bound, _)): return Self.places(in: values, upTo: bound[0], key)
    case (.decimals(let values, let scale, _), .decimals(let bound, let its, _)) where scale == its:
      return Self.places(in: values, upTo: bound[0], key)
    case (.doubles(let values, _), .doubles(let bound, _)): return Self.places(in: values, upTo: bound[0], key)
    default: return nil
    }
  }

  /// A NaN on either side keeps its row.
  @inline(__always)
  private static func places<Value: Comparable>(in values: [Value], upTo bound: Value, _ key: SortKey) -> [Int32] {
    key.descending ? values.places { !($0 < bound) } : values.places { !(bound < $0) }
  }
}
