import Expressions
import Values

/// `(a, b) OVERLAPS (c, d)`, where the second of each pair is an end or a length.
extension FunctionLibrary {
  mutating func defineOverlaps() {
    for routine in ["overlaps_timestamp", "overlaps_time"] {
      general(Routine(name: routine)) { (arguments, _) throws(SQLError) in try overlap(arguments) }
    }
    /// Those that PostgreSQL has written in SQL, by which of their ends are lengths.
    func withLengths(
      _ ids: (both: Routine, second: Routine, first: Routine),
      _ end: @escaping @Sendable (Datum, Interval, EvaluationContext) throws(SQLError) -> Datum
    ) {
      for (routine, places) in [(ids.both, [1, 3]), (ids.second, [3]), (ids.first, [1])] {
        general(routine) { (arguments, context) throws(SQLError) in
          var arguments = arguments
          for place in places {
            let (start, length) = (try arguments.argument(place - 1), try arguments.argument(place))
            arguments[place] = start.isNull || length.isNull ? .null : try end(start, try length.interval(), context)
          }
          return try overlap(arguments)
        }
      }
    }
    withLengths((1305, 1306, 1307)) { (start, length, context) throws(SQLError) in
      .timestampTZ(
        try DateTime.add(length, toInstant: try start.timestampTZ(), zone: context.settings.timeZone))
    }
    withLengths((2042, 2043, 2044)) { (start, length, _) throws(SQLError) in
      .timestamp(try DateTime.add(length, to: try start.timestamp()))
    }
    withLengths((1309, 1310, 1311)) { (start, length, _) throws(SQLError) in
      .time(try DateTime.add(length, toTime: try start.time()))
    }
  }
}

/// Whether two spans have a time in common; unknown where a bound that is NULL would decide it.
private func overlap(_ bounds: [Datum]) throws(SQLError) -> Datum {
  func span(_ a: Datum, _ b: Datum) -> (start: Datum, end: Datum) {
    if a.isNull { return (b, .null) }
    return !b.isNull && Datum.compare(a, b) > 0 ? (b, a) : (a, b)
  }
  var first = span(try bounds.argument(0), try bounds.argument(1))
  var second = span(try bounds.argument(2), try bounds.argument(3))
  if first.start.isNull || second.start.isNull { return .null }
  let order = Datum.compare(first.start, second.start)
  if order == 0 { return first.end.isNull || second.end.isNull ? .null : .bool(true) }
  if order > 0 { swap(&first, &second) }
  // The first one begins earlier: it has to last until the second one begins.
  if first.end.isNull { return .null }
  if Datum.compare(second.start, first.end) < 0 { return .bool(true) }
  return second.end.isNull ? .null : .bool(false)
}
