import Coding
import Mutants
import Values

/// A regular expression as read (PostgreSQL manual, 9.7.3).
indirect enum PatternNode: Sendable {
  case scalar(Unicode.Scalar)
  case any
  case set(ScalarSet)
  case sequence([PatternNode])
  case choice([PatternNode])
  case group(PatternNode, capture: Int?)
  /// `{m}` has no preference of its own.
  case repeated(PatternNode, min: Int, max: Int?, Preference?)
  case assertion(Assertion)
  case lookaround(PatternNode, isBehind: Bool, isNegated: Bool)
  /// What a group matched, once more; with the group's pattern.
  case reference(Int, PatternNode)

  enum Assertion: Sendable { case start, end, textStart, textEnd, wordStart, wordEnd, boundary, notBoundary }
  /// Which of several matches that begin at one place counts (9.7.3.5).
  enum Preference: Sendable { case longest, shortest }
}

/// A bracket expression or class escape.
package struct ScalarSet: Sendable {
  package enum Class: Sendable {
    case alpha, digit, alnum, upper, lower, space, punct, blank, cntrl, graph, print, xdigit, word, ascii
  }

  /// `contains` needs them as `normalized` leaves them.
  var ranges: [ClosedRange<UInt32>] = []
  var classes: [(Class, isNegated: Bool)] = []
  var isNegated = false

  func contains(_ scalar: Unicode.Scalar, options: Pattern.Options) -> Bool {
    let letters = options.letters
    var found = holds(scalar, letters)
    if !found && options.ignoresCase && letters.knows(scalar) {
      found = holds(foldUp(scalar), letters) || holds(foldDown(scalar), letters)
    }
    return found != isNegated
  }

  /// With ascending ranges that do not overlap, and each class once. A search counts a test of a set as one step, however long it is.
  var normalized: ScalarSet {
    var set = ScalarSet(isNegated: isNegated)
    for range in ranges.sorted(by: { $0.lowerBound < $1.lowerBound }) {
      if let last = set.ranges.last, last.overlaps(range) {
        set.ranges[set.ranges.count - 1] = last.lowerBound...max(last.upperBound, range.upperBound)
      } else {
        set.ranges.append(range)
      }
    }
    for member in classes where !set.classes.contains(where: { $0 == member }) { set.classes.append(member) }
    return set
  }

  private func hasRange(around value: UInt32) -> Bool {
    let place = ranges.partitionPoint { $0.upperBound < value }
    return place < ranges.count && ranges[place].contains(value)
  }

  private func holds(_ scalar: Unicode.Scalar, _ letters: Letters) -> Bool {
    hasRange(around: scalar.value) || classes.contains { ScalarSet.holds($0, scalar, letters) != $1 }
  }

  static func holds(_ set: Class, _ scalar: Unicode.Scalar, _ letters: Letters) -> Bool {
    letters == .icu ? holdsInICU(set, scalar) : letters.knows(scalar) && holds(set, scalar)
  }

  private static func holdsInICU(_ set: Class, _ scalar: Unicode.Scalar) -> Bool {
    let own: [Class] =
      switch scalar.properties.generalCategory {
      case .uppercaseLetter: [.upper, .alpha, .alnum, .word, .graph, .print]
      case .lowercaseLetter: [.lower, .alpha, .alnum, .word, .graph, .print]
      case .titlecaseLetter, .modifierLetter, .otherLetter: [.alpha, .alnum, .word, .graph, .print]
      case .decimalNumber: [.digit, .alnum, .word, .graph, .print]
      case .connectorPunctuation, .dashPunctuation, .openPunctuation, .closePunctuation, .initialPunctuation,
        .finalPunctuation, .otherPunctuation:
        scalar == "_" ? [.punct, .word, .graph, .print] : [.punct, .graph, .print]
      case .spaceSeparator, .lineSeparator, .paragraphSeparator: [.space, .print]
      case .control: scalar.properties.isWhitespace || (0x1c...0x1f).contains(scalar.value) ? [.space] : []
      case .format, .surrogate, .unassigned: []
      case .privateUse: [.graph]
      default: [.graph, .print]
      }
    return [.ascii, .blank, .cntrl, .xdigit].contains(set) ? holds(set, scalar) : own.contains(set)
  }

  /// As the C library has it in the locale `C.UTF-8`: digits are those of ASCII, and others count as letters; blanks that
  /// do not break a line are no spaces.
  package static func holds(_ set: Class, _ scalar: Unicode.Scalar) -> Bool {
    let properties = scalar.properties
    switch set {
    case .alpha: return properties.isAlphabetic || !scalar.isASCII && properties.numericType == .decimal
    case .digit: return ("0"..."9").contains(scalar) || !Rule.digitsAreASCII.holds && properties.numericType == .decimal
    case .alnum: return properties.isAlphabetic || properties.numericType == .decimal
    case .upper: return properties.isUppercase
    case .lower: return properties.isLowercase
    case .space: return properties.isWhitespace && !["\u{85}", "\u{a0}", "\u{2007}", "\u{202f}"].contains(scalar)
    case .ascii: return scalar.isASCII
    case .blank: return scalar == " " || scalar == "\t"
    case .cntrl: return properties.generalCategory == .control
    case .graph: return scalar.value > 0x20 && properties.generalCategory != .control && !holds(.space, scalar)
    case .print: return scalar.value >= 0x20 && properties.generalCategory != .control
    case .xdigit: return scalar.isASCII && properties.isASCIIHexDigit
    case .word: return properties.isAlphabetic || properties.numericType == .decimal || scalar == "_"
    case .punct:
      return scalar.isASCII
        ? scalar.value > 0x20 && scalar.value < 0x7f && !holds(.alnum, scalar)
        : !holds(.alnum, scalar) && !holds(.space, scalar) && properties.generalCategory != .control
    }
  }
}

extension SQLError {
  static let patternTooComplex = invalidPattern("regular expression is too complex")

  static func invalidPattern(_ reason: String) -> SQLError {
    SQLError("2201B", "invalid regular expression: \(reason)")
  }
}
