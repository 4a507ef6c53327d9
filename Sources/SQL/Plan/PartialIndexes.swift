import Expressions
import Schema
import Values

extension TableDescriptor {
  /// The conditions that every row with an entry in an index satisfies.
  package func predicateParts(of index: IndexDescriptor) -> [Expression] {
    ownPredicate(of: index)?.expression.withoutRecord.conjuncts ?? []
  }

  /// Whether every row with an entry satisfies a condition, so that a scan of the index need not test it.
  package func index(_ index: IndexDescriptor, guarantees condition: Expression) -> Bool {
    predicateParts(of: index).contains { $0.isEquivalent(to: condition) }
  }

  /// Whether every row that the conditions let through has an entry.
  package func index(_ index: IndexDescriptor, hasRowsOf conditions: [Expression]) -> Bool {
    if let scope = scope(of: index),
      !conditions.contains(where: { partitions(leftBy: $0)?.isSubset(of: scope.numbers) ?? false })
    {
      return false
    }
    return predicateParts(of: index).allSatisfy(conditions.imply)
  }

  /// The columns of each conjunct whose parameters decide if a partial index has all rows.
  package func columnsThatMayChooseIndex(for conjuncts: [Expression]) -> [Set<Int>] {
    indexes.flatMap { index -> [Set<Int>] in
      let open = predicateParts(of: index).filter { !conjuncts.imply($0) }.map(\.columnsUsed)
      return open.allSatisfy { used in conjuncts.contains { $0.containsParameter && $0.columnsUsed == used } }
        ? open : []
    }
  }
}

extension [Expression] {
  /// Whether a part of a predicate is true of every row for which all of these are. It may miss that, and never errs the other way.
  package func imply(_ part: Expression) -> Bool {
    if contains(where: { $0.implies(part) }) { return true }
    switch part {
    case .or(let branches): return branches.contains(where: imply)
    case .and(let parts): return parts.allSatisfy(imply)
    default: return false
    }
  }
}

extension Expression {
  fileprivate func implies(_ part: Expression) -> Bool {
    if isEquivalent(to: part) { return true }
    if case .or(let branches) = self { return branches.allSatisfy { $0.conjuncts.imply(part) } }
    if case .not(.or(let branches)) = self { return branches.map(Expression.not).imply(part) }
    if case .not(.isNull(let operand)) = part, needsValue(of: operand) { return true }
    if case .inList(let operand, let values) = self {
      return operand.isKnownByEquality && values.count <= Self.triedValuesMax
        && values.allSatisfy { part.holds(where: operand, is: $0) }
    }
    guard let (operand, comparison, value) = comparisonWithConstant else { return false }
    if comparison == .equal { return operand.isKnownByEquality && part.holds(where: operand, is: value) }
    // What holds at a bound holds beyond it. Texts are left out, as the two may have different collations.
    guard operand.type.representation != .text, let (tested, other, _) = part.comparisonWithConstant,
      tested.isSame(as: operand)
    else { return false }
    let sides: [[Comparison]] = [[.greater, .greaterOrEqual], [.less, .lessOrEqual]]
    return sides.contains { $0.contains(comparison) && $0.contains(other) } && part.holds(where: operand, is: value)
  }

  private static let triedValuesMax = 100

  /// Whether it is true only where an operand is not NULL.
  private func needsValue(of operand: Expression) -> Bool {
    switch self {
    case .call(let function, let operands, _):
      Comparison(function) != nil && operands.contains { $0.isSame(as: operand) }
    case .inList(let tested, _): tested.isSame(as: operand)
    default: false
    }
  }

  private var comparisonWithConstant: (operand: Expression, Comparison, value: Expression)? {
    switch self {
    case .column: return (self, .equal, .constant(.bool(true), .boolean))
    case .not(let operand): return (operand, .equal, .constant(.bool(false), .boolean))
    case .isBool(let operand, let expected): return (operand, .equal, .constant(.bool(expected), .boolean))
    default: break
    }
    guard case .call(let function, let operands, _) = self, operands.count == 2, let comparison = Comparison(function)
    else { return nil }
    let values = operands.map(\.withLiteralsFolded)
    if case .constant = values[1] { return (operands[0], comparison, values[1]) }
    if case .constant = values[0] { return (operands[1], comparison.commuted, values[0]) }
    return nil
  }

  /// Whether no function can tell two equal values of its type apart, as one can with 1.0 and 1.00.
  private var isKnownByEquality: Bool {
    switch type.representation {
    case .boolean, .int2, .int4, .int8, .oid, .uuid, .date, .time, .timestamp, .timestampTZ: true
    case .text: !type.kind.hasLooseEquality
    default: false
    }
  }

  /// Whether it is true, whatever else the row has, where an operand has a constant value.
  private func holds(where operand: Expression, is value: Expression) -> Bool {
    guard case .constant(let datum, let type) = value, !datum.isNull, !type.kind.hasLooseEquality, operand.readsColumns
    else { return false }
    let integers: [TypeKind] = [.int2, .int4, .int8]
    let known: Expression
    if integers.contains(type.kind), integers.contains(operand.type.kind) {
      known = .cast(value, to: operand.type, isExplicit: false)
    } else if type.kind == operand.type.kind || type.kind == .text && operand.type.kind == .varchar {
      known = .constant(datum, operand.type)
    } else {
      return false
    }
    let context = EvaluationContext(statementTime: 0, transactionTime: 0)
    let tested = replacing { $0.isSame(as: operand) ? known : nil }.withLiteralsFolded
    guard tested.isCheap, case .constant(.bool(true), _) = tested.foldConstants(context, includingStable: false)
    else { return false }
    return true
  }
}
