import Expressions
import Values

/// The functions and operators of the extensions `pg_trgm` and `unaccent`.
enum SearchExtensions {
  /// A measure of similarity, with its functions. Stored expressions have their ids.
  fileprivate struct Measure: Sendable {
    var name: String
    var firstID: UInt32
    /// The test, the distance, and both with their operands swapped.
    var operators: [String]
    var threshold: @Sendable (SearchSettings) -> Double
    var compute: @Sendable (String, String, EvaluationContext) throws(SQLError) -> Float

    /// Those behind the operators.
    var suffixes: ArraySlice<String> {
      ["_op", operators.count == 2 ? "_dist" : "_dist_op", "_commutator_op", "_dist_commutator_op"].prefix(
        operators.count)
    }
  }

  fileprivate static let measures: [Measure] = [
    Measure(
      name: "similarity", firstID: 15_000, operators: ["%", "<->"], threshold: { $0.similarity },
      compute: { a, b, context in Trigram.similarity(a, b, context.letters) }),
    Measure(
      name: "word_similarity", firstID: 15_010, operators: ["<%", "<<->", "%>", "<->>"],
      threshold: { $0.wordSimilarity },
      compute: { (a, b, context) throws(SQLError) in try Trigram.wordSimilarity(a, b, isStrict: false, context) }),
    Measure(
      name: "strict_word_similarity", firstID: 15_020, operators: ["<<%", "<<<->", "%>>", "<->>>"],
      threshold: { $0.strictWordSimilarity },
      compute: { (a, b, context) throws(SQLError) in try Trigram.wordSimilarity(a, b, isStrict: true, context) }),
  ]

  private static func signature(
    _ id: UInt32, _ name: String, _ arguments: [TypeKind], _ result: TypeKind, _ volatility: Volatility = .immutable
  ) -> FunctionSignature {
    FunctionSignature(
      id: FunctionID(id), name: name, kind: .function, argumentTypes: arguments, variadicType: nil, returnType: result,
      isStrict: true, volatility: volatility)
  }

  static let functions: [FunctionSignature] = {
    var all = [
      signature(15_030, "show_trgm", [.text], .textArray), signature(15_031, "show_limit", [], .float4, .stable),
      signature(15_032, "set_limit", [.float4], .float4, .volatile),
      signature(15_440, "unaccent", [.text], .text, .stable),
      signature(15_441, "unaccent", [.regdictionary, .text], .text, .stable),
    ]
    for measure in measures {
      all.append(signature(measure.firstID, measure.name, [.text, .text], .float4))
      for (place, suffix) in measure.suffixes.enumerated() {
        let (id, isTest) = (measure.firstID + 1 + UInt32(place), place % 2 == 0)
        all.append(
          signature(
            id, measure.name + suffix, [.text, .text], isTest ? .boolean : .float4, isTest ? .stable : .immutable))
      }
    }
    return all
  }()

  static let operators: [BuiltinOperator] = measures.flatMap { measure in
    measure.operators.enumerated().map { place, name in
      let first = measure.firstID + 101
      return BuiltinOperator(
        oid: first + UInt32(place), name: name, left: .text, right: .text,
        function: FunctionID(measure.firstID + 1 + UInt32(place)), result: place % 2 == 0 ? .boolean : .float4,
        commutator: first + UInt32((place + 2) % measure.operators.count), negator: 0)
    }
  }

  fileprivate static let replacements: [UInt32: String] = {
    let rows = CatalogTable.accents.rows { row in (points: row.numbers(), text: row.text()) }
    return Dictionary(uniqueKeysWithValues: rows.flatMap { row in row.points.map { ($0, row.text) } })
  }()
}

extension FunctionLibrary {
  mutating func defineSearchExtensions() {
    for measure in SearchExtensions.measures {
      for place in 0...measure.operators.count {
        general(.id(measure.firstID + UInt32(place))) { (arguments, context) throws(SQLError) in
          let (a, b) = (try arguments.argument(0).string(), try arguments.argument(1).string())
          let value = place > 2 ? try measure.compute(b, a, context) : try measure.compute(a, b, context)
          if place % 2 == 1 { return .bool(Double(value) >= measure.threshold(context.settings.search)) }
          return .float4(place == 0 ? value : 1 - value)
        }
      }
    }
    general(15_030) { (arguments, context) throws(SQLError) in
      let trigrams = Trigram.all(of: try arguments.argument(0).string(), context.letters).map(\.bytes).sorted {
        $0.lexicographicallyPrecedes($1)
      }
      return .array(ArrayValue(trigrams.map { Datum(utf8: $0[...]) }, of: .text))
    }
    general(15_031) { _, context in .float4(Float(context.settings.search.similarity)) }
    general(15_440, 15_441) { (arguments, _) throws(SQLError) in
      var arguments = arguments
      if arguments.count > 1,
        try SearchConfiguration(named: &arguments, as: .regdictionary).dictionaries[.asciiWord]?.first?.template
          != .unaccent
      {
        throw SQLError(.featureNotSupported, "unaccent with a dictionary of another template is not supported")
      }
      return .text(withoutAccents(try (arguments.last ?? .null).string()))
    }
  }
}

func withoutAccents(_ text: String) -> String {
  var plain = ""
  for scalar in text.unicodeScalars {
    if !scalar.isASCII, let replacement = SearchExtensions.replacements[scalar.value] {
      plain += replacement
    } else {
      plain.unicodeScalars.append(scalar)
    }
  }
  return plain
}
