import Values

/// What a call of a built-in function claims of the node's memory, as a multiple of each argument's size.
///
/// The multiples follow from the function's signature, so a new function is covered without a word. A function whose result can be
/// much larger than that claims the rest itself as the result grows (`MemoryClaim`, `ValueList`, `TextBuffer`).
struct MemoryDemand: Sendable {
  private let factors: [Int]
  private let first: Int
  private let second: Int
  /// False where no argument and no result can be large.
  private let isCounted: Bool
  /// The claim from which a call is `abandonable`.
  let longBytes: Int

  init(_ signature: FunctionSignature, _ implementation: BuiltinFunction.Implementation?) {
    switch implementation {
    case .unary, .binary, .general, .typed, .rows:
      factors = signature.argumentTypes.map { Self.factor(of: $0, in: signature) }
    // These read their operands in place, or claim for themselves.
    case .comparison, .integer, .matching, .distance, nil: factors = []
    }
    first = factors.first ?? 0
    second = factors.dropFirst().first ?? 0
    isCounted = factors.contains { $0 > 0 } || signature.returnType.mayBeLarge
    // A volatile function has effects. Functions of shapes look for a cancel, and keep what they have parsed in their thread.
    let staysInThread =
      signature.volatility == .volatile
      || signature.argumentTypes.contains { $0.representation == .bytes && $0 != .bytea && $0 != .hstore }
    longBytes = staysInThread ? .max : 8 * EvaluationContext.longWorkBytes
  }

  @inline(__always)
  func bytes(for x: Datum) -> Int { first == 0 ? 0 : first * x.heapSizeEstimate }

  @inline(__always)
  func bytes(for x: Datum, _ y: Datum) -> Int { bytes(for: x) + (second == 0 ? 0 : second * y.heapSizeEstimate) }

  func bytes(for arguments: [Datum]) -> Int {
    var sum = 0
    for place in 0..<min(factors.count, arguments.count) where factors[place] > 0 {
      sum += factors[place] * arguments[place].heapSizeEstimate
    }
    return sum
  }

  /// Runs a call under its claim, and has its result counted for as long as that lives.
  /// - Throws: 53200, and what the call throws.
  @inline(__always)
  func run(claiming bytes: Int, _ call: () throws(SQLError) -> Datum) throws(SQLError) -> Datum {
    guard isCounted else { return try call() }
    var claim = try MemoryClaim(bytes)
    let value = try call()
    claim.end()
    try ValueLedger.shared.count(value)
    return value
  }

  // MARK: - Factors

  private static func factor(of type: TypeKind, in function: FunctionSignature) -> Int {
    let result = function.returnType
    let buildsValue = function.returnsSet || result.mayBeLarge
    let named = function.name.contains("word_similarity") ? namedFactors["similarity"] : namedFactors[function.name]
    switch type.representation {
    case .text:
      // Most of these functions work on code points, which take four bytes each.
      let splits = function.returnsSet || result.representation == .array || result.unpackingFactor > 8
      if type == .citext, function.name == "replace" || function.name == "split_part" { return 64 }
      return named ?? (splits ? 96 : buildsValue ? 12 : 6)
    case .json: return named ?? 4
    case .jsonb: return named ?? (buildsValue ? 4 : 0)
    case .bytes where type == .bytea: return named ?? (buildsValue ? 8 : 2)
    case .bytes where type == .hstore && (!buildsValue || result == .text): return 6
    case .bytes: return type.unpackingFactor
    // The size of an array or a multirange has its parts in it already.
    case _ where type == .anyArray || type == .anyCompatibleArray: return named ?? (buildsValue ? 2 : 0)
    case .array: return named ?? (buildsValue ? 8 : 2)
    case .record, .none: return type == .anyMultirange || type.rangeOfParts != nil ? 3 : 0
    case .boolean, .int2, .int4, .int8, .float4, .float8, .numeric, .uuid, .date, .time, .timestamp, .timestampTZ,
      .interval, .oid, .range:
      return 0
    }
  }

  /// Functions that need much less or much more than their types suggest, for arguments that are texts, bytes, JSON or arrays.
  private static let namedFactors: [String: Int] = {
    let groups: [(factor: Int, names: [String])] = [
      // They read in place, or claim all that they build.
      (
        0,
        [
          "length", "char_length", "character_length", "octet_length", "bit_length", "ascii", "starts_with", "get_byte",
          "get_bit", "textcat", "repeat", "concat_ws", "array_to_string", "array_element", "array_slice",
          "array_to_json", "json_typeof", "jsonb_typeof", "jsonb_pretty", "jsonb_strip_nulls",
        ]
      ),
      // They copy a part, or all.
      (
        2,
        [
          "substr", "left", "right", "md5", "sha224", "sha256", "sha384", "sha512", "byteacat", "json_array_length",
          "jsonb_object_field", "jsonb_array_element", "jsonb_extract_path",
        ]
      ),
      // They claim their parts one by one.
      (
        6,
        [
          "string_to_array", "string_to_table", "regexp_split_to_array", "regexp_split_to_table", "regexp_match",
          "regexp_matches",
        ]
      ),
      (24, ["to_tsvector", "ts_match_tt", "ts_match_tq"]),
      // They keep each part, or each trigram.
      (64, ["json_to_tsvector", "jsonb_to_tsvector", "similarity", "similarity_op", "similarity_dist"]),
      // They keep a row or a mark for each token.
      (192, ["ts_parse", "ts_headline"]),
      (512, ["ts_debug"]),
    ]
    return Dictionary(uniqueKeysWithValues: groups.flatMap { group in group.names.map { ($0, group.factor) } })
  }()
}

extension TypeKind {
  /// Polymorphic types are held as `none`.
  fileprivate var mayBeLarge: Bool {
    unpackingFactor > 0 || representation == .array || representation == .record || representation == .none
  }
}
