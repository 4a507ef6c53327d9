/// Why the text of a date, a time or an interval was not read.
enum DateTimeFault: Error {
  case syntax
  case fieldOutOfRange
  /// The session's order of fields may be the cause.
  case monthOrDayOutOfRange
  case displacement
  case unknownZone(String)

  func error(in text: String, typeName: String) -> SQLError {
    switch self {
    case .syntax: SQLError(.invalidDatetimeFormat, "invalid input syntax for type \(typeName): \"\(text)\"")
    case .fieldOutOfRange: .fieldOutOfRange(text)
    case .monthOrDayOutOfRange: .fieldOutOfRange(text, hint: "Perhaps you need a different \"datestyle\" setting.")
    case .displacement: .displacementOutOfRange(text)
    case .unknownZone(let name): .unknownZone(name)
    }
  }
}

extension SQLError {
  package static func fieldOutOfRange(_ text: String, hint: String? = nil) -> SQLError {
    SQLError(.datetimeFieldOverflow, "date/time field value out of range: \"\(text)\"", hint: hint)
  }

  package static func displacementOutOfRange(_ text: String) -> SQLError {
    SQLError("22009", "time zone displacement out of range: \"\(text)\"")
  }
}

/// A piece of the text of a date, a time or an interval (PostgreSQL manual, B.1, step 1).
struct DateTimeToken {
  enum Kind {
    /// `19990108`, `1999.008`, `.5`.
    case number
    /// `04:05:06.7`.
    case clock
    /// Parts with marks between them: `1999-01-08`, `jan/8/99`, but also `europe/berlin` and `040506-08`.
    case compound
    /// A sign and digits: `-08:00`, `+1-2`.
    case signed
    /// Letters, with or without a sign.
    case word
  }

  var kind: Kind
  var sign: Unicode.Scalar?
  /// In lower case, without the sign.
  var bytes: ArraySlice<UInt8>

  var isNegative: Bool { sign == "-" }
  var text: String { (sign.map { String($0) } ?? "") + String(decoding: bytes, as: UTF8.self) }

  private static let countMax = 25
  private static let bytesMax = 256

  /// Spaces and other punctuation only part the tokens.
  static func split(_ text: String) throws(DateTimeFault) -> [DateTimeToken] {
    var cursor = TextCursor(text.utf8.map(\.asciiLowercased)[...])
    var tokens: [DateTimeToken] = []
    tokens.reserveCapacity(4)
    var size = 0
    while true {
      cursor.skipSpaces()
      guard let first = cursor.next else { return tokens }
      let sign = cursor.take("+") || cursor.take("-") ? first : nil
      cursor.skipSpaces()
      let start = cursor.rest
      guard let kind = sign == nil ? try scan(&cursor) : try scanBehindSign(&cursor) else { continue }
      tokens.append(DateTimeToken(kind: kind, sign: sign, bytes: start[..<cursor.rest.startIndex]))
      size += start.count - cursor.rest.count + 1
      guard tokens.count <= countMax, size <= bytesMax else { throw .syntax }
    }
  }

  /// Nil for punctuation, which it skips.
  private static func scan(_ cursor: inout TextCursor) throws(DateTimeFault) -> Kind? {
    if cursor.isAtDigit { return scanDigits(&cursor) }
    if cursor.take(".") {
      cursor.take(while: \.isASCIIDigit)
      return .number
    }
    if cursor.isAtLetter {
      let word = String(decoding: cursor.take(while: \.isASCIILetter), as: UTF8.self)
      // A keyword ends at a digit (`t0405`, `j2451187`); the name of a zone goes on (`est5edt`).
      let goesOn = (cursor.isAtDigit || cursor.next == "+") && DateTimeKeyword.all[word] == nil
      guard goesOn || cursor.next == "-" || cursor.next == "/" || cursor.next == "." else { return .word }
      cursor.take { $0.isASCIILetter || $0.isASCIIDigit || "+-/_.:".utf8.contains($0) }
      return .compound
    }
    guard cursor.isAtPunctuation else { throw .syntax }
    cursor.skip()
    return nil
  }

  private static func scanDigits(_ cursor: inout TextCursor) -> Kind {
    cursor.take(while: \.isASCIIDigit)
    if cursor.take(":") {
      cursor.take { $0.isASCIIDigit || $0 == UInt8(ascii: ":") || $0 == UInt8(ascii: ".") }
      return .clock
    }
    guard let mark = cursor.rest.first, cursor.take("-") || cursor.take("/") || cursor.take(".") else { return .number }
    guard cursor.isAtDigit else {
      cursor.take { $0.isASCIILetter || $0.isASCIIDigit || $0 == mark }
      return .compound
    }
    cursor.take(while: \.isASCIIDigit)
    guard cursor.rest.first == mark else { return mark == UInt8(ascii: ".") ? .number : .compound }
    cursor.take { $0.isASCIIDigit || $0 == mark }
    return .compound
  }

