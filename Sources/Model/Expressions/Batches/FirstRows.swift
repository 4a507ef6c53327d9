import Batches
import Values

/// The first rows of an order, out of batches. A row is made only where its first key does not place it behind enough others.
package struct FirstRows: Sendable {
  private var top: TopRows
  /// Rows that have come behind those of `top`, and that later ones may still displace.
  private var pending: [Batch] = []
  private var (pendingCount, pendingBytes) = (0, 0)
  /// One value of the first key. Enough rows have come that are not behind it.
  private var bound: Column?
  private let limit: Int
  private let sorter: RowSorter
  private let key: SortKey?
  private let types: [TypeKind]

  package init(_ limit: Int, by keys: [SortKey], types: [SQLType]) {
    sorter = RowSorter(keys: keys, types: types)
    top = TopRows(limit: limit, sorter: sorter)
    (self.limit, self.types) = (max(0, limit), types.map(\.kind))
    let plain: [TypeKind] = [.int2, .int4, .int8, .numeric, .float4, .float8, .date, .time, .timestamp, .timestampTZ]
    key = keys.first.flatMap { types.indices.contains($0.column) && plain.contains(types[$0.column].kind) ? $0 : nil }
  }

  package var memoryEstimate: Int { top.memoryEstimate + pendingBytes }

  package mutating func insert(_ batch: Batch) {
    hold(candidates(in: batch))
    guard pendingCount / 2 >= limit else { return }
    let rest = takePending()
    // The first key does not tell these rows apart.
    if rest.count - limit > limit / 2 { makeRows(of: rest) } else { hold(rest) }
  }

  package mutating func takeSorted() -> [Row] {
    var rows = top.takeSorted() + takePending().rows(types: types)
    sorter.sort(&rows)
    rows.removeLast(max(0, rows.count - limit))
    return rows
  }

  private mutating func hold(_ batch: Batch) {
    guard batch.count > 0 else { return }
    pending.append(batch)
    (pendingCount, pendingBytes) = (pendingCount + batch.count, pendingBytes + batch.sizeEstimate)
  }

  /// Without those that are behind enough of the others.
  private mutating func takePending() -> Batch {
    let all = Batch.concatenating(exchange(&pending, with: []), types: types)
    (pendingCount, pendingBytes) = (0, 0)
    guard let key, limit > 0, all.count > limit, let column = all.columns[key.column], column.nulls.isEmpty else {
      return all
    }
    let place = key.descending ? all.count - limit : limit - 1
    switch column {
    case .integers(let values, let nulls): bound = .integers([values.ranked(place)], nulls)
    case .decimals(let values, let scale, let nulls): bound = .decimals([values.ranked(place)], scale: scale, nulls)
    case .doubles(let values, let nulls) where !values.contains(where: \.isNaN):
      bound = .doubles([values.ranked(place)], nulls)
    default: return all
    }
    return candidates(in: all)
  }

  private mutating func makeRows(of batch: Batch) {
    for row in batch.rows(types: types) { top.insert(row) }
    guard let key, let last = top.last?[key.column], !last.isNull else { return }
    bound = .repeating(last, as: types[key.column], count: 1)
  }

  private func candidates(in batch: Batch) -> Batch { places(in: batch).map { batch.taking($0) } ?? batch }

  /// Nil for all rows.
  private func places(in batch: Batch) -> [Int32]? {
    guard let key, let bound, let column = batch.columns[key.column], column.nulls.isEmpty || !key.nullsFirst
    else { return nil }
    switch (column, bound) {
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
