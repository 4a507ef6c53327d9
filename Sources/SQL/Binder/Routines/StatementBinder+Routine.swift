import Expressions
import Plan
import Schema
import SessionState
import Syntax
import Values

extension StatementBinder {
  /// `SELECT f(…)` and `SELECT * FROM f(…)`, where the session runs the statements of `f`; nil for any other query.
  mutating func bindRoutine(_ select: SelectSyntax) throws(SQLError) -> (RoutinePlan<SelectPlan>, [ResultColumn])? {
    guard !isExplaining, let (call, alias, columnAliases, isTable) = select.onlyCall, call.isPlain,
      context.ownFunctions(named: call.name).contains(where: { $0.function.map(FunctionBody.isRoutine) ?? false })
    else { return nil }
    let before = self
    guard let (own, plan) = try? bindRoutine(call, isProcedure: false), own.isRoutine else {
      self = before
      return nil
    }
    let name = alias ?? own.function.name
    var columns = [ResultColumn(name: name, type: own.function.result)]
    let fields = isTable ? context.shapes.fields(of: own.function.result) : nil
    if let fields {
      columns = fields.map { ResultColumn(name: $0.name, type: $0.type) }
    } else if isTable {
      try own.requireColumns()
      columns[0].name = own.function.columns.first?.name ?? name
    }
    for (place, alias) in columnAliases.enumerated() where place < columns.count { columns[place].name = alias }
    return (RoutinePlan(call: plan.call, arguments: plan.arguments, yieldsFields: fields != nil), columns)
  }

  /// `CALL`. It yields one row if the procedure has outputs.
  mutating func bindCall(_ call: FunctionCallSyntax) throws(SQLError) -> (RoutinePlan<SelectPlan>, [ResultColumn]?) {
    guard call.isPlain, let (own, plan) = try bindRoutine(call, isProcedure: true) else {
      var binder = self.binder(clause: "CALL arguments")
      var choice = FunctionChoice(for: call, among: [], in: context)
      choice.addBuiltIn()
      let types = try binder.unsettled(call.arguments).map(\.type)
      guard try choice.best(for: types, domain: { _ in nil }) != nil else {
        throw try binder.undefinedFunction(call).ofProcedure
      }
      let shown = types.map { TypeCatalog.format($0.unmodified) }.joined(separator: ", ")
      throw SQLError(
        .wrongObjectType, "\(call.name.joined(separator: "."))(\(shown)) is not a procedure",
        hint: "To call a function, use SELECT.", at: call.location)
    }
    guard !call.arguments.contains(where: \.hasSubquery) else {
      throw SQLError(.featureNotSupported, "cannot use subquery in CALL argument")
    }
    let columns = own.function.columns.map { ResultColumn(name: $0.name, type: $0.type) }
    return (plan, columns.isEmpty ? nil : columns)
  }

  private mutating func bindRoutine(_ call: FunctionCallSyntax, isProcedure: Bool) throws(SQLError) -> (
    OwnCall, RoutinePlan<SelectPlan>
  )? {
    subqueries = []
    var binder = self.binder(clause: "SELECT")
    guard let own = try binder.resolvedOwnFunction(call, isProcedure: isProcedure) else { return nil }
    absorb(binder)
    var query = SelectPlan(allOf: .nothing, [])
    query.setOutput(own.arguments.map { ("", $0) })
    query.subqueries = takeSubqueries()
    return (
      own, RoutinePlan(call: binder.routine(of: own), arguments: query, yieldsFields: own.function.columns.count > 1)
    )
  }
}

extension SQLError {
  /// The error about a function that does not exist, for a procedure.
  var ofProcedure: SQLError {
    var error = self
    error.message = "procedure" + message.dropFirst("function".count)
    error.hint = hint?.replacingBytes("function", with: "procedure")
    return error
  }
}

extension SelectSyntax {
  /// The function that is all of the query, in its list or in FROM.
  fileprivate var onlyCall: (FunctionCallSyntax, alias: String?, columnAliases: [String], isTable: Bool)? {
    guard items.count == 1, with == nil, values.isEmpty, !isDistinct, setOperation == nil else { return nil }
    if from.isEmpty, isItemsAlone, case .call(let call) = items[0].value { return (call, items[0].name, [], false) }
    var list = self
    list.from = []
    guard from.count == 1, list.isItemsAlone, case .star(let names, _) = items[0].value, names.isEmpty,
      case .functions(let functions, false, let alias, let columnAliases) = from[0], functions.count == 1,
      case .call(let call) = functions[0]
    else { return nil }
    return (call, alias, columnAliases, true)
  }
}

extension FunctionCallSyntax {
  /// Whether it has nothing that only aggregates and window functions take.
  var isPlain: Bool {
    !isStar && !isDistinct && filter == nil && orderBy.isEmpty && window == nil && unsupportedPart == nil
  }

  /// Whether its name is one of PostgreSQL's functions, without a schema or in theirs.
  var isBuiltIn: Bool {
    (name.count == 1 || name[0] == "pg_catalog") && !FunctionCatalog.functions(named: name.last ?? "").isEmpty
  }
}
