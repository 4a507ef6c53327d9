import Expressions
import Plan
import Syntax
import Values

/// `CASE`, `COALESCE` and the common type of their branches.
extension ExpressionBinder {
  /// Binds an expression that computes only some of its operands. So no function of the session runs ahead of it.
  mutating func branching(
    _ construct: String, at location: Int?, _ bind: (inout Self) throws(SQLError) -> Expression
  ) throws(SQLError) -> Expression {
    let before = rowsAreMany
    rowsAreMany = before || subqueries != nil
    defer { rowsAreMany = before }
    let bound = try bind(&self)
    guard setCalls?.isEmpty == false, bound.readsSets else { return bound }
    throw SQLError(.featureNotSupported, "set-returning functions are not allowed in \(construct)", at: location)
  }

  mutating func coalesce(_ operands: [ExpressionSyntax], at location: Int?) throws(SQLError) -> Expression {
    let (bound, type) = try unified(operands, "COALESCE", at: location)
    let found = bound.map { Expression.not(.isNull($0)) }
    for place in bound.indices { guardSubqueries(in: bound[place], skipped: found[..<place]) }
    return .coalesce(bound, type)
  }

  mutating func unified(
    _ operands: [ExpressionSyntax], _ construct: String, at location: Int?
  ) throws(SQLError) -> ([Expression], SQLType) {
    try unified(try unsettled(operands), operands.map(\.location), construct, at: location)
  }

  mutating func unified(
    _ bound: [Expression], _ locations: [Int?], _ construct: String, at location: Int?
  ) throws(SQLError) -> ([Expression], SQLType) {
    let type: SQLType
    do {
      type = try FunctionCatalog.commonType(of: bound.map(\.type), context: construct).shaped(like: bound)
    } catch {
      // PostgreSQL points at the first that does not fit.
      let first = bound.first { $0.type.kind != .unknown }?.type
      let culprit = bound.indices.first { index in
        bound[index].type.kind != .unknown
          && first.map { TypeCatalog.entry($0.kind).category != TypeCatalog.entry(bound[index].type.kind).category }
            ?? false
      }
      throw error.at(culprit.flatMap { locations[$0] } ?? location)
    }
    var result: [Expression] = []
    for (index, operand) in bound.enumerated() {
      result.append(try coerce(operand, to: type, .implicit, at: locations[index]))
    }
    return (result, type)
  }

  mutating func caseWhen(
    _ operand: ExpressionSyntax?, _ clauses: [(condition: ExpressionSyntax, result: ExpressionSyntax, at: Int?)],
    _ otherwise: ExpressionSyntax?, at location: Int?
  ) throws(SQLError) -> Expression {
    var conditions: [Expression] = []
    let value = try operand.map { operand throws(SQLError) in try bindUnsettled(operand) }
    for clause in clauses {
      if let operand, let value {
        let condition = try bindUnsettled(clause.condition)
        conditions.append(
          try operation(
            "=", left: value, right: condition, operands: [operand, clause.condition], at: clause.condition.location))
      } else {
        conditions.append(try condition(clause.condition, of: "CASE/WHEN"))
      }
    }
    // The type of ELSE counts first.
    var results = try unsettled(clauses.map(\.result))
    var locations = clauses.map { $0.result.location }
    results.insert(
      try otherwise.map { other throws(SQLError) in try bindUnsettled(other) } ?? .constant(.null, .unknown), at: 0)
    locations.insert(otherwise?.location, at: 0)
    let (unifiedResults, type) = try unified(results, locations, "CASE", at: location)
    let whens = zip(conditions, unifiedResults.dropFirst()).map { WhenClause(condition: $0, result: $1) }
    for (place, clause) in whens.enumerated() {
      guardSubqueries(in: clause.condition, skipped: conditions[..<place])
      guardSubqueries(in: clause.result, skipped: conditions[..<place], taken: clause.condition)
    }
    guardSubqueries(in: unifiedResults[0], skipped: conditions[...])
    let result = Expression.when(whens, otherwise: otherwise == nil ? nil : unifiedResults[0], type)
    return operand == nil ? result : try bounded(result, at: location)
  }
}
