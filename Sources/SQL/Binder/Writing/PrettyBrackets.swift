import Syntax

/// Finds the brackets that PostgreSQL leaves out where it is asked to be pretty.
///
/// In stored SQL each operation has brackets of its own, and so has the operand of each cast. So the tokens within a pair tell
/// which operation it holds, and no parser is needed, which would lose the marks of operators.
struct PrettyBrackets {
  /// What a pair of brackets holds.
  private enum Content: Equatable {
    /// No operation: one value, a list of them, or the parts of CASE.
    case values
    case and, or, not
    case operation(String, isBinary: Bool)
    /// `IS …`.
    case test
    /// `ANY`, `COLLATE` and the like. As an operand it keeps its brackets.
    case other
    /// `AT TIME ZONE` and `OVERLAPS` always keep them.
    case keywordCall
    /// A query.
    case query

    /// Of arithmetic.
    var precedence: Int? {
      guard case .operation(let name, true) = self else { return nil }
      return ["+": 1, "-": 1, "*": 2, "/": 2, "%": 2][name]
    }
  }

  private let words: [String]
  private let tokens: [Token]
  /// The last token of each bracket and CASE, by its first one.
  private var ends: [Int: Int] = [:]
  /// The pretty text of each token that changes.
  private(set) var replacements: [Int: String] = [:]

  init(_ bytes: [UInt8], _ tokens: [Token]) {
    self.tokens = tokens
    words = tokens.map { String(decoding: bytes[$0.start..<$0.end], as: UTF8.self) }
    var open: [Int] = []
    var parents: [Int: Int] = [:]
    for (index, word) in words.enumerated() {
      if ["(", "[", "CASE"].contains(word) {
        parents[index] = open.last
        open.append(index)
      } else if [")", "]", "END"].contains(word), let first = open.popLast() {
        ends[first] = index
      }
    }
    let contents = Dictionary(uniqueKeysWithValues: ends.keys.map { ($0, content(of: $0)) })
    for (first, last) in ends where isGrouping(first) {
      let parent = parents[first]
      let around = parent.flatMap { contents[$0] } ?? .values
      if isNeedless(first, contents[first] ?? .query, within: parent, around) {
        replacements[first] = ""
        replacements[last] = ""
      }
    }
    for first in ends.keys.sorted() where isCastThroughText(first) {
      guard let parent = parents[first], contents[parent] != .values || isCast(parent), let last = ends[first] else {
        continue
      }
      let end = endOfType(from: last + 2)
      replacements[first] = "("
      replacements[end] = words[end] + ")"
    }
  }

  /// Whether the whole text is one call whose key words stand in brackets.
  var isKeywordCall: Bool { ends[0] == words.count - 1 && content(of: 0) == .keywordCall }

  private func word(_ index: Int) -> String { words.indices.contains(index) ? words[index] : "" }

  private func word(behind first: Int) -> String { ends[first].map { word($0 + 1) } ?? "" }

  /// Whether a token opens brackets that belong to no name or key word.
  private func isGrouping(_ first: Int) -> Bool {
    guard words[first] == "(", !["ANY", "ALL", "IN"].contains(word(first - 1)) else { return false }
    return first == 0 || ["(", "[", ":"].contains(words[first - 1]) || tokens[first - 1].end < tokens[first].start
  }

  private func isCast(_ first: Int) -> Bool { isGrouping(first) && word(behind: first) == "::" }

  /// Whether an operation is cast from or to a text. No function does that, and PostgreSQL puts such an operand in brackets.
  private func isCastThroughText(_ first: Int) -> Bool {
    guard isCast(first), let last = ends[first], ends[first + 1] == last - 1,
      case .operation(let name, _) = content(of: first + 1), word(endOfType(from: last + 2)) != ")"
    else { return false }
    return ["->>", "#>>", "||"].contains(name) || ["text", "character"].contains(word(last + 2))
  }

  /// The last token of a type's name.
  private func endOfType(from first: Int) -> Int {
    var last = min(first, words.count - 1)
    while ["(", "[", "varying", "precision", "with", "without", "time", "zone"].contains(word(last + 1)) {
      last = ends[last + 1] ?? last + 1
    }
    return last
  }

  private func content(of first: Int) -> Content {
    guard let last = ends[first], words[first] == "(" else { return .values }
    let places = Array(sequence(first: first + 1) { (ends[$0] ?? $0) + 1 }.prefix { $0 < last })
    func has(_ wanted: String...) -> Bool { places.contains { wanted.contains(words[$0]) } }
    if has("SELECT", "VALUES") { return .query }
    if !isGrouping(first) { return .values }
    if has("AT", "OVERLAPS") { return .keywordCall }
    if has("ANY", "ALL", "COLLATE", "IN", "BETWEEN") { return .other }
    if has("AND") { return .and }
    if has("OR") { return .or }
    if has("IS") { return .test }
    if has("NOT") { return .not }
    let sign = places.first { tokens[$0].kind == .operation && words[$0] != "::" || words[$0] == "OPERATOR" }
    return sign.map { .operation(words[$0], isBinary: $0 > first + 1) } ?? .values
  }

  private func isNeedless(_ first: Int, _ content: Content, within parent: Int?, _ around: Content) -> Bool {
    if around == .query || ["[", "."].contains(word(behind: first)) { return false }
    if word(behind: first) == "::" { return content == .values }
    let isInCast = parent.map(isCast) ?? false
    switch (content, around) {
    case (.values, _), (.keywordCall, _), (.query, _): return false
    case (_, .values): return !isInCast
    case (.and, .and), (.and, .or), (.not, .and), (.not, .or), (.or, .or): return true
    case (.operation, .operation):
      guard let own = content.precedence, let outer = around.precedence else { return false }
      return own > outer || own == outer && parent == first - 1
    case (.operation, _), (.test, _): return [.and, .or, .not].contains(around)
    default: return false
    }
  }
}
