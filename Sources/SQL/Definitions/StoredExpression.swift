import Binder
import Expressions
import Keys
import Schema
import Syntax
import Values

extension ExpressionBinder {
  /// For an expression over the rows of a table.
  init(over table: TableDescriptor, clause: String, _ context: BindingContext) throws(SQLError) {
    var context = context
    context.calledFunctions = CalledFunctions()
    self.init(
      context: context, scopes: Scopes([try Scope(table: table, alias: nil, at: nil)]),
      parameters: ParameterTypes(count: 0, given: []))
    (self.clause, rowsAreMany) = (clause, true)
  }

  /// - Throws: 0A000 where it has bound a call that only a statement can make.
  func requireNoSlots(at location: Int?) throws(SQLError) {
    if parameters.slots.isEmpty { return }
    throw .unsupported("this function in \(clause)", hint: "Call it in a function in PL/pgSQL.", at: location)
  }

  /// What it has bound, as a descriptor keeps it.
  func stored(_ expression: Expression) -> Expression { expression.recording(context.calledFunctions?.all ?? []) }
}

extension BindingContext {
  /// An expression of an index or a generated column, with the present settings for the bodies of `IMMUTABLE` functions.
  /// - Throws: 42P17 with the message where it is not immutable.
  func immutable(_ given: Expression, else message: String, at location: Int?) throws(SQLError) -> Expression {
    let bound = fixingSessionValues(in: given, isPromised: false)
    if bound.volatility == .immutable { return bound }
    if let name = bound.sessionValue(isPromised: false)?.declaration.name {
      throw .unsupported(
        "an IMMUTABLE function that calls \(name)(), in an index or a generated column,",
        hint: "Fill an ordinary column by a default or in a trigger.", at: location)
    }
    guard let fixed = bound.fixing(format) else {
      throw .unsupported(
        "an IMMUTABLE function that needs the time or the catalog, in an index or a generated column,",
        hint: "Fill an ordinary column in a trigger.", at: location)
    }
    guard fixed.volatility == .immutable else { throw SQLError("42P17", message, at: location) }
    return fixed
  }

  func immutable(_ bound: Expression, in part: String, at location: Int?) throws(SQLError) -> Expression {
    try immutable(bound, else: "functions in \(part) must be marked IMMUTABLE", at: location)
  }

  /// With constants for `current_database()` and `version()` in the bodies of `IMMUTABLE` functions.
  private func fixingSessionValues(in node: Expression, isPromised: Bool) -> Expression {
    if case .call(.withFunctions, let operands, _) = node, operands.count == 1 {
      let body = fixingSessionValues(in: operands[0], isPromised: true)
      // A query has these constants too, and marks only a body that is stable with them.
      return body.volatility == .immutable ? body : node.mapOperands { _ in body }
    }
    if isPromised, case .call(let id, _, let type) = node, let call = SessionValue(rawValue: id.rawValue),
      call.isSameForAllWriters
    {
      return .constant(call.value(of: [], in: self), type)
    }
    return node.mapOperands { fixingSessionValues(in: $0, isPromised: isPromised) }
  }
}

extension SessionValue {
  /// Whether all sessions that write to a table get the same value, on any node.
  fileprivate var isSameForAllWriters: Bool { self == .database || self == .version }
}

extension Expression {
  /// The first one that the body of an `IMMUTABLE` function asks for.
  fileprivate func sessionValue(isPromised: Bool) -> SessionValue? {
    var isInside = isPromised
    if case .call(let id, let arguments, _) = self {
      if isPromised, let value = SessionValue(rawValue: id.rawValue) { return value }
      if id == .withFunctions, arguments.count == 1 { isInside = true }
    }
    for operand in operands { if let value = operand.sessionValue(isPromised: isInside) { return value } }
    return nil
  }
}

/// The columns that PostgreSQL gives to every table.
enum SystemColumns {
  private static let names: Set = ["tableoid", "ctid", "xmin", "xmax", "cmin", "cmax"]

  /// - Throws: 42701 where a column is to get such a name.
  static func requireOther(than name: String, at location: Int?) throws(SQLError) {
    guard names.contains(name) else { return }
    throw SQLError(.duplicateColumn, "column name \"\(name)\" conflicts with a system column name", at: location)
  }

  /// - Throws: 0A000 where a definition names one of them.
  static func requireNone(_ name: String, in table: TableDescriptor, at location: Int?) throws(SQLError) {
    guard names.contains(name), table.column(named: name) == nil else { return }
    throw .unsupported(
      "the system column \"\(name)\" in a definition", hint: "Name a column of the table.", at: location)
  }

  static func requireNone(in syntax: ExpressionSyntax, over table: TableDescriptor) throws(SQLError) {
    if case .column(let names, let location) = syntax, let name = names.last {
      try requireNone(name, in: table, at: location)
    }
    let operands = if case .call(let call) = syntax { call.arguments } else { syntax.children }
    for operand in operands { try requireNone(in: operand, over: table) }
  }
}
