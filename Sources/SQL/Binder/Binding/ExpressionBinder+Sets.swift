import Expressions
import Plan
import Syntax
import Values

extension ExpressionBinder {
  /// A function that yields rows, in an output list: the rows around it come once for each of its own.
  /// - Parameter column: which of its columns; nil where there is one.
  package mutating func setValue(
    _ expression: Expression, _ resolved: ResolvedCall, column: String?, _ call: FunctionCallSyntax
  ) throws(SQLError) -> Expression {
    if isInsideAggregate {
      throw SQLError(
        .featureNotSupported, "aggregate function calls cannot contain set-returning function calls",
        hint: "You might be able to move the set-returning function into a LATERAL FROM item.", at: call.location)
    }
    guard let outer = setCalls else {
      throw SQLError(
        .featureNotSupported, "set-returning functions are not allowed in \(clause)", at: call.location)
    }
    let outputs = resolved.function.flatMap { FunctionCatalog.function($0)?.outputs } ?? []
    var (place, type) = (0, expression.type)
    if let column {
      guard let found = outputs.firstIndex(where: { $0.name == column }) else {
        throw SQLError(
          .undefinedColumn, "could not identify column \"\(column)\" in record data type", at: call.location)
      }
      (place, type) = (found, SQLType(actual(outputs[found].type, in: expression)))
    } else if outputs.count > 1 {
      var fields: [Expression] = []
      for output in outputs { fields.append(try setValue(expression, resolved, column: output.name, call)) }
      return try record(fields, names: outputs.map(\.name))
    }
    // A function in SQL is another subquery at each call.
    let written = withFirstSubqueries(grouping?.overInput(expression) ?? expression)
    let key = outer.firstIndex { $0.isInKey && $0.column == place && withFirstSubqueries($0.call).isSame(as: written) }
    if let known = key {
      // Outside of its key the value is not there any more.
      return seen(.placeholder(.setCall(known), type), named: call.name.last ?? "", at: call.location)
    }
    if clause == "ORDER BY" || clause == "SELECT DISTINCT ON" {
      let sought = withFirstSubqueries(expression)
      let listed = outer.firstIndex { $0.column == place && withFirstSubqueries($0.call).isSame(as: sought) }
      if let listed { return .placeholder(.setCall(listed), type) }
    }
    if !expression.isVolatile,
      let known = outer.firstIndex(where: { $0.column == place && [$0.call].fingerprint == [expression].fingerprint })
    {
      return .placeholder(.setCall(known), type)
    }
    setCalls = outer + [SetCall(call: expression, column: place, type: type, isInKey: clause == "GROUP BY")]
    return .placeholder(.setCall(outer.count), type)
  }

  /// What a polymorphic column of a function's rows is in this call.
  package func actual(_ type: TypeKind, in call: Expression) -> TypeKind {
    guard type == .anyElement else { return type }
    return call.operands.first?.type.kind.element ?? .text
  }
}

extension Expression {
  var readsSets: Bool { hasPlaceholder { if case .setCall = $0 { true } else { false } } }
}

extension BindingContext {
  /// Whether the expression calls a function that may return a set.
  func yieldsSet(_ syntax: ExpressionSyntax) -> Bool {
    if case .call(let call) = syntax {
      if FunctionCatalog.hasSetFunction(named: call.name.last ?? "", in: dialect) || yieldsRowsOfExtension(call) {
        return true
      }
      if ownFunctions(named: call.name).contains(where: { $0.function?.returnsSet == true }) {
        return true
      }
    }
    return syntax.parts.contains(where: yieldsSet)
  }
}
