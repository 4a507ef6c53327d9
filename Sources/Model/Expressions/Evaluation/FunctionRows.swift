import Values

/// What a function yields that has rows for a result, piece by piece.
package struct FunctionRows: Sendable {
  /// Row after row.
  private var values: [Datum] = []
  /// Of the rows that are left.
  private var count = 0
  private var width = 1
  /// Takes the place of the values.
  private var series: Series?

  /// A short row gets NULLs.
  package init(_ rows: [Row]) {
    (count, width) = (rows.count, rows.reduce(0) { max($0, $1.count) })
    for row in rows {
      values += row
      values += repeatElement(.null, count: width - row.count)
    }
  }

  /// - Parameter values: row after row.
  package init(_ values: [Datum], width: Int) {
    (self.values, count, self.width) = (values, values.count / width, width)
  }

  package init(column values: [Datum]) { self.init(values, width: 1) }
  package init(series: Series) { self.series = series }

  package static let none = FunctionRows([])

  /// Has the rows counted against the node's memory for as long as they live.
  /// - Throws: 53200.
  mutating func countMemory() throws(SQLError) {
    if values.isEmpty { return }
    // `appendNext` changes the values, so it would copy those that an array shares, and leave the copy uncounted.
    values.reserveCapacity(values.count)
    try ValueLedger.shared.count(values)
  }

  /// Puts the next row behind some values.
  /// - Returns: false at the end.
  package mutating func appendNext(to row: inout Row) -> Bool {
    if count > 0 {
      let start = values.count - count * width
      for place in start..<start + width { row.append(exchange(&values[place], with: .null)) }
      count -= 1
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
    if case .interval(let length) = step, !length.isFinite {
      throw SQLError(.invalidParameterValue, "step size cannot be infinite")
    }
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
