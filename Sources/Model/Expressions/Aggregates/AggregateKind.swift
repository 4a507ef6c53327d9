import Values

/// What an aggregate computes, apart from its types.
enum AggregateKind: Hashable, Sendable {
  /// `count(*)`, and `count(x)` of what is not NULL.
  case countRows
  case count
  case sum
  case average
  case minimum
  case maximum
  /// `any_value`: the first value that is not NULL.
  case first
  case and
  case or
  case bitAnd
  case bitOr
  case bitXor
  /// `string_agg`, over text and bytea.
  case concatenate
  /// `array_agg`, over values and over arrays.
  case collect
  /// `json_agg` and `json_object_agg`, over values that are JSON already; names are texts.
  case collectJSON(isObject: Bool, skipsNulls: Bool, hasUniqueKeys: Bool)
  /// `range_agg` and `range_intersect_agg`.
  case ranges(isUnion: Bool)
  /// The variance family: over the population or a sample, and its square root.
  case variance(isSample: Bool, isRoot: Bool)
  /// The statistics of pairs, as `corr(y, x)` and `regr_slope(y, x)`.
  case pairs(PairStatistic)
  /// An aggregate of an extension, whose function takes an array of all values. `step` makes one value of such an array that can stand for it.
  case gathered(FunctionID, step: FunctionID?)
}

extension AggregateKind {
  /// What an aggregate of PostgreSQL computes; nil for one that this database has not.
  init?(_ function: BuiltinFunction) {
    // All of a name do the same over other types.
    switch function.name {
    case "count": self = function.argumentTypes.isEmpty ? .countRows : .count
    case "sum": self = .sum
    case "avg": self = .average
    case "min": self = .minimum
    case "max": self = .maximum
    case "any_value": self = .first
    case "bool_and", "every": self = .and
    case "bool_or": self = .or
    case "bit_and": self = .bitAnd
    case "bit_or": self = .bitOr
    case "bit_xor": self = .bitXor
    case "string_agg": self = .concatenate
    case "range_agg": self = .ranges(isUnion: true)
    case "range_intersect_agg": self = .ranges(isUnion: false)
    case "array_agg": self = .collect
    case let name where name.hasPrefix("json"):
      self = .collectJSON(
        isObject: name.contains("_object_"), skipsNulls: name.hasSuffix("_strict"),
        hasUniqueKeys: name.contains("_unique"))
    case "variance", "var_samp": self = .variance(isSample: true, isRoot: false)
    case "var_pop": self = .variance(isSample: false, isRoot: false)
    case "stddev", "stddev_samp": self = .variance(isSample: true, isRoot: true)
    case "stddev_pop": self = .variance(isSample: false, isRoot: true)
    case let name where function.isImplemented:
      let step: FunctionID? = name.hasSuffix("extent") ? .diagonalOfShapes : name == "st_memunion" ? function.id : nil
      self = .gathered(function.id, step: step)
    case let name:
      guard let statistic = PairStatistic(rawValue: name) else { return nil }
      self = .pairs(statistic)
    }
    let types = function.argumentTypes + [function.returnType]
    let generic: Set<TypeKind> = [.any, .anyNonArray, .anyElement, .anyEnum, .anyRange, .anyMultirange]
    guard types.allSatisfy({ $0.representation != .none || generic.contains($0) }) else { return nil }
  }

  /// Whether NULL is a value like any other.
  var takesNulls: Bool {
    switch self {
    case .countRows, .collect, .collectJSON: true
    default: false
    }
  }

  var makesJSONObject: Bool { if case .collectJSON(isObject: true, _, _) = self { true } else { false } }

  /// Whether a row counts only if neither of its arguments is NULL.
  var isOfPairs: Bool { if case .pairs = self { true } else { false } }

  /// Whether a state grows with the rows, and has to be measured.
  var growsWithRows: Bool {
    switch self {
    case .concatenate, .collect, .collectJSON, .ranges, .gathered: true
    default: false
    }
  }
}
