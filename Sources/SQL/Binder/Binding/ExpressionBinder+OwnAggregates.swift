import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// An aggregate that a user defined collects its inputs in an array. The gateway then runs the step over each group's array,
/// or the session does where the step is more than an expression.
extension ExpressionBinder {
  /// - Returns: nil where the call is of no such aggregate.
  mutating func ownAggregate(_ call: FunctionCallSyntax) throws(SQLError) -> Expression? {
    guard context.ownFunctions(named: call.name).contains(where: { $0.traits.aggregate != nil }) else { return nil }
    var probe = self
    probe.isInsideAggregate = call.window == nil
    var untyped = probe
    guard let own = try probe.resolvedOwnFunction(call),
      let aggregate = own.context.enteredFunctions.last.flatMap({ context.catalog.tables[$0] })?.traits.aggregate
    else { return nil }
    guard call.argumentNames.isEmpty, !call.isWithinGroup else {
      throw .unsupported("this call of an aggregate", at: call.location)
    }
    var collecting = call
    (collecting.name, collecting.isStar) = (["pg_catalog", "array_agg"], false)
    let types = own.function.parameters.map(\.type)
    // The first input may become the state, so the inputs have the declared types.
    var arguments = call.arguments
    for (place, given) in try untyped.unsettled(call.arguments).enumerated()
    where given.type.kind != types[place].kind && !types[place].holdsRows {
      arguments[place] = .cast(arguments[place], TypeNameSyntax(types[place]), at: nil)
    }
    collecting.arguments = [.row(arguments, at: nil)]
    // With DISTINCT the order has to be by the argument.
    if call.isDistinct, call.arguments.count == 1, call.orderBy.count == 1 {
      let (argument, key) = (try probe.bind(call.arguments[0]), try probe.bind(call.orderBy[0].expression))
      if argument.isSame(as: key) { collecting.orderBy[0].expression = collecting.arguments[0] }
    }
    let inputs = try function(collecting)

    let declared = own.context.enteredFunctions.last.flatMap { context.catalog.tables[$0]?.function }?.parameters ?? []
    var state = aggregate.state
    if state.kind.isPolymorphic {
      state = SQLType(try Polymorphism(declared.map(\.type.kind), types.map(\.kind)).actual(state.kind, for: .unknown))
        .shaped(like: own.arguments)
    }
    var first = Expression.constant(.null, state)
    if let text = aggregate.initial {
      first = try coerce(.constant(.text(text), .unknown), to: state, .explicit, at: nil)
      let step = context.catalog.tables[TableID(aggregate.step)]?.function
      first = checked(first, as: step?.parameters.first?.declared)
    }
    var operands = [Expression.column(0, state)]
    for (place, given) in try probe.unsettled(arguments).enumerated() {
      let field = Expression.column(place + 1, given.type.kind == .unknown ? .text : given.type)
      operands.append(try coerce(field, to: types[place], .explicit, at: nil))
    }
    let last = try fold(inputs, from: first, by: aggregate.step, of: own, operands)
    guard let final = aggregate.final else { return last }
    guard let object = context.catalog.tables[TableID(final)] else {
      return try part(final, of: own, [.column(0, state)]).replacing { if case .column = $0 { last } else { nil } }
    }
    // It runs once for each group, like any function over an aggregate's value.
    let syntax = FunctionCallSyntax(name: [object.name], arguments: [.constant(.null, at: nil)])
    return try value(of: try ownCall(syntax, among: [object], [last]))
  }

  /// The state after all inputs.
  /// - Parameter operands: of the step, over the state and the fields of an input.
  private mutating func fold(
    _ inputs: Expression, from first: Expression, by id: UInt32, of aggregate: OwnCall, _ operands: [Expression]
  ) throws(SQLError) -> Expression {
    let object = context.catalog.tables[TableID(id)]
    let isStrict = object?.function?.isStrict ?? FunctionCatalog.function(FunctionID(id))?.isStrict ?? false
    do throws(SQLError) {
      let step = try coerce(try part(id, of: aggregate, operands), to: first.type, .assignment, at: nil)
      if !step.callsRoutine { return .fold(inputs, from: first, by: step, isStrict: isStrict) }
    } catch {
      guard error.state == .featureNotSupported, object != nil else { throw error }
    }
    guard let object, subqueries != nil else { throw .unsupported("this aggregate in \(clause)") }
    var binder = ExpressionBinder(context: aggregate.context, parameters: parameters)
    let syntax = FunctionCallSyntax(name: [object.name], arguments: operands.map { _ in .constant(.null, at: nil) })
    let step = try binder.ownCall(syntax, among: [object], operands)
    parameters = binder.parameters
    let source = SlotSource.fold(routine(of: step), operands: step.arguments, inputs: inputs, first: first)
    return sessionCall(source, of: step.id, first.type)
  }

  /// A call of an aggregate's step or final function.
  private mutating func part(_ id: UInt32, of aggregate: OwnCall, _ arguments: [Expression]) throws(SQLError)
    -> Expression
  {
    let name =
      FunctionCatalog.function(FunctionID(id)).map { ["pg_catalog", $0.name] } ?? [StoredQuery.name(of: TableID(id))]
    let columns = arguments.enumerated().map { ScopeColumn(name: "a\($0)", type: $1.type, value: $1) }
    var binder = ExpressionBinder(
      context: aggregate.context, scopes: Scopes([Scope(name: "", columns: columns)]), parameters: parameters)
    (binder.clause, binder.rowsAreMany) = ("an aggregate", true)
    let bound = try binder.function(
      FunctionCallSyntax(name: name, arguments: columns.map { .column([$0.name], at: nil) }))
    parameters = binder.parameters
    return bound
  }
}
