import Values

/// What a function yields that has rows for a result, piece by piece.
package enum FunctionRows: Sendable {
  case list(ArraySlice<Row>)
  case series(Series)

  package init(_ rows: [Row]) { self = .list(rows[...]) }
  package init(column values: [Datum]) { self = .list(values.map { [$0] }[...]) }

  package static let none = FunctionRows([])

  /// Nil at the end.
  package mutating func next() throws(SQLError) -> Row? {
    switch self {
    case .list(var rows):
      let row = rows.popFirst()
      self = .list(rows)
      return row
    case .series(var series):
      let value = series.next()
      self = .series(series)
      return value.map { [$0] }
    }
  }

  /// The next rows, at most so many; none at the end.
  package mutating func next(_ count: Int) throws(SQLError) -> [Row] {
    if case .list(let rows) = self {
      self = .list(rows.dropFirst(count))
      return Array(rows.prefix(count))
    }
    var rows: [Row] = []
    while rows.count < count, let row = try next() { rows.append(row) }
    return rows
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
