import Expressions
import Values

/// A `tsquery` as a tree in which `&` and `|` have any number of operands, for `ts_rewrite`.
///
/// PostgreSQL sorts the operands, and the result shows its order: they stand here from right to left.
struct SearchQueryTree {
  private static let depthMax = 500

  private var item: TextQuery.Item
  private var operands: [SearchQueryTree] = []
  private var depth = 0
  /// Set in a substitute, which is not searched again.
  private var isFinal = false

  /// Replaces each occurrence of a target. An empty substitute removes it.
  static func rewriting(_ query: TextQuery, _ target: TextQuery, as substitute: TextQuery) throws(SQLError) -> TextQuery
  {
    guard let tree = try Self(query, merging: true), let target = try Self(target, merging: true) else { return query }
    var substitute = try Self(substitute, merging: false)
    substitute?.isFinal = true
    var items: [TextQuery.Item] = []
    try tree.sorted.replacing(target.sorted, by: substitute)?.write(to: &items)
    return try TextQuery(items)
  }

  private init(_ item: TextQuery.Item, _ operands: [SearchQueryTree]) {
    (self.item, self.operands, depth) = (item, operands, 1 + (operands.map(\.depth).max() ?? 0))
  }

  /// - Parameter merging: whether an `&` or `|` takes over the operands of an equal one below it, in any order.
  private init?(_ query: TextQuery, merging: Bool) throws(SQLError) {
    var stack: [SearchQueryTree] = []
    for item in query.items {
      var tree = SearchQueryTree(item, [])
      for _ in 0..<item.operandCount {
        var operand = stack.removeLast()
        let isMerged = merging && operand.item == item && (item == .and || item == .or)
        tree.depth = max(tree.depth, operand.depth + (isMerged ? 0 : 1))
        if isMerged { swap(&tree.operands, &operand.operands) }
        tree.operands += isMerged ? operand.operands : [operand]
      }
      guard tree.depth <= Self.depthMax else { throw SQLError(.statementTooComplex, "tsquery is too deep to rewrite") }
      stack.append(tree)
    }
    guard let root = stack.last else { return nil }
    self = root
  }

  private var sorted: SearchQueryTree {
    var tree = self
    tree.operands = operands.map(\.sorted)
    if item == .and || item == .or { tree.operands.sort { $0.order($1) < 0 } }
    return tree
  }

  /// Negative if it comes first, and 0 for an equal tree. Weights and prefixes do not count.
  private func order(_ other: SearchQueryTree) -> Int {
    if case .operand(let a) = item, case .operand(let b) = other.item {
      let (first, second) = (Self.checksum(a.word), Self.checksum(b.word))
      if first != second { return first > second ? -1 : 1 }
      return a.word == b.word ? 0 : a.word.lexicographicallyPrecedes(b.word) ? -1 : 1
    }
    if rank != other.rank { return other.rank - rank }
    if operands.count != other.operands.count { return other.operands.count - operands.count }
    for (a, b) in zip(operands, other.operands) {
      if case let order = a.order(b), order != 0 { return order }
    }
    guard case .phrase(let a) = item, case .phrase(let b) = other.item else { return 0 }
    return b - a
  }

  private var rank: Int {
    switch item {
    case .operand: 0
    case .not: 1
    case .and: 2
    case .or: 3
    case .phrase: 4
    }
  }

  /// PostgreSQL's CRC of lexemes: the table of CRC-32, applied from the other end.
  private static func checksum(_ word: ArraySlice<UInt8>) -> Int32 {
    let sum = word.reduce(UInt32.max) { sum, byte in
      (0..<8).reduce(sum >> 24 ^ UInt32(byte)) { entry, _ in entry >> 1 ^ (entry & 1) * 0xedb8_8320 } ^ sum << 8
    }
    return Int32(bitPattern: ~sum)
  }

  private func replacing(_ target: SearchQueryTree, by substitute: SearchQueryTree?) -> SearchQueryTree? {
    if isFinal { return self }
    if order(target) == 0 { return substitute }
    var tree = self
    if item == target.item, item == .and || item == .or {
      var wanted = target.operands[...]
      let others = operands.filter { operand in
        guard wanted.first?.order(operand) == 0 else { return true }
        wanted.removeFirst()
        return false
      }
      if wanted.isEmpty { tree = SearchQueryTree(item, others + [substitute].compactMap { $0 }).sorted }
    }
    if operands.isEmpty { return tree }
    tree.operands = tree.operands.compactMap { $0.replacing(target, by: substitute) }
    return tree.operands.count > (item == .not ? 0 : 1) ? tree : tree.operands.first
  }

  private func write(to items: inout [TextQuery.Item]) throws(SQLError) {
    // The first two are joined first, and then the others from the last one on.
    let joined = Array(operands.prefix(2)) + operands.dropFirst(2).reversed()
    for operand in joined.reversed() { try operand.write(to: &items) }
    items += repeatElement(item, count: max(1, operands.count - 1))
    if items.count > TextQuery.itemsMax { throw SQLError(.programLimitExceeded, "tsquery is too large") }
  }
}
