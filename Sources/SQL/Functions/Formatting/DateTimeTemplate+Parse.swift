import Expressions
import Values

extension DateTimeTemplate {
  /// Reads a text as the template says.
  /// - Throws: 22007 for text that does not fit, 22008 for fields out of range, 0A000 for fields that cannot be read.
  func parse(_ text: String, in dialect: Dialect = .postgres15) throws(SQLError) -> TemplateTime {
    var reader = TemplateReader(cursor: TextCursor(text), dialect: dialect)
    for (index, element) in elements.enumerated() where !reader.cursor.isAtEnd {
      switch element {
      case .item(let item):
        try reader.read(item, endsByWidth: !item.isTight && item.ordinal == nil && beginsWithDigit(at: index + 1))
      case .separator, .literal:
        if index == 0 { reader.skipSpaces() }
        reader.skip(element)
      }
    }
    return try TemplateTime(reader.values, text: text)
  }

  private func beginsWithDigit(at index: Int) -> Bool {
    switch elements.dropFirst(index).first {
    case .item(let item): item.field.isNumber
    case .literal(let bytes): TextCursor(bytes).isAtDigit
    case .separator, nil: false
    }
  }
}

extension DateTimeTemplate.Field {
  fileprivate var isNumber: Bool {
    switch self {
    case .meridiem, .meridiemPM, .meridiemDotted, .meridiemDottedPM, .era, .eraAD, .eraDotted, .eraDottedAD, .monthName,
      .monthShort, .romanMonth, .dayName, .dayShort, .zoneName, .zoneHours, .offset, .exact:
      false
    default: true
    }
  }

  fileprivate var calendar: TemplateValues.Calendar? {
    switch self {
    case .isoYear4, .isoYear3, .isoYear2, .isoYear1, .isoWeek, .isoDay, .isoDayOfYear: .isoWeeks
    case .yearWithComma, .year4, .year3, .year2, .year1, .month, .monthName, .monthShort, .romanMonth, .day, .dayOfYear,
      .dayOfWeek, .weekOfYear, .weekOfMonth:
      .gregorian
    default: nil
    }
  }

  /// How many digits it has where no separator follows.
  fileprivate var width: Int {
    switch self {
    case .hour24, .hour12, .zoneHours, .zoneMinutes: 2
    case .isoDayOfYear: 3
    case .isoDay: 1
    default: fractionDigits ?? rawValue.utf8.count
    }
  }
}

private struct TemplateReader {
  typealias Slot = WritableKeyPath<TemplateValues, Int>

  var cursor: TextCursor
  let dialect: Dialect
  var values = TemplateValues()
  var isExact = false
  /// How many more bytes were skipped since the last field than the template has separators.
  var surplus = 0
  /// Whether the last byte that was skipped as a separator is a minus.
  var followsMinus = false

  mutating func skipSpaces() {
    guard !isExact, cursor.isAtSpace else { return }
    surplus += cursor.skipSpaces()
    followsMinus = false
  }

  /// Outside of `FX`, a separator takes any separator or none, and a literal takes any code point.
  mutating func skip(_ element: DateTimeTemplate.Element) {
    if isExact { return cursor.skipCodePoint() }
    if case .separator = element {
      guard cursor.isAtSpace || cursor.isAtPunctuation else { return surplus -= 1 }
    } else if surplus > 0 {
      return surplus -= 1
    }
    followsMinus = cursor.next == "-"
    cursor.skipCodePoint()
  }

  mutating func read(_ item: DateTimeTemplate.Item, endsByWidth: Bool) throws(SQLError) {
    if item.field == .exact { return isExact = true }
    skipSpaces()
    if let calendar = item.field.calendar {
      guard values.calendar ?? calendar == calendar else {
        throw SQLError(
          .invalidDatetimeFormat, "invalid combination of date conventions",
          hint: "Do not mix Gregorian and ISO week date conventions in a formatting template.")
      }
      values.calendar = calendar
    }
    if item.field.isNumber {
      try readNumber(item, endsByWidth: endsByWidth)
      if item.ordinal != nil, item.field != .zoneMinutes { for _ in 0..<2 { cursor.skipCodePoint() } }
    } else {
      try readWord(item, endsByWidth: endsByWidth)
    }
    (surplus, followsMinus) = (0, false)
    skipSpaces()
  }

