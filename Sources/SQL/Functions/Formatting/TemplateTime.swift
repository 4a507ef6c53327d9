import Expressions
import Values

/// The numbers that a template has read from a text. As in PostgreSQL, a zero counts as not given.
struct TemplateValues {
  enum Calendar { case gregorian, isoWeeks }

  var calendar: Calendar?
  var (year, yearDigits, century, beforeChrist) = (0, 0, 0, 0)
  var (month, day, dayOfYear, week, weekOfMonth, julianDay) = (0, 0, 0, 0, 0, 0)
  /// 1 for Sunday … 7 for Saturday.
  var weekday = 0
  var (hour, afternoon, minute, second, secondOfDay, millisecond, microsecond) = (0, 0, 0, 0, 0, 0, 0)
  var isTwelveHour = false
  var fractionDigits = 6
  var zoneSign: Int?
  var (zoneHours, zoneMinutes) = (0, 0)
}

/// What `to_date` and `to_timestamp` make of these numbers.
struct TemplateTime {
  private(set) var fields = DateTimeFields(year: 0, month: 1, day: 1)
  /// Nil where the text names no zone.
  private(set) var secondsEast: Int?
  /// To how many digits of a second the result is rounded.
  let fractionDigits: Int

  /// - Throws: 22007, 22008 and 22009 for numbers that make no time.
  init(_ values: TemplateValues, text: String) throws(SQLError) {
    fractionDigits = values.fractionDigits
    try setTime(values)
    fields.year = Self.year(values)
    try setDay(values)
    guard (1...12).contains(fields.month),
      (1...DateTime.daysInMonth(year: fields.year, month: fields.month)).contains(fields.day),
      (0..<24).contains(fields.hour), (0..<60).contains(fields.minute), (0..<60).contains(fields.second),
      (0..<1_000_000).contains(fields.microsecond)
    else { throw .fieldOutOfRange(text) }
    guard let sign = values.zoneSign else { return }
    guard (0...15).contains(values.zoneHours), (0..<60).contains(values.zoneMinutes) else {
      throw .displacementOutOfRange(text)
    }
    secondsEast = sign * (values.zoneHours * 3600 + values.zoneMinutes * 60)
  }

  private mutating func setTime(_ values: TemplateValues) throws(SQLError) {
    fields.hour = values.hour != 0 ? values.hour : values.secondOfDay / 3600
    fields.minute = values.minute != 0 ? values.minute : values.secondOfDay / 60 % 60
    fields.second = values.second != 0 ? values.second : values.secondOfDay % 60
    fields.microsecond = values.millisecond * 1000 + values.microsecond
    guard values.isTwelveHour else { return }
    guard (1...12).contains(fields.hour) else {
      throw SQLError(
        .invalidDatetimeFormat, "hour \"\(fields.hour)\" is invalid for the 12-hour clock",
        hint: "Use the 24-hour clock, or give an hour between 1 and 12.")
    }
    fields.hour = fields.hour % 12 + 12 * values.afternoon
  }

  /// Astronomical. A century counts only without a year, or with one of two digits at most.
  private static func year(_ values: TemplateValues) -> Int {
    let sign = values.beforeChrist == 0 ? 1 : -1
    let (year, century) = (sign * values.year, sign * values.century)
    if century == 0 || year != 0 && values.yearDigits > 2 { return year < 0 ? year + 1 : year }
    if year == 0 { return (century > 0 ? century - 1 : century) * 100 + 1 }
    let inCentury = values.year % 100 == 0 ? 100 : values.year % 100
    return century > 0 ? (century - 1) * 100 + inCentury : (century + 1) * 100 - inCentury + 1
  }

  private mutating func setDay(_ values: TemplateValues) throws(SQLError) {
    var dayOfYear = values.dayOfYear
    if values.julianDay != 0 { fields.setDate(days: values.julianDay - DateTime.julianDayOfEpoch) }
    if values.week != 0, values.calendar == .isoWeeks {
      let sinceMonday = values.weekday == 0 ? 0 : values.weekday > 1 ? values.weekday - 2 : 6
      fields.setDate(days: firstISOMonday + (values.week - 1) * 7 + sinceMonday)
    } else if values.week != 0 {
      dayOfYear = (values.week - 1) * 7 + 1
    }
    let day = values.weekOfMonth == 0 ? values.day : (values.weekOfMonth - 1) * 7 + 1
    if day != 0 { fields.day = day }
    if values.month != 0 { fields.month = values.month }

    guard dayOfYear != 0, fields.month <= 1 || fields.day <= 1 else { return }
    guard fields.year != 0 || values.beforeChrist != 0 else {
      throw SQLError(.invalidDatetimeFormat, "cannot calculate day of year without year information")
    }
    if values.calendar == .isoWeeks { return fields.setDate(days: firstISOMonday + dayOfYear - 1) }
    var (month, rest) = (1, dayOfYear)
    while month <= 12, rest > DateTime.daysInMonth(year: fields.year, month: month) {
      rest -= DateTime.daysInMonth(year: fields.year, month: month)
      month += 1
    }
    if fields.month <= 1 { fields.month = month }
    if fields.day <= 1 { fields.day = rest }
  }

  /// Week 1 is the one with January 4.
  private var firstISOMonday: Int {
    let fourth = DateTime.days(year: fields.year, month: 1, day: 4)
    return fourth - (DateTime.dayOfWeek(days: fourth) + 6) % 7
  }
}
