/// Restores the integers that libpg_query 15 leaves out of its JSON: it writes the value of an `Integer` node only if that
/// is positive.
///
/// So the JSON gives the sign, and only the digits are missing. The grammar makes a negative integer in two ways: it folds
/// a minus into the constant behind it, through any brackets and further signs, and puts that constant at the minus; or it
/// reads a signed number as the last part of an option. In both the digits are the node's first number. The library's protobuf
/// output omits nothing, but takes three times as long.
extension ParseTree {
  /// An object or array without members.
  struct EmptyNode {
    var index: Int
    var parent: Int
    var grandparent: Int
  }

  /// Nil for what is no integer, or has no place in the text.
  func omittedInteger(_ node: EmptyNode, in source: [UInt8]) -> Int? {
    let start: Int?
    if isName(entries[node.index], "ival") {
      start = ParseNode(tree: self, index: node.parent).location
      guard let first = start, first < source.count, source[first] == UInt8(ascii: "-") else { return 0 }
    } else if isName(entries[node.index], "Integer"), isName(entries[node.grandparent], "DefElem") {
      start = ParseNode(tree: self, index: node.grandparent).location
    } else {
      return nil
    }
    var lexer = Lexer(source, from: start ?? source.count)
    while let token = lexer.next() {
      guard token.kind == .number else { continue }
      return Int("-" + String(decoding: source[token.start..<token.end], as: UTF8.self))
    }
    return nil
  }
}
