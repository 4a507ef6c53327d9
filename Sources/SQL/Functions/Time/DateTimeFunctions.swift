import Expressions
import Values

extension FunctionLibrary {
  mutating func defineDateTimeFunctions() {
    defineClocks()
    defineFields()
    defineMakers()
    defineZones()
  }

  private mutating func defineClocks() {
    general("now") { _, context in .timestampTZ(context.transactionTime) }
    general("statement_timestamp") { _, context in
      .timestampTZ(context.statementTime)
    }
    general("clock_timestamp") { _, context in .timestampTZ(context.clock()) }
  }

  private mutating func defineFields() {
    binary("timestamp_trunc") { (a, b) throws(SQLError) -> Datum in
      .timestamp(try DateTime.truncate(try b.timestamp(), to: try a.string()))
    }
    general("timestamptz_trunc") {
      (arguments, context) throws(SQLError) -> Datum in
      .timestampTZ(
        try DateTime.truncate(
          instant: try arguments.argument(1).timestampTZ(), to: try arguments.argument(0).string(),
          zone: context.settings.timeZone))
    }
    general("timestamptz_trunc_zone") {
      (arguments, _) throws(SQLError) -> Datum in
      .timestampTZ(
        try DateTime.truncate(
          instant: try arguments.argument(1).timestampTZ(), to: try arguments.argument(0).string(),
          zone: try TimeZoneRule(argument: try arguments.argument(2).string())))
    }
    binary("interval_trunc") { (a, b) throws(SQLError) -> Datum in
      .interval(try DateTime.truncate(try b.interval(), to: try a.string()))
    }

    let sources: [(extract: Routine, part: Routine)] = [
      ("extract_date", 1384), ("extract_time", "time_part"), ("extract_timestamp", "timestamp_part"),
      ("extract_timestamptz", "timestamptz_part"), ("extract_interval", "interval_part"),
    ]
    for (extract, part) in sources {
      general(extract) { (arguments, context) throws(SQLError) in
        try extractField(try arguments.argument(0).string(), from: try arguments.argument(1), context)
          .map { .numeric($0) } ?? .null
      }
      general(part) { (arguments, context) throws(SQLError) in
        // A date's parts are those of its midnight, times of day included.
        var value = try arguments.argument(1)
        if case .date(let days) = value { value = .timestamp(try DateTime.timestamp(fromDate: days)) }
        return try extractField(try arguments.argument(0).string(), from: value, context)
          .map { .float8($0.toDouble) } ?? .null
      }
    }

    for (routine, dialect) in [
      ("timestamp_age", .postgres15), (.id(FunctionID(2058).changedIn18.rawValue), .postgres18),
    ]
      as [(Routine, Dialect)]
    {
      binary(routine) { (a, b) throws(SQLError) in
        .interval(try DateTime.age(try a.timestamp(), try b.timestamp(), in: dialect))
      }
    }
    general(2059) { (arguments, context) throws(SQLError) -> Datum in
      .interval(
        try DateTime.age(try context.today, try arguments.argument(0).timestamp(), in: context.settings.dialect))
    }
    general("timestamptz_age") {
      (arguments, context) throws(SQLError) -> Datum in
      let zone = context.settings.timeZone
      return .interval(
        try DateTime.age(
          try DateTime.local(fromInstant: try arguments.argument(0).timestampTZ(), zone: zone),
          try DateTime.local(fromInstant: try arguments.argument(1).timestampTZ(), zone: zone),
          in: context.settings.dialect))
    }
    general(1386) { (arguments, context) throws(SQLError) -> Datum in
      let local = try DateTime.local(
        fromInstant: try arguments.argument(0).timestampTZ(), zone: context.settings.timeZone)
      return .interval(try DateTime.age(try context.today, local, in: context.settings.dialect))
    }

    unary("interval_justify_hours") { (a) throws(SQLError) -> Datum in
      .interval(try a.interval().justifyingHours())
    }
    unary("interval_justify_days") { (a) throws(SQLError) -> Datum in
      .interval(try a.interval().justifyingDays())
    }
    unary("interval_justify_interval") { (a) throws(SQLError) -> Datum in
      .interval(try a.interval().justifyingInterval())
    }
    unary("date_finite") { (a) throws(SQLError) -> Datum in
      let days = try a.date()
      return .bool(days != .min && days != .max)
    }
    unary("timestamp_finite") { (a) throws(SQLError) -> Datum in
      let value = try a.instant()
      return .bool(value != .min && value != .max)
    }
    unary("interval_finite") { (a) throws(SQLError) -> Datum in
      .bool(try a.interval().isFinite)
    }
    for (routine, type) in [("timestamp_bin", TypeKind.timestamp), ("timestamptz_bin", .timestampTZ)]
      as [(Routine, TypeKind)]
    {
      general(routine) { (arguments, _) throws(SQLError) -> Datum in
        let source = try arguments.argument(1)
        let start = try binStart(
          of: try source.instant(), origin: try arguments.argument(2).instant(),
          stride: try arguments.argument(0).interval())
        return type == .timestamp ? .timestamp(start) : .timestampTZ(start)
      }
    }
  }

