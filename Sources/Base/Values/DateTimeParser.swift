extension TextFormat {
  /// A valid date that is written `YYYY-MM-DD`, as nearly all are. It means the same under every `DateStyle`.
  static func isoDate(_ text: String) -> Int32? {
    guard text.utf8.count == 10 else { return nil }
    var digits = 0
    for (place, byte) in text.utf8.enumerated() {
      if place == 4 || place == 7 {
        guard byte == UInt8(ascii: "-") else { return nil }
      } else {
        guard (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) else { return nil }
        digits = digits * 10 + Int(byte - UInt8(ascii: "0"))
      }
    }
    let (year, month, day) = (digits / 10_000, digits / 100 % 100, digits % 100)
    guard year > 0, (1...12).contains(month), (1...DateTime.daysInMonth(year: year, month: month)).contains(day) else {
      return nil
    }
    return Int32(DateTime.days(year: year, month: month, day: day))
  }
}

/// Reads dates, times and timestamps as PostgreSQL does (manual, appendix B.1): words, numbers and punctuation in
/// nearly any order. Each token supplies some parts of the value, and no part may come twice.
struct DateTimeParser {
  struct Parts: OptionSet {
    let rawValue: UInt16
    static let year = Parts(rawValue: 1 << 0)
    static let month = Parts(rawValue: 1 << 1)
    static let day = Parts(rawValue: 1 << 2)
    static let dayOfYear = Parts(rawValue: 1 << 3)
    static let hour = Parts(rawValue: 1 << 4)
    static let minute = Parts(rawValue: 1 << 5)
    static let second = Parts(rawValue: 1 << 6)
    static let fraction = Parts(rawValue: 1 << 7)
    static let zone = Parts(rawValue: 1 << 8)
    static let daylight = Parts(rawValue: 1 << 9)
    static let meridiem = Parts(rawValue: 1 << 10)
    static let era = Parts(rawValue: 1 << 11)
    static let weekday = Parts(rawValue: 1 << 12)
    static let constant = Parts(rawValue: 1 << 13)
    static let historicZone = Parts(rawValue: 1 << 14)
    static let date: Parts = [.year, .month, .day]
    static let time: Parts = [.hour, .minute, .second, .fraction]
  }

  /// How the year was written.
  enum YearForm { case full, twoDigits, astronomical }

  private let text: String
  private let typeName: String
  let settings: FormatSettings
  let now: Int64
  /// Whether the type needs a time and no date.
  let isTimeOfDay: Bool

  var found: Parts = []
  var fields = DateTimeFields(year: 0, month: 0, day: 0)
  var dayOfYear = 0
  var yearForm = YearForm.full
  var hasMonthName = false
  var isBC = false
  var isAfternoon = false
  /// The zone's offset; where `rule` is set, that decides instead.
  var secondsEast = 0
  var rule: TimeZoneRule?
  /// Whether the rule is that of a zone's name, which needs a date.
  var isZoneName = false
  var constant: DateTimeKeyword.Constant?
  /// What the next number is.
  var label: DateTimeKeyword.Label?

  /// - Throws: 22007, 22008, 22009, and 22023 for an unknown zone.
  init(_ text: String, as type: TypeKind, settings: FormatSettings, now: Int64) throws(SQLError) {
    self.text = text
    self.settings = settings
    self.now = now
    isTimeOfDay = type == .time || type == .timeTZ
    typeName = type == .time ? "time" : type == .timestamp ? "timestamp" : TypeCatalog.name(type)
    do throws(DateTimeFault) {
      try read(try DateTimeToken.split(text))
      try settleDate()
      try settleTime()
      if constant == nil { try settleZone() }
    } catch {
      throw error.error(in: text, typeName: typeName)
    }
  }

  // MARK: Results

  func date() throws(SQLError) -> Int32 {
    if constant != nil { return DateTime.date(fromTimestamp: try timestamp()) }
    guard DateTime.dateRange.contains(days) else { throw outOfRange("date") }
    return Int32(days)
  }

