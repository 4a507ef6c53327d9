import Expressions
import Plan
import Values

extension [Expression] {
  var columnsUsed: Set<Int> { reduce(into: []) { $0.formUnion($1.columnsUsed) } }

  var parametersUsed: Set<Int> {
    var found: Set<Int> = []
    for expression in self {
      _ = expression.contains { node in
        if case .parameter(let number, _) = node { found.insert(number) }
        return false
      }
    }
    return found
  }

  /// Those that pass a test, and the others.
  func divided(by test: (Expression) -> Bool) -> (passing: [Expression], rest: [Expression]) {
    var parts: (passing: [Expression], rest: [Expression]) = ([], [])
    for expression in self {
      if test(expression) { parts.passing.append(expression) } else { parts.rest.append(expression) }
    }
    return parts
  }
}

extension Expression {
  func reads(only ids: Set<Int>) -> Bool {
    !contains { node in
      switch node {
      case .column(let id, _): !ids.contains(id)
      case .placeholder: true
      default: false
      }
    }
  }

  /// Whether some row may make it raise an error.
  var mayFail: Bool {
    if isLeakproof || cannotFail { return false }
    switch self {
    case .and, .or, .not, .isNull, .isBool, .when, .coalesce, .inSession: break
    case .call(let id, _, _) where Self.totalFunctions.contains(FunctionCatalog.function(id)?.name ?? ""): break
    case .cast(let operand, .text, _) where KeyPlanner.hasExactKeys(operand.type.kind): break
    case .cast(let operand, let type, _) where Self.totalCasts[operand.type.kind]?.contains(type.kind) == true: break
    // Only a pattern that ends in an escape is wrong.
    case .call(let id, let own, _) where FunctionCatalog.operatorName(of: id)?.contains("~~") == true:
      guard case .constant(.text(let pattern), _) = own[1], pattern.utf8.last != UInt8(ascii: "\\") else { return true }
    default: if !mapOperands({ .column(0, $0.type) }).isLeakproof || isVolatile { return true }
    }
    return operands.contains(where: \.mayFail)
  }

  /// The columns of its parts that may fail. A sum, difference or product does not count: it fails only at the ends of its type's range.
  var columnsOfFailures: Set<Int> {
    guard mayFail else { return [] }
    var failsItself = mapOperands { .column(0, $0.type) }.mayFail
    if case .call(let id, _, _) = self, ["+", "-", "*"].contains(FunctionCatalog.operatorName(of: id)) {
      failsItself = false
    }
    return failsItself ? columnsUsed : Set(operands.flatMap(\.columnsOfFailures))
  }

  /// These targets have a value for each value of the source.
  private static let totalCasts: [TypeKind: [TypeKind]] = [
    .int2: [.float4, .float8], .int4: [.float4, .float8], .int8: [.float4, .float8], .float4: [.float8],
    .timestamp: [.date],
  ]

  /// They have a value for all arguments.
  private static let totalFunctions: Set<String> = [
    "lower", "upper", "btrim", "ltrim", "rtrim", "textcat", "left", "right", "starts_with", "char_length", "md5",
    "cardinality",
    "array_length", "jsonb_object_field", "jsonb_object_field_text", "jsonb_extract_path", "jsonb_extract_path_text",
    "jsonb_contains", "jsonb_exists", "jsonb_typeof",
  ]

  func putting(columns values: [Int: Expression]) -> Expression {
    values.isEmpty ? self : replacing { if case .column(let id, _) = $0 { values[id] } else { nil } }
  }

  func putting(parameters values: [OuterValue]) -> Expression {
    replacing { node in
      guard case .parameter(let number, _) = node else { return nil }
      return values.first { $0.parameter == number }?.value
    }
  }

  /// Of `column = value`, where the value is the same for all rows and only values that sort alike pass: the column.
  var fixedColumn: Int? {
    guard case .call(let function, let operands, _) = self, operands.count == 2, Comparison(function) == .equal,
      let fixed = operands.firstIndex(where: { !$0.readsColumns }), !operands[fixed].isVolatile
    else { return nil }
    var tested = operands[1 - fixed]
    if case .cast(let inner, .text, _) = tested, inner.type.kind == .varchar { tested = inner }
    guard case .column(let id, let type) = tested,
      KeyPlanner.areComparable(type.kind, operands[fixed].type.kind, forEquality: true)
    else { return nil }
    return id
  }

