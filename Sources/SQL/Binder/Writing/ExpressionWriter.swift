import Expressions
import Schema
import Syntax
import Values

/// Writes an expression of a definition as PostgreSQL's `pg_get_expr` does. Migration tools compare that text with their model.
///
/// The text has the user's constructs, which a bound expression has lost, and the implicit casts, which the syntax lacks.
/// So the writer follows the syntax, and binds each part to learn how it converts its operands.
struct ExpressionWriter {
  let binder: ExpressionBinder
  /// Writes columns and constants.
  let deparser: Deparser

  /// A part of the expression, bound by itself.
  private final class Part {
    let syntax: ExpressionSyntax
    let value: Expression
    /// Writes the part without implicit casts.
    let plain: QueryWriter

    init(_ syntax: ExpressionSyntax, _ binder: ExpressionBinder) throws(SQLError) {
      let names = NameLog()
      self.syntax = syntax
      value = try binder.rebound(syntax, noting: names)
      plain = binder.writer(names)
    }

    func taken(_ operand: ExpressionSyntax) -> Expression? {
      operand.location.flatMap { plain.spelling.findings.operands[$0] }
    }

    /// A construct that implies its operators has to spell out those of users.
    var hasOwnOperator: Bool { !plain.spelling.findings.ownOperators.isEmpty }

    /// Whether it calls a function or operator of a user.
    var isOwn: Bool {
      plain.spelling.object(at: syntax.location) != nil
        || syntax.location.flatMap { plain.spelling.findings.ownOperators[$0] } != nil
    }
  }

  func text(of syntax: ExpressionSyntax, as bound: Expression) throws(SQLError) -> String {
    // Each level binds all those below it.
    var level = [syntax]
    for _ in 0..<Self.depthMax { level = level.flatMap(\.parts) }
    guard level.isEmpty else { throw Nesting.tooDeep }
    return syntax.isUntyped ? deparser.text(bound) : try text(syntax).withCasesOnLines
  }

  private static let depthMax = 64

  private func text(_ syntax: ExpressionSyntax) throws(SQLError) -> String { try text(Part(syntax, binder)) }

