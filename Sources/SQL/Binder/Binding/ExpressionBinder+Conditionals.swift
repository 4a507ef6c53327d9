import Expressions
import Plan
import Syntax
import Values

/// `CASE`, `COALESCE`, `NULLIF`, `AND` and `OR`, and the common type of branches.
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

  /// Binds a part that runs only where the parts before it have not decided the value.
  /// - Parameter isBranch: false for a later operand of AND or OR (`CallPosition.isInBranch`).
  mutating func skippable<Bound>(
    _ isSkippable: Bool = true, isBranch: Bool = true, _ bind: (inout Self) throws(SQLError) -> Bound
  ) throws(SQLError) -> Bound {
    let before = (rowsAreMany, isInBranch)
    if isSkippable { (rowsAreMany, isInBranch) = (rowsAreMany || subqueries != nil, isInBranch || isBranch) }
    defer { (rowsAreMany, isInBranch) = before }
    return try bind(&self)
  }

  /// Binds an expression whose conditions guard subqueries. A guard is a copy of its condition, so where that is volatile
  /// the expression is bound again, with each such condition computed once.
  /// - Parameter bind: sets `isGuarded` to false where `guardSubqueries` has failed.
  mutating func guarding(
    _ bind: (inout Self, _ namesConditions: Bool, _ isGuarded: inout Bool) throws(SQLError) -> Expression
  ) throws(SQLError) -> Expression {
    let before = mark
    var isGuarded = true
    let bound = try bind(&self, false, &isGuarded)
    if isGuarded { return bound }
    try rewind(to: before)
    return try bind(&self, true, &isGuarded)
  }

  /// `AND` or `OR`.
  mutating func connective(_ operands: [ExpressionSyntax], isOr: Bool) throws(SQLError) -> Expression {
    try guarding { binder, namesConditions, isGuarded throws(SQLError) in
      var bound: [Expression] = []
      for operand in operands {
        let value = try binder.skippable(!bound.isEmpty, isBranch: false) { inner throws(SQLError) in
          try inner.condition(operand, of: isOr ? "OR" : "AND")
        }
        bound.append(namesConditions && value.isVolatile ? binder.computedOnce(value) : value)
      }
      if binder.subqueries?.contains(where: { !$0.guards.isEmpty }) == true {
        // The guards within an operand may fail for rows that the operands before it decide.
        let deciding = isOr ? bound : bound.map { Expression.not($0) }
        for place in bound.indices.dropFirst() where binder.hasGuardedSubquery(bound[place]) {
          if !binder.guardSubqueries(in: bound[place], skipped: deciding[..<place]) { isGuarded = false }
        }
      }
      return isOr ? .or(bound) : .and(bound)
    }
  }

  mutating func coalesce(_ operands: [ExpressionSyntax], at location: Int?) throws(SQLError) -> Expression {
    try guarding { binder, namesConditions, isGuarded throws(SQLError) in
      var given: [Expression] = []
      for operand in operands {
        let value = try binder.skippable(!given.isEmpty) { inner throws(SQLError) in try inner.bindUnsettled(operand) }
        given.append(namesConditions && value.isVolatile ? binder.computedOnce(value) : value)
      }
      let (bound, type) = try binder.unified(given, operands.map(\.location), "COALESCE", at: location)
      let found = bound.map { Expression.not(.isNull($0)) }
      for place in bound.indices {
        if !binder.guardSubqueries(in: bound[place], skipped: found[..<place]) { isGuarded = false }
      }
      return .coalesce(bound, type)
    }
  }

  mutating func nullIf(
    _ left: ExpressionSyntax, _ right: ExpressionSyntax, at location: Int?
  ) throws(SQLError) -> Expression {
    func nulling(_ equality: Expression) -> Expression {
      guard case .call(_, let operands, _) = equality, operands.count == 2 else { return equality }
      let (value, type) = (operands[0], operands[0].type)
      return .when([WhenClause(condition: equality, result: .constant(.null, type))], otherwise: value, type)
    }
    if let comparison = try rowComparison("=", [left, right], at: location) {
      return try bounded(nulling(comparison), at: location)
    }
    let operands = try unsettled([left, right])
    try context.requireBuiltInOperator("=", operands.map(\.type), in: "NULLIF", at: location)
    return try naming(operands, of: "NULLIF", at: location) { binder, named throws(SQLError) in
      let equality = try binder.operation("=", left: named[0], right: named[1], operands: [left, right], at: location)
      let value = nulling(equality)
      let type = try binder.context.withCollationOfLiterals(value.type, among: operands.map(\.type))
      return try binder.bounded(value.collated(like: type.kind), at: location)
    }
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
      let given = bound.map(\.type)
      let common = try FunctionCatalog.commonType(of: given, context: construct).shaped(like: bound)
      type = try context.withCollationOfLiterals(common, among: given)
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

  typealias CaseClause = (condition: ExpressionSyntax, result: ExpressionSyntax, at: Int?)

  mutating func caseWhen(
    _ operand: ExpressionSyntax?, _ clauses: [CaseClause], _ otherwise: ExpressionSyntax?, at location: Int?
  ) throws(SQLError) -> Expression {
    try guarding { binder, namesConditions, isGuarded throws(SQLError) in
      guard let operand else {
        return try binder.branches(nil, clauses, otherwise, namesConditions, &isGuarded, at: location)
      }
      let value = try binder.bindUnsettled(operand)
      if clauses.count == 1 {
        return try binder.branches((value, operand), clauses, otherwise, namesConditions, &isGuarded, at: location)
      }
      return try binder.naming([value], of: "CASE", at: location) { inner, named throws(SQLError) in
        try inner.branches((named[0], operand), clauses, otherwise, namesConditions, &isGuarded, at: location)
      }
    }
  }

  private mutating func branches(
    _ operand: (value: Expression, syntax: ExpressionSyntax)?, _ clauses: [CaseClause], _ otherwise: ExpressionSyntax?,
    _ namesConditions: Bool, _ isGuarded: inout Bool, at location: Int?
  ) throws(SQLError) -> Expression {
    var conditions: [Expression] = []
    for clause in clauses {
      let test = try skippable(!conditions.isEmpty) { binder throws(SQLError) -> Expression in
        guard let operand else { return try binder.condition(clause.condition, of: "CASE/WHEN") }
        let other = try binder.bindUnsettled(clause.condition)
        return try binder.operation(
          "=", left: operand.value, right: other, operands: [operand.syntax, clause.condition],
          at: clause.condition.location)
      }
      conditions.append(namesConditions && test.isVolatile ? computedOnce(test) : test)
    }
    // The type of ELSE counts first.
    let results = try skippable { binder throws(SQLError) -> [Expression] in
      let chosen = try binder.unsettled(clauses.map(\.result))
      guard let otherwise else { return [.constant(.null, .unknown)] + chosen }
      return [try binder.bindUnsettled(otherwise)] + chosen
    }
    let locations = [otherwise?.location] + clauses.map { $0.result.location }
    let (unifiedResults, type) = try unified(results, locations, "CASE", at: location)
    let whens = zip(conditions, unifiedResults.dropFirst()).map { WhenClause(condition: $0, result: $1) }
    for (place, clause) in whens.enumerated() {
      if !guardSubqueries(in: clause.condition, skipped: conditions[..<place]) { isGuarded = false }
      if !guardSubqueries(in: clause.result, skipped: conditions[..<place], taken: clause.condition) {
        isGuarded = false
      }
    }
    if !guardSubqueries(in: unifiedResults[0], skipped: conditions[...]) { isGuarded = false }
    let result = Expression.when(whens, otherwise: otherwise == nil ? nil : unifiedResults[0], type)
    return operand == nil ? result : try bounded(result, at: location)
  }
}
