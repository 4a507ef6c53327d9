import Mutants
import Values

/// How deep a syntax tree may be, and how large the C parser's output may get.
///
/// Depth is not estimated from tokens: `CParser` has a stack for any tree, `ParseTree` needs none, and `TreeReader` counts levels.
package struct Nesting {
  /// Levels of the typed tree, which our own recursion walks. A level takes up to 9 KiB of stack (measured), and `RealRuntime`
  /// gives threads 32 MiB.
  static let treeDepthMax = Rule.chainsMayBeLong.holds ? 1_000 : 250
  /// What a query inside of another counts for: binding and planning it takes more of the stack.
  static let levelsOfQuery = 4
  /// The grammar's own stack holds no more.
  private static let bracketDepthMax = 10_000
  /// The most tokens of a text: the C parser takes hundreds of bytes for each.
  static let tokenCountMax = 1_000_000
  /// The longest operator. PostgreSQL's limit too, but its scanner looks at a longer run of operator characters once for
  /// each of them.
  static let operatorBytesMax = 63

  /// What one pair of brackets holds.
  private struct Level {
    /// How often the C parser writes out its beginning.
    var base = 1
    /// How often it writes out the current token. The right side of `SET (a, b) = …` comes once for each column.
    var copies = 1
    var itemCount = 1
    /// Whether `SET` came before in these brackets.
    var isAssigning = false
    /// Whether the brackets may be the left side of an assignment.
    var areTargets = false
  }

  private var outer: [Level] = []
  private var level = Level()
  private var expectsTarget = false
  /// Of the list of targets that the last token has closed.
  private var targetCount = 1
  /// Of the C parser's output.
  private var (tokenCount, byteCount) = (0, 0)

  /// The tokens and comments of a text that is not too large.
  /// - Returns: also an upper bound of the tokens that the C parser sees.
  static func tokens(
    of bytes: [UInt8]
  ) throws(SQLError) -> (tokens: [Token], comments: [Range<Int>], count: Int) {
    var nesting = Nesting()
    var lexer = Lexer(bytes)
    var tokens: [Token] = []
    while let token = lexer.next() {
      try nesting.add(token, in: bytes)
      tokens.append(token)
    }
    return (tokens, lexer.comments, nesting.tokenCount)
  }

  private mutating func add(_ token: Token, in bytes: [UInt8]) throws(SQLError) {
    let (length, mayBeTargets) = (token.end - token.start, expectsTarget)
    if targetCount > 1, bytes[token.start] == UInt8(ascii: "=") { level.copies = level.base * targetCount }
    (expectsTarget, targetCount) = (false, 1)
    // A run such as `+-+-` may be one operator or many (PostgreSQL manual, 4.1.3).
    tokenCount += level.copies * (token.kind == .operation ? length : 1)
    byteCount += level.copies * length
    guard tokenCount <= Self.tokenCountMax, byteCount <= 4 * SQLParser.textBytesMax else {
      throw SQLError(
        .programLimitExceeded, "statement has more than \(Self.tokenCountMax) words",
        hint: "Split it into several statements, or load data with COPY.")
    }
    switch token.kind {
    case .mark(UInt8(ascii: "(")), .mark(UInt8(ascii: "[")):
      guard outer.count < Self.bracketDepthMax else { throw Self.tooDeep }
      outer.append(level)
      level = Level(base: level.copies, copies: level.copies, areTargets: mayBeTargets)
    case .mark(UInt8(ascii: ")")), .mark(UInt8(ascii: "]")):
      if level.areTargets { targetCount = level.itemCount }
      level = outer.popLast() ?? Level()
    case .mark(UInt8(ascii: ",")):
      level.itemCount += 1
      (level.copies, expectsTarget) = (level.base, level.isAssigning)
    case .mark(UInt8(ascii: ";")): (outer, level) = ([], Level())
    case .operation:
      guard length <= Self.operatorBytesMax else { throw SQLError(.syntaxError, "operator too long", at: token.start) }
    case .word where bytes.isWord(token, "set"): (level.isAssigning, expectsTarget) = (true, true)
    case .word where bytes.isWord(token, "where"): level.copies = level.base
    default: break
    }
  }

  package static var tooDeep: SQLError {
    SQLError(
      .statementTooComplex, "stack depth limit exceeded",
      hint: "The statement nests expressions too deeply; write it with fewer levels of brackets and operators.")
  }
}
