import Values

extension Row {
  func isIdentical(to other: Row) -> Bool {
    let own = span
    let others = other.span
    guard own.count == others.count else { return false }
    for place in own.indices where !own[place].isIdentical(to: others[place]) { return false }
    return true
  }

  /// Moves some values into a new row, and leaves NULLs in their places.
  mutating func take(at positions: [Int]) -> Row {
    var values = mutableSpan
    return positions.map { exchange(&values[$0], with: .null) }
  }

  /// Gives the row new values. It keeps its memory where that is its own and has enough of them.
  @inline(__always)
  mutating func assign<Failure>(count width: Int, _ value: (Int) throws(Failure) -> Datum) throws(Failure) {
    guard count >= width else {
      self = try (0..<width).map(value)
      return
    }
    while count > width { removeLast() }
    var values = mutableSpan
    for place in 0..<width { values[place] = try value(place) }
  }
}
