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
    define(
      .collatedJSON,
      .typed { (values, types, _) throws(SQLError) in
        guard let collation = types.last?.kind.collation else { throw Datum.mismatch("text with a collation") }
        return .jsonb(try JSONValue.parse(try values.argument(0).jsonText()).collated(by: collation).description)
      })
    defineFunctionsForASCII()
  }

  /// Changes of case under `LC_CTYPE 'C'`.
  private mutating func defineFunctionsForASCII() {
    let changes: [@Sendable (String) -> String] = [{ $0.asciiLowercased }, { $0.asciiUppercased }, { asciiTitle($0) }]
    for (place, change) in changes.enumerated() {
      define(.asciiCaseChange(place), .unary { (text) throws(SQLError) in .text(change(try text.string())) })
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

extension JSONValue {
  /// With texts whose bytes are in the order of the collation in the place of its strings and names. Members keep their places.
  fileprivate func collated(by collation: Collation) -> JSONValue {
    func key(_ text: String) -> String {
      String(scalars: (collation.sortKey(text) + [0] + text.utf8).map { Unicode.Scalar(0x100 + UInt16($0)) ?? " " })
    }
    switch self {
    case .null, .bool, .number: return self
    case .string(let text): return .string(key(text))
    case .array(let elements): return .array(elements.map { $0.collated(by: collation) })
    case .object(let members):
      return .object(members.map { Member(name: key($0.name), value: $0.value.collated(by: collation)) })
    }
  }
}
