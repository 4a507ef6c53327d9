import Values

/// Some rows of one stage of a query, column by column.
///
/// All stages of a query block agree on the places of its columns. A column that a stage has not made yet, or that no
/// later one reads, is absent: `columns` has nil in its place.
public struct Batch: Sendable {
  public private(set) var count: Int
  public var columns: [Column?]

  /// Every column that is there has `count` values.
  public init(count: Int, columns: [Column?]) {
    assert(columns.allSatisfy { $0.map { $0.count == count } ?? true }, "columns of different lengths")
    self.count = count
    self.columns = columns
  }

  public var sizeEstimate: Int { columns.reduce(0) { $0 + ($1?.sizeEstimate ?? 0) } }

  /// These rows, in this order; a negative row is one of NULLs.
  public func taking(_ rows: [Int32]) -> Batch {
    Batch(count: rows.count, columns: columns.map { $0?.taking(rows) })
  }

  /// To be kept (`Column.detached`).
  public var detached: Batch { Batch(count: count, columns: columns.map { $0?.detached }) }

  public var halves: (front: Batch, back: Batch) {
    (taking(0..<count / 2), taking(count / 2..<count))
  }

  public func taking(_ rows: Range<Int>) -> Batch { rows.count == count ? self : taking([Int32](rows: rows)) }

  /// As many rows as the processor's caches hold in some columns, and as make the cost of a step small beside its loops.
  public static let usualCount = 4_096

  /// One row in the form that the rest of the database knows; NULL for what is absent.
  public func row(_ row: Int, types: [TypeKind]) -> Row {
    var values: Row = []
    values.reserveCapacity(columns.count)
    for (column, type) in zip(columns, types) { values.append(column?.datum(row, as: type) ?? .null) }
    return values
  }

  public func rows(types: [TypeKind]) -> [Row] {
    let width = min(columns.count, types.count)
    var values = (0..<width).map { place in
      columns[place].map { column in [Datum](count: count) { column.datum($0, as: types[place]) } }
        ?? [Datum](repeating: .null, count: count)
    }
    return [Row](count: count) { row in Row(count: width) { exchange(&values[$0][row], with: .null) } }
  }
}

/// Puts batches of one stage together into one.
public struct BatchBuilder: Sendable {
  private var builders: [ColumnBuilder?]
  private let types: [TypeKind]
  public private(set) var count = 0

  /// - Parameter places: the columns that the batch will have; the others are absent.
  public init(types: [TypeKind], places: [Int]) {
    self.types = types
    builders = Array(repeating: nil, count: types.count)
    for place in places { builders[place] = ColumnBuilder(types[place]) }
  }

  public mutating func append(_ row: Row, at places: [Int]) {
    for (value, place) in zip(row, places) { builders[place]?.append(value) }
    count += 1
  }

  public mutating func finish() -> Batch {
    defer { count = 0 }
    return Batch(count: count, columns: builders.indices.map { builders[$0]?.finish() })
  }
}

extension Batch {
  /// All rows of these batches, which have the same columns, as one.
  public static func concatenating(_ batches: [Batch], types: [TypeKind]) -> Batch {
    if batches.count == 1 { return batches[0] }
    let count = batches.reduce(0) { $0 + $1.count }
    let columns = types.indices.map { place -> Column? in
      let parts = batches.compactMap { $0.columns[place] }
      return parts.isEmpty ? nil : Column.concatenating(parts, as: types[place])
    }
    return Batch(count: count, columns: columns)
  }

  /// The same rows with the columns of both; they have none in common.
  public func merged(with other: Batch) -> Batch {
    Batch(count: count, columns: zip(columns, other.columns).map { $0 ?? $1 })
  }
}
