import Expressions
import Plan
import Schema
import SessionState
import Syntax
import Values

/// Turns a program that only assigns, branches and returns into an expression, which tablets can evaluate.
///
/// It runs the program with expressions for values. Anything that could have an effect, or read a table, makes it give up.
struct ProgramInliner {
  private indirect enum Outcome {
    case value(Expression)
    case choice(Expression, Outcome, Outcome)

    /// The expression for a part of the result; nil where a result lacks that part.
    func expression(_ part: (Expression) -> Expression?) -> Expression? {
      switch self {
      case .value(let value): return part(value)
      case .choice(let condition, let yes, let no):
        guard let first = yes.expression(part), let second = no.expression(part) else { return nil }
        if first.isSame(as: second) { return first }
        return .when([WhenClause(condition: condition, result: first)], otherwise: second, first.type)
      }
    }
  }

  private let function: FunctionDescriptor
  private let program: Program
  private let context: BindingContext
  private var declared: [DeclaredType?]
  /// Of `NEW` and `OLD`, by their numbers.
  private var tables: [Int: DeclaredType] = [:]
  /// Each branch runs the rest of the program again.
  private var stepsLeft = 200
  /// The variables that get a value which may fail, and those that are read. The expression would lack an unread one's error.
  private var fallible: Set<Int> = []
  private var read: Set<Int> = []

  private init?(_ function: FunctionDescriptor, in context: BindingContext) {
    guard function.traits.settings.isEmpty, !function.returnsSet, function.columns.isEmpty,
      let program = try? Program(function)
    else { return nil }
    self.function = function
    (self.program, self.context) = (program, context)
    declared = program.variables.indices.map { function.parameters.dropFirst($0).first?.declared }
  }

  private var startValues: [Expression] {
    program.variables.indices.map { $0 == program.found ? .constant(.bool(false), .boolean) : .constant(.null, .text) }
  }

  private mutating func outcome(_ values: [Expression]) -> Outcome? {
    let outcome = run([Program.Action.block(program.block)], values)
    return fallible.isSubset(of: read) ? outcome : nil
  }

  static func value(of call: OwnCall) -> Expression? {
    guard var inliner = ProgramInliner(call.function, in: call.context) else { return nil }
    var binder = inliner.binder()
    let outcome = inliner.outcome(call.arguments + inliner.startValues.dropFirst(call.arguments.count))
    let value = outcome?.expression { try? binder.assigned($0, to: call.function.result, call.function.declaredResult) }
    return value.flatMap { $0.isVolatile ? nil : try? binder.bounded($0, at: nil) }
  }

  /// What a `BEFORE UPDATE` trigger makes of a row.
  /// - Parameter row: the new value of each column, over the old row.
  static func row(
    _ row: [Expression], after trigger: TriggerDescriptor, of table: TableDescriptor, in caller: BindingContext
  ) -> [Expression]? {
    guard let object = trigger.functionObject(in: caller.catalog), let function = object.function else { return nil }
    var context = caller
    context.enter(FunctionContext(of: object))
    (context.names, context.commonTables, context.isStored) = (nil, [:], false)
    guard var inliner = ProgramInliner(function, in: context), let first = inliner.program.firstOfTrigger else {
      return nil
    }
    var binder = inliner.binder()
    let visible = table.columns.indices.filter { !table.columns[$0].isHidden }
    let names = visible.map { table.columns[$0].name }
    guard let new = try? binder.record(visible.map { row[$0] }, names: names),
      let old = try? binder.record(visible.map { .column($0, table.columns[$0].type) }, names: names)
    else { return nil }
    for (place, variable) in TriggerVariable.allCases.enumerated() where variable == .new || variable == .old {
      inliner.tables[first + place] = DeclaredType(table.id)
    }
    var values = inliner.startValues
    for (place, variable) in TriggerVariable.allCases.enumerated() {
      let (value, type) = variable.value(in: trigger, of: table, .update)
      values[first + place] = variable == .new ? new : variable == .old ? old : .constant(value, type)
    }
    // The expression computes a variable only in the branches that read it, and would lack its error in the others.
    guard var outcome = inliner.outcome(values), inliner.fallible.isEmpty else { return nil }
    if let test = trigger.conditionFunction(on: table) {
      guard var own = ProgramInliner(test, in: caller), case .value(let condition)? = own.outcome([new, old]),
        !condition.isVolatile
      else { return nil }
      outcome = .choice(condition, outcome, .value(new))
    }
    var result = row
    let hasCollation = table.columns.contains { $0.type.kind.equatesOtherBytes }
    for (place, position) in visible.enumerated() {
      let value = outcome.expression { returned in
        guard case .call(.record, let operands, _) = returned, returned.type == new.type || returned.type == old.type
        else { return nil }
        return operands[place + 1]
      }
      guard let value, !value.isLarger(than: 2_000), value.computes(row[position]) else { return nil }
      // The column tests only the value that it gets in the end.
      let (column, given) = (table.columns[position], row[position])
      if column.domain != nil, !column.isGenerated, !value.isSame(as: given),
        !given.isSame(as: .column(position, column.type))
      {
        return nil
      }
      // A row that an expression makes has no collations.
      if hasCollation, value.contains(where: { if case .call(.record, _, _) = $0 { true } else { false } }) {
        return nil
      }
      result[position] = value
    }
    return result
  }

