import Expressions
import Values

/// What `to_char` shows of a time: a point in time on some clock, or an interval.
struct ShownTime {
  var fields: DateTimeFields
  /// An interval has no weekday, and its fields are not of a calendar.
  var isInterval = false
  /// Seconds east of UTC, and the zone's name, for times that have a zone.
  var offset = 0
  var zoneName = ""

  init(timestamp: Int64) { fields = DateTimeFields(timestamp: timestamp) }

  init(_ interval: Interval) {
    let time = interval.microseconds
    fields = DateTimeFields(
      year: Int(interval.months / 12), month: Int(interval.months % 12), day: Int(interval.days),
      hour: Int(time / DateTime.microsecondsPerHour), minute: Int(time / DateTime.microsecondsPerMinute % 60),
      second: Int(time / DateTime.microsecondsPerSecond % 60),
      microsecond: Int(time % DateTime.microsecondsPerSecond))
    isInterval = true
  }

  var days: Int { DateTime.days(year: fields.year, month: fields.month, day: fields.day) }
  var dayOfYear: Int {
    if isInterval { return (fields.year * 12 + fields.month) * 30 + fields.day }
    return days - DateTime.days(year: fields.year, month: 1, day: 1) + 1
  }
  /// 1 for Monday … 7 for Sunday.
  var isoDay: Int { (DateTime.dayOfWeek(days: days) + 6) % 7 + 1 }
  var year: Int { shown(year: fields.year) }
  var isoYear: Int { shown(year: DateTime.isoWeek(days: days).year) }

  /// 1 BC is shown as year 1.
  private func shown(year: Int) -> Int { !isInterval && year <= 0 ? 1 - year : year }
}

extension DateTimeTemplate {
  /// NULL for an empty template.
  func format(_ time: ShownTime) throws(SQLError) -> Datum {
    if isEmpty { return .null }
    var out: [UInt8] = []
    for element in elements {
      switch element {
      case .literal(let bytes), .separator(let bytes): out += bytes
      case .item(let item):
        if time.isInterval, item.field.needsCalendar {
          throw SQLError(
            .invalidDatetimeFormat, "invalid format specification for an interval value",
            hint: "Intervals are not tied to specific calendar dates.")
        }
        guard let digits = item.digits(of: time) else {
          out += item.words(of: time).utf8
          continue
        }
        out += digits.utf8
        if let ordinal = item.ordinal { out += ordinalSuffix(digits.utf8, isUpper: ordinal == "TH").utf8 }
      }
    }
    return .text(String(decoding: out, as: UTF8.self))
  }
}

extension DateTimeTemplate.Field {
  fileprivate var needsCalendar: Bool {
    switch self {
    case .era, .eraAD, .eraDotted, .eraDottedAD, .monthName, .monthShort, .dayName, .dayShort, .dayOfWeek, .isoDay,
      .zoneName, .zoneHours, .zoneMinutes, .offset:
      true
    default: false
    }
  }
}

/// Zeros in front, up to a width that includes the sign.
private func padded(_ value: Int, _ width: Int) -> String {
  let (sign, digits) = (value < 0 ? "-" : "", String(value.magnitude))
  return sign + String(repeating: "0", count: max(0, width - sign.utf8.count - digits.utf8.count)) + digits
}

