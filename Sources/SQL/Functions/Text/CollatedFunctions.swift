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
  }
}
