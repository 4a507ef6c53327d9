/// A `tsquery`: lexemes and operators in postfix order, so that no code recurses over a query.
///
/// A datum holds it in PostgreSQL's binary format, which has the items in the opposite order.
package struct TextQuery: Sendable {
  package struct Operand: Hashable, Sendable {
    /// Empty for a stop word, until `init(droppingStopWordsOf:)`.
    package var word: ArraySlice<UInt8>
    /// A bit for each weight that matches; 0 for all.
    package var weights: UInt8
    package var isPrefix: Bool

    package init(_ word: ArraySlice<UInt8>, weights: UInt8 = 0, isPrefix: Bool = false) {
      self.word = word
      self.weights = weights
      self.isPrefix = isPrefix
    }

    package func matches(_ lexeme: ArraySlice<UInt8>) -> Bool { isPrefix ? lexeme.starts(with: word) : lexeme == word }
    package func admits(weight: UInt8) -> Bool { weights == 0 || weights & (1 << weight) != 0 }
  }

  package enum Item: Hashable, Sendable {
    case operand(Operand)
    case not
    case and
    case or
    case phrase(distance: Int)

    package var operandCount: Int {
      switch self {
      case .operand: 0
      case .not: 1
      case .and, .or, .phrase: 2
      }
    }
  }

  package static let itemsMax = 100_000

  /// One whole expression, or none.
  package private(set) var items: [Item] = []

  package init() {}

  /// - Throws: 22P03 unless the items are one expression; 54000 beyond the limits.
  package init(_ items: [Item]) throws(SQLError) {
    guard items.count <= Self.itemsMax else { throw SQLError(.programLimitExceeded, "tsquery is too large") }
    var depth = 0
    for item in items {
      guard depth >= item.operandCount else { throw .badBinarySearchValue }
      depth += 1 - item.operandCount
      if case .operand(let operand) = item, operand.word.count > TextVector.wordBytesMax {
        throw SQLError(.programLimitExceeded, "word is too long in tsquery")
      }
      if case .phrase(let distance) = item { try Self.require(distance: distance) }
    }
    guard depth <= 1 else { throw .badBinarySearchValue }
    self.items = items
  }

  static func require(distance: Int) throws(SQLError) {
    guard (0...TextVector.placeMax + 1).contains(distance) else {
      throw SQLError(
        .invalidParameterValue,
        "distance in phrase operator must be an integer value between zero and \(TextVector.placeMax + 1) inclusive")
    }
  }

  /// A phrase keeps the distance that its stop words took up.
  package init(droppingStopWordsOf given: [Item]) throws(SQLError) {
    var kept: [Item] = []
    // For each part: whether any of it is left, and the places that stop words took on each side of that.
    var parts: [(isKept: Bool, before: Int, behind: Int)] = []
    for item in given {
      if case .operand(let operand) = item {
        parts.append((!operand.word.isEmpty, 0, 0))
        if !operand.word.isEmpty { kept.append(item) }
      } else if item == .not {
        if parts.last?.isKept == true { kept.append(item) }
      } else if let right = parts.popLast(), let left = parts.popLast() {
        guard case .phrase(let distance) = item else {
          let gap = max(left.before, right.before)
          if left.isKept, right.isKept { kept.append(item) }
          let same = left.isKept ? (true, 0, 0) : (false, gap, gap)
          parts.append(left.isKept == right.isKept ? same : left.isKept ? left : right)
          continue
        }
        let gap = left.behind + distance + right.before
        if left.isKept, right.isKept { kept.append(.phrase(distance: min(gap, TextVector.placeMax + 1))) }
        parts.append((left.isKept || right.isKept, left.isKept ? left.before : gap, right.isKept ? right.behind : gap))
      }
    }
    try self.init(kept)
  }

  package var operands: [Operand] { items.compactMap { if case .operand(let operand) = $0 { operand } else { nil } } }

  /// Computes a value from the lexemes upward; nil for the empty query.
  package func fold<Value>(
    operand: (Operand) -> Value, not: (Value) -> Value, binary: (Item, inout Value, Value) -> Void
  ) -> Value? {
    var stack: [Value] = []
    for item in items {
      switch item {
      case .operand(let lexeme): stack.append(operand(lexeme))
      case .not: stack.append(not(stack.removeLast()))
      case .and, .or, .phrase:
        let right = stack.removeLast()
        binary(item, &stack[stack.count - 1], right)
      }
    }
    return stack.last
  }
}

// MARK: - Bytes

extension TextQuery {
  package init(held bytes: [UInt8]) throws(SQLError) {
    var cursor = TextCursor(bytes[...])
    var items: [Item] = []
    for _ in 0..<(try cursor.takeBigEndian(4)) {
      switch (try cursor.takeBigEndian(1), try cursor.takeBigEndian(1)) {
      case (1, let weights) where weights < 16:
        let isPrefix = try cursor.takeBigEndian(1) != 0
        items.append(.operand(Operand(try cursor.takeTerminated(), weights: UInt8(weights), isPrefix: isPrefix)))
      case (2, 1): items.append(.not)
      case (2, 2): items.append(.and)
      case (2, 3): items.append(.or)
      case (2, 4): items.append(.phrase(distance: try cursor.takeBigEndian(2)))
      default: throw .badBinarySearchValue
      }
    }
    guard cursor.isAtEnd else { throw .badBinarySearchValue }
    try self.init(items.reversed())
  }

  /// Reads what a client has sent.
  init(binary bytes: [UInt8]) throws(SQLError) {
    try self.init(held: bytes)
    for operand in operands { try TextFormat.requireUTF8(operand.word) }
  }

  package var held: [UInt8] {
    var bytes: [UInt8] = []
    bytes.appendBigEndian(Int32(items.count))
    for item in items.reversed() {
      switch item {
      case .operand(let operand):
        bytes += [1, operand.weights, operand.isPrefix ? 1 : 0]
        bytes += operand.word
        bytes.append(0)
      case .not: bytes += [2, 1]
      case .and: bytes += [2, 2]
      case .or: bytes += [2, 3]
      case .phrase(let distance):
        bytes += [2, 4]
        bytes.appendBigEndian(UInt16(distance))
      }
    }
    return bytes
  }
}
