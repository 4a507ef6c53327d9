extension TextQuery.Item {
  /// The greater binds tighter.
  fileprivate var precedence: Int {
    switch self {
    case .or: 1
    case .and: 2
    case .phrase: 3
    case .not: 4
    case .operand: 5
    }
  }
}

/// Brings infix operators into postfix order.
private struct Shunting {
  var output: [TextQuery.Item] = []
  /// Nil stands for an open bracket.
  var waiting: [TextQuery.Item?] = []

  mutating func push(_ operation: TextQuery.Item) {
    if operation != .not { flush(from: operation.precedence) }
    waiting.append(operation)
  }

  mutating func flush(from precedence: Int = 0) {
    while case let top?? = waiting.last, top.precedence >= precedence {
      output.append(top)
      waiting.removeLast()
    }
  }
}

extension TextQuery {
  private static let marks = "!&|()<"

  /// Reads the syntax of `tsquery` and `to_tsquery`.
  /// - Parameter expand: the expression that takes the place of an operand.
  /// - Throws: 42601 for bad syntax.
  package init(
    parsing text: String, expand: (Operand) throws(SQLError) -> [Item] = { [.operand($0)] }
  ) throws(SQLError) {
    func malformed(_ problem: String = "syntax error") -> SQLError {
      SQLError(.syntaxError, "\(problem) in tsquery: \"\(text)\"")
    }
    var (cursor, order, wantsOperand) = (TextCursor(text), Shunting(), true)
    cursor.skipSpaces()
    while let mark = cursor.next {
      if !wantsOperand {
        if cursor.take(")") {
          order.flush()
          guard order.waiting.popLast() != nil else { throw malformed() }
        } else {
          guard let operation = try Self.takeOperator(&cursor) else { throw malformed() }
          order.push(operation)
          wantsOperand = true
        }
      } else if cursor.take("!") {
        order.push(.not)
      } else if cursor.take("(") {
        order.waiting.append(nil)
      } else {
        let ends = Self.marks + ":"
        guard !ends.unicodeScalars.contains(mark), let word = cursor.takeLexeme(endingAt: ends) else {
          throw malformed()
        }
        var operand = Operand(word[...])
        if cursor.take(":") {
          for letter in cursor.take(while: { $0 == UInt8(ascii: "*") || TextVector.weight(of: $0) != nil }) {
            if let weight = TextVector.weight(of: letter) {
              operand.weights |= 1 << weight
            } else {
              operand.isPrefix = true
            }
          }
        }
        order.output += try expand(operand)
        wantsOperand = false
      }
      cursor.skipSpaces()
    }
    if wantsOperand, !order.waiting.isEmpty { throw malformed("no operand") }
    order.flush()
    guard order.waiting.isEmpty else { throw malformed() }
    try self.init(droppingStopWordsOf: order.output)
  }

  private static func takeOperator(_ cursor: inout TextCursor) throws(SQLError) -> Item? {
    if cursor.take("&") { return .and }
    if cursor.take("|") { return .or }
    guard cursor.take("<"), let distance = cursor.take("-") ? 1 : cursor.takeDigits() else { return nil }
    try require(distance: distance)
    return cursor.take(">") ? .phrase(distance: distance) : nil
  }

  /// Reads the syntax of `websearch_to_tsquery`, in which nothing is an error: words, `"phrases"`, `or` and `-`.
  package init(webSearch text: String, expand: (Operand) throws(SQLError) -> [Item]) throws(SQLError) {
    func separates(_ byte: UInt8) -> Bool { byte.isASCIISpace || Self.marks.utf8.contains(byte) }
    let quote = UInt8(ascii: "\"")
    var (cursor, order, wantsOperand) = (TextCursor(text), Shunting(), true)
    cursor.take(while: separates)
    while let first = cursor.rest.first {
      if !wantsOperand {
        order.push(Self.takeOr(&cursor) ? .or : .and)
        wantsOperand = true
      } else if cursor.take("-") {
        order.push(.not)
      } else {
        cursor.skip()
        var word = cursor.take { $0 != quote && (first == quote || !separates($0) && $0 != UInt8(ascii: ":")) }
        if first == quote { cursor.skip() } else { word.insert(first, at: word.startIndex) }
        order.output += try expand(Operand(word))
        wantsOperand = false
      }
      cursor.take(while: separates)
    }
    if wantsOperand { order.output.append(.operand(Operand([]))) }
    order.flush()
    try self.init(droppingStopWordsOf: order.output)
  }

  /// The word `or` is an operator if something follows it.
  private static func takeOr(_ cursor: inout TextCursor) -> Bool {
    var behind = cursor
    guard behind.take(word: "or", ignoringCase: true), behind.isAtSpace || behind.isAtPunctuation, behind.next != "-",
      behind.next != "_", behind.rest.dropFirst().contains(where: { !$0.isASCIISpace })
    else { return false }
    cursor = behind
    return true
  }

  package func write(into bytes: inout [UInt8]) {
    typealias Part = (text: [UInt8], precedence: Int)
    func text(_ part: Part, within precedence: Int) -> [UInt8] {
      part.precedence < precedence ? Array("( ".utf8) + part.text + Array(" )".utf8) : part.text
    }
    let whole: Part? = fold(
      operand: { ($0.text, Item.operand($0).precedence) },
      not: { ([UInt8(ascii: "!")] + text($0, within: Item.not.precedence), Item.not.precedence) },
      binary: { item, left, right in
        var (sign, tightness) = (item == .and ? "&" : "|", item.precedence)
        if case .phrase(let distance) = item {
          (sign, tightness) = (distance == 1 ? "<->" : "<\(distance)>", tightness + 1)
        }
        if left.precedence < item.precedence { left.text = text(left, within: item.precedence) }
        left.text += " \(sign) ".utf8
        left.text += text(right, within: tightness)
        left.precedence = item.precedence
      })
    bytes += whole?.text ?? []
  }
}

extension TextQuery.Operand {
  fileprivate var text: [UInt8] {
    var bytes: [UInt8] = []
    bytes.appendQuoted(lexeme: word)
    if isPrefix || weights != 0 { bytes += (isPrefix ? ":*" : ":").utf8 }
    for weight in (0...3 as ClosedRange<UInt8>).reversed() where weights != 0 && admits(weight: weight) {
      bytes.append(TextVector.letter(of: weight))
    }
    return bytes
  }
}
