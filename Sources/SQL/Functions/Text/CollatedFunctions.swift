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
        return try values.argument(0).mappingJSONStrings { JSONSortText.of($0, by: collation) }
      })
    define(.plainJSON, .unary { (value) throws(SQLError) in try value.mappingJSONStrings(JSONSortText.original) })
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

/// What stands for a string of `jsonb` while it is compared: its sort key, a 0 and its bytes, with a character for each byte.
private enum JSONSortText {
  private static let firstCharacter: UInt32 = 0x100

  static func of(_ text: String, by collation: Collation) -> String {
    String(
      scalars: (collation.sortKey(text) + [0] + text.utf8).map { Unicode.Scalar(firstCharacter + UInt32($0)) ?? " " })
  }

  static func original(_ text: String) -> String {
    let bytes = text.unicodeScalars.map { UInt8(truncatingIfNeeded: $0.value) }
    return String(decoding: bytes.drop { $0 != 0 }.dropFirst(), as: UTF8.self)
  }
}

extension Datum {
  /// With other strings and names in each `jsonb` that it is or holds.
  fileprivate func mappingJSONStrings(_ map: (String) -> String) throws(SQLError) -> Datum {
    func mapped(_ values: [Datum]) throws(SQLError) -> [Datum] {
      try values.map { value throws(SQLError) in try value.mappingJSONStrings(map) }
    }
    switch self {
    case .jsonb(let document):
      // Members keep their places.
      var builder = JSONB.Builder(isStored: true)
      builder.add(document.root, mappingStrings: map)
      return .jsonb(try builder.finish())
    case .array(let array):
      return .array(ArrayValue(try mapped(array.elements), of: array.elementType, dimensions: array.dimensions))
    case .record(let record): return .record(RecordValue(try mapped(record.values), fields: record.fields))
    default: return self
    }
  }
}

extension JSONB.Builder {
  /// Names are mapped too.
  fileprivate mutating func add(_ part: JSONB.Part, mappingStrings map: (String) -> String) {
    if let text = part.string { return add(string: map(text)) }
    guard part.isContainer else { return add(part) }
    begin(like: part)
    var names = part.names
    for value in part.values {
      if let name = names.next() { add(name, mappingStrings: map) }
      add(value, mappingStrings: map)
    }
    end()
  }
}
