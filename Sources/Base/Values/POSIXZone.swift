/// What a zone's clock shows during one period of its history.
package struct ZonePeriod: Hashable, Sendable {
  package var secondsEast: Int
  package var isDaylight: Bool
  /// `CEST`, or `+03` where the zone has no letters.
  package var abbreviation: String
}

/// A zone as POSIX writes it: `UTC+3`, `CET-1CEST,M3.5.0,M10.5.0/3` (PostgreSQL manual, B.5). Offsets count *west*.
///
/// Times are seconds since 2000-01-01 UTC.
struct POSIXZone: Sendable {
  let standard: ZonePeriod
  private(set) var daylight: (period: ZonePeriod, start: Change, end: Change)?

  /// When in each year the clock changes.
  struct Change: Sendable {
    enum Day: Sendable {
      /// `Jn`: from 1, and February 29 is never counted.
      case ofCommonYear(Int)
      /// `n`: from 0.
      case ofYear(Int)
      /// `Mm.w.d`: week 5 is the last.
      case weekday(Int, week: Int, month: Int)
    }
    var day: Day
    /// Since midnight, on the clock before the change.
    var seconds = 2 * 3600
  }

  init(_ standard: ZonePeriod) { self.standard = standard }

  init?(_ text: String) {
    var cursor = TextCursor(text)
    guard let name = cursor.takeZoneName(), let west = cursor.takeZoneTime() else { return nil }
    standard = ZonePeriod(secondsEast: -west, isDaylight: false, abbreviation: name)
    if cursor.isAtEnd { return }

    guard let summerName = cursor.takeZoneName(), !summerName.isEmpty else { return nil }
    var summer = ZonePeriod(secondsEast: 3600 - west, isDaylight: true, abbreviation: summerName)
    if !cursor.isAtEnd, cursor.next != ",", cursor.next != ";" {
      guard let west = cursor.takeZoneTime() else { return nil }
      summer.secondsEast = -west
    }
    // Without rules, those of the United States since 2007 hold.
    if cursor.isAtEnd { cursor = TextCursor(",M3.2.0,M11.1.0") }
    guard cursor.take(",") || cursor.take(";"), let start = cursor.takeChange(), cursor.take(","),
      let end = cursor.takeChange(), cursor.isAtEnd
    else { return nil }
    daylight = (summer, start, end)
  }

  func period(at time: Int) -> ZonePeriod {
    guard let daylight else { return standard }
    return changes(around: time).last { $0.time <= time }?.isToDaylight == false ? standard : daylight.period
  }

  func nextChange(after time: Int) -> Int? { changes(around: time).first { $0.time > time }?.time }

  /// In order, from two years before to the year after. None where daylight time lasts all year.
  private func changes(around time: Int) -> [(time: Int, isToDaylight: Bool)] {
    guard let daylight else { return [] }
    let year = DateTime.civil(days: DateTime.floorDivide(time, 86_400)).year
    var changes: [(time: Int, isToDaylight: Bool)] = []
    changes.reserveCapacity(8)
    for year in year - 2...year + 1 {
      let start = daylight.start.localTime(in: year) - standard.secondsEast
      let end = daylight.end.localTime(in: year) - daylight.period.secondsEast
      let length = (DateTime.isLeap(year) ? 366 : 365) * 86_400 + daylight.period.secondsEast - standard.secondsEast
      if end < start {
        changes += [(end, false), (start, true)]
      } else if start < end, end - start < length {
        changes += [(start, true), (end, false)]
      }
    }
    return changes
  }
}

extension POSIXZone.Change {
  fileprivate func localTime(in year: Int) -> Int {
    let days: Int
    switch day {
    case .ofCommonYear(let day):
      days = DateTime.days(year: year, month: 1, day: day + (day >= 60 && DateTime.isLeap(year) ? 1 : 0))
    case .ofYear(let day): days = DateTime.days(year: year, month: 1, day: day + 1)
    case .weekday(let weekday, let week, let month):
      let first = DateTime.days(year: year, month: month, day: 1)
      let distance = DateTime.floorModulo(weekday - DateTime.dayOfWeek(days: first), 7) + 7 * (week - 1)
      days = first + (distance < DateTime.daysInMonth(year: year, month: month) ? distance : distance - 7)
    }
    return days * 86_400 + seconds
  }
}

extension TextCursor {
  /// Anything in `<>`, or all up to a digit, a sign or a comma.
  fileprivate mutating func takeZoneName() -> String? {
    guard take("<") else {
      return String(decoding: take { !$0.isASCIIDigit && !",+-".utf8.contains($0) }, as: UTF8.self)
    }
    let name = take { $0 != UInt8(ascii: ">") }
    return take(">") ? String(decoding: name, as: UTF8.self) : nil
  }

  private mutating func takeNumber(in range: ClosedRange<Int>) -> Int? {
    takeDigits().flatMap { range.contains($0) ? $0 : nil }
  }

  /// `[±]h[:m[:s]]` in seconds, below a week.
  fileprivate mutating func takeZoneTime() -> Int? {
    let sign = !take("+") && take("-") ? -1 : 1
    guard let hours = takeNumber(in: 0...167), let minutes = take(":") ? takeNumber(in: 0...59) : 0,
      let seconds = take(":") ? takeNumber(in: 0...60) : 0
    else { return nil }
    return sign * (hours * 3600 + minutes * 60 + seconds)
  }

  fileprivate mutating func takeChange() -> POSIXZone.Change? {
    var change: POSIXZone.Change
    if take("M") {
      guard let month = takeNumber(in: 1...12), take("."), let week = takeNumber(in: 1...5), take("."),
        let weekday = takeNumber(in: 0...6)
      else { return nil }
      change = POSIXZone.Change(day: .weekday(weekday, week: week, month: month))
    } else {
      let isCommon = take("J")
      guard let day = takeNumber(in: (isCommon ? 1 : 0)...365) else { return nil }
      change = POSIXZone.Change(day: isCommon ? .ofCommonYear(day) : .ofYear(day))
    }
    if take("/") {
      guard let seconds = takeZoneTime() else { return nil }
      change.seconds = seconds
    }
    return change
  }
}
