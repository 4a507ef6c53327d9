import Synchronization
import Values

/// Text as PostgreSQL counts it: an array of code points.
package typealias Scalars = [Unicode.Scalar]

/// A regular expression made ready to run. A search steps all the states that it may be in at once (Thompson, "Regular
/// Expression Search Algorithm", 1968), so finding a match costs text length times pattern size, whatever the pattern.
///
/// Of several matches the leftmost counts, and of those the longest or the shortest, as the pattern prefers. What the
/// groups have matched is settled afterwards, part by part (`PatternPart`).
package struct Pattern: Sendable {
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

  package struct Options: Equatable, Sendable {
    package enum Syntax: Sendable { case advanced, extended, basic, literal }

    package var ignoresCase: Bool
    package var letters: Letters
    /// Whether `.` and negated sets leave newlines out, and `^` and `$` match at them.
    package var newlineStopsAny = false
    package var newlineIsAnchor = false
    /// Whether white space and `#` comments in the pattern are skipped.
    package var isExpanded = false
    package var syntax: Syntax

    package init(ignoresCase: Bool = false, letters: Letters = .unicode, syntax: Syntax = .advanced) {
      self.ignoresCase = ignoresCase
      self.letters = letters
      self.syntax = syntax
    }

    /// Reads the flags of a function; `g` is for the caller.
    /// - Throws: 22023 for an unknown letter.
    package mutating func read(_ flags: String) throws(SQLError) {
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
  let start: PatternStart
  package let captureCount: Int
  let options: Options

  /// A function gets the text of its pattern anew for each row. So the last few small patterns stay compiled, the newest last.
  private static let recent = Mutex<[(text: String, options: Options, pattern: Pattern)]>([])
  private static let recentCountMax = 16
  /// In bytes of the text, and in instructions.
  private static let recentSizeMax = 1_024

  /// - Throws: 2201B for bad syntax or a pattern that is too big.
  package init(_ text: String, options: Options) throws(SQLError) {
    let known = Self.recent.withLock { recent in
      recent.last { $0.options == options && $0.text.utf8.elementsEqual(text.utf8) }?.pattern
    }
    if let known {
      self = known
      return
    }
    let pattern = try Pattern(compiling: text, options: options)
    self = pattern
    guard max(text.utf8.count, pattern.program.count) <= Self.recentSizeMax else { return }
    Self.recent.withLock { recent in
      if recent.count == Self.recentCountMax { recent.removeFirst() }
      recent.append((text, options, pattern))
    }
  }

  private init(compiling text: String, options: Options) throws(SQLError) {
    // The parser makes a node of each character before the compiler limits their number.
    var claim = try MemoryClaim(192 * text.utf8.count)
    defer { claim.end() }
    var parser = PatternParser(Array(text.unicodeScalars), options: options)
    var compiler = PatternCompiler()
    root = try compiler.emit(try parser.parse())
    program = compiler.program
    start = PatternStart(of: compiler.program, parser.options)
    captureCount = parser.captureCount
    self.options = parser.options
  }
}
