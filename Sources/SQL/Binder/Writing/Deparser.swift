import Expressions
import Values

/// Writes expressions as SQL, in the form of PostgreSQL's `pg_get_expr`: operators in brackets, constants with their type.
package struct Deparser {
  /// Only dialect 18 writes an interval as infinite.
  package var dialect = Dialect.postgres15
  /// What stands for each of the input row's columns.
  private let columns: [String]
  /// The same for further columns, by their ids.
  package var further: [Int: String] = [:]
  /// What stands for parameters that have a name of their own, as columns of an outer query.
  package var parameters: [Int: String] = [:]

  /// - Parameter columns: names, put in quotes where they need them.
  package init(columns: [String]) { self.columns = columns.map(Self.quoted) }

  /// - Parameter verbatim: texts that are SQL already.
  package init(verbatim: [String]) { columns = verbatim }

  package func text(_ expression: Expression) -> String {
    switch expression {
    case .constant(let datum, let type): return constant(datum, type)
    case .column(let index, _): return columns.indices.contains(index) ? columns[index] : further[index] ?? "?column?"
    case .placeholder: return "?column?"
    case .parameter(let index, _): return parameters[index] ?? "$\(index + 1)"
    case .call(.ownRange, let arguments, let type): return "\(TypeCatalog.format(type))(\(list(arguments)))"
    case .call(let id, let arguments, _): return call(id, arguments)
    case .cast(let operand, let type, _)
    where type == operand.type && !type.kind.hasSameCollation(as: operand.type.kind):
      guard type.kind.hasExplicitCollation, let collation = type.kind.collation else { return text(operand) }
      let name = PredefinedCollation.with(oid: collation.oid).map { Self.quoted($0.name) } ?? collation.mark
      return "(\(text(operand)) COLLATE \(name))"
    case .cast(let operand, let type, _):
      return "(\(text(operand)))::\(TypeCatalog.format(type))"
    case .and(let operands): return "(" + operands.map(text).joined(separator: " AND ") + ")"
    case .or(let operands): return "(" + operands.map(text).joined(separator: " OR ") + ")"
    case .not(.isNull(let operand)): return "(\(text(operand)) IS NOT NULL)"
    case .not(.isBool(let operand, let expected)): return "(\(text(operand)) IS NOT \(expected ? "TRUE" : "FALSE"))"
    case .not(.isDistinct(let a, let b)): return "(NOT (\(text(a)) IS DISTINCT FROM \(text(b))))"
    case .not(.inList(let operand, let elements)):
      return "(\(text(operand)) <> ALL (\(array(elements))))"
    case .not(let operand): return "(NOT \(text(operand)))"
    case .isNull(let operand): return "(\(text(operand)) IS NULL)"
    case .isBool(let operand, let expected): return "(\(text(operand)) IS \(expected ? "TRUE" : "FALSE"))"
    case .isDistinct(let a, let b): return "(\(text(a)) IS DISTINCT FROM \(text(b)))"
    case .when(let clauses, let otherwise, _):
      let whens = clauses.map { "WHEN \(text($0.condition)) THEN \(text($0.result))" }
      return "CASE \(whens.joined(separator: " ")) ELSE \(otherwise.map(text) ?? "NULL") END"
    case .coalesce(let operands, _): return "COALESCE(\(list(operands)))"
    case .greatest(let operands, _): return "GREATEST(\(list(operands)))"
    case .least(let operands, _): return "LEAST(\(list(operands)))"
    case .inSession(_, let operand): return text(operand)
    case .call(.collatedJSON, let operands, _), .call(.plainJSON, let operands, _): return text(operands[0])
    case .quantified(let id, let operand, let array, let isAll):
      return "(\(text(operand)) \(operatorName(id) ?? "=") \(isAll ? "ALL" : "ANY") (\(text(array))))"
    case .inList(let operand, let elements):
      return "(\(text(operand)) = ANY (\(array(elements))))"
    }
  }

  /// An aggregate's call.
  package func text(_ call: AggregateCall) -> String {
    let name = FunctionCatalog.aggregate(call.function)?.name ?? "aggregate"
    let arguments = call.arguments.isEmpty ? "*" : (call.isDistinct ? "DISTINCT " : "") + list(call.arguments)
    let order = call.order.map { "\(text($0.key))\($0.descending ? " DESC" : "")" }
    let ordered = order.isEmpty ? "" : " ORDER BY \(order.joined(separator: ", "))"
    return "\(name)(\(arguments)\(ordered))" + (call.filter.map { " FILTER (WHERE \(text($0)))" } ?? "")
  }

  private func list(_ expressions: [Expression]) -> String { expressions.map(text).joined(separator: ", ") }

  private func array(_ elements: [Expression]) -> String {
    guard let type = elements.first?.type, elements.allSatisfy(\.isConstant), type.kind.enumeration == nil else {
      return "ARRAY[\(list(elements))]"
    }
    let values = elements.map { if case .constant(let datum, _) = $0 { datum } else { Datum.null } }
    return constant(.array(ArrayValue(values, of: type.kind)), SQLType(type.kind.array ?? .textArray))
  }

  /// A modifier has done its work on a constant already.
  static func name(ofConstant type: SQLType) -> String {
    type.kind == .char ? "bpchar" : TypeCatalog.format(type.unmodified)
  }

  private func constant(_ datum: Datum, _ type: SQLType) -> String {
    let typeName = Self.name(ofConstant: type)
    if datum.isNull { return "NULL::\(typeName)" }
    var format = FormatSettings.standard
    format.dialect = dialect
    let value = TextFormat.text(datum, as: type, settings: format)
    switch datum {
    case .bool(let isTrue): return isTrue ? "true" : "false"
    case .int4: return value.hasPrefix("-") ? "'\(value)'::integer" : value
    case .numeric where type.modifier == .none && value.utf8.contains(UInt8(ascii: ".")) && !value.hasPrefix("-"):
      return value
    default: return "\(Self.literal(value))::\(typeName)"
    }
  }

  private func call(_ id: FunctionID, _ arguments: [Expression]) -> String {
    switch id {
    case .array: return "ARRAY[\(list(arguments))]"
    case .element:
      let inner = text(arguments[0])
      return
        "\(arguments[0].operands.isEmpty ? inner : "(\(inner))")[\(arguments.dropFirst().map(text).joined(separator: "]["))]"
    case .slice: return slice(arguments)
    case .domainRule, .withFunctions: return text(arguments[0])
    default: break
    }
    if let name = operatorName(id), arguments.count <= 2 {
      switch arguments.count {
      case 2: return "(\(text(arguments[0])) \(name) \(text(arguments[1])))"
      case 1: return "(\(name) \(text(arguments[0])))"
      default: break
      }
    }
    let function = FunctionCatalog.function(id)
    let written = function?.takesSearchObject == true ? function?.argumentTypes.count : nil
    return "\(function?.name ?? "function")(\(list(Array(arguments.prefix(written ?? arguments.count)))))"
  }

  private func slice(_ arguments: [Expression]) -> String {
    guard case .constant(.int4(let missing), _) = arguments[1] else { return "?" }
    let inner = text(arguments[0])
    var result = arguments[0].operands.isEmpty ? inner : "(\(inner))"
    let bounds = arguments.dropFirst(2).enumerated().map { missing & (1 << Int32($0)) != 0 ? "" : text($1) }
    for index in stride(from: 0, to: bounds.count - 1, by: 2) { result += "[\(bounds[index]):\(bounds[index + 1])]" }
    return result
  }

  /// The operator of an extension has a comment before it, by which `CatalogNames` finds the schema that a dump has to name.
  package static func marked(_ name: String, of function: FunctionID?) -> String {
    guard let function, Extension.owning(function.rawValue) != nil else { return name }
    return "/*#\(function.rawValue)*/\(name)"
  }

  private func operatorName(_ id: FunctionID) -> String? { Self.operatorNames[id.withoutLetters] }

  private static let operatorNames: [FunctionID: String] = {
    var names: [FunctionID: String] = [:]
    for definition in FunctionCatalog.operators where names[definition.function] == nil {
      names[definition.function] = definition.name
    }
    return names
  }()

  package static func literal(_ text: String) -> String { SQLText.literal(text) }
  package static func quoted(_ name: String) -> String { SQLText.identifier(name) }
}