  private mutating func defineMakers() {
    general("make_date") { (arguments, _) throws(SQLError) -> Datum in
      .date(
        try DateTime.makeDate(
          year: try arguments.argument(0).int4(), month: try arguments.argument(1).int4(),
          day: try arguments.argument(2).int4()))
    }
    general("make_time") { (arguments, _) throws(SQLError) -> Datum in
      .time(
        try DateTime.makeTime(
          hour: try arguments.argument(0).int4(), minute: try arguments.argument(1).int4(),
          seconds: try arguments.argument(2).double()))
    }
    general("make_timestamp") { (arguments, _) throws(SQLError) -> Datum in
      .timestamp(try makeTimestamp(arguments))
    }
    general("make_timestamptz") { (arguments, context) throws(SQLError) -> Datum in
      .timestampTZ(
        try DateTime.instant(fromLocal: try makeTimestamp(arguments), zone: context.settings.timeZone))
    }
    general("make_timestamptz_at_timezone") { (arguments, _) throws(SQLError) in
      .timestampTZ(
        try DateTime.instant(
          fromLocal: try makeTimestamp(arguments),
          zone: try TimeZoneRule(offsetOrArgument: try arguments.argument(6).string())))
    }
    general("make_interval") { (arguments, _) throws(SQLError) -> Datum in
      func part(_ index: Int) throws(SQLError) -> Int32 {
        Int32(truncatingIfNeeded: try arguments.argument(index).int4())
      }
      return .interval(
        try DateTime.makeInterval(
          years: try part(0), months: try part(1), weeks: try part(2), days: try part(3), hours: try part(4),
          minutes: try part(5), seconds: try arguments.argument(6).double()))
    }
    unary("float8_timestamptz") { (a) throws(SQLError) -> Datum in
      let seconds = try a.double()
      if seconds.isNaN { throw SQLError(.datetimeFieldOverflow, "timestamp cannot be NaN") }
      if seconds.isInfinite { return .timestampTZ(seconds < 0 ? .min : .max) }
      let shifted = (seconds - Double(DateTime.unixEpochOffsetDays * 86_400)) * 1e6
      guard let value = Int64(exactly: shifted.rounded(.toNearestOrEven)), DateTime.timestampRange.contains(value)
      else {
        throw SQLError(.datetimeFieldOverflow, "timestamp out of range: \"\(TextFormat.text(a, as: .float8))\"")
      }
      return .timestampTZ(value)
    }
  }

