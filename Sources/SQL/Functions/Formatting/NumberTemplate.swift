import Expressions
import Values

/// A template of `to_char(number, …)` and `to_number` (PostgreSQL manual, 9.8, table 9.30), in the locale `C`.
struct NumberTemplate {
  enum Keyword: String, CaseIterable {
    case nine = "9"
    case zero = "0"
    case point = "."
    case localPoint = "D"
    case group = ","
    case localGroup = "G"
    case currency = "L"
    /// A sign next to the digits.
    case sign = "S"
    case minus = "MI"
    case plus = "PL"
    case plusOrMinus = "SG"
    /// Negative numbers in angle brackets.
    case brackets = "PR"
    /// No padding.
    case tight = "FM"
    case roman = "RN"
    case ordinal = "TH"
    /// The number is multiplied by ten for each `9` behind it.
    case shift = "V"
    case scientific = "EEEE"
    // PostgreSQL reads these three and gives them no effect.
    case blank = "B"
    case internationalCurrency = "C"
    case spelled = "SP"
  }

  enum Element {
    case keyword(Keyword, isUpper: Bool)
    case literal(ArraySlice<UInt8>)
  }

  private(set) var elements: [Element] = []
  /// The keywords that it has; `point` stands for `D` too.
  private var keywords: Set<Keyword> = []
  private(set) var integerDigits = 0
  private(set) var fractionDigits = 0
  private(set) var shift = 0
  /// The place among the digits, from 0, of the first `0` before the point.
  private(set) var firstZero: Int?
  /// How many digits there are up to the last `0`.
  private(set) var digitsThroughLastZero = 0
  /// How many digits stand before an `S` that comes before the point.
  private(set) var digitsBeforeSign: Int?

  func has(_ keyword: Keyword) -> Bool { keywords.contains(keyword) }
  var isScientific: Bool { has(.scientific) }
  /// Whether a sign has a fixed place.
  var hasPlacedSign: Bool { has(.minus) || has(.plus) || has(.plusOrMinus) }

  private static let spellings = TemplateKeywords<Keyword>(Keyword.allCases.map { ($0.rawValue, $0) })

  /// - Throws: 42601 for keywords that contradict each other.
  init(_ text: String) throws(SQLError) {
    var scanner = try TemplateScanner(text)
    while !scanner.cursor.isAtEnd {
      if let (spelling, keyword) = Self.spellings.take(from: &scanner.cursor) {
        let meaning = keyword == .localPoint ? .point : keyword == .localGroup ? .group : keyword
        if let conflict = conflict(with: meaning) { throw conflict }
        add(meaning)
        elements.append(.keyword(meaning, isUpper: spelling == keyword.rawValue))
      } else if let literals = scanner.takeQuoted() {
        elements += literals.map { .literal($0) }
      } else {
        scanner.skipEscape()
        elements.append(.literal(scanner.takeCodePoint()))
      }
    }
  }

  private mutating func add(_ keyword: Keyword) {
    switch keyword {
    case .nine where has(.shift): shift += 1
    case .nine, .zero:
      if keyword == .zero, firstZero == nil, !has(.point) { firstZero = integerDigits }
      if has(.point) { fractionDigits += 1 } else { integerDigits += 1 }
      if keyword == .zero { digitsThroughLastZero = integerDigits + fractionDigits }
    case .sign where !has(.point): digitsBeforeSign = integerDigits
    case .blank where integerDigits + fractionDigits > 0: return
    default: break
    }
    keywords.insert(keyword)
  }

  private func conflict(with keyword: Keyword) -> SQLError? {
    let message: String
    switch keyword {
    case .scientific where isScientific: message = #"cannot use "EEEE" twice"#
    case _ where isScientific: message = #""EEEE" must be the last pattern used"#
    case .nine where has(.brackets), .zero where has(.brackets):
      message = #""\#(keyword.rawValue)" must be ahead of "PR""#
    case .point where has(.point): message = "multiple decimal points"
    case .point where has(.shift), .shift where has(.point): message = #"cannot use "V" and decimal point together"#
    case .sign where has(.sign): message = #"cannot use "S" twice"#
    case .sign where hasPlacedSign || has(.brackets): message = #"cannot use "S" and "PL"/"MI"/"SG"/"PR" together"#
    case .minus where has(.sign), .plus where has(.sign), .plusOrMinus where has(.sign):
      message = #"cannot use "S" and "\#(keyword.rawValue)" together"#
    case .brackets where has(.sign) || hasPlacedSign: message = #"cannot use "PR" and "S"/"PL"/"MI"/"SG" together"#
    case .scientific
    where hasPlacedSign || !keywords.isDisjoint(with: [.blank, .tight, .sign, .brackets, .roman, .shift]):
      return SQLError(
        .syntaxError, #""EEEE" is incompatible with other formats"#,
        detail: #""EEEE" may only be used together with digit and decimal point patterns."#)
    default: return nil
    }
    return SQLError(.syntaxError, message)
  }
}
