import Expressions
import Values

/// A regular expression made ready to run. A search steps all the states that it may be in at once (Thompson, "Regular
/// Expression Search Algorithm", 1968), so finding a match costs text length times pattern size, whatever the pattern.
///
/// Of several matches the leftmost counts, and of those the longest or the shortest, as the pattern prefers. What the
/// groups have matched is settled afterwards, part by part (`PatternPart`).
struct Pattern: Sendable {
  enum Instruction: Sendable {
    case scalar(Unicode.Scalar)
    case any
    case set(ScalarSet)
    case assertion(PatternNode.Assertion)
    /// Its own instructions follow, up to `end`; backwards if it looks behind.
    case lookaround(end: Int, isBehind: Bool, isNegated: Bool)
    /// Goes on both with the next instruction and at the target.
    case split(Int)
    case jump(Int)
  }

  struct Options: Sendable {
    enum Syntax: Sendable { case advanced, extended, basic, literal }

    var ignoresCase = false
    var letters = Letters.unicode
    /// Whether `.` and negated sets leave newlines out, and `^` and `$` match at them.
    var newlineStopsAny = false
    var newlineIsAnchor = false
    /// Whether white space and `#` comments in the pattern are skipped.
    var isExpanded = false
    var syntax = Syntax.advanced

    /// Reads the flags of a function; `g` is for the caller.
    /// - Throws: 22023 for an unknown letter.
    mutating func read(_ flags: String) throws(SQLError) {
      // As a flag, PostgreSQL takes `e` for `b`.
      for letter in flags.unicodeScalars where letter != "g" && !set(letter == "e" ? "b" : letter) {
        throw SQLError(.invalidParameterValue, "invalid regular expression option: \"\(letter)\"")
      }
    }

    /// False for an unknown letter.
    mutating func set(_ letter: Unicode.Scalar) -> Bool {
      switch letter {
      case "i", "c": ignoresCase = letter == "i"
      case "n", "m": (newlineStopsAny, newlineIsAnchor) = (true, true)
      case "p": (newlineStopsAny, newlineIsAnchor) = (true, false)
      case "w": (newlineStopsAny, newlineIsAnchor) = (false, true)
      case "s": (newlineStopsAny, newlineIsAnchor) = (false, false)
      case "x", "t": isExpanded = letter == "x"
      case "b": syntax = .basic
      case "e": syntax = .extended
      case "q": syntax = .literal
      default: return false
      }
      return true
    }
  }

  static let programMax = 10_000
  /// State steps that the searches of one call may take together, about a second.
  static let stepsMax = 50_000_000

  let program: [Instruction]
  let root: PatternPart
  let captureCount: Int
  let options: Options

  /// - Throws: 2201B for bad syntax or a pattern that is too big.
  init(_ text: String, options: Options) throws(SQLError) {
    var parser = PatternParser(text.scalars, options: options)
    var compiler = PatternCompiler()
    root = try compiler.emit(try parser.parse())
    program = compiler.program
    captureCount = parser.captureCount
    self.options = parser.options
  }
}