  private static func scanBehindSign(_ cursor: inout TextCursor) throws(DateTimeFault) -> Kind? {
    if cursor.isAtDigit {
      cursor.take { $0.isASCIIDigit || ":.-".utf8.contains($0) }
      return .signed
    }
    guard !cursor.take(while: \.isASCIILetter).isEmpty else { throw .syntax }
    return .word
  }

  /// `h:m[:s[.f]]`, or `m:s.f`. The hours have no limit.
  /// - Parameter beginsWithMinutes: whether two numbers are minutes and seconds, even without a fraction.
  func clock(beginsWithMinutes: Bool = false) throws(DateTimeFault) -> DateTimeFields {
    var cursor = TextCursor(bytes)
    var fields = DateTimeFields(year: 0, month: 0, day: 0, hour: cursor.takeDigits() ?? 0)
    guard cursor.take(":") else { throw .syntax }
    fields.minute = cursor.takeDigits() ?? 0
    if cursor.take(":") {
      fields.second = cursor.takeDigits() ?? 0
    } else if cursor.next == "." || beginsWithMinutes {
      (fields.hour, fields.minute, fields.second) = (0, fields.hour, fields.minute)
    }
    fields.microsecond = cursor.takeMicroseconds() ?? 0
    guard cursor.isAtEnd else { throw .syntax }
    guard fields.minute < 60, fields.second <= 60 else { throw .fieldOutOfRange }
    return fields
  }

  /// Seconds east of UTC for `h`, `hhmm`, `h:m` or `h:m:s` behind a sign.
  static func zoneOffset(_ bytes: ArraySlice<UInt8>, isNegative: Bool) throws(DateTimeFault) -> Int {
    var cursor = TextCursor(bytes)
    var (hours, minutes, seconds) = (cursor.takeInteger() ?? 0, 0, 0)
    if cursor.take(":") {
      minutes = cursor.takeInteger() ?? 0
      if cursor.take(":") { seconds = cursor.takeInteger() ?? 0 }
    } else if cursor.isAtEnd, bytes.count > 2 {
      (hours, minutes) = hours.quotientAndRemainder(dividingBy: 100)
    }
    guard (0...15).contains(hours), (0..<60).contains(minutes), (0..<60).contains(seconds) else { throw .displacement }
    guard cursor.isAtEnd else { throw .syntax }
    return (isNegative ? -1 : 1) * (hours * 3600 + minutes * 60 + seconds)
  }
}

extension TextCursor {
  /// A fraction of a second, rounded half to even; nil without a point.
  mutating func takeMicroseconds() -> Int? { takeFraction().map { Int(($0 * 1_000_000).rounded(.toNearestOrEven)) } }
}

/// A word with a meaning in dates and times (PostgreSQL manual, B.3).
enum DateTimeKeyword: Sendable {
  /// Says what the next number is: `y2001m02d04`, `j2451187`, `t040506`.
  enum Label: Sendable { case year, month, day, hour, minute, second, julianDay, time, other }
  /// Stands for a whole value.
  enum Constant: Sendable { case epoch, infinity, negativeInfinity }

  case month(Int)
  case weekday
  case meridiem(isAfternoon: Bool)
  case era(isBC: Bool)
  case label(Label)
  case constant(Constant)
  case now
  case daysFromToday(Int)
  case midnightUTC
  /// Adds an hour to the zone in front of it.
  case daylight
  case filler

  static let all: [String: DateTimeKeyword] = {
    var all: [String: DateTimeKeyword] = [
      "sept": .month(9), "tues": .weekday, "weds": .weekday, "thur": .weekday, "thurs": .weekday,
      "am": .meridiem(isAfternoon: false), "pm": .meridiem(isAfternoon: true), "ad": .era(isBC: false),
      "bc": .era(isBC: true), "y": .label(.year), "m": .label(.month), "d": .label(.day), "h": .label(.hour),
      "mm": .label(.minute), "s": .label(.second), "j": .label(.julianDay), "jd": .label(.julianDay),
      "julian": .label(.julianDay), "t": .label(.time), "dow": .label(.other), "doy": .label(.other),
      "isodow": .label(.other), "isoyear": .label(.other), "epoch": .constant(.epoch),
      "infinity": .constant(.infinity), "-infinity": .constant(.negativeInfinity), "now": .now,
      "yesterday": .daysFromToday(-1), "today": .daysFromToday(0), "tomorrow": .daysFromToday(1),
      "allballs": .midnightUTC, "dst": .daylight, "at": .filler, "on": .filler,
    ]
    func add(_ name: String, _ keyword: DateTimeKeyword) {
      all[name.asciiLowercased] = keyword
      all[name.asciiLowercased.prefixOfBytes(3)] = keyword
    }
    for (index, name) in DateTime.monthNames.enumerated() { add(name, .month(index + 1)) }
    for name in DateTime.dayNames { add(name, .weekday) }
    return all
  }()
}