  /// Whether a branch of it compares a column with the value of a subquery or a call. PostgreSQL makes such a call for its
  /// estimates, whichever rows reach that branch.
  func comparesColumn(withSubquery number: Int) -> Bool {
    func isValue(_ side: Expression) -> Bool {
      switch side {
      case .placeholder(.subquery(number), _): true
      case .cast, .call: side.operands.contains(where: isValue)
      default: false
      }
    }
    switch self {
    case .and(let parts), .or(let parts): return parts.contains { $0.comparesColumn(withSubquery: number) }
    case .call(let function, _, _), .quantified(let function, _, _, _):
      return Comparison(function) != nil && columnsUsed.count == 1
        && operands.contains { $0.columnsUsed.isEmpty && isValue($0) }
    default: return false
    }
  }

  /// Of an equality of two columns of one type, from which others may follow.
  var equalColumns: (Int, Int)? {
    guard case .call(let function, let operands, _) = self, operands.count == 2, Comparison(function) == .equal,
      case .column(let a, let first) = operands[0].withoutRelabelling,
      case .column(let b, let second) = operands[1].withoutRelabelling, a != b,
      first.kind == second.kind, KeyPlanner.hasExactKeys(first.kind), first.kind.hasSameOrder(as: second.kind),
      !first.kind.equatesOtherBytes
    else { return nil }
    return (a, b)
  }

  /// Whether it is surely not true where all of these columns are NULL.
  func rejectsNulls(of columns: Set<Int>) -> Bool {
    switch self {
    case .and(let operands): operands.contains { $0.rejectsNulls(of: columns) }
    case .or(let operands): operands.allSatisfy { $0.rejectsNulls(of: columns) }
    case .not(.isNull(let operand)): operand.isNull(with: columns)
    case .isBool(let operand, _): operand.isNull(with: columns)
    case .inList(let operand, _): operand.isNull(with: columns)
    case .quantified(let function, let operand, _, isAll: false):
      Comparison(function) != nil && operand.isNull(with: columns)
    case .column, .call, .not, .cast: isNull(with: columns)
    default: false
    }
  }

  /// Whether it is surely NULL where all of these columns are.
  func isNull(with columns: Set<Int>) -> Bool {
    switch self {
    case .column(let place, _): columns.contains(place)
    case .call(let id, let arguments, _):
      (FunctionCatalog.function(id)?.isStrict ?? false) && arguments.contains { $0.isNull(with: columns) }
    case .cast(let operand, _, _), .not(let operand): operand.isNull(with: columns)
    default: false
    }
  }

  /// A `varchar` column in place of its cast to `text`, which has the same order.
  var withoutRelabelling: Expression {
    guard case .cast(let inner, let type, _) = self, inner.type.kind == .varchar, type.kind == .text,
      inner.type.kind.hasSameOrder(as: type.kind)
    else { return self }
    return inner
  }
}

extension [Relation.Computed] {
  /// By the ids of the columns.
  var values: [Int: Expression] { Dictionary(map { ($0.column.id, $0.value) }) { first, _ in first } }
}

extension AggregateCall {
  /// Whether it has a result for any values of its arguments.
  var cannotFail: Bool {
    switch FunctionCatalog.aggregate(function)?.name {
    case "count", "min", "max", "bool_and", "bool_or", "every", "any_value", "bit_and", "bit_or", "bit_xor",
      "string_agg", "json_agg", "jsonb_agg":
      true
    // Arrays have to agree in their dimensions.
    case "array_agg": arguments.allSatisfy { $0.type.kind.element == nil }
    case "sum", "avg", "variance", "var_samp", "var_pop", "stddev", "stddev_samp", "stddev_pop":
      type.kind == .int8 || type.kind == .numeric
    default: false
    }
  }
}

extension SQLType {
  /// Whether no expression can tell two equal values apart, as one can 1.0 and 1.00.
  var hasIdenticalEquals: Bool { KeyPlanner.hasExactKeys(kind) && !kind.equatesOtherBytes }
}
