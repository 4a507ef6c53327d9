import Values

/// Puts rows in the order of `ORDER BY` keys: each by its type's order, NULLs where the key says.
package struct RowSorter: Sendable {
  private let keys: [(key: SortKey, type: SQLType)]

  /// `types` are those of the rows' columns. Keys whose column is not there are left out.
  package init(keys: [SortKey], types: [SQLType]) {
    self.keys = keys.compactMap { types.indices.contains($0.column) ? ($0, types[$0.column]) : nil }
  }

  /// Negative, 0 or positive. A row that is too short counts as NULL in what it lacks.
  package func compare(_ a: Row, _ b: Row) -> Int {
    for (key, type) in keys {
      let order = Self.compare(a.value(of: key), b.value(of: key), by: key, as: type)
      if order != 0 { return order }
    }
    return 0
  }

  @inline(__always)
  private static func compare(_ x: Datum, _ y: Datum, by key: SortKey, as type: SQLType) -> Int {
    if case .null = x { return y.isNull ? 0 : key.nullsFirst ? -1 : 1 }
    if case .null = y { return key.nullsFirst ? 1 : -1 }
    let order = Datum.compare(x, y, as: type)
    return key.descending ? -order : order
  }

  /// Sorts; rows with equal keys stay in their order.
  ///
  /// Most pairs are told apart by a number that is made of each row's first key once (PostgreSQL's sort calls it an
  /// abbreviated key), so that few rows are touched by the sort itself.
  package func sort(_ rows: inout [Row]) {
    var entries: [(lead: UInt64, place: Int)] = []
    entries.reserveCapacity(rows.count)
    for (place, row) in rows.enumerated() { entries.append((lead(of: row), place)) }
    // One list of all keys spares each comparison the reference counts of two rows.
    var values: [Datum] = []
    values.reserveCapacity(rows.count * keys.count)
    for row in rows { for (key, _) in keys { values.append(row.value(of: key)) } }
    values.withUnsafeBufferPointer { values in
      keys.withUnsafeBufferPointer { keys in
        entries.sort { a, b in
          if a.lead != b.lead { return a.lead < b.lead }
          for number in keys.indices {
            let order = Self.compare(
              values[a.place * keys.count + number], values[b.place * keys.count + number], by: keys[number].key,
              as: keys[number].type)
            if order != 0 { return order < 0 }
          }
          return a.place < b.place
        }
      }
    }
    rows = entries.map { rows[$0.place] }
  }

  /// A number that never orders two rows otherwise than `compare` does; it may be equal where that is not.
  fileprivate func lead(of row: Row) -> UInt64 {
    guard let (key, type) = keys.first else { return 0 }
    let datum = row.value(of: key)
    // The highest bit keeps NULLs apart.
    if datum.isNull { return key.nullsFirst ? 0 : .max }
    let lead = datum.orderLead(as: type)
    return (key.descending ? ~lead : lead) >> 1 | (key.nullsFirst ? 1 << 63 : 0)
  }
}

extension Row {
  fileprivate func value(of key: SortKey) -> Datum { key.column < count ? self[key.column] : .null }
}

/// Keeps the first `limit` rows of all that come by, in the order of a sorter.
package struct TopRows: Sendable {
  private typealias Entry = (row: Row, lead: UInt64, arrival: Int)

  private let sorter: RowSorter
  private let limit: Int
  /// A heap with the last of the kept rows at the root, each with its number of arrival: the earlier one of two equal
  /// rows is kept, as a stable sort would.
  private var heap: [Entry] = []
  private var arrivals = 0
  package private(set) var memoryEstimate = 0

  package init(limit: Int, sorter: RowSorter) {
    self.limit = max(0, limit)
    self.sorter = sorter
  }

  package var count: Int { heap.count }

  /// The last of the kept rows, once there are enough: a later one in the order stays out.
  package var last: Row? { heap.count == limit ? heap.first?.row : nil }

  package mutating func insert(_ row: Row) {
    guard limit > 0 else { return }
    arrivals += 1
    let entry = (row: row, lead: sorter.lead(of: row), arrival: arrivals)
    if heap.count < limit {
      heap.append(entry)
      memoryEstimate += row.sizeEstimate
      siftUp(from: heap.count - 1)
    } else if isBefore(entry, heap[0]) {
      memoryEstimate += row.sizeEstimate - heap[0].row.sizeEstimate
      heap[0] = entry
      siftDown()
    }
  }

  /// The kept rows, sorted. Nothing is kept afterwards.
  package mutating func takeSorted() -> [Row] {
    let leads = heap.map { $0.lead }
    var order = Array(heap.indices)
    order.sort { leads[$0] == leads[$1] ? isBefore(heap[$0], heap[$1]) : leads[$0] < leads[$1] }
    let sorted = order.map { heap[$0].row }
    heap = []
    memoryEstimate = 0
    return sorted
  }

  @inline(__always)
  private func isBefore(_ a: Entry, _ b: Entry) -> Bool {
    if a.lead != b.lead { return a.lead < b.lead }
    let order = sorter.compare(a.row, b.row)
    return order != 0 ? order < 0 : a.arrival < b.arrival
  }

  private mutating func siftUp(from start: Int) {
    var child = start
    while child > 0 {
      let parent = (child - 1) / 2
      guard isBefore(heap[parent], heap[child]) else { return }
      heap.swapAt(parent, child)
      child = parent
    }
  }

  private mutating func siftDown() {
    var parent = 0
    while true {
      var last = parent
      for child in 2 * parent + 1...2 * parent + 2 where child < heap.count && isBefore(heap[last], heap[child]) {
        last = child
      }
      if last == parent { return }
      heap.swapAt(parent, last)
      parent = last
    }
  }
}
