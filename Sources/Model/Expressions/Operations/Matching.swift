import Values

/// One of the pattern operators, `~~` to `!~*`.
package struct Matching: Sendable {
  package enum Kind: Sendable { case like, regularExpression }

  /// A pattern, read.
  package enum Matcher: Sendable {
    /// `LIKE`, which the loops over batches run on bytes.
    case like(LikePattern)
    case other(@Sendable (String) throws(SQLError) -> Bool)

    func matches(_ text: String) throws(SQLError) -> Bool {
      switch self {
      case .like(let pattern): try pattern.matches(text)
      case .other(let matches): try matches(text)
      }
    }
  }

  let kind: Kind
  let ignoresCase: Bool
  let isNegated: Bool
  /// Reads a pattern, and throws 2201B for a bad one.
  let matcher: @Sendable (String) throws(SQLError) -> Matcher

  package init(
    kind: Kind, ignoresCase: Bool, isNegated: Bool, matcher: @escaping @Sendable (String) throws(SQLError) -> Matcher
  ) {
    (self.kind, self.ignoresCase, self.isNegated, self.matcher) = (kind, ignoresCase, isNegated, matcher)
  }
}
