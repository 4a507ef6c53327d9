import Values

/// What a function yields that has rows for a result, piece by piece.
package struct FunctionRows: Sendable {
  /// The values of the rows that are left, the next one last.
  private var values: [Datum] = []
  private var count = 0
  private var width = 1
  /// Takes the place of the values.
  private var series: Series?

  /// A short row gets NULLs.
  package init(_ rows: [Row]) {
    (count, width) = (rows.count, rows.reduce(0) { max($0, $1.count) })
    for row in rows.reversed() {
      values += repeatElement(.null, count: width - row.count)
      values += row.reversed()
    }
  }

  /// - Parameter values: row after row.
  package init(_ values: consuming [Datum], width: Int) {
    values.reverse()
    (count, self.width) = (values.count / width, width)
    self.values = values
  }

  package init(column values: consuming [Datum]) { self.init(values, width: 1) }
  package init(series: Series) { self.series = series }

  package static let none = FunctionRows([])

  /// Puts the next row behind some values.
  /// - Returns: false at the end.
  package mutating func appendNext(to row: inout Row) -> Bool {
    if count > 0 {
      count -= 1
      for _ in 0..<width { row.append(values.removeLast()) }
      return true
    }
    guard let value = series?.next() else { return false }
    row.append(value)
    return true
  }

  /// Nil at the end.
  package mutating func next() -> Row? {
    var row: Row = []
    row.reserveCapacity(width)
    return appendNext(to: &row) ? row : nil
  }
}

/// The values of `generate_series`.
package struct Series: Sendable {
  private var upcoming: Datum?
  private let stop: Datum
  private let isDescending: Bool
  private let advance: @Sendable (Datum) throws(SQLError) -> Datum

  /// - Throws: 22023 for a step of zero.
  package init(
    from start: Datum, to stop: Datum, step: Datum, zero: Datum,
    advance: @escaping @Sendable (Datum) throws(SQLError) -> Datum
  ) throws(SQLError) {
    let sign = Datum.compare(step, zero)
    if sign == 0 { throw SQLError(.invalidParameterValue, "step size cannot equal zero") }
    isDescending = sign < 0
    upcoming = start
    self.stop = stop
    self.advance = advance
  }

  package mutating func next() -> Datum? {
    guard let value = upcoming else { return nil }
    let order = Datum.compare(value, stop)
    guard isDescending ? order >= 0 : order <= 0 else {
      upcoming = nil
      return nil
    }
    // Past the type's range there is nothing left to yield.
    upcoming = try? advance(value)
    return value
  }
}
