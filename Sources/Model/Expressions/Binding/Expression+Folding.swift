import Values

extension Expression {
  /// Evaluates what does not depend on a row, and puts values in place of parameters.
  ///
  /// `includingStable` also takes what is fixed within a statement (`now()`, text forms of times): right before
  /// execution, wrong for a plan that is kept. What cannot be evaluated without an error is left as it is, so that
  /// the error comes only if evaluation gets there: `CASE WHEN a = 0 THEN NULL ELSE 1/0 END` folds to itself. What depends
  /// on the session and on the row keeps the session with it.
  package func foldConstants(_ context: EvaluationContext, includingStable: Bool = true) -> Expression {
    isDeeper(than: Expression.depthMax) ? self : fold(context, upTo: includingStable ? .stable : .immutable)
  }

  private func fold(_ context: EvaluationContext, upTo limit: Volatility) -> Expression {
    switch self {
    case .constant, .column, .placeholder: return self
    case .parameter(let index, let type):
      if context.hasFailures, let error = context.failures[index] { return .raising(error, as: type) }
      return context.parameters.indices.contains(index) ? .constant(context.parameters[index], type) : self
    case .inSession(let session, let node) where session.isFixed:
      return .inSession(session, node.mapOperands { $0.fold(context, upTo: limit) })
    case .inSession(_, let operand): return operand.fold(context, upTo: limit)
    case .and(let operands):
      return Expression.foldKleene(operands, decisive: false, { $0.fold(context, upTo: limit) }) { .and($0) }
    case .or(let operands):
      return Expression.foldKleene(operands, decisive: true, { $0.fold(context, upTo: limit) }) { .or($0) }
    default: break
    }
    let folded = mapOperands { $0.fold(context, upTo: limit) }
    switch folded {
    case .when(let clauses, let otherwise, let type):
      return Expression.foldWhen(clauses, otherwise, type)
    case .coalesce(let operands, let type): return Expression.foldCoalesce(operands, type)
    case .call(let id, let arguments, let type):
      guard let function = FunctionCatalog.function(id) else { return folded }
      if function.isStrict, arguments.contains(where: \.isNullConstant) { return .constant(.null, type) }
    case .quantified(let id, let operand, .constant(let array, _), let isAll) where !operand.isConstant:
      return Expression.foldQuantified(id, operand, array, isAll: isAll) ?? folded
    default: break
    }
    guard folded.ownVolatility <= limit, folded.isCall || folded.hasOperand(where: { _ in true }) else { return folded }
    var unfolded: Expression {
      folded.ownVolatility == .stable || folded.isCast(thatNeeds: context, upTo: limit)
        ? .inSession(context.session, folded) : folded
    }
    let hasFailure = folded.hasOperand { $0.isFailure }
    guard
      !folded.hasOperand(where: { !$0.isConstant && !$0.isFailure })
        || folded.ownVolatility == .stable && !folded.readsColumns && !folded.containsParameter
          && folded.volatility == .stable && unfolded.needsCatalog
    else { return unfolded }
    do throws(SQLError) {
      let value = try folded.evaluate(row: [], context)
      return folded.grows(into: value) && !unfolded.needsCatalog ? unfolded : .constant(value, folded.type)
    } catch {
      // A tablet could not meet this error again. Nor may a call that has ended its helper process run a second time.
      return error.state != .queryCanceled && (hasFailure || unfolded.needsCatalog || error.state == .helperEnded)
        ? .raising(error, as: folded.type) : unfolded
    }
  }

  /// Whether it is a cast that takes more values in the session's dialect than in that of a tablet.
  private func isCast(thatNeeds context: EvaluationContext, upTo limit: Volatility) -> Bool {
    guard case .cast(let operand, let type, _) = self, limit == .stable, context.settings.dialect >= .postgres18
    else { return false }
    let from = operand.type.kind.element ?? operand.type.kind
    let to = type.kind.element ?? type.kind
    let isExact = [.int2, .int4, .int8, .numeric].contains(to)
    return from == .jsonb ? isExact || [.float4, .float8, .boolean].contains(to) : isExact && from.isText
  }

