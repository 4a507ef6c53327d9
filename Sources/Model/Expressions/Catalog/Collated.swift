import Values

// The functions that take the place of comparisons and of changes of case, where the operands have a collation of ICU. The loops over
// bytes that serve all other texts never see these.

extension FunctionID {
  package static func collated(_ operation: ComparisonOperation) -> FunctionID {
    switch operation {
    case .equal: FunctionID(9140)
    case .notEqual: FunctionID(9141)
    case .less: FunctionID(9142)
    case .lessOrEqual: FunctionID(9143)
    case .greater: FunctionID(9144)
    case .greaterOrEqual: FunctionID(9145)
    }
  }

  /// - Parameter place: in `BuiltinFunction.caseChanges`.
  package static func caseChange(_ place: Int) -> FunctionID { FunctionID(9146 + UInt32(place)) }

  /// For a change of case by the rules of a language, the one that takes each character alone.
  package var withoutLanguage: FunctionID {
    guard let place = BuiltinFunction.caseChanges.indices.first(where: { self == .caseChange($0) }) else { return self }
    return FunctionID(870 + UInt32(place))
  }

  /// For a change of case, the one that knows only the letters of ASCII; nil for any other function.
  package var asASCIICaseChange: FunctionID? {
    let plain = withoutLanguage.rawValue
    return (870...872).contains(plain) ? .asciiCaseChange(Int(plain) - 870) : nil
  }

  /// - Parameter place: in `BuiltinFunction.caseChanges`.
  package static func asciiCaseChange(_ place: Int) -> FunctionID { FunctionID(9150 + UInt32(place)) }
  /// A value that compares by its bytes as the first argument does where the strings of `jsonb` have the collation of the second, an
  /// empty text. It has the type of the first: `jsonb`, or arrays or rows with `jsonb` in them.
  package static let collatedJSON = FunctionID(9153)
  /// The value that `collatedJSON` has made its argument of.
  package static let plainJSON = FunctionID(9154)
}

extension BuiltinOperator {
  /// No call finds these by name. Each has the id of its function.
  package static let collated = ComparisonOperation.allCases.map { operation in
    BuiltinOperator(
      oid: FunctionID.collated(operation).rawValue, name: operation.rawValue, left: .any, right: .any,
      function: .collated(operation), result: .boolean, commutator: FunctionID.collated(operation.commuted).rawValue,
      negator: FunctionID.collated(operation.negated).rawValue)
  }
}

extension BuiltinFunction {
  /// In the order of `LetterCase`.
  static let caseChanges = ["lower", "upper", "initcap"]

  static let ofCollations: [FunctionSignature] = {
    let comparisons = ComparisonOperation.allCases.map { operation in
      FunctionSignature(
        id: .collated(operation), name: "collated_comparison", kind: .function, argumentTypes: [.any, .any],
        variadicType: nil, returnType: .boolean, isStrict: true, volatility: .immutable)
    }
    let changes = caseChanges.enumerated().flatMap { place, name in
      [FunctionID.caseChange(place), .asciiCaseChange(place)].map { id in
        FunctionSignature(
          id: id, name: name, kind: .function, argumentTypes: [.text], variadicType: nil, returnType: .text,
          isStrict: true, volatility: .immutable)
      }
    }
    let json = FunctionSignature(
      id: .collatedJSON, name: "collated_json", kind: .function, argumentTypes: [.jsonb, .text], variadicType: nil,
      returnType: .jsonb, isStrict: true, volatility: .immutable)
    let plain = FunctionSignature(
      id: .plainJSON, name: "plain_json", kind: .function, argumentTypes: [.jsonb], variadicType: nil,
      returnType: .jsonb, isStrict: true, volatility: .immutable)
    return comparisons + changes + [json, plain]
  }()

  private static let byteSearches: Set<String> = [
    "strpos", "position", "replace", "split_part", "starts_with", "string_to_array", "string_to_table", "arraycontains",
    "arraycontained", "arrayoverlap", "array_position", "array_positions", "array_remove", "array_replace",
  ]

  /// Whether it looks for a text in another one or in an array, by its bytes.
  var searchesByBytes: Bool {
    if case .matching? = implementation { return true }
    return name.hasPrefix("regexp_") || Self.byteSearches.contains(name)
  }

  /// What a message calls such a search.
  var searchName: String {
    guard case .matching(let matching)? = implementation else { return name }
    return matching.kind == .regularExpression ? "regular expressions" : matching.ignoresCase ? "ILIKE" : "LIKE"
  }
}
