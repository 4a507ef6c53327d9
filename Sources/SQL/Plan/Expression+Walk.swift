import Coding
import Expressions
import Values

extension Expression {
  /// Whether it is too deep to be sent or stored, with room for what planning puts around it.
  package var isTooDeep: Bool { isDeeper(than: Self.depthMax - 100) }

  /// The same expression over other parts: `replace` gives a new node, or nil to look inside.
  package func replacing(_ replace: (Expression) -> Expression?) -> Expression {
    replace(self) ?? mapOperands { $0.replacing(replace) }
  }

  /// Whether two expressions are written alike, as GROUP BY and ORDER BY compare them.
  package func isSame(as other: Expression) -> Bool {
    switch (self, other) {
    case (.inSession(let session, let node), _) where session.isFixed: return node.isSame(as: other)
    case (_, .inSession(let session, let node)) where session.isFixed: return isSame(as: node)
    case (.constant(let a, let type), .constant(let b, let otherType)):
      return type == otherType && type.kind.hasSameOrder(as: otherType.kind) && a.isIdentical(to: b)
    case (.column(let a, _), .column(let b, _)): return a == b
    case (.placeholder(let a, _), .placeholder(let b, _)): return a == b
    case (.parameter(let a, _), .parameter(let b, _)): return a == b
    case (.call(let a, _, _), .call(let b, _, _)): guard a == b else { return false }
    case (.cast(_, let a, let x), .cast(_, let b, let y)):
      // Only a length makes an explicit cast differ from an implicit one.
      guard a == b, x == y || a.modifier == .none, a.kind.hasSameOrder(as: b.kind) else { return false }
    case (.quantified(let a, _, _, let x), .quantified(let b, _, _, let y)): guard a == b, x == y else { return false }
    case (.isBool(_, let a), .isBool(_, let b)): guard a == b else { return false }
    case (.when(_, let a, _), .when(_, let b, _)): guard (a == nil) == (b == nil) else { return false }
    case (.inSession, .inSession), (.and, .and), (.or, .or), (.not, .not), (.isNull, .isNull),
      (.isDistinct, .isDistinct),
      (.coalesce, .coalesce), (.greatest, .greatest), (.least, .least), (.inList, .inList):
      break
    default: return false
    }
    // The body of a user's function computes by the collation of its call, which only the types may show.
    guard type.kind.hasSameOrder(as: other.type.kind) else { return false }
    let (mine, theirs) = (operands, other.operands)
    return mine.count == theirs.count && zip(mine, theirs).allSatisfy { $0.isSame(as: $1) }
  }

  /// A constant condition that lets no row through.
  package var isNeverTrue: Bool {
    switch self {
    case .constant(.bool(let value), _): !value
    case .constant(.null, _): true
    default: false
    }
  }

  /// Nil for none, the one for one, AND for several.
  package static func conjunction(_ conditions: [Expression]) -> Expression? {
    conditions.isEmpty ? nil : conditions.count == 1 ? conditions[0] : .and(conditions)
  }
}

extension [Expression] {
  /// The same bytes for expressions that compute the same. Unlike `isSame`, it tells 1.0 from 1.00.
  package var fingerprint: [UInt8] {
    var writer = ByteWriter()
    writer.write(self)
    return writer.bytes
  }
}

extension AggregateCall {
  /// All that it computes over an input row.
  package var parts: [Expression] { arguments + order.map(\.key) + (filter.map { [$0] } ?? []) }

  /// The same bytes for calls that compute the same; nil where each has to be computed by itself.
  package var fingerprint: [UInt8]? {
    if parts.contains(where: \.isVolatile) { return nil }
    let flags = [isDistinct] + order.flatMap { [$0.descending, $0.nullsFirst] }
    return (parts + [.constant(.oid(function.rawValue), .oid)]).fingerprint + flags.map { $0 ? 1 : 0 }
  }
}
