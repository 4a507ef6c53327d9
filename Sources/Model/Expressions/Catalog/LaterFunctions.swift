import Values

extension BuiltinFunction {
  /// Functions of PostgreSQL 16 to 18, under the ids that they have there. Many schemas define functions of these names, so
  /// `FunctionCatalog.functions(named:)` and `pg_proc` leave them out in dialect 15.
  static let later: [FunctionSignature] = {
    func make(
      _ id: UInt32, _ name: String, _ arguments: [TypeKind], _ result: TypeKind, _ volatility: Volatility,
      names: [String] = [], kind: Kind = .function
    ) -> FunctionSignature {
      FunctionSignature(
        id: FunctionID(id), name: name, kind: kind, argumentTypes: arguments, argumentNames: names, variadicType: nil,
        returnType: result, isStrict: true, volatility: volatility)
    }
    return [
      make(6210, "pg_input_is_valid", [.text, .text], .boolean, .stable),
      make(6291, "any_value", [.anyElement], .anyElement, .immutable, kind: .aggregate),
      make(6339, "random", [.int4, .int4], .int4, .volatile, names: ["min", "max"]),
      make(6340, "random", [.int8, .int8], .int8, .volatile, names: ["min", "max"]),
      make(6341, "random", [.numeric, .numeric], .numeric, .volatile, names: ["min", "max"]),
      make(6342, "uuid_extract_timestamp", [.uuid], .timestampTZ, .immutable),
      make(6343, "uuid_extract_version", [.uuid], .int2, .immutable),
      make(6428, "uuidv4", [], .uuid, .volatile),
      make(6429, "uuidv7", [], .uuid, .volatile),
      make(6430, "uuidv7", [.interval], .uuid, .volatile, names: ["shift"]),
      make(
        FunctionID.seededRandom.rawValue, "seeded_random", [.anyElement, .anyElement, .float8], .anyElement, .immutable),
    ]
  }()
}

extension FunctionID {
  /// `random(min, max)` after `setseed`: the bounds, and the session's next random number.
  package static let seededRandom = FunctionID(9310)

  /// The id that the function has in dialect 18, if its result or its volatility is another one there. Indexes and other stored
  /// expressions name functions by id, so they keep the results of the dialect that they were made in.
  package var changedIn18: FunctionID { FunctionID(0xe000_0000 | rawValue) }
}
