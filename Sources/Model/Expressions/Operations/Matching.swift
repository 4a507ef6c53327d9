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
  var letters = Letters.unicode
  private let read: @Sendable (String, Letters) throws(SQLError) -> Matcher

  package init(
    kind: Kind, ignoresCase: Bool, isNegated: Bool,
    read: @escaping @Sendable (String, Letters) throws(SQLError) -> Matcher
  ) {
    (self.kind, self.ignoresCase, self.isNegated, self.read) = (kind, ignoresCase, isNegated, read)
  }

  /// - Throws: 2201B for a bad pattern.
  func matcher(_ pattern: String) throws(SQLError) -> Matcher { try read(pattern, letters) }
}