  /// Whether a plan would be far larger with the value: `repeat('x', 60000000)` is computed where it is needed.
  private func grows(into value: Datum) -> Bool {
    let size = value.heapSizeEstimate
    guard size > 1 << 20 else { return false }
    let before = operands.reduce(0) { sum, operand in
      if case .constant(let datum, _) = operand { sum + datum.heapSizeEstimate } else { sum }
    }
    return size / 4 > before
  }

  package var isConstant: Bool { if case .constant = self { true } else { false } }
  private var isNullConstant: Bool { if case .constant(.null, _) = self { true } else { false } }
  var isFailure: Bool { if case .call(.failure, _, _) = self { true } else { false } }
  private var isCall: Bool { if case .call = self { true } else { false } }

  /// Operands behind one that decides are not even looked at: they may take long to compute.
  private static func foldKleene(
    _ operands: [Expression], decisive: Bool, _ fold: (Expression) -> Expression,
    _ rebuild: ([Expression]) -> Expression
  ) -> Expression {
    var rest: [Expression] = []
    for operand in operands {
      let operand = fold(operand)
      guard case .constant(.bool(let value), _) = operand else {
        rest.append(operand)
        continue
      }
      if value == decisive { return operand }
    }
    if rest.isEmpty { return .constant(.bool(!decisive), .boolean) }
    if rest.allSatisfy(\.isNullConstant) { return .constant(.null, .boolean) }
    return rest.count == 1 ? rest[0] : rebuild(rest)
  }

  /// `= ANY` of a known array is IN, `<> ALL` is NOT IN: these are found by one look-up, and by keys.
  private static func foldQuantified(
    _ id: FunctionID, _ operand: Expression, _ array: Datum, isAll: Bool
  ) -> Expression? {
    guard case .array(let array) = array else { return .constant(.null, .boolean) }
    guard case .comparison(let operation, _)? = FunctionCatalog.function(id)?.implementation,
      operation == (isAll ? .notEqual : .equal)
    else { return nil }
    var elements: [Expression] = []
    for element in array.elements {
      if element.isNull || array.elementType == operand.type.kind {
        elements.append(.constant(element, SQLType(operand.type.kind)))
      } else if let width = IntegerWidth(operand.type.kind), IntegerWidth(array.elementType) != nil,
        let value = try? element.integer()
      {
        // What the operand's type cannot hold is equal to none of its values.
        if let value = try? width.checked(value) { elements.append(.constant(width.datum(value), operand.type)) }
      } else {
        return nil
      }
    }
    return isAll ? .not(.inList(operand, elements)) : .inList(operand, elements)
  }

  private static func foldWhen(
    _ clauses: [WhenClause], _ otherwise: Expression?, _ type: SQLType
  ) -> Expression {
    var (kept, rest) = ([WhenClause](), otherwise)
    for clause in clauses {
      switch clause.condition {
      case .constant(.bool(true), _):
        rest = clause.result
      case .constant: continue
      default:
        kept.append(clause)
        continue
      }
      break
    }
    if kept.isEmpty { return rest ?? .constant(.null, type) }
    return .when(kept, otherwise: rest, type)
  }

  private static func foldCoalesce(_ operands: [Expression], _ type: SQLType) -> Expression {
    var kept: [Expression] = []
    for operand in operands where !operand.isNullConstant {
      kept.append(operand)
      // Nothing behind a constant is ever looked at.
      if operand.isConstant { break }
    }
    if kept.isEmpty { return .constant(.null, type) }
    return kept.count == 1 ? kept[0] : .coalesce(kept, type)
  }
}

extension SQLState {
  /// The process in which a function ran has crashed, or was killed. PostgreSQL calls it `external_routine_exception`.
  package static let helperEnded: SQLState = "38000"
}
