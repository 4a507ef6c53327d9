import Expressions
import Mutants
import Values

// `to_char` and its opposites (PostgreSQL manual, 9.8).

extension FunctionLibrary {
  mutating func defineFormatting() {
    binary("int4_to_char", "int8_to_char", "numeric_to_char", "float4_to_char", "float8_to_char") {
      (a, b) throws(SQLError) -> Datum in
      let template = try NumberTemplate(try b.string())
      return switch a {
      case .float4(let value):
        .text(try template.format(Double(value), digitsMax: Rule.floatsKeepTheirPrecision.holds ? 6 : 15))
      case .float8(let value): .text(try template.format(value, digitsMax: 15))
      case .int4(let value) where template.isScientific: .text(try template.format(Double(value), digitsMax: 15))
      case .numeric(let value): .text(try template.format(value))
      default: .text(try template.format(Numeric(try a.integer())))
      }
    }
    binary("numeric_to_number") { (a, b) throws(SQLError) -> Datum in
      try b.string().isEmpty ? .null : .numeric(try NumberTemplate(try b.string()).parse(try a.string()))
    }

    binary("timestamp_to_char") { (a, b) throws(SQLError) -> Datum in
      let timestamp = try a.timestamp()
      if timestamp == .min || timestamp == .max { return .null }
      return try DateTimeTemplate(try b.string()).format(ShownTime(timestamp: timestamp))
    }
    general("timestamptz_to_char") { (arguments, context) throws(SQLError) in
      let instant = try arguments.argument(0).timestampTZ()
      if instant == .min || instant == .max { return .null }
      let period = context.settings.timeZone.period(atUTC: instant)
      // The local reading may lie a little beyond the range of timestamps.
      var time = ShownTime(timestamp: instant &+ Int64(period.secondsEast) * DateTime.microsecondsPerSecond)
      (time.offset, time.zoneName) = (period.secondsEast, period.abbreviation)
      return try DateTimeTemplate(try arguments.argument(1).string()).format(time)
    }
    binary("interval_to_char") { (a, b) throws(SQLError) -> Datum in
      try a.interval().isFinite ? try DateTimeTemplate(try b.string()).format(ShownTime(try a.interval())) : .null
    }
    binary("to_date") { (a, b) throws(SQLError) -> Datum in
      let fields = try DateTimeTemplate(try b.string()).parse(try a.string()).fields
      let days = DateTime.days(year: fields.year, month: fields.month, day: fields.day)
      guard DateTime.dateRange.contains(days), let date = Int32(exactly: days) else {
        throw SQLError(.datetimeFieldOverflow, "date out of range: \"\(try a.string())\"")
      }
      return .date(date)
    }
    general("to_timestamp") { (arguments, context) throws(SQLError) in
      let time = try DateTimeTemplate(try arguments.argument(1).string()).parse(
        try arguments.argument(0).string(), in: context.settings.dialect)
      guard let local = time.fields.timestamp else { throw SQLError(.datetimeFieldOverflow, "timestamp out of range") }
      let zone = time.secondsEast.map { TimeZoneRule(secondsEast: $0) } ?? context.settings.timeZone
      return try Datum.timestampTZ(try DateTime.instant(fromLocal: local, zone: zone))
        .applyingModifier(of: SQLType(.timestampTZ, .fraction(Int32(time.fractionDigits))), explicitCast: true)
    }
  }
}
