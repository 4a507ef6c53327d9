import Values

/// One of the pattern operators, `~~` to `!~*`.
package struct Matching: Sendable {
  package enum Kind: Sendable { case like, regularExpression }

  /// A pattern, read.
  package enum Matcher: Sendable {
    /// `LIKE`, which the loops over batches run on bytes.
    case like(LikePattern)
    case other(@Sendable (String) throws(SQLError) -> Bool)

    func matches(_ text: String, _ context: EvaluationContext) throws(SQLError) -> Bool {
      guard text.utf8.count >= EvaluationContext.longWorkBytes else { return try matches(text) }
      return try context.abandonable { _ throws(SQLError) in try matches(text) }
    }

    private func matches(_ text: String) throws(SQLError) -> Bool {
      switch self {
      case .like(let pattern): return try pattern.matches(text)
      case .other(let matches):
        // These work on code points, which take four bytes each.
        var claim = try MemoryClaim(6 * text.utf8.count)
        defer { claim.end() }
        return try matches(text)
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
  func matcher(_ pattern: String) throws(SQLError) -> Matcher {
    var claim = try MemoryClaim(16 * pattern.utf8.count)
    defer { claim.end() }
    return try read(pattern, letters)
  }
}
