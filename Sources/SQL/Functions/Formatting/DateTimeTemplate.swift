import Expressions
import Values

/// A template of `to_char`, `to_date` and `to_timestamp` over dates and times (PostgreSQL manual, 9.8, table 9.26).
struct DateTimeTemplate {
  enum Field: String, CaseIterable {
    case hour24 = "HH24"
    case hour12 = "HH12"
    case hour = "HH"
    case minute = "MI"
    case secondsOfDay = "SSSSS"
    case secondsOfDayShort = "SSSS"
    case second = "SS"
    case millisecond = "MS"
    case microsecond = "US"
    case fraction1 = "FF1"
    case fraction2 = "FF2"
    case fraction3 = "FF3"
    case fraction4 = "FF4"
    case fraction5 = "FF5"
    case fraction6 = "FF6"
    case meridiemDotted = "A.M."
    case meridiemDottedPM = "P.M."
    case eraDotted = "B.C."
    case eraDottedAD = "A.D."
    case yearWithComma = "Y,YYY"
    case year4 = "YYYY"
    case year3 = "YYY"
    case year2 = "YY"
    case year1 = "Y"
    case isoYear4 = "IYYY"
    case isoYear3 = "IYY"
    case isoYear2 = "IY"
    case isoDayOfYear = "IDDD"
    case isoWeek = "IW"
    case isoDay = "ID"
    case isoYear1 = "I"
    case monthName = "MONTH"
    case monthShort = "MON"
    case month = "MM"
    case meridiem = "AM"
    case meridiemPM = "PM"
    case era = "BC"
    case eraAD = "AD"
    case dayName = "DAY"
    case dayOfYear = "DDD"
    case dayShort = "DY"
    case day = "DD"
    case dayOfWeek = "D"
    case weekOfYear = "WW"
    case weekOfMonth = "W"
    case century = "CC"
    case julian = "J"
    case quarter = "Q"
    case romanMonth = "RM"
    case zoneHours = "TZH"
    case zoneMinutes = "TZM"
    case zoneName = "TZ"
    case offset = "OF"
    /// From here on, input has to follow the template exactly.
    case exact = "FX"
  }

  /// A field with its modifiers.
  struct Item {
    var field: Field
    /// As written: its case is that of the names in the output.
    var spelling: String
    /// `FM`: no padding.
    var isTight = false
    /// `TM`: names in the session's language, which is English, and without padding.
    var isTranslated = false
    /// `TH` or `th`.
    var ordinal: String?
  }

  enum Element {
    case item(Item)
    /// A space or ASCII punctuation outside of quotes.
    case separator(ArraySlice<UInt8>)
    /// Any other code point.
    case literal(ArraySlice<UInt8>)
  }

  private(set) var elements: [Element] = []
  /// Whether its text is. That of `""` is not, though it has no elements.
  let isEmpty: Bool

  init(_ text: String) throws(SQLError) {
    isEmpty = text.isEmpty
    var scanner = try TemplateScanner(text)
    while !scanner.cursor.isAtEnd {
      let prefix = Self.prefixes.take(from: &scanner.cursor)?.keyword
      if let (spelling, field) = Self.fields.take(from: &scanner.cursor) {
        var item = Item(
          field: field, spelling: spelling, isTight: prefix == .tight, isTranslated: prefix == .translated)
        item.ordinal = ["TH", "th"].first { scanner.cursor.take(word: $0) }
        // PostgreSQL reads the suffix for spelled numbers, and gives it no effect.
        if item.ordinal == nil { _ = scanner.cursor.take(word: "SP") }
        elements.append(.item(item))
      } else if let literals = scanner.takeQuoted() {
        elements += literals.map { .literal($0) }
      } else if !scanner.cursor.isAtEnd {
        scanner.skipEscape()
        let isSeparator = scanner.cursor.isAtSpace || scanner.cursor.isAtPunctuation
        elements.append(isSeparator ? .separator(scanner.takeCodePoint()) : .literal(scanner.takeCodePoint()))
      }
    }
  }

  private enum Prefix { case tight, translated }
  private static let prefixes = TemplateKeywords<Prefix>([("FM", .tight), ("TM", .translated)])
  private static let fields = TemplateKeywords<Field>(
    Field.allCases.map { ($0.rawValue, $0) }
      + [("Month", .monthName), ("Mon", .monthShort), ("Day", .dayName), ("Dy", .dayShort)])

  static let romanMonths = ["I", "II", "III", "IV", "V", "VI", "VII", "VIII", "IX", "X", "XI", "XII"]
}

extension DateTimeTemplate.Field {
  /// Of `FF1` to `FF6`, `MS` and `US`: how many digits of a second they have.
  var fractionDigits: Int? {
    switch self {
    case .fraction1: 1
    case .fraction2: 2
    case .fraction3, .millisecond: 3
    case .fraction4: 4
    case .fraction5: 5
    case .fraction6, .microsecond: 6
    default: nil
    }
  }
}
