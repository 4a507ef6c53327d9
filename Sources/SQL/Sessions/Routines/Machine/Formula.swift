import Binder
import Expressions
import Keys
import Plan
import Schema
import SessionState
import Values

/// An expression that reads no table, compiled over the values of a frame: first its calls of the session, then the rest.
///
/// Parameter `n` of its plan is value `n` of the frame. The results of the calls lie behind the variables.
final class Formula {
  /// Expressions that the machine computes in one go.
  final class Terms {
    private let expressions: [Expression]
    /// Whether they need a thread for queries (`CostBudget`).
    let isCostly: Bool
    /// Made at the first use, as compiling a pattern is costly, too.
    private var compiled: [CompiledExpression] = []

    var count: Int { expressions.count }

    /// - Parameter values: it changes none. As `inout`, like the terms below, they are read without counting a reference.
    @inline(__always)
    func value(_ number: Int, over values: inout Row, _ context: EvaluationContext) throws(SQLError) -> Datum {
      if compiled.isEmpty { compiled = expressions.map { CompiledExpression($0) } }
      return try Self.value(number, of: &compiled, over: &values, context)
    }

    @inline(never)
    private static func value(
      _ number: Int, of terms: inout [CompiledExpression], over values: inout Row, _ context: EvaluationContext
    ) throws(SQLError) -> Datum {
      try terms[number].evaluate(values, context)
    }

    init(_ overParameters: [Expression]) {
      expressions = overParameters.map { expression in
        expression.replacing { if case .parameter(let number, let type) = $0 { .column(number, type) } else { nil } }
      }
      var budget = CostBudget()
      budget.charge(expressions)
      isCostly = !budget.holds
    }
  }

  final class Call {
    /// Where its result goes.
    let register: Int
    let source: SlotSource
    /// Set for a function that the machine calls by itself.
    let function: RoutineCall?
    /// The conditions under which it runs, then the arguments of such a function.
    let terms: Terms
    let conditionCount: Int
    var site: CallSite?

    init(_ source: SlotSource, into register: Int, if guards: [Expression]) {
      (self.register, self.source) = (register, source)
      let conditions = guards.filter { if case .constant(.bool(true), _) = $0 { false } else { true } }
      conditionCount = conditions.count
      if case .routine(let call, let arguments) = source, call.runsInMachine {
        (function, terms) = (call, Terms(conditions + arguments))
      } else {
        (function, terms) = (nil, Terms(conditions))
      }
    }
  }

  let stamp: RoutineEnvironment.Stamp
  /// `RoutineFrame.firstPath`.
  private let path: SearchPath?
  /// Set where the plan holds only for the transaction that began then.
  private let transactionTime: Int64?
  /// The variables that it reads and that may get another type, with the types that they had.
  private let premises: [(variable: Int, type: SQLType)]
  /// False for a fragment that has to run as a statement.
  private(set) var isSimple = false
  private(set) var calls: [Call] = []
  private(set) var registerCount = 0
  /// The value alone, or the operands of `edit`.
  private(set) var terms = Terms([])
  private(set) var edit: ArrayEdit?
  private(set) var type = SQLType.text
  /// Whether each value has to tell the fields of its rows.
  private(set) var lacksShape = false
  /// What one evaluation takes of the machine's fuel.
  private(set) var cost = 1

  init(
    _ operand: RoutineCode.Operand, _ plan: BoundStatement, in frame: RoutineFrame, _ environment: RoutineEnvironment
  ) {
    stamp = environment.stamp
    path = frame.firstPath
    transactionTime = plan.isReusable ? nil : environment.context.transactionTime
    premises = operand.fragment.mentioned.compactMap { number in
      let (variable, type) = (frame.program.variables[number], frame.declarations[number].type)
      if case .like = variable.type { return (number, type) }
      return type.holdsRows || variable.isUntyped ? (number, type) : nil
    }
    guard let columns = plan.columns, columns.count == 1, plan.changes.isEmpty, let value = gatherCalls(of: plan)
    else { return }
    // The functions of one statement share its snapshot.
    if operand.isStatement, calls.count(where: { $0.function != nil && !$0.source.isVolatile }) > 1 { return }
    (isSimple, type) = (true, columns[0].type)
    lacksShape = type.holdsRows && !type.hasShape
    var operands = [value]
    if let target = operand.target, frame.declarations[target].declared == nil, frame.declarations[target].type == type,
      !lacksShape, let found = ArrayEdit(value, of: target)
    {
      (edit, operands) = (found, Array(value.operands.dropFirst()))
    }
    terms = Terms(operands)
    let all = operands + calls.flatMap(\.source.arguments)
    cost = terms.isCostly || !all.allSatisfy(\.isShortArithmetic) ? RoutineMachine.linearCost : 1
  }

  /// - Returns: the value, over parameters; nil where the plan is more than one row of expressions.
  private func gatherCalls(of plan: BoundStatement) -> Expression? {
    let query: SelectPlan
    switch plan.body {
    case .select(let own): query = own
    case .routine(let own) where !own.yieldsFields && !own.call.function.returnsSet: query = own.arguments
    default: return nil
    }
    guard query.isRowOfValues else { return nil }
    for (place, slot) in plan.slots.enumerated() {
      if case .outerColumn = slot { continue }
      calls.append(Call(slot, into: plan.userParameterCount + place, if: []))
    }
    registerCount = plan.userParameterCount + plan.slots.count
    var results: [Expression?] = []
    for given in query.subqueries {
      let subquery = given.mappingInputs { $0.putting(results) }
      guard case .call(let source) = subquery.kind else { return nil }
      let arguments = source.arguments.map { argument in
        argument.replacing { node in
          guard case .parameter(let number, _) = node else { return nil }
          return subquery.outer.first { $0.parameter == number }?.value
        }
      }
      results.append(add(source.with(arguments: arguments), of: subquery.type, if: subquery.guards))
    }
    let values = query.shape.projection.prefix(query.visibleCount).map { $0.putting(results) }
    guard case .routine(let own) = plan.body else { return values.first }
    return add(.routine(own.call, values), of: own.call.function.result, if: [])
  }

  private func add(_ source: SlotSource, of type: SQLType, if guards: [Expression]) -> Expression {
    calls.append(Call(source, into: registerCount, if: guards))
    registerCount += 1
    return .parameter(registerCount - 1, type)
  }

  func holds(in frame: RoutineFrame, _ environment: RoutineEnvironment) -> Bool {
    guard stamp == environment.stamp else { return false }
    if let path, path != frame.firstPath { return false }
    if let transactionTime, transactionTime != environment.context.transactionTime { return false }
    for premise in premises where !frame.declarations[premise.variable].type.isSame(as: premise.type) { return false }
    return true
  }
}

extension RoutineCall {
  /// Whether it gives one value, by a program.
  var runsInMachine: Bool { !function.returnsSet && SessionRoutine(id) == nil }
}

extension Expression {
  /// Whether it is a few operations on values of a fixed size.
  fileprivate var isShortArithmetic: Bool {
    !isLarger(than: 32)
      && !contains { node in
        switch node.type.representation {
        case .boolean, .int2, .int4, .int8, .float4, .float8, .date, .timestamp, .timestampTZ, .oid: false
        default: true
        }
      }
  }
}
