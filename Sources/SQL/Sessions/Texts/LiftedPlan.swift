import Binder
import Expressions
import Plan
import Schema
import Syntax
import Values

/// The plan of all texts that differ only in their lifted literals.
final class LiftedPlan: Sendable {
  /// With parameters, and with the text that it was first made of.
  let statement: ParsedScript.Statement
  let plan: BoundStatement
  /// False where it has a value of the session that made it.
  let isShareable: Bool
  /// For each literal of the text, whether it is lifted.
  let mask: [Bool]
  private let literals: [LiftedLiteral]
  /// Conversions that the binder would have made of the literals. They fail even where no row is changed.
  private let conversions: [Expression]

  enum Outcome {
    case made(LiftedPlan)
    /// The statement itself cannot be planned.
    case fails
    /// It is better planned with its literals, or only with them.
    case isWorse
  }

  /// - Parameter mask: the literals that are to be lifted.
  static func make(
    _ written: ParsedScript.Statement, _ shape: TextShape, mask: [Bool], context: () -> BindingContext
  ) -> Outcome {
    let plainContext = context()
    guard let plain = try? CachedStatement.bind(written, given: [], context: plainContext) else { return .fails }
    var lifter = LiteralLifter(shape, in: plainContext)
    guard let statement = lifter.lift(written), lifter.mask == mask,
      let plan = lifter.literals.isEmpty
        ? plain : try? CachedStatement.bind(statement, given: lifter.types, context: context()),
      plan.isShareable, let assignments = plan.body.assignments,
      plan.yieldsSameColumns(as: plain)
    else { return .isWorse }
    return .made(
      LiftedPlan(statement, plan, lifter, assignments, isShareable: !plainContext.sessionUse.isNoted))
  }

  private init(
    _ statement: ParsedScript.Statement, _ plan: BoundStatement, _ lifter: LiteralLifter,
    _ assignments: [Assignment],
    isShareable: Bool
  ) {
    self.statement = statement
    self.plan = plan
    literals = lifter.literals
    mask = lifter.mask
    self.isShareable = isShareable
    conversions = assignments.map(\.value).filter(\.convertsParameter)
  }

  /// The parameters for one text.
  /// - Returns: nil where a literal does not fit its place: the text's own plan then says what is wrong, and where.
  func parameters(of shape: TextShape, _ format: FormatSettings, now: Int64) -> [Datum]? {
    var values: [Datum] = []
    values.reserveCapacity(literals.count)
    for (literal, type) in zip(literals, plan.parameterTypes) {
      guard let value = shape.constant(literal).value(as: type, format, now: now) else { return nil }
      values.append(value)
    }
    if conversions.isEmpty { return values }
    let context = EvaluationContext(statementTime: now, transactionTime: now, settings: format, parameters: values)
    return conversions.allSatisfy { (try? $0.evaluate(row: [], context)) != nil } ? values : nil
  }
}

extension BoundStatement {
  /// Whether it is a plain SELECT, INSERT, UPDATE or DELETE that takes no value from its session when it runs.
  var isShareable: Bool { isReusable && !hasSessionSlots && changes.isEmpty && body.assignments != nil }
}

extension BoundStatement.Body {
  /// What it assigns to stored rows; nil for a statement whose literals are not lifted.
  fileprivate var assignments: [Assignment]? {
    switch self {
    case .select: []
    case .change(let plan): plan.direct != nil || !plan.isJoined && plan.subqueries.isEmpty ? plan.assignments : nil
    case .insert(let plan): if case .update(let assignments, _) = plan.onConflict { assignments } else { [] }
    case .explain, .routine, .utility: nil
    }
  }
}

extension Expression {
  /// Whether it gives a parameter the length or the precision of a type.
  fileprivate var convertsParameter: Bool {
    guard case .cast(.parameter, let type, _) = self else { return false }
    return type.modifier != .none
  }
}
