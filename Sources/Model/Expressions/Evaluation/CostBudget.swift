import Mutants
import Values

/// What the expressions of a statement may cost for one row, if an event loop is to evaluate them.
///
/// It is an allow-list: an operation is cheap if its time is constant, or linear in the values that it is given. All
/// expressions of a statement draw on one budget, since many cheap operations are costly together.
package struct CostBudget {
  /// A column or a small constant costs 1.
  private var left = 2_000
  fileprivate static let constantTime = 10
  fileprivate static let linearTime = 100
  private static let bytesPerUnit = 64

  package init() {}

  /// Whether all that was charged is cheap.
  package var holds: Bool { left >= 0 || !Rule.costlyWorkLeavesLoops.holds }

  /// Charges for work that no event loop may do.
  package mutating func exhaust() { left = -1 }

  package mutating func charge(_ expressions: [Expression]) {
    for expression in expressions where left >= 0 { charge(expression) }
  }

  package mutating func charge(_ expression: Expression?) {
    guard let expression, left >= 0 else { return }
    switch expression {
    case .column, .placeholder, .parameter: left -= 1
    // `1e131071` is short, and a sum with it is not.
    case .constant(.numeric(let value), _): left -= 1 + abs(value.weight) + value.displayScale / 4
    case .constant(let value, _): left -= 1 + value.heapSizeEstimate / Self.bytesPerUnit
    case .call(let id, let arguments, _):
      spend(FunctionCatalog.function(id)?.cost(of: arguments))
      charge(arguments)
    case .quantified(let id, let operand, let array, _):
      spend(FunctionCatalog.function(id)?.cost.map { _ in Self.linearTime })
      charge([operand, array])
    case .cast(let operand, let type, _):
      spend(Self.cost(from: operand.type.kind, to: type))
      charge(operand)
    case .and, .or, .not, .isNull, .isBool, .isDistinct, .when, .coalesce, .greatest, .least, .inList, .inSession:
      left -= Self.constantTime
      charge(expression.operands)
    }
  }

  package mutating func charge(_ aggregates: [AggregateCall]) {
    for call in aggregates {
      switch FunctionCatalog.aggregate(call.function)?.name {
      case "sum", "count", "min", "max", "avg": left -= Self.constantTime
      default: exhaust()
      }
      charge(call.arguments)
      charge(call.filter)
      for item in call.order { charge(item.key) }
    }
  }

  /// - Parameter cost: nil for an operation that is not on the list.
  private mutating func spend(_ cost: Int?) {
    if let cost { left -= cost } else { exhaust() }
  }

  private static func cost(from: TypeKind, to: SQLType) -> Int? {
    if to.kind.isText, from.isText || from.hasFixedSize {
      guard to.kind != .varchar, case .length(let padded) = to.modifier else { return constantTime }
      return constantTime + Int(padded) / bytesPerUnit
    }
    if to.kind.hasFixedSize, from.isText { return linearTime }
    return (from.hasFixedSize || from == .numeric) && (to.kind.hasFixedSize || to.kind == .numeric) ? constantTime : nil
  }
}

extension Expression {
  /// Whether an event loop may evaluate it (`CostBudget`).
  package var isCheap: Bool {
    var budget = CostBudget()
    budget.charge(self)
    return budget.holds
  }

  fileprivate var isSmallConstant: Bool {
    if case .constant(let value, _) = self { value.heapSizeEstimate <= 256 } else { false }
  }

  /// Whether it is a shape that can only be a point.
  fileprivate var isPoint: Bool {
    guard case .call(let id, let arguments, _) = self, let name = FunctionCatalog.function(id)?.name else {
      return type.shapeModifier?.kind == 1
    }
    return name == "st_point" || name == "st_makepoint" || name == "st_setsrid" && arguments.first?.isPoint == true
  }

  /// Whether its type bounds its digits, or the budget was charged for them.
  fileprivate var hasFewDigits: Bool {
    if case .cast(let operand, _, _) = self, operand.type.kind.hasFixedSize { return true }
    return isConstant || type.modifier != .none
  }
}

extension RowPipeline {
  /// Whether an event loop may run it over a few rows (`CostBudget`).
  package var isCheap: Bool {
    var budget = CostBudget()
    budget.charge(filter)
    switch output {
    case .rows(let projection, _), .top(let projection, _, _), .sample(let projection, _): budget.charge(projection)
    case .groups(let keys, let aggregates):
      budget.charge(keys)
      budget.charge(aggregates)
    }
    return budget.holds
  }
}

extension BuiltinFunction {
  private static let linearNames: Set<String> = [
    "numeric_add", "numeric_sub", "numeric_uminus", "abs", "round", "length", "char_length", "octet_length", "textcat",
    "substr", "left", "right", "lower", "upper", "md5", "in_hash_partition", "in_integer_set", "array_element",
    "l2_distance", "cosine_distance", "l1_distance", "vector_negative_inner_product", "halfvec_negative_inner_product",
    "vector_bound", "jsonb_object_field", "jsonb_object_field_text", "jsonb_array_element", "jsonb_array_element_text",
    "jsonb_build_array", "jsonb_build_object", "gap_of_term", "geometry_overlaps", "geography_overlaps", "on_pb",
    "box_contain_pt", "box_overlap", "point_distance", "st_x", "st_y", "st_point", "st_makepoint", "st_makeenvelope",
    "st_setsrid",
  ]

  /// What a call costs in a `CostBudget`; nil where it may take long.
  static func cost(_ signature: FunctionSignature, _ implementation: Implementation?) -> Int? {
    switch implementation {
    case .comparison, .integer: return CostBudget.constantTime
    case .matching, .rows, nil: return nil
    case .unary, .binary, .general, .typed, .distance:
      let isFixed = signature.returnType.hasFixedSize && signature.argumentTypes.allSatisfy(\.hasFixedSize)
      if isFixed || [.domainViolation, .partitionViolation, .withFunctions, .field, .record].contains(signature.id) {
        return CostBudget.constantTime
      }
      return linearNames.contains(signature.name) ? CostBudget.linearTime : nil
    }
  }

  fileprivate func cost(of arguments: [Expression]) -> Int? {
    if let cost { return cost }
    if Self.distanceNames.contains(name), arguments.contains(where: \.isPoint) { return CostBudget.linearTime }
    // A product takes the digits of one factor times those of the other, and a search the parts of one operand times those of the other.
    let isLinear =
      name == "numeric_mul"
      ? arguments.allSatisfy(\.hasFewDigits)
      : arguments.contains(where: \.isSmallConstant) && Self.searchNames.contains(name)
    return isLinear ? CostBudget.linearTime : nil
  }

  /// These take linear time where one shape is a point.
  private static let distanceNames: Set<String> = [
    "geometry_distance_centroid", "geography_distance_knn", "st_distance", "st_dwithin",
  ]

  /// `@>`, `&&`, `?` and `@@`, which test the rows that an inverted index finds.
  package static let searchNames: Set<String> = [
    "arraycontains", "arrayoverlap", "jsonb_contains", "jsonb_exists", "ts_match_vq", "ts_match_qv",
  ]
}

extension TypeKind {
  var hasFixedSize: Bool {
    switch representation {
    case .boolean, .int2, .int4, .int8, .float4, .float8, .uuid, .date, .time, .timestamp, .timestampTZ, .interval,
      .oid:
      true
    case .numeric, .text, .bytes, .json, .jsonb, .array, .range, .record, .none: false
    }
  }
}
