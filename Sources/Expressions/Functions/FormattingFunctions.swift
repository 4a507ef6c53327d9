import Mutants
import Values

// `to_char` and its opposites (PostgreSQL manual, 9.8).

extension FunctionCatalog.Tables {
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
      .numeric(try NumberTemplate(try b.string()).parse(try a.string()))
    }

    binary("timestamp_to_char") { (a, b) throws(SQLError) -> Datum in
      let timestamp = try a.timestamp()
      if timestamp == .min || timestamp == .max { return .null }
      return .text(try DateTimeTemplate(try b.string()).format(ShownTime(timestamp: timestamp)))
    }
    general("timestamptz_to_char") { (arguments, context) throws(SQLError) in
      let instant = try arguments.argument(0).timestampTZ()
      if instant == .min || instant == .max { return .null }
      let zone = context.settings.timeZone
      var time = ShownTime(timestamp: try DateTime.local(fromInstant: instant, zone: zone))
      time.offset = zone.offset(atUTC: instant)
      time.zoneName = zone.name
      return .text(try DateTimeTemplate(try arguments.argument(1).string()).format(time))
    }
    binary("interval_to_char") { (a, b) throws(SQLError) -> Datum in
      .text(try DateTimeTemplate(try b.string()).format(ShownTime(try a.interval())))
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
      let text = try arguments.argument(0).string()
      let (fields, offset) = try DateTimeTemplate(try arguments.argument(1).string()).parse(text)
      guard let local = fields.timestamp else {
        throw SQLError(.datetimeFieldOverflow, "timestamp out of range: \"\(text)\"")
      }
      let zone = offset.map { TimeZoneRule(secondsEast: $0) } ?? context.settings.timeZone
      return .timestampTZ(try DateTime.instant(fromLocal: local, zone: zone))
    }
  }
}
