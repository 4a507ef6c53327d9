import Expressions
import Plan
import Schema
import SessionState
import Syntax
import Values

extension StatementBinder {
  /// `SELECT f(…)` and `SELECT * FROM f(…)`, where `f` changes data or has several statements; nil for any other query.
  /// Such a function is called in no other place: there it might run though its value is not wanted, or once for many rows.
  mutating func bindRoutine(_ select: SelectSyntax) throws(SQLError) -> (RoutinePlan, [ResultColumn])? {
    guard let (call, alias, columnAliases, isTable) = select.onlyCall, !call.isBuiltIn,
      context.ownFunctions(named: call.name).contains(where: { $0.function.map(FunctionBody.isRoutine) ?? false })
    else { return nil }
    let before = self
    subqueries = []
    var binder = self.binder(clause: "SELECT")
    guard let own = try binder.resolvedOwnFunction(call), FunctionBody.isRoutine(own.function) else {
      self = before
      return nil
    }
    absorb(binder)
    let (function, arguments) = (own.function, own.arguments)
    if arguments.contains(where: \.type.holdsRows) {
      throw .unsupported("a row as the argument of a function that changes data or has several statements")
    }
    var query = SelectPlan(
      source: .nothing, filter: nil, shape: .plain(arguments), sort: [], isDistinct: false, limit: nil, offset: nil,
      visibleCount: arguments.count, columns: arguments.map { ResultColumn(name: "", type: $0.type) })
    query.subqueries = takeSubqueries()
    let name = alias ?? function.name
    var columns = [ResultColumn(name: name, type: function.result)]
    let fields = isTable ? context.shapes.fields(of: function.result) : nil
    if let fields {
      columns = fields.map { ResultColumn(name: $0.name, type: $0.type) }
    } else if isTable, let only = function.columns.first {
      columns[0].name = only.name
    }
    for (place, alias) in columnAliases.enumerated() where place < columns.count { columns[place].name = alias }
    var plan = RoutinePlan(
      function: function, arguments: query, types: columns.map(\.type), yieldsFields: fields != nil)
    plan.context = own.context.function
    return (plan, columns)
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
  /// Whether its name is one of PostgreSQL's functions, without a schema or in theirs.
  var isBuiltIn: Bool {
    (name.count == 1 || name[0] == "pg_catalog") && !FunctionCatalog.functions(named: name.last ?? "").isEmpty
  }
}
