import Expressions
import Values

extension FunctionLibrary {
  /// Comparisons and changes of case under a collation of ICU.
  mutating func defineCollatedFunctions() {
    for operation in ComparisonOperation.allCases {
      define(
        .collated(operation),
        .typed { (values, types, _) throws(SQLError) in
          let type = types.first(where: \.kind.hasCollation) ?? .text
          return .bool(operation.holds(Datum.compare(try values.argument(0), try values.argument(1), as: type)))
        })
    }
    for (place, letters) in [LetterCase.lower, .upper, .title].enumerated() {
      define(
        .caseChange(place),
        .typed { (values, types, _) throws(SQLError) in
          guard let text = types.first?.kind.collation?.changingCase(of: try values.argument(0).string(), to: letters)
          else { throw Datum.mismatch("text with a collation") }
          return .text(text)
        })
    }
    defineFunctionsForASCII()
  }

  /// Changes of case and pattern operators under `LC_CTYPE 'C'`.
  private mutating func defineFunctionsForASCII() {
    let changes: [@Sendable (String) -> String] = [{ $0.asciiLowercased }, { $0.asciiUppercased }, { asciiTitle($0) }]
    for (place, change) in changes.enumerated() {
      define(.asciiCaseChange(place), .unary { (text) throws(SQLError) in .text(change(try text.string())) })
    }
    for (place, name) in BuiltinOperator.asciiMatches.enumerated() {
      let (isLike, ignoresCase) = (name.hasSuffix("~~*"), name.hasSuffix("*"))
      let matching = Matching(
        kind: isLike ? .like : .regularExpression, ignoresCase: ignoresCase, isNegated: name.hasPrefix("!")
      ) { (text) throws(SQLError) -> Matching.Matcher in
        if isLike {
          let pattern = LikePattern(Array(text.asciiLowercased.utf8))
          return .other { (text) throws(SQLError) in try pattern.matches(text.asciiLowercased) }
        }
        let pattern = try Pattern(text, options: Pattern.Options(ignoresCase: ignoresCase, knowsOnlyASCII: true))
        return .other { (text) throws(SQLError) in try pattern.matches(text.scalars) }
      }
      define(.asciiMatch(place), .matching(matching))
    }
  }
}

private func asciiTitle(_ text: String) -> String {
  var (title, isInside) = ("", false)
  for scalar in text.unicodeScalars {
    title += isInside ? String(scalar).asciiLowercased : String(scalar).asciiUppercased
    isInside = scalar.isASCII && ScalarSet.holds(.alnum, scalar)
  }
  return title
}