  private func binder(_ variables: RoutineVariables? = nil) -> ExpressionBinder {
    var context = context
    context.arguments = variables
    var binder = ExpressionBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
    binder.rowsAreMany = true
    return binder
  }

  private mutating func run(_ actions: [Program.Action], _ given: [Expression]) -> Outcome? {
    stepsLeft -= 1
    guard stepsLeft > 0, let action = actions.first else { return nil }
    let rest = Array(actions.dropFirst())
    var values = given
    switch action {
    case .block(let block) where block.handlers.isEmpty:
      for number in block.variables { guard declare(number, in: &values) else { return nil } }
      return run(block.body.map(\.action) + rest, values)
    case .assign(let target, let fragment):
      guard let value = bind(fragment, values), assign(value, to: target, in: &values) else { return nil }
      return run(rest, values)
    case .choose(let branches, let otherwise):
      guard let branch = branches.first else { return otherwise.flatMap { run($0.map(\.action) + rest, values) } }
      guard let condition = bind(branch.condition, values), condition.type == .boolean, !condition.isVolatile else {
        return nil
      }
      let (yes, no) = (
        branch.body.map(\.action) + rest, [.choose(Array(branches.dropFirst()), otherwise: otherwise)] + rest
      )
      let known = StatementBinder(context: context, parameters: ParameterTypes(count: 0, given: [])).folded(condition)
      if case .constant = known { return run(known.isNeverTrue ? no : yes, values) }
      guard let first = run(yes, values), let second = run(no, values) else { return nil }
      return .choice(condition, first, second)
    case .return(let fragment?), .result(let fragment):
      return bind(fragment, values, isLast: true).map { .value($0) }
    default: return nil
    }
  }

  /// - Parameter isLast: whether nothing reads the variables afterwards.
  private mutating func bind(_ fragment: Fragment, _ values: [Expression], isLast: Bool = false) -> Expression? {
    guard case .select(let query) = fragment.statement.syntax, let syntax = FunctionBody(query: query).expression
    else { return nil }
    var variables = RoutineVariables(fragment.names, conflict: .useVariable)
    variables.values = values
    variables.declared = declared.indices.map { tables[$0] ?? declared[$0] }
    read.formUnion(fragment.mentioned)
    var binder = self.binder(variables)
    guard let bound = try? binder.bindUnsettled(syntax), binder.parameters.slots.isEmpty, !binder.dependsOnTime,
      !bound.isLarger(than: 20_000), !bound.callsRoutine
    else { return nil }
    if isLast, case .column = syntax { return bound }
    // A copy of a volatile value would be another value.
    return bound.isVolatile && fragment.mentioned.contains { values[$0].isVolatile } ? nil : bound
  }

  private mutating func declare(_ number: Int, in values: inout [Expression]) -> Bool {
    let variable = program.variables[number]
    guard case .named(let name) = variable.type, let type = try? context.type(of: variable, named: name, in: function),
      !type.type.holdsRows,
      variable.cursor == nil, variable.initial != nil || type.declared == nil
    else { return false }
    let initial = variable.initial.map { bind($0, values) } ?? .constant(.null, type.type)
    (values[number], declared[number]) = (.constant(.null, type.type), type.declared)
    return initial.map { assign($0, to: Program.Target(variable: number), in: &values) } ?? false
  }

  private mutating func assign(_ value: Expression, to target: Program.Target, in values: inout [Expression]) -> Bool {
    let (number, old) = (target.variable, values[target.variable])
    var binder = self.binder()
    if program.variables[number].isNotNull { return false }
    guard let name = target.fields.first else {
      if program.variables[number].isUntyped {
        values[number] = value
        return true
      }
      guard !old.type.holdsRows, let new = try? binder.assigned(value, to: old.type, declared[number]),
        !new.callsRoutine, let collated = try? context.value(new, collatedLike: old.type.kind)
      else {
        return false
      }
      if !new.operands.isEmpty { fallible.insert(number) }
      values[number] = collated
      return true
    }
    guard target.fields.count == 1, case .call(.record, var operands, let type) = old,
      let place = context.shapes.fields(of: type)?.firstIndex(where: { $0.name == name }),
      let new = try? binder.assigned(value, to: operands[place + 1].type, nil), new.computes(operands[place + 1])
    else { return false }
    operands[place + 1] = new
    values[number] = .call(.record, operands, type)
    return true
  }
}

extension Expression {
  /// Whether it has the errors of a value that it replaces: that has none, or is computed in any case.
  fileprivate func computes(_ former: Expression) -> Bool {
    if former.operands.isEmpty || isSame(as: former) { return true }
    switch self {
    case .call, .cast: return operands.contains { $0.computes(former) }
    default: return false
    }
  }
}
