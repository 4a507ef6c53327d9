import Expressions
import Values

/// The functions of `citext` that compare or hash the bytes of a text in lower case, whatever the database's language is.
enum CaselessBytes {
  /// The operator at the opposite end of the list is the commutator, and the one two places away is the negator.
  fileprivate static let comparisons: [(name: String, symbol: String, operation: ComparisonOperation)] = [
    ("lt", "~<~", .less), ("le", "~<=~", .lessOrEqual), ("ge", "~>=~", .greaterOrEqual), ("gt", "~>~", .greater),
  ]

  static let functions: [FunctionSignature] = {
    func make(_ id: Int, _ name: String, _ arguments: [TypeKind], _ result: TypeKind) -> FunctionSignature {
      FunctionSignature(
        id: FunctionID(UInt32(id)), name: "citext_" + name, kind: .function, argumentTypes: arguments,
        variadicType: nil, returnType: result, isStrict: true, volatility: .immutable)
    }
    return comparisons.enumerated().map { make(15_550 + $0, "pattern_" + $1.name, [.citext, .citext], .boolean) } + [
      make(15_554, "pattern_cmp", [.citext, .citext], .int4), make(15_555, "hash", [.citext], .int4),
      make(15_556, "hash_extended", [.citext, .int8], .int8),
    ]
  }()

  static let operators: [BuiltinOperator] = (UInt32(0)..<4).map { (place: UInt32) in
    BuiltinOperator(
      oid: 15_592 + place, name: comparisons[Int(place)].symbol, left: .citext, right: .citext,
      function: FunctionID(15_550 + place), result: .boolean, commutator: 15_595 - place, negator: 15_592 + (place ^ 2))
  }
}

extension FunctionLibrary {
  mutating func defineCaselessBytes() {
    for (place, comparison) in CaselessBytes.comparisons.enumerated() {
      typed(.id(15_550 + UInt32(place))) { (values, types, _) throws(SQLError) in
        .bool(comparison.operation.holds(compareBytes(try lower(values, 0, types), try lower(values, 1, types))))
      }
    }
    typed(15_554) { (values, types, _) throws(SQLError) in
      .int4(Int32(compareBytes(try lower(values, 0, types), try lower(values, 1, types)).signum()))
    }
    typed(15_555) { (values, types, _) throws(SQLError) in
      .int4(Int32(truncatingIfNeeded: Lookup3.hash(try lower(values, 0, types), seed: 0)))
    }
    typed(15_556) { (values, types, _) throws(SQLError) in
      let seed = UInt64(bitPattern: try values.argument(1).integer())
      return .int8(Int64(bitPattern: Lookup3.hash(try lower(values, 0, types), seed: seed)))
    }
  }
}

/// The collation of the arguments says which letters have another case.
private func lower(_ values: [Datum], _ place: Int, _ types: [SQLType]) throws(SQLError) -> [UInt8] {
  let kind = types.first(where: \.kind.hasCollation)?.kind ?? .citext
  return Array(kind.significant(try values.argument(place).string()).utf8)
}