  private mutating func readNumber(_ item: DateTimeTemplate.Item, endsByWidth: Bool) throws(SQLError) {
    if item.field == .yearWithComma { return try readYearWithComma(item) }
    let before = cursor.rest.count
    let value = try integer(item, endsByWidth: endsByWidth)
    let length = before - cursor.rest.count
    switch item.field {
    case .hour12, .hour:
      values.isTwelveHour = true
      try set(\.hour, value, item)
    case .hour24: try set(\.hour, value, item)
    case .minute: try set(\.minute, value, item)
    case .second: try set(\.second, value, item)
    case .secondsOfDay, .secondsOfDayShort: try set(\.secondOfDay, value, item)
    // These are digits behind a decimal point: `5` is a half.
    case .millisecond: try set(\.millisecond, value, item) { $0 * Int(powersOfTen[max(0, 3 - length)]) }
    case .microsecond, .fraction1, .fraction2, .fraction3, .fraction4, .fraction5, .fraction6:
      if item.field != .microsecond { values.fractionDigits = item.field.width }
      try set(\.microsecond, value, item) { $0 * Int(powersOfTen[max(0, 6 - length)]) }
    case .year4, .isoYear4, .year3, .isoYear3, .year2, .isoYear2, .year1, .isoYear1:
      values.yearDigits = item.field.width
      try set(\.year, value, item) { item.field.width < 4 && length < 4 ? Self.yearNearest2020($0) : $0 }
    case .century: try set(\.century, value, item)
    case .month: try set(\.month, value, item)
    case .day: try set(\.day, value, item)
    case .dayOfYear, .isoDayOfYear: try set(\.dayOfYear, value, item)
    case .dayOfWeek: try set(\.weekday, value, item)
    case .isoDay: try set(\.weekday, value, item) { $0 >= 7 ? 1 : $0 + 1 }
    case .weekOfYear, .isoWeek: try set(\.week, value, item)
    case .weekOfMonth: try set(\.weekOfMonth, value, item)
    case .julian: try set(\.julianDay, value, item)
    case .zoneMinutes:
      values.zoneSign = values.zoneSign ?? 1
      try set(\.zoneMinutes, value, item)
    // A quarter does not say which day is meant.
    default: break
    }
  }

  private static func yearNearest2020(_ year: Int) -> Int {
    year + (year < 70 ? 2000 : year < 100 ? 1900 : year < 520 ? 2000 : year < 1000 ? 1000 : 0)
  }

  private mutating func readYearWithComma(_ item: DateTimeTemplate.Item) throws(SQLError) {
    let invalid = SQLError(.invalidDatetimeFormat, "invalid input string for \"Y,YYY\"")
    guard let thousands = cursor.takeInteger().flatMap(Int32.init(exactly:)), cursor.take(",") else { throw invalid }
    cursor.skipSpaces()
    var digits = TextCursor(cursor.rest.prefix(3))
    guard let years = digits.takeInteger() else { throw invalid }
    cursor.skip(digits.rest.startIndex - cursor.rest.startIndex)
    values.yearDigits = 4
    try set(\.year, Int(thousands) * 1000 + years, item)
  }

  private mutating func readWord(_ item: DateTimeTemplate.Item, endsByWidth: Bool) throws(SQLError) {
    switch item.field {
    case .meridiem, .meridiemPM, .meridiemDotted, .meridiemDottedPM:
      values.isTwelveHour = true
      try set(\.afternoon, try place(among: item.field.width == 2 ? ["AM", "PM"] : ["A.M.", "P.M."], item), item)
    case .era, .eraAD, .eraDotted, .eraDottedAD:
      try set(\.beforeChrist, try place(among: item.field.width == 2 ? ["AD", "BC"] : ["A.D.", "B.C."], item), item)
    case .monthName: try set(\.month, try place(among: DateTime.monthNames, item) + 1, item)
    case .monthShort:
      try set(\.month, try place(among: DateTime.monthNames.map { $0.prefixOfBytes(3) }, item) + 1, item)
    // Backwards, so that III is not taken for I.
    case .romanMonth: try set(\.month, 12 - (try place(among: DateTimeTemplate.romanMonths.reversed(), item)), item)
    case .dayName: try set(\.weekday, try place(among: DateTime.dayNames, item), item) { $0 + 1 }
    case .dayShort:
      try set(\.weekday, try place(among: DateTime.dayNames.map { $0.prefixOfBytes(3) }, item), item) { $0 + 1 }
    case .zoneHours: try readZoneHours(item, endsByWidth: endsByWidth)
    case .zoneName where dialect >= .postgres18 && cursor.isAtLetter: try readAbbreviation(item)
    case .zoneName where dialect >= .postgres18, .offset where dialect >= .postgres18:
      try readZoneHours(item, endsByWidth: false)
      if cursor.take(":") { try set(\.zoneMinutes, try integer(item, endsByWidth: false), item) }
    default:
      throw SQLError(.featureNotSupported, "formatting field \"\(item.spelling)\" is only supported in to_char")
    }
  }