  /// `AT TIME ZONE`, and the lists of zones.
  private mutating func defineZones() {
    define(
      "pg_timezone_names",
      .rows { _, _, context in
        FunctionRows(
          TimeZoneRule.zones.map { zone in
            let period = zone.period(atUTC: context.transactionTime)
            return [.text(zone.name), .text(period.abbreviation), period.offset, .bool(period.isDaylight)]
          })
      })
    define(
      "pg_timezone_abbrevs",
      .rows { _, _, context in
        FunctionRows(
          TimeZoneRule.abbreviations.map { zone in
            let period = zone.period(atUTC: context.transactionTime)
            return [.text(zone.name), period.offset, .bool(period.isDaylight)]
          })
      })
    binary("timestamptz_zone") { (a, b) throws(SQLError) -> Datum in
      .timestamp(try DateTime.local(fromInstant: try b.timestampTZ(), zone: try TimeZoneRule(argument: try a.string())))
    }
    binary("timestamp_zone") { (a, b) throws(SQLError) -> Datum in
      .timestampTZ(try DateTime.instant(fromLocal: try b.timestamp(), zone: try TimeZoneRule(argument: try a.string())))
    }
    binary("timestamptz_izone") { (a, b) throws(SQLError) -> Datum in
      .timestamp(try DateTime.local(fromInstant: try b.timestampTZ(), zone: try zone(offset: try a.interval())))
    }
    binary("timestamp_izone") { (a, b) throws(SQLError) -> Datum in
      .timestampTZ(try DateTime.instant(fromLocal: try b.timestamp(), zone: try zone(offset: try a.interval())))
    }
  }
}

extension ZonePeriod {
  fileprivate var offset: Datum {
    .interval(Interval(months: 0, days: 0, microseconds: Int64(secondsEast) * DateTime.microsecondsPerSecond))
  }
}

private func extractField(
  _ field: String, from value: Datum, _ context: EvaluationContext
) throws(SQLError) -> Numeric? {
  switch value {
  case .date(let days): return try DateTime.extract(field, fromDate: days)
  case .time(let time): return try DateTime.extract(field, fromTime: time)
  case .timestamp(let timestamp): return try DateTime.extract(field, from: timestamp)
  case .timestampTZ(let instant):
    return try DateTime.extract(field, fromInstant: instant, zone: context.settings.timeZone)
  case .interval(let interval): return try DateTime.extract(field, from: interval)
  default: throw Datum.mismatch("timestamp")
  }
}

private func makeTimestamp(_ arguments: [Datum]) throws(SQLError) -> Int64 {
  try DateTime.makeTimestamp(
    year: try arguments.argument(0).int4(), month: try arguments.argument(1).int4(),
    day: try arguments.argument(2).int4(), hour: try arguments.argument(3).int4(),
    minute: try arguments.argument(4).int4(), seconds: try arguments.argument(5).double())
}

private func zone(offset: Interval) throws(SQLError) -> TimeZoneRule {
  let seconds = offset.microseconds / DateTime.microsecondsPerSecond
  guard offset.months == 0, offset.days == 0, abs(seconds) < 86_400 * 7 else {
    throw SQLError(
      .invalidParameterValue,
      "interval time zone \"\(TextFormat.text(.interval(offset), as: .interval))\" must not include months or days")
  }
  return TimeZoneRule(secondsEast: Int(seconds))
}

/// The beginning of the bin that a timestamp falls into.
private func binStart(of source: Int64, origin: Int64, stride: Interval) throws(SQLError) -> Int64 {
  if source == .min || source == .max { return source }
  if origin == .min || origin == .max { throw SQLError(.datetimeFieldOverflow, "origin out of range") }
  guard stride.isFinite else {
    throw SQLError(.datetimeFieldOverflow, "timestamps cannot be binned into infinite intervals")
  }
  guard stride.months == 0 else {
    throw SQLError(.featureNotSupported, "timestamps cannot be binned into intervals containing months or years")
  }
  let width = Int128(stride.days) * Int128(DateTime.microsecondsPerDay) + Int128(stride.microseconds)
  guard width > 0 else { throw SQLError(.datetimeFieldOverflow, "stride must be greater than zero") }
  let difference = Int128(source) - Int128(origin)
  guard Int64(exactly: width) != nil, Int64(exactly: difference) != nil else {
    throw SQLError(.datetimeFieldOverflow, "interval out of range")
  }
  let rest = difference % width
  let start = Int128(source) - (rest < 0 ? rest + width : rest)
  guard let result = Int64(exactly: start), DateTime.timestampRange.contains(result) else {
    throw SQLError(.datetimeFieldOverflow, "timestamp out of range")
  }
  return result
}
