import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// Which domain a value has. A bound expression has only the type below it, so this follows from the syntax.
extension ExpressionBinder {
  /// - Precondition: the binder has bound the expression.
  func domain(of syntax: ExpressionSyntax) -> DeclaredType? {
    declaredType(of: syntax).flatMap { context.catalog.tables[$0.id]?.domain == nil ? nil : $0 }
  }

  /// The same, or the row type that a cast or a function names.
  func declaredType(of syntax: ExpressionSyntax) -> DeclaredType? {
    switch syntax {
    case .column(let names, _) where (try? variable(names, at: nil)) != nil: return declaredType(ofVariable: names)
    case .parameter(let number, _): return context.arguments?.declared.dropFirst(number - 1).first ?? nil
    case .column, .starColumn: return scopes.column(of: syntax)?.domain
    case .cast(_, let type, _): return (try? context.valueType(type))?.declared
    case .coalesce(let values, _), .extremum(let values, _, _): return commonType(of: values)
    case .caseWhen(_, let branches, let otherwise?, _): return commonType(of: branches.map(\.1) + [otherwise])
    case .collate(let value, _, _): return declaredType(of: value)
    case .array(let values, _): return commonType(of: values).flatMap { $0.isArray ? $0 : array(of: $0) }
    case .subscripts(let array, let subscripts, _):
      guard let type = declaredType(of: array), type.isArray else { return nil }
      return DeclaredType(type.id, isArray: subscripts.contains(where: \.isSlice))
    case .field(let row, let name, _):
      let type = scopes.column(of: row)?.type.composite.map { TableID($0) } ?? declaredType(of: row)?.id
      return type.flatMap { context.catalog.tables[$0]?.column(named: name)?.domain?.type }
    case .subquery(let query):
      guard let type = firstColumn(of: query)?.domain else { return nil }
      switch query.kind {
      case .scalar: return type
      case .array: return type.isArray ? type : array(of: type)
      default: return nil
      }
    case .operation("||", let operands, _):
      guard let types = domains(of: operands), types.contains(where: { $0?.isArray == true }) else { return nil }
      let known = types.compactMap { $0.map { DeclaredType($0.id, isArray: true) } }
      return DeclaredType.common(known)
    case .call(let call):
      guard let type = call.json?.returning else { return declaredResult(of: call) }
      return (try? context.valueType(type))?.declared
    default: return nil
    }
  }

  /// Of a subquery that the binder has bound.
  func firstColumn(of query: SubquerySyntax) -> ResultColumn? {
    query.writing.isEmpty ? nil : subqueries?.last { $0.writing == query.writing }?.query.columns.first
  }

  /// A choice among values keeps a domain only if all of them have it.
  private func commonType(of values: [ExpressionSyntax]) -> DeclaredType? {
    DeclaredType.common(values.lazy.map { declaredType(of: $0) })
  }

  private func array(of element: DeclaredType) -> DeclaredType? {
    let isOverArray = context.catalog.tables[element.id]?.domain?.type.kind.element != nil
    return element.isArray || isOverArray ? nil : DeclaredType(element.id, isArray: true)
  }

  /// Nil for each literal without a type, and as a whole where another value has no domain.
  private func domains(of values: [ExpressionSyntax]) -> [DeclaredType?]? {
    var types: [DeclaredType?] = []
    for value in values {
      switch value {
      case .constant(.string, _), .constant(.null, _): types.append(nil)
      default:
        guard let type = domain(of: value) else { return nil }
        types.append(type)
      }
    }
    return types
  }

  private func declaredResult(of call: FunctionCallSyntax) -> DeclaredType? {
    let own = context.ownFunctions(named: call.name).compactMap(\.function)
    if own.contains(where: { $0.declaredResult != nil }) {
      if own.count == 1, !FunctionCatalog.knows(call.name.last ?? "", in: context.dialect) {
        return own[0].declaredResult
      }
      var binder = self
      if let chosen = try? binder.resolvedOwnFunction(call) { return chosen.function.declaredResult }
    }
    guard call.argumentNames.isEmpty, !call.isVariadic else { return nil }
    let signatures =
      own.map { ($0.parameters.map(\.type.kind), $0.result.kind) }
      + FunctionCatalog.functions(named: call.name.last ?? "", in: context.dialect).map {
        ($0.argumentTypes, $0.returnType)
      }
    let generic = signatures.filter { $0.0.count == call.arguments.count && $0.1.isPolymorphic }
    // Once for each argument, however many functions have the name.
    let given = generic.isEmpty ? [] : call.arguments.map { domains(of: [$0])?.first }
    return generic.lazy.compactMap { result(of: $0.0, returning: $0.1, given: given) }.first
  }

  /// What a polymorphic function yields, where the arguments that decide this have one domain.
  /// - Parameter given: for each argument, as `domains(of:)` has it.
  private func result(of parameters: [TypeKind], returning result: TypeKind, given: [DeclaredType??]) -> DeclaredType? {
    var elements: [DeclaredType] = []
    for (parameter, argument) in zip(parameters, given) where parameter.isPolymorphic {
      guard let known = argument else { return nil }
      guard let type = known else { continue }
      switch parameter {
      case .anyElement, .anyCompatible: elements.append(type)
      case .anyNonArray, .anyCompatibleNonArray:
        if type.isArray { return nil }
        elements.append(type)
      case .anyArray, .anyCompatibleArray:
        guard type.isArray else { return nil }
        elements.append(DeclaredType(type.id))
      default: return nil
      }
    }
    guard let element = DeclaredType.common(elements) else { return nil }
    return result == .anyArray || result == .anyCompatibleArray ? array(of: element) : element
  }
}

extension DeclaredType {
  /// The one type that all are.
  static func common(_ types: some Sequence<DeclaredType?>) -> DeclaredType? {
    var common: DeclaredType?
    for type in types {
      guard let type, type == common ?? type else { return nil }
      common = type
    }
    return common
  }

  fileprivate static func common(_ types: [DeclaredType]) -> DeclaredType? { common(types.lazy.map { Optional($0) }) }
}
