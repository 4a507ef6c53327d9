import Keys
import Syntax

/// A statement without its constants and comments, as `pg_stat_statements` shows it.
///
/// Constants are values of rows, and passwords: none of them stays in the text, in any kind of statement.
package struct NormalizedStatement: Sendable {
  /// The same on every node, and for texts that differ only in constants, blanks, comments and the case of words.
  package let id: Int64
  package let text: String

  package static let textBytesMax = 8 << 10
  /// The rest of a longer statement is ignored.
  private static let readBytesMax = 32 << 10

  package init(_ sql: String) {
    let bytes = Array(sql.utf8.prefix(Self.readBytesMax))
    var (lexer, tokens) = (Lexer(bytes), [Token]())
    while let token = lexer.next() { tokens.append(token) }
    var finder = ConstantFinder(bytes: bytes, tokens: tokens)
    var (text, hash, end) = ([UInt8](), TextHash(), tokens.first?.start ?? 0)
    text.reserveCapacity(bytes.count)
    var (index, number) = (0, Self.highestParameter(bytes, tokens))
    while index < tokens.count {
      let token = tokens[index]
      let gap = bytes[end..<token.start]
      if gap.allSatisfy({ $0 <= 32 }) { text += gap } else { text.append(32) }
      let length = finder.constantLength(at: index)
      if length > 0 {
        number += 1
        text.append(UInt8(ascii: "$"))
        text += String(number).utf8
      } else {
        text += bytes[token.start..<token.end]
      }
      if length > 0 || token.kind == .parameter {
        hash.add(1)
      } else {
        for byte in bytes[token.start..<token.end] {
          hash.add(token.kind == .word && (65...90).contains(byte) ? byte | 0x20 : byte)
        }
      }
      hash.add(0)
      index += max(length, 1)
      end = tokens[index - 1].end
    }
    id = Int64(bitPattern: hash.value)
    self.text = String(decoding: text.prefix(Self.textBytesMax), as: UTF8.self)
  }

  private static func highestParameter(_ bytes: [UInt8], _ tokens: [Token]) -> Int {
    tokens.reduce(0) { highest, token in
      guard token.kind == .parameter else { return highest }
      return max(highest, Int(Int32(String(decoding: bytes[token.start + 1..<token.end], as: UTF8.self)) ?? 0))
    }
  }
}

private struct TextHash {
  var value = FNV.start

  mutating func add(_ byte: UInt8) { value = FNV.hash(CollectionOfOne(byte), from: value) }
}

/// Tells constants from the numbers and words that belong to the form of a statement. Takes the tokens in order.
private struct ConstantFinder {
  let bytes: [UInt8]
  let tokens: [Token]
  private var depth = 0
  /// The depth of the open list of `ORDER BY` or `GROUP BY`, where a lone number is the position of a column.
  private var positionsDepth: Int?
  /// The depths of the open queries. At any other, `ORDER BY` is that of an aggregate or a window, which has no positions.
  private var queryDepths: Set<Int> = [0]
  /// Within the parentheses of `varchar(10)` or `numeric(8, 2)`.
  private var isInModifier = false

  private static let typesWithModifier: [StaticString] = [
    "varchar", "char", "character", "varying", "numeric", "decimal", "timestamp", "timestamptz", "time",
  ]
  private static let clauses: [StaticString] = [
    "limit", "offset", "fetch", "having", "window", "union", "except", "intersect", "returning", "on", "for",
  ]
  /// An operand follows these, so a minus behind them is a sign.
  private static let beforeOperand: [StaticString] = [
    "select", "where", "and", "or", "when", "then", "else", "between", "limit", "offset", "default",
  ]

  init(bytes: [UInt8], tokens: [Token]) {
    self.bytes = bytes
    self.tokens = tokens
  }

  /// How many tokens the constant has that begins here; 0 if none begins.
  mutating func constantLength(at index: Int) -> Int {
    switch tokens[index].kind {
    case .string: return 1
    case .number: return isInModifier || isPosition(index) ? 0 : 1
    case .operation: return isSign(index) ? 2 : 0
    case .word:
      if isWord(index, "by"), isWord(index - 1, "order") || isWord(index - 1, "group") {
        if queryDepths.contains(depth) { positionsDepth = depth }
      } else if isWord(index, "select") {
        queryDepths.insert(depth)
      } else if positionsDepth == depth, isWord(index, oneOf: Self.clauses) {
        positionsDepth = nil
      }
      return isValueWord(index) ? 1 : 0
    case .mark(UInt8(ascii: "(")), .mark(UInt8(ascii: "[")):
      depth += 1
      isInModifier = isMark(index, "(") && isWord(index - 1, oneOf: Self.typesWithModifier) && !isMark(index - 2, ".")
    case .mark(UInt8(ascii: ")")), .mark(UInt8(ascii: "]")):
      if positionsDepth == depth { positionsDepth = nil }
      queryDepths.remove(depth)
      depth -= 1
      isInModifier = false
    case .mark, .quotedName, .parameter: break
    }
    return 0
  }

  private func isPosition(_ index: Int) -> Bool {
    guard positionsDepth == depth, isWord(index - 1, "by") || isMark(index - 1, ",") else { return false }
    // Otherwise it begins an expression, as in `ORDER BY 7 IN (owner, editor)`.
    return kind(index + 1) == nil || isMark(index + 1, ",") || isMark(index + 1, ")") || isMark(index + 1, ";")
      || isWord(index + 1, oneOf: Self.clauses) || isWord(index + 1, oneOf: ["asc", "desc", "nulls", "using", "order"])
  }

  private func isSign(_ index: Int) -> Bool {
    let token = tokens[index]
    guard token.end - token.start == 1, bytes[token.start] == UInt8(ascii: "-"), kind(index + 1) == .number else {
      return false
    }
    return kind(index - 1) == .operation || isMark(index - 1, "(") || isMark(index - 1, ",") || isMark(index - 1, "[")
      || isWord(index - 1, oneOf: Self.beforeOperand)
  }

  /// `NULL`, `TRUE` and `FALSE`, but not those of `IS NULL`, `NOT NULL` and `SET NULL`.
  private func isValueWord(_ index: Int) -> Bool {
    guard isWord(index, "null") || isWord(index, "true") || isWord(index, "false") else { return false }
    return !isWord(index - 1, oneOf: ["is", "not", "set"])
  }

  private func kind(_ index: Int) -> Token.Kind? { tokens.indices.contains(index) ? tokens[index].kind : nil }

  private func isMark(_ index: Int, _ mark: Unicode.Scalar) -> Bool { kind(index) == .mark(UInt8(ascii: mark)) }

  private func isWord(_ index: Int, _ word: StaticString) -> Bool { index >= 0 && bytes.isWord(tokens[index], word) }

  private func isWord(_ index: Int, oneOf words: [StaticString]) -> Bool { words.contains { isWord(index, $0) } }
}
