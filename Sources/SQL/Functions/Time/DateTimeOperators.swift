import Expressions
import Values

extension FunctionLibrary {
  /// A binary operator that needs the session's zone.
  private mutating func zoned(
    _ routine: Routine, _ body: @escaping @Sendable (Datum, Datum, TimeZoneRule) throws(SQLError) -> Datum
  ) {
    general(routine) { (arguments, context) throws(SQLError) in
      try body(try arguments.argument(0), try arguments.argument(1), context.settings.timeZone)
    }
  }

  mutating func defineDateTimeOperators() {
    defineDateOperators()
    defineTimestampOperators()
    defineIntervalOperators()
    defineOverlaps()
  }

  private mutating func defineDateOperators() {
    binary("date_pli") {
      (a, b) throws(SQLError) -> Datum in
      .date(try DateTime.add(days: Int32(truncatingIfNeeded: try b.int4()), to: try a.date()))
    }
    binary(2550) {
      (a, b) throws(SQLError) -> Datum in
      .date(try DateTime.add(days: Int32(truncatingIfNeeded: try a.int4()), to: try b.date()))
    }
    binary("date_mii") {
      (a, b) throws(SQLError) -> Datum in
      let days = try b.int4()
      guard let negated = Int32(exactly: -days) else { throw SQLError(.datetimeFieldOverflow, "date out of range") }
      return .date(try DateTime.add(days: negated, to: try a.date()))
    }
    binary("date_mi") {
      (a, b) throws(SQLError) -> Datum in .int4(try DateTime.days(from: try b.date(), to: try a.date()))
    }
    binary("datetime_timestamp") {
      (a, b) throws(SQLError) -> Datum in .timestamp(try at(try b.time(), on: try a.date()))
    }
    binary(1296) {
      (a, b) throws(SQLError) -> Datum in .timestamp(try at(try a.time(), on: try b.date()))
    }
    zoned(1176) { (a, b, zone) throws(SQLError) -> Datum in
      .timestampTZ(try DateTime.instant(fromLocal: try at(try b.time(), on: try a.date()), zone: zone))
    }
    binary("date_pl_interval") {
      (a, b) throws(SQLError) -> Datum in
      .timestamp(try DateTime.add(try b.interval(), to: try DateTime.timestamp(fromDate: try a.date())))
    }
    binary(2546) {
      (a, b) throws(SQLError) -> Datum in
      .timestamp(try DateTime.add(try a.interval(), to: try DateTime.timestamp(fromDate: try b.date())))
    }
    binary("date_mi_interval") {
      (a, b) throws(SQLError) -> Datum in
      .timestamp(try DateTime.add(try b.interval().negated(), to: try DateTime.timestamp(fromDate: try a.date())))
    }
    binary("time_pl_interval") {
      (a, b) throws(SQLError) -> Datum in .time(try DateTime.add(try b.interval(), toTime: try a.time()))
    }
    binary(1848) {
      (a, b) throws(SQLError) -> Datum in .time(try DateTime.add(try a.interval(), toTime: try b.time()))
    }
    binary("time_mi_interval") {
      (a, b) throws(SQLError) -> Datum in .time(try DateTime.add(try b.interval().negated(), toTime: try a.time()))
    }
    binary("time_mi_time") {
      (a, b) throws(SQLError) -> Datum in
      .interval(Interval(months: 0, days: 0, microseconds: try a.time() &- (try b.time())))
    }
  }

  private mutating func defineTimestampOperators() {
    binary("timestamp_pl_interval") {
      (a, b) throws(SQLError) -> Datum in .timestamp(try DateTime.add(try b.interval(), to: try a.timestamp()))
    }
    binary(2548) {
      (a, b) throws(SQLError) -> Datum in .timestamp(try DateTime.add(try a.interval(), to: try b.timestamp()))
    }
    binary("timestamp_mi_interval") {
      (a, b) throws(SQLError) -> Datum in
      .timestamp(try DateTime.add(try b.interval().negated(), to: try a.timestamp()))
    }
    binary("timestamp_mi") { (a, b) throws(SQLError) -> Datum in
      .interval(try DateTime.subtract(try b.instant(), from: try a.instant()))
    }
    zoned("timestamptz_pl_interval") {
      (a, b, zone) throws(SQLError) -> Datum in
      .timestampTZ(try DateTime.add(try b.interval(), toInstant: try a.timestampTZ(), zone: zone))
    }
    zoned(2549) {
      (a, b, zone) throws(SQLError) -> Datum in
      .timestampTZ(try DateTime.add(try a.interval(), toInstant: try b.timestampTZ(), zone: zone))
    }
    zoned("timestamptz_mi_interval") {
      (a, b, zone) throws(SQLError) -> Datum in
      .timestampTZ(try DateTime.add(try b.interval().negated(), toInstant: try a.timestampTZ(), zone: zone))
    }
  }

  private mutating func defineIntervalOperators() {
    binary("interval_pl") {
      (a, b) throws(SQLError) -> Datum in .interval(try a.interval().adding(try b.interval()))
    }
    binary("interval_mi") {
      (a, b) throws(SQLError) -> Datum in .interval(try a.interval().subtracting(try b.interval()))
    }
    unary("interval_um") {
      (a) throws(SQLError) -> Datum in .interval(try a.interval().negated())
    }
    binary("interval_mul") {
      (a, b) throws(SQLError) -> Datum in .interval(try a.interval().multiplied(by: try b.double()))
    }
    binary("mul_d_interval") {
      (a, b) throws(SQLError) -> Datum in .interval(try b.interval().multiplied(by: try a.double()))
    }
    binary("interval_div") {
      (a, b) throws(SQLError) -> Datum in .interval(try a.interval().divided(by: try b.double()))
    }
  }
}

/// A time of day on a date.
private func at(_ time: Int64, on date: Int32) throws(SQLError) -> Int64 {
  try DateTime.add(
    Interval(months: 0, days: 0, microseconds: time), to: try DateTime.timestamp(fromDate: date))
}
