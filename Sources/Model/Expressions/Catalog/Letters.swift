import Values

/// Which characters count as letters, digits and blanks, and which have another case.
///
/// A tablet knows no database, so a call has to say it: each function that depends on it has a variant for each choice.
package enum Letters: UInt32, CaseIterable, Sendable {
  /// As the C library has it in a locale with UTF-8. The functions of PostgreSQL's catalog go by this.
  case unicode
  /// `LC_CTYPE 'C'`.
  case ascii
  /// By Unicode's general categories, as a collation of ICU has it.
  case icu

  /// What decides it for a function.
  package enum Source: Sendable {
    /// The collation of the arguments.
    case collation
    /// The database's `LC_CTYPE`, whatever the collation is.
    case database
  }

  package func knows(_ scalar: Unicode.Scalar) -> Bool { self != .ascii || scalar.isASCII }
}

extension FunctionID {
  /// The ids of variants lie above those of all objects. Stored expressions have them.
  private static let variantBase: UInt32 = 0xf000_0000

  /// The function that it is a variant of, or itself.
  package var withoutLetters: FunctionID { rawValue < Self.variantBase ? self : FunctionID(rawValue & 0xffff) }

  fileprivate func variant(for letters: Letters) -> FunctionID {
    FunctionID(Self.variantBase | letters.rawValue << 16 | rawValue)
  }

  /// Itself, where letters make no difference to it.
  package func knowing(_ letters: Letters) -> FunctionID {
    FunctionCatalog.function(variant(for: letters))?.id ?? self
  }
}

extension BuiltinFunction {
  private static let analyzers: Set<String> = [
    "to_tsvector", "json_to_tsvector", "jsonb_to_tsvector", "to_tsquery", "plainto_tsquery", "phraseto_tsquery",
    "websearch_to_tsquery", "ts_headline", "ts_match_tt", "ts_match_tq", "ts_lexize", "ts_parse", "ts_debug",
    "show_trgm",
  ]

  /// Nil for a function to which letters make no difference.
  package var letterSource: Letters.Source? {
    if case .matching(let matching)? = implementation {
      return matching.kind == .like && !matching.ignoresCase ? nil : .collation
    }
    if Self.analyzers.contains(name) || isAboutTrigrams { return .database }
    let takesPattern = name == "substring" && argumentTypes.allSatisfy { $0 == .text }
    let searchesCaseless = argumentTypes.first == .citext && !name.hasPrefix("citext_") && kind == .function
    return name.hasPrefix("regexp_") || argumentTypes.contains(.jsonpath) || takesPattern || searchesCaseless
      ? .collation : nil
  }

  private var isAboutTrigrams: Bool { (15_000..<15_030).contains(id.rawValue) }

  /// Each with the operator that stands for it, if any.
  func variants(of definition: BuiltinOperator?) -> [(function: BuiltinFunction, definition: BuiltinOperator?)] {
    guard let implementation, letterSource != nil else { return [] }
    return Letters.allCases.dropFirst().map { letters in
      let function = variant(id.variant(for: letters), implementation.knowing(letters))
      // An index has the trigrams of all letters, and so would miss rows for a variant. The planner goes by operators.
      guard let definition, !isAboutTrigrams else { return (function, nil) }
      func related(_ oid: UInt32) -> UInt32 { oid == 0 ? 0 : FunctionID(oid).variant(for: letters).rawValue }
      let own = BuiltinOperator(
        oid: related(definition.oid), name: definition.name, left: definition.left, right: definition.right,
        function: function.id, result: definition.result, commutator: related(definition.commutator),
        negator: related(definition.negator))
      return (function, own)
    }
  }
}

extension BuiltinFunction.Implementation {
  fileprivate func knowing(_ letters: Letters) -> Self {
    switch self {
    case .general(let body):
      return .general { (values, context) throws(SQLError) in try body(values, context.knowing(letters)) }
    case .typed(let body):
      return .typed { (values, types, context) throws(SQLError) in try body(values, types, context.knowing(letters)) }
    case .rows(let body):
      return .rows { (values, types, context) throws(SQLError) in try body(values, types, context.knowing(letters)) }
    case .matching(var matching):
      matching.letters = letters
      return .matching(matching)
    case .unary, .binary, .comparison, .integer, .distance: return self
    }
  }
}