  private func text(_ part: Part) throws(SQLError) -> String {
    func list(_ separator: String = ", ") throws(SQLError) -> String {
      try operands(part.syntax.children, of: part).joined(separator: separator)
    }
    switch part.syntax {
    case .inList where part.hasOwnOperator, .between where part.hasOwnOperator, .quantified where part.hasOwnOperator,
      .caseWhen where part.hasOwnOperator,
      .operation where part.hasOwnOperator && part.syntax.children[0].isRowConstructor:
      return part.plain.text(part.syntax)
    case .constant where !part.syntax.isUntyped: return deparser.text(part.value)
    case .column:
      if case .column = part.value.uncast { return deparser.text(part.value.uncast) }
      return part.plain.text(part.syntax)
    case .operation(let written, let operands, let at):
      let name = part.plain.spelling.operator(written, at: at)
      return operands.count == 1 ? "(\(name) \(try list()))" : "(\(try list(" \(name) ")))"
    case .and: return "(\(try list(" AND ")))"
    case .or: return "(\(try list(" OR ")))"
    case .not: return "(NOT \(try list()))"
    case .isNull(let operand, let isNegated, _): return "(\(try text(operand)) IS \(isNegated ? "NOT " : "")NULL)"
    case .isBool(_, let test, _): return "(\(try list()) IS \(test.words))"
    case .isDistinct(let a, .constant(.null, _), let isNegated, let at):
      if try Part(a, binder).value.type.holdsRows { return part.plain.text(part.syntax) }
      return try text(.isNull(a, isNegated: !isNegated, at: at))
    case .isDistinct(let a, let b, let isNegated, let at):
      let sides = try operands([a, b], of: Part(.operation("=", [a, b], at: at), binder))
      let test = "(\(sides[0]) IS DISTINCT FROM \(sides[1]))"
      return isNegated ? "(NOT \(test))" : test
    case .inList(let operand, let elements, let isNegated, let at):
      return try membership(operand, elements, isNegated: isNegated, at: at)
    case .between: return try text(part.syntax.asComparisons)
    case .quantified(let name, let operand, let array, let isAll, let at):
      // The binder reads an array of constants as a list, whose literals take the operand's type.
      if case .array(let elements, _) = array, part.taken(array) == nil {
        let isVarying = try Part(operand, binder).value.type.kind == .varchar
        let text = TypeNameSyntax(names: ["pg_catalog", "text"], modifiers: [], isArray: false)
        let operand = isVarying ? .cast(operand, text, at: nil) : operand
        return try quantified(name, operand, elements, isAll: isAll, at: at)
      }
      return "(\(try list(" \(part.plain.spelling.operator(name, at: at)) \(isAll ? "ALL" : "ANY") ("))))"
    case .caseWhen(let operand, let clauses, let otherwise, _): return try choice(operand, clauses, otherwise, part)
    case .coalesce: return "COALESCE(\(try list()))"
    case .extremum(_, let isGreatest, _): return "\(isGreatest ? "GREATEST" : "LEAST")(\(try list()))"
    case .nullIf: return "NULLIF(\(try list()))"
    case .array: return "ARRAY[\(try list())]"
    case .cast(let operand, let type, _): return try cast(operand, to: type, part)
    case .call(let call): return try self.call(call, part)
    case .subscripts(let operand, let subscripts, _): return try subscripted(operand, subscripts, part)
    case .collate(let operand, let names, _):
      let value = operand.isUntyped ? part.plain.text(operand) : try text(operand)
      return "(\(value) COLLATE \(part.plain.spelling.collation(names)))"
    default: return part.plain.text(part.syntax)
    }
  }

  // MARK: - Conversions

  private func operands(_ operands: [ExpressionSyntax], of parent: Part, showsCasts: Bool = true) throws(SQLError)
    -> [String]
  {
    let keepsDomains = parent.isOwn || binder.domain(of: parent.syntax) != nil
    return try operands.map { operand throws(SQLError) in
      if operand.isUntyped { return literal(operand, as: parent.taken(operand), in: parent) }
      if operand.isRowConstructor { return parent.plain.text(operand) }
      let part = try Part(operand, binder)
      let own = try text(part)
      guard showsCasts, let type = parent.taken(operand)?.type, TypeCatalog.entry(type.kind).type != "p",
        type.kind != part.value.type.kind || !keepsDomains && binder.domain(of: operand) != nil
      else { return own }
      return "(\(own))::\(Deparser.name(ofConstant: type))"
    }
  }

  /// A string or NULL with the type that it has got.
  private func literal(_ syntax: ExpressionSyntax, as value: Expression?, in parent: Part) -> String {
    guard let value = value?.uncast, value.isPlainConstant else { return parent.plain.text(syntax) }
    return deparser.text(value)
  }

  private func cast(_ operand: ExpressionSyntax, to type: TypeNameSyntax, _ part: Part) throws(SQLError) -> String {
    let name = part.plain.type(type)
    let (target, declared) = try binder.type(type)
    if operand.isRowConstructor { return part.plain.text(part.syntax) }
    if operand.isUntyped {
      let isPlain = declared == nil && target.modifier == .none && part.value.uncast.isPlainConstant
      if isPlain { return deparser.text(part.value.uncast) }
      if case .constant(.null, _) = operand { return "NULL::\(name)" }
      return part.plain.text(part.syntax)
    }
    if case .array(let elements, _) = operand {
      if elements.isEmpty { return "ARRAY[]::\(name)" }
      guard type.isArray, declared == nil else { return part.plain.text(part.syntax) }
      let converted = try elements.map { element throws(SQLError) in
        var own = type
        own.isArray = try Part(element, binder).value.type.kind.element != nil
        return try text(.cast(element, own, at: nil))
      }
      return "ARRAY[\(converted.joined(separator: ", "))]"
    }
    let inner = try Part(operand, binder)
    let own = try text(inner)
    if inner.value.type == target, declared == binder.domain(of: operand) { return own }
    return "(\(own))::\(name)"
  }

  // MARK: - Constructs

  /// The elements that read no column form an array. Each other one gets a comparison of its own.
  private func membership(_ operand: ExpressionSyntax, _ elements: [ExpressionSyntax], isNegated: Bool, at: Int?)
    throws(SQLError) -> String
  {
    let name = isNegated ? "<>" : "="
    let type = try Part(operand, binder).value.type
    let fixed = elements.filter { !$0.namesColumn }
    let hasArray = fixed.count > 1 && type.kind.element == nil && !type.holdsRows
    var tests = hasArray ? [try quantified(name, operand, fixed, isAll: isNegated, at: at)] : []
    for element in elements where !hasArray || element.namesColumn {
      tests.append(try text(.operation(name, [operand, element], at: at)))
    }
    return tests.dropFirst().reduce(tests.first ?? "") { "(\($0) \(isNegated ? "AND" : "OR") \($1))" }
  }

  private func quantified(
    _ name: String, _ operand: ExpressionSyntax, _ elements: [ExpressionSyntax], isAll: Bool, at: Int?
  )
    throws(SQLError) -> String
  {
    // COALESCE finds the common type as a list does.
    let common = try Part(.coalesce([operand] + elements, at: at), binder)
    let test = try Part(.operation(name, [operand, common.syntax], at: at), binder)
    var array = "ARRAY[\(try operands(elements, of: common).joined(separator: ", "))]"
    if let wanted = test.taken(common.syntax)?.type, wanted.kind != common.value.type.kind {
      array = "(\(array))::\(Deparser.name(ofConstant: wanted))[]"
    }
    let left = try operands([operand], of: test)[0]
    return "(\(left) \(test.plain.spelling.operator(name, at: at)) \(isAll ? "ALL" : "ANY") (\(array)))"
  }

  private func choice(
    _ operand: ExpressionSyntax?, _ clauses: [ExpressionBinder.CaseClause], _ otherwise: ExpressionSyntax?, _ part: Part
  ) throws(SQLError) -> String {
    var words = ["CASE"] + (try operands([operand].compactMap { $0 }, of: part, showsCasts: false))
    let conditions = try operands(clauses.map(\.condition), of: part, showsCasts: false)
    let results = try operands(clauses.map(\.result) + [otherwise].compactMap { $0 }, of: part)
    for (condition, result) in zip(conditions, results) { words += ["WHEN", condition, "THEN", result] }
    let last = otherwise == nil ? deparser.text(.constant(.null, part.value.type)) : results[clauses.count]
    return (words + ["ELSE", last, "END"]).joined(separator: " ")
  }

  private func subscripted(_ operand: ExpressionSyntax, _ subscripts: [SubscriptSyntax], _ part: Part) throws(SQLError)
    -> String
  {
    var result = try text(operand)
    switch operand {
    case .column, .field: break
    default: result = "(\(result))"
    }
    for step in subscripts {
      let bounds = try (step.isSlice ? [step.lower, step.upper] : [step.upper]).map { bound throws(SQLError) in
        try operands([bound].compactMap { $0 }, of: part, showsCasts: false).joined()
      }
      result += "[\(bounds.joined(separator: ":"))]"
    }
    return result
  }

  private func call(_ call: FunctionCallSyntax, _ part: Part) throws(SQLError) -> String {
    if let column = part.plain.spelling.column(call.name, at: call.location) { return column.sql }
    if let form = KeywordCall(call) { return form.text(try operands(call.arguments, of: part, showsCasts: false)) }
    var arguments = try operands(call.arguments, of: part, showsCasts: call.json == nil)
    if call.json != nil { return part.plain.call(call, arguments: arguments) }
    if !part.isOwn, !call.isVariadic, case .call(let id, _, _) = part.value.uncast,
      let function = FunctionCatalog.function(id), function.name == call.name.last, let rest = function.variadicType
    {
      let places = arguments.indices.dropFirst(max(0, function.argumentTypes.count - 1))
      if rest == .any {
        for place in places where call.arguments[place].isUntyped { arguments[place] = try text(call.arguments[place]) }
      } else if !places.isEmpty {
        arguments[places] = ["VARIADIC ARRAY[\(arguments[places].joined(separator: ", "))]"]
      }
    }
    return part.plain.call(call, arguments: arguments)
  }
}

extension Expression {
  /// Without the casts that only give it a collation.
  fileprivate var uncast: Expression {
    if case .cast(let operand, let type, _) = self, type == operand.type { operand.uncast } else { self }
  }

