import Expressions
import Values

extension Datum {
  func zonedTime() throws(SQLError) -> ZonedTime {
    guard case .bytes(let held) = self, let time = ZonedTime(held: held) else {
      throw Datum.mismatch("time with time zone")
    }
    return time
  }
}

extension FunctionLibrary {
  /// Functions and operators on `time with time zone` (PostgreSQL manual, 9.9).
  mutating func defineZonedTimeFunctions() {
    binary("extract_timetz") { (a, b) throws(SQLError) in
      .numeric(try extractField(try a.string(), from: try b.zonedTime()))
    }
    binary("timetz_part") { (a, b) throws(SQLError) in
      .float8(try extractField(try a.string(), from: try b.zonedTime()).toDouble)
    }
    func shift(_ routine: Routine, _ body: @escaping @Sendable (Datum, Datum) throws(SQLError) -> (Datum, Interval)) {
      binary(routine) { (a, b) throws(SQLError) in
        let (value, interval) = try body(a, b)
        var time = try value.zonedTime()
        time.time = try DateTime.add(interval, toTime: time.time)
        return .bytes(time.held)
      }
    }
    shift("timetz_pl_interval") { (a, b) throws(SQLError) in (a, try b.interval()) }
    shift("timetz_mi_interval") { (a, b) throws(SQLError) in (a, try b.interval().negated()) }
    shift(2547) { (a, b) throws(SQLError) in (b, try a.interval()) }
    binary("datetimetz_timestamptz") { (a, b) throws(SQLError) in try instant(of: try b.zonedTime(), on: try a.date()) }
    binary(1298) { (a, b) throws(SQLError) in try instant(of: try a.zonedTime(), on: try b.date()) }
    general("timetz_zone") { (arguments, context) throws(SQLError) in
      let zone = try TimeZoneRule(argument: try arguments.argument(0).string())
      let offset = zone.offset(atUTC: context.transactionTime)
      return .bytes(try arguments.argument(1).zonedTime().moved(toSecondsEast: offset).held)
    }
    binary("timetz_izone") { (a, b) throws(SQLError) in
      let interval = try a.interval()
      guard interval.months == 0, interval.days == 0 else {
        throw SQLError(
          .invalidParameterValue,
          "interval time zone \"\(TextFormat.text(a, as: .interval))\" must not include months or days")
      }
      let seconds = Int(interval.microseconds / DateTime.microsecondsPerSecond)
      guard abs(seconds) < ZonedTime.secondsEastLimit else {
        throw SQLError("22009", "time zone displacement out of range")
      }
      return .bytes(try b.zonedTime().moved(toSecondsEast: seconds).held)
    }
  }
}

private func instant(of time: ZonedTime, on date: Int32) throws(SQLError) -> Datum {
  let midnight = try DateTime.timestamp(fromDate: date)
  guard midnight != .min, midnight != .max else { return .timestampTZ(midnight) }
  let shift = time.time - Int64(time.secondsEast) * DateTime.microsecondsPerSecond
  return .timestampTZ(try DateTime.add(Interval(months: 0, days: 0, microseconds: shift), to: midnight))
}

/// `extract(unit from timetz)`.
private func extractField(_ unit: String, from time: ZonedTime) throws(SQLError) -> Numeric {
  let offset = Int64(time.secondsEast)
  switch DateTimeUnit(named: unit) {
  case .timezone: return Numeric(offset)
  case .timezoneHour: return Numeric(offset / 3600)
  case .timezoneMinute: return Numeric(offset / 60 % 60)
  case .epoch: return Numeric(coefficient: time.time - offset * DateTime.microsecondsPerSecond, scale: 6)
  default: return try DateTime.extract(unit, fromTime: time.time, type: .timeTZ)
  }
}
