import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

/// Operands that a bound expression holds several times. A copy of a volatile expression is another value, and a copy of a
/// subquery's or a call's value is the same one. The binder chooses the form that PostgreSQL's evaluation has.
extension ExpressionBinder {
  /// What binding an expression adds to.
  struct Mark {
    fileprivate let parameters: ParameterTypes
    fileprivate let subqueries: [BoundSubquery]?
    fileprivate let setCalls: [SetCall]?
    fileprivate let windowCalls: [WindowCall]?
    fileprivate let grouping: GroupingBinder?
  }

  var mark: Mark {
    Mark(
      parameters: parameters, subqueries: subqueries, setCalls: setCalls, windowCalls: windowCalls, grouping: grouping)
  }

  /// Forgets what was bound since the mark, in order to bind it in another form.
  mutating func rewind(to mark: Mark) throws(SQLError) {
    try context.depth.rewind()
    (parameters, subqueries, setCalls) = (mark.parameters, mark.subqueries, mark.setCalls)
    (windowCalls, grouping) = (mark.windowCalls, mark.grouping)
  }

  /// Whether it reads a call or a subquery of which each run may have another value or effect.
  func readsVolatileCall(_ value: Expression) -> Bool {
    if value.contains(where: parameters.isVolatileSlot) { return true }
    guard let subqueries, !subqueries.isEmpty else { return false }
    return subqueries.asked(by: [value]).contains {
      subqueries[$0].hasEffects || subqueries[$0].query.isVolatile
    }
  }

  /// A volatile value as a subquery for each row, so that all its readers get the same.
  mutating func computedOnce(_ value: Expression) -> Expression {
    guard let number = subqueries?.count else { return value }
    var outer: [OuterValue] = []
    func passed(_ input: Expression) -> Expression {
      let slot = parameters.addSlot(.outerColumn, type: input.type)
      if case .parameter(let parameter, _) = slot { outer.append(OuterValue(parameter: parameter, value: input)) }
      return slot
    }
    let inner = value.replacing { $0.operands.isEmpty && $0.readsColumns ? passed($0) : nil }
    // A subquery that reads nothing of the row runs once.
    if outer.isEmpty { _ = passed(.constant(.bool(true), .boolean)) }
    var query = SelectPlan(allOf: .nothing, [])
    query.setOutput([("", inner)])
    let subquery = BoundSubquery(
      kind: .scalar, query: query, outer: outer, type: value.type, isOverGroups: grouping != nil && !isInsideAggregate,
      writing: writing(of: [value]), runsFirst: hasNoRow, guards: [.constant(.bool(true), .boolean)])
    subqueries?.append(subquery)
    return .placeholder(.subquery(number), value.type)
  }

  /// Binds an expression that computes each of some operands once, however often it reads them.
  mutating func naming(
    _ operands: [Expression], of construct: String, at location: Int?,
    _ bind: (inout Self, [Expression]) throws(SQLError) -> Expression
  ) throws(SQLError) -> Expression {
    let volatile = operands.indices.filter { variesByRun(operands[$0]) }
    var named = operands
    guard subqueries == nil, !volatile.isEmpty else {
      for place in volatile { named[place] = computedOnce(operands[place]) }
      return try bind(&self, named)
    }
    for (number, place) in volatile.enumerated() {
      named[place] = .placeholder(.subquery(number), operands[place].type)
    }
    let body = try bind(&self, named)
    guard let value = body.valueQuery(over: volatile.map { operands[$0] }) else {
      throw .unsupported(
        "a volatile operand of this \(construct) in \(clause)",
        hint: "Put the expression into a function in PL/pgSQL.", at: location)
    }
    return value
  }

  /// A stored expression marks each call that it leaves to the session as volatile, whatever the function declares.
  private func variesByRun(_ value: Expression) -> Bool {
    value.contains { node in
      guard case .call(let id, let operands, _) = node else { return false }
      guard id == .routine, case .constant(.oid(let called), _)? = operands.first else {
        return id == .nextValue || FunctionCatalog.function(id)?.volatility == .volatile
      }
      return FunctionID(called) == .nextValue
        || context.catalog.tables[TableID(called)]?.function?.volatility == .volatile
    }
  }
}

extension Expression {
  /// The same value as a `ValueQuery`, which computes its inputs once. This form needs no query around it.
  /// - Parameter operands: what its placeholders of subqueries stand for.
  /// - Returns: nil where the query would hide a call that the session makes, or an object that a restore renumbers.
  fileprivate func valueQuery(over operands: [Expression]) -> Expression? {
    let hidesObject = contains { node in
      switch node {
      case .call(.routine, _, _), .call(.nextValue, _, _): true
      case .constant, .column, .placeholder, .parameter, .when: false
      default: ([node] + node.operands).contains { $0.type.ownObject != nil }
      }
    }
    if hidesObject { return nil }
    var inputs = operands
    let body = replacing { node in
      switch node {
      case .placeholder(.subquery(let number), let type): return .parameter(number, type)
      case .constant, .column, .placeholder, .parameter:
        inputs.append(node)
        return .parameter(inputs.count - 1, node.type)
      default: return nil
      }
    }
    let stage = ValueQuery.Stage(RowPipeline(filter: nil, output: .rows(projection: [body], limit: nil)))
    return ValueQuery.expression([stage], yielding: .scalar, type, inputs: inputs, isStable: true)
  }
}