  private mutating func readZoneHours(_ item: DateTimeTemplate.Item, endsByWidth: Bool) throws(SQLError) {
    // A separator of the template may have taken the sign.
    let isWest = cursor.take("-") || !cursor.take("+") && !cursor.take(" ") && surplus > 0 && followsMinus
    values.zoneSign = isWest ? -1 : 1
    try set(\.zoneHours, try integer(item, endsByWidth: endsByWidth), item)
  }

  private mutating func readAbbreviation(_ item: DateTimeTemplate.Item) throws(SQLError) {
    let name = String(decoding: cursor.take { (0x61...0x7a).contains($0 | 0x20) }, as: UTF8.self)
    guard let zone = TimeZoneRule(abbreviation: name.asciiLowercased) else {
      throw SQLError(.invalidDatetimeFormat, "invalid value \"\(name)\" for \"\(item.spelling)\"")
    }
    guard let seconds = zone.fixedOffset else {
      throw .unsupported("the zone \(name), whose offset has changed, for TZ")
    }
    values.zoneSign = seconds < 0 ? -1 : 1
    values.zoneHours = abs(seconds) / 3600
    values.zoneMinutes = abs(seconds) / 60 % 60
  }

  /// As in PostgreSQL, the value is compared with an earlier one before it is adjusted.
  private mutating func set(_ slot: Slot, _ value: Int, _ item: DateTimeTemplate.Item, adjust: (Int) -> Int = { $0 })
    throws(SQLError)
  {
    guard values[keyPath: slot] == 0 || values[keyPath: slot] == value else {
      throw SQLError(
        .invalidDatetimeFormat, "conflicting values for \"\(item.spelling)\" field in formatting string",
        detail: "This value contradicts a previous setting for the same field type.")
    }
    values[keyPath: slot] = adjust(value)
  }

  private mutating func place(among names: [String], _ item: DateTimeTemplate.Item) throws(SQLError) -> Int {
    if let place = names.firstIndex(where: { cursor.take(word: $0, ignoringCase: true) }) { return place }
    throw invalid(
      cursor.rest.prefix { !TextCursor([$0]).isAtSpace }, item,
      detail: "The given value did not match any of the allowed values for this field.")
  }

  /// - Parameter endsByWidth: whether digits of another field follow at once.
  private mutating func integer(_ item: DateTimeTemplate.Item, endsByWidth: Bool) throws(SQLError) -> Int {
    cursor.skipSpaces()
    let width = item.field.width
    let shown = cursor.rest.prefix(width)
    let hint = "If your source string is not fixed-width, try using the \"FM\" modifier."
    if endsByWidth, shown.count < width {
      throw SQLError(
        .invalidDatetimeFormat, "source string too short for \"\(item.spelling)\" formatting field",
        detail: "Field requires \(width) characters, but only \(shown.count) remain.", hint: hint)
    }
    var digits = endsByWidth ? TextCursor(shown) : cursor
    guard let value = digits.takeInteger() else { throw invalid(shown, item, detail: "Value must be an integer.") }
    let length = digits.rest.startIndex - cursor.rest.startIndex
    if endsByWidth, length < width {
      throw invalid(
        shown, item, detail: "Field requires \(width) characters, but only \(length) could be parsed.", hint: hint)
    }
    guard Int32(exactly: value) != nil else {
      throw SQLError(
        .datetimeFieldOverflow, "value for \"\(item.spelling)\" in source string is out of range",
        detail: "Value must be in the range \(Int32.min) to \(Int32.max).")
    }
    cursor.skip(length)
    return value
  }

  private func invalid(
    _ shown: ArraySlice<UInt8>, _ item: DateTimeTemplate.Item, detail: String, hint: String? = nil
  ) -> SQLError {
    SQLError(
      .invalidDatetimeFormat, "invalid value \"\(String(decoding: shown, as: UTF8.self))\" for \"\(item.spelling)\"",
      detail: detail, hint: hint)
  }
}