extension DateTimeTemplate.Item {
  /// Nil for a field that is no number.
  fileprivate func digits(of time: ShownTime) -> String? {
    let fields = time.fields
    if let count = field.fractionDigits { return padded(fields.microsecond / Int(powersOfTen[6 - count]), count) }
    /// A negative source, as an interval has them, gets room for its sign.
    func number(_ value: Int, _ width: Int, source: Int = 0) -> String {
      padded(value, isTight ? 0 : width + (source < 0 ? 1 : 0))
    }
    switch field {
    case .hour24: return number(fields.hour, 2, source: fields.hour)
    case .hour12, .hour: return number(fields.hour % 12 == 0 ? 12 : fields.hour % 12, 2, source: fields.hour)
    case .minute: return number(fields.minute, 2, source: fields.minute)
    case .second: return number(fields.second, 2, source: fields.second)
    case .secondsOfDay, .secondsOfDayShort: return String(fields.hour * 3600 + fields.minute * 60 + fields.second)
    case .yearWithComma: return "\(time.year / 1000)," + padded(time.year % 1000, 3)
    case .year4: return number(time.year, 4, source: time.year)
    case .year3: return number(time.year % 1000, 3, source: time.year)
    case .year2: return number(time.year % 100, 2, source: time.year)
    case .year1: return String(time.year % 10)
    case .isoYear4: return number(time.isoYear, 4, source: time.year)
    case .isoYear3: return number(time.isoYear % 1000, 3, source: time.year)
    case .isoYear2: return number(time.isoYear % 100, 2, source: time.year)
    case .isoYear1: return String(time.isoYear % 10)
    case .isoWeek: return number(DateTime.isoWeek(days: time.days).week, 2)
    case .isoDay: return String(time.isoDay)
    case .isoDayOfYear: return number((DateTime.isoWeek(days: time.days).week - 1) * 7 + time.isoDay, 3)
    case .month: return number(fields.month, 2, source: fields.month)
    case .dayOfYear: return number(time.dayOfYear, 3)
    case .day: return number(fields.day, 2)
    case .dayOfWeek: return String(time.isoDay % 7 + 1)
    case .weekOfYear: return number((time.dayOfYear - 1) / 7 + 1, 2)
    case .weekOfMonth: return String((fields.day - 1) / 7 + 1)
    case .century:
      let century =
        time.isInterval ? fields.year / 100 : fields.year > 0 ? (fields.year + 99) / 100 : fields.year / 100 - 1
      return number(century, 2, source: century)
    case .julian: return String(time.days + DateTime.julianDayOfEpoch)
    case .quarter where fields.month != 0: return String((fields.month - 1) / 3 + 1)
    default: return nil
    }
  }

  fileprivate func words(of time: ShownTime) -> String {
    let fields = time.fields
    let sign = time.offset < 0 ? "-" : "+"
    let (hours, minutes) = (abs(time.offset) / 3600, abs(time.offset) / 60 % 60)
    switch field {
    case .meridiem, .meridiemPM: return cased(fields.hour % 24 >= 12 ? "PM" : "AM")
    case .meridiemDotted, .meridiemDottedPM: return cased(fields.hour % 24 >= 12 ? "P.M." : "A.M.")
    case .era, .eraAD: return cased(fields.year <= 0 ? "BC" : "AD")
    case .eraDotted, .eraDottedAD: return cased(fields.year <= 0 ? "B.C." : "A.D.")
    case .monthName: return cased(DateTime.monthNames[fields.month - 1], width: isTranslated ? 0 : 9)
    case .monthShort: return cased(DateTime.monthNames[fields.month - 1].prefixOfBytes(3))
    case .dayName: return cased(DateTime.dayNames[time.isoDay % 7], width: isTranslated ? 0 : 9)
    case .dayShort: return cased(DateTime.dayNames[time.isoDay % 7].prefixOfBytes(3))
    case .romanMonth where fields.month != 0 || fields.year != 0:
      // An interval of whole years shows the last month, and a negative one counts back from it.
      let month = fields.month > 0 ? fields.month : fields.month < 0 ? 13 + fields.month : fields.year > 0 ? 12 : 1
      return cased(DateTimeTemplate.romanMonths[month - 1], width: 4)
    case .zoneName: return spelling == "TZ" ? time.zoneName : time.zoneName.asciiLowercased
    case .zoneHours: return sign + padded(hours, 2)
    case .zoneMinutes: return padded(minutes, 2)
    case .offset:
      return sign + padded(hours, isTight ? 0 : 2) + (time.offset % 3600 == 0 ? "" : ":" + padded(minutes, 2))
    default: return ""
    }
  }

  /// In the case of the keyword, with blanks behind up to a width.
  private func cased(_ name: String, width: Int = 0) -> String {
    let text = spelling == field.rawValue ? uppercase(name) : spelling == lowercase(spelling) ? lowercase(name) : name
    return isTight ? text : text + .blanks(max(0, width - text.utf8.count))
  }
}