  var time: Int64 { fields.time }

  func zonedTime() throws(SQLError) -> ZonedTime {
    guard abs(secondsEast) < ZonedTime.secondsEastLimit else { throw .displacementOutOfRange(text) }
    return ZonedTime(time: time, secondsEast: Int32(secondsEast))
  }

  func timestamp() throws(SQLError) -> Int64 { try timestamp(secondsEast: 0) }
  func instant() throws(SQLError) -> Int64 { try timestamp(secondsEast: secondsEast) }

  private func timestamp(secondsEast: Int) throws(SQLError) -> Int64 {
    switch constant {
    case .epoch: return -DateTime.unixEpochOffsetDays * DateTime.microsecondsPerDay
    case .infinity: return .max
    case .negativeInfinity: return .min
    case nil:
      let wide = Int128(localSecond(on: days) - secondsEast) * 1_000_000 + Int128(fields.microsecond)
      guard let value = Int64(exactly: wide), DateTime.timestampRange.contains(value) else {
        throw outOfRange("timestamp")
      }
      return value
    }
  }

  private var days: Int { DateTime.days(year: fields.year, month: fields.month, day: fields.day) }

  private func localSecond(on days: Int) -> Int {
    ((days * 24 + fields.hour) * 60 + fields.minute) * 60 + fields.second
  }

  /// The session's clock.
  var localNow: Int64 { settings.timeZone.local(fromUTC: now) ?? now }
  var today: Int { Int(DateTime.floorDivide(localNow, DateTime.microsecondsPerDay)) }

  private func outOfRange(_ what: String) -> SQLError {
    SQLError(.datetimeFieldOverflow, "\(what) out of range: \"\(text)\"")
  }

  // MARK: Checks across tokens

  private mutating func settleDate() throws(DateTimeFault) {
    if found.contains(.year), yearForm != .astronomical {
      if yearForm == .twoDigits, !isBC {
        fields.year += fields.year < 70 ? 2000 : fields.year < 100 ? 1900 : 0
      } else {
        guard (1...Int(Int32.max)).contains(fields.year) else { throw .fieldOutOfRange }
        if isBC { fields.year = 1 - fields.year }
      }
    }
    if found.contains(.dayOfYear) { fields.setDate(days: DateTime.days(year: fields.year, month: 1, day: dayOfYear)) }
    if found.contains(.month), !(1...12).contains(fields.month) { throw .monthOrDayOutOfRange }
    if found.contains(.day), !(1...31).contains(fields.day) { throw .monthOrDayOutOfRange }
    if found.contains(.date), fields.day > DateTime.daysInMonth(year: fields.year, month: fields.month) {
      throw .fieldOutOfRange
    }
  }

  private mutating func settleTime() throws(DateTimeFault) {
    if found.contains(.meridiem) {
      guard fields.hour <= 12 else { throw .fieldOutOfRange }
      fields.hour = fields.hour % 12 + (isAfternoon ? 12 : 0)
    }
    if isTimeOfDay { try requireTimeOfDay() }
    guard constant != nil || found.contains(isTimeOfDay ? .time : .date) else { throw .syntax }
  }

  /// A leap second and 24:00:00 pass.
  func requireTimeOfDay() throws(DateTimeFault) {
    guard fields.hour <= 24, fields.minute < 60, fields.second <= 60, time <= DateTime.microsecondsPerDay else {
      throw .fieldOutOfRange
    }
  }

  private mutating func settleZone() throws(DateTimeFault) {
    guard let zone = found.contains(.zone) ? rule : settings.timeZone else { return }
    guard !found.contains(.daylight) else { throw .syntax }
    if !found.contains(.date) {
      guard isZoneName ? zone.isFixed : found.isDisjoint(with: .date) else { throw .syntax }
    }
    secondsEast = zone.offset(atLocalSecond: localSecond(on: found.contains(.date) ? days : today))
  }
}
