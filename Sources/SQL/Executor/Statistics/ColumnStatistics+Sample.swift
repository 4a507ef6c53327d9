import Schema
import Values

extension ColumnStatistics {
  /// More would hardly change a plan, and every node keeps them in memory.
  private static let commonMax = 40
  private static let boundsMax = 101
  /// Longer texts are cut for the bounds, which stay in order, and are never among the common values.
  private static let textMax = 48

  /// What a sample says of the column.
  /// - Parameters:
  ///   - values: those of all sampled rows.
  ///   - rowCount: of the table.
  ///   - isUnique: whether a key says that no value comes twice.
  package init(_ values: [Datum], of type: SQLType, rowCount: Double, isUnique: Bool) {
    var known = values.filter { !$0.isNull }
    let count = Double(values.count)
    self.init(
      type: type.kind, nullFraction: values.isEmpty ? 0 : 1 - Double(known.count) / count, averageWidth: 0,
      distinctCount: 0, common: [], bounds: [])
    guard !known.isEmpty else { return }
    averageWidth = Double(known.reduce(0) { $0 + $1.width }) / Double(known.count)
    known.sort { Datum.compare($0, $1, as: type) < 0 }
    let runs = Self.runs(of: known, type)
    let presentRows = rowCount * (1 - nullFraction)
    let single = runs.count { $0.count == 1 }
    distinctCount =
      isUnique ? presentRows : Self.distinctCount(seen: runs.count, once: single, among: known.count, of: presentRows)
    chooseCommon(known, runs, of: count, isWhole: count >= rowCount)
  }

  /// The different values of a table's rows, from those of a sample.
  static func distinctCount(seen: Int, once: Int, among sampleCount: Int, of rowCount: Double) -> Double {
    if once == sampleCount { return rowCount }
    // Haas and Stokes (1998), as PostgreSQL: values that came once stand for those that did not come.
    let (n, d, f) = (Double(sampleCount), Double(seen), Double(once))
    return min(rowCount, max(d, n * d / (n - f + f * n / max(n, rowCount))))
  }

  /// Equal values that follow one another.
  private static func runs(of sorted: [Datum], _ type: SQLType) -> [Range<Int>] {
    var runs: [Range<Int>] = []
    var start = 0
    for index in 1...sorted.count
    where index == sorted.count || Datum.compare(sorted[start], sorted[index], as: type) != 0 {
      runs.append(start..<index)
      start = index
    }
    return runs
  }

  private mutating func chooseCommon(_ sorted: [Datum], _ runs: [Range<Int>], of count: Double, isWhole: Bool) {
    let average = Double(sorted.count) / max(1, distinctCount)
    var chosen = runs.indices.filter { index in
      // If all values fit they are all listed; else those that are more common than others.
      let size = Double(runs[index].count)
      let isCommon = size > 1 && size > 1.25 * average || runs.count <= Self.commonMax && (isWhole || size > 1)
      return isCommon && sorted[runs[index].lowerBound].width <= Self.textMax
    }
    chosen.sort { (runs[$1].count, $0) < (runs[$0].count, $1) }
    chosen = Array(chosen.prefix(Self.commonMax))
    common = chosen.map { index in
      CommonValue(value: sorted[runs[index].lowerBound], fraction: Double(runs[index].count) / count)
    }
    let listed = Set(chosen)
    let others = runs.indices.filter { !listed.contains($0) }.flatMap { runs[$0] }
    guard others.count > 1 else {
      bounds = others.map { sorted[$0].cut(to: Self.textMax) }
      return
    }
    let parts = min(Self.boundsMax, others.count) - 1
    bounds = (0...parts).map { sorted[others[$0 * (others.count - 1) / parts]].cut(to: Self.textMax) }
  }
}

extension String {
  fileprivate var trimmingReplacement: String { last == "\u{fffd}" ? String(dropLast()) : self }
}

extension Datum {
  /// Bytes of the value as PostgreSQL's `avg_width` counts them, roughly.
  fileprivate var width: Int {
    switch self {
    case .null: 0
    case .bool: 1
    case .int2: 2
    case .int4, .float4, .date, .oid: 4
    case .uuid, .interval: 16
    case .text(let text), .json(let text): text.utf8.count + 1
    case .jsonb(let document): document.byteCount
    case .bytes(let bytes): bytes.count + 1
    case .numeric: 8
    case .array(let array): array.elements.reduce(24) { $0 + $1.width }
    default: 8
    }
  }

  fileprivate func cut(to length: Int) -> Datum {
    switch self {
    case .text(let text) where text.utf8.count > length:
      // Where a character would be cut, it goes as a whole.
      .text(String(decoding: text.utf8.prefix(length), as: UTF8.self).trimmingReplacement)
    case .bytes(let bytes) where bytes.count > length: .bytes(Array(bytes.prefix(length)))
    default: self
    }
  }
}