  /// Whether it is a constant whose text needs no names of the catalog.
  fileprivate var isPlainConstant: Bool {
    isConstant && TypeCatalog.entry(type.kind).type != "p" && !type.holdsRows && type.kind != .regtype
  }
}

extension ExpressionSyntax {
  /// Whether the expression around it decides its type.
  fileprivate var isUntyped: Bool {
    switch self {
    case .constant(.string, _), .constant(.null, _): true
    default: false
    }
  }

  fileprivate var isRowConstructor: Bool { if case .row = self { true } else { false } }

  fileprivate var namesColumn: Bool { if case .column = self { true } else { parts.contains(where: \.namesColumn) } }

  /// `BETWEEN` as the comparisons that it stands for.
  var asComparisons: ExpressionSyntax {
    guard case .between(let operand, let low, let high, let isNegated, let isSymmetric, let at) = self else {
      return self
    }
    let ranges = [(low, high), (high, low)].map { from, to -> ExpressionSyntax in
      isNegated
        ? .or([.operation("<", [operand, from], at: at), .operation(">", [operand, to], at: at)], at: at)
        : .and([.operation(">=", [operand, from], at: at), .operation("<=", [operand, to], at: at)], at: at)
    }
    return !isSymmetric ? ranges[0] : isNegated ? .and(ranges, at: at) : .or(ranges, at: at)
  }
}
