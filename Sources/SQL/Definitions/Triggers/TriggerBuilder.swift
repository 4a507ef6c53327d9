import Binder
import Expressions
import Keys
import Schema
import Syntax
import Values

/// Turns `CREATE TRIGGER` into a trigger of a table or a view.
struct TriggerBuilder {
  let table: TableDescriptor
  let context: BindingContext

  func build(_ syntax: CreateTriggerSyntax) throws(SQLError) -> TriggerDescriptor {
    var trigger = syntax.trigger
    try requireFitsRelation(trigger)
    if trigger.isForEachRow, trigger.operations.contains(.truncate) {
      throw SQLError(.featureNotSupported, "TRUNCATE FOR EACH ROW triggers are not supported")
    }
    if trigger.timing == .instead {
      let fault: String? =
        !trigger.isForEachRow
        ? "must be FOR EACH ROW"
        : syntax.condition != nil
          ? "cannot have WHEN conditions" : syntax.columns.isEmpty ? nil : "cannot have column lists"
      if let fault { throw SQLError(.featureNotSupported, "INSTEAD OF triggers \(fault)") }
    }
    if trigger.hasTransitionTable { try requireTransitions(trigger, hasColumns: !syntax.columns.isEmpty) }
    if let condition = syntax.condition { try add(condition, to: &trigger) }
    trigger.function = try function(syntax.function)
    for name in syntax.columns {
      let id = table.columns[try table.requirePosition(of: name)].id
      if trigger.columns.contains(id) {
        throw SQLError(.duplicateColumn, "column \"\(name)\" specified more than once")
      }
      trigger.columns.append(id)
    }
    return trigger
  }

  private func requireFitsRelation(_ trigger: TriggerDescriptor) throws(SQLError) {
    let detail: String
    switch table.syntaxType {
    case .table:
      guard trigger.timing == .instead else { return }
      detail = "Tables cannot have INSTEAD OF triggers."
    case .view where trigger.isForEachRow && trigger.timing != .instead:
      detail = "Views cannot have row-level BEFORE or AFTER triggers."
    case .view where trigger.operations.contains(.truncate): detail = "Views cannot have TRUNCATE triggers."
    case .view where trigger.hasTransitionTable: detail = "Triggers on views cannot have transition tables."
    case .view: return
    default: throw SQLError(.wrongObjectType, "relation \"\(table.name)\" cannot have triggers")
    }
    throw SQLError(.wrongObjectType, "\"\(table.name)\" is a \(table.syntaxType.rawValue)", detail: detail)
  }

  private func requireTransitions(_ trigger: TriggerDescriptor, hasColumns: Bool) throws(SQLError) {
    guard trigger.timing == .after else {
      throw SQLError("42P17", "transition table name can only be specified for an AFTER trigger")
    }
    if trigger.operations.contains(.truncate) {
      throw SQLError(.featureNotSupported, "TRUNCATE triggers with transition tables are not supported")
    }
    guard trigger.operations.count == 1, !hasColumns else {
      let what = hasColumns ? "column lists" : "more than one event"
      throw SQLError(.featureNotSupported, "transition tables cannot be specified for triggers with \(what)")
    }
    if trigger.newTable != nil, trigger.operations == [.delete] {
      throw SQLError("42P17", "NEW TABLE can only be specified for an INSERT or UPDATE trigger")
    }
    if trigger.oldTable != nil, trigger.operations == [.insert] {
      throw SQLError("42P17", "OLD TABLE can only be specified for a DELETE or UPDATE trigger")
    }
    if trigger.oldTable == trigger.newTable {
      throw SQLError("42P17", "OLD TABLE name and NEW TABLE name cannot be the same")
    }
  }

  private func function(_ names: [String]) throws(SQLError) -> TableID {
    try context.requireUsage(ofSchema: names.dropLast().last)
    let shown = names.joined(separator: ".")
    guard let object = try context.ownFunction(withoutParameters: names) else {
      if let builtIn = BuiltInTrigger.allCases.first(where: { $0.name == names.last }) {
        let isFound =
          Extension.owning(builtIn.rawValue) == nil
          ? names.count == 1 || names[0] == "pg_catalog"
          : context.isOfExtension(FunctionCallSyntax(name: names, arguments: []))
        if isFound { return TableID(builtIn.rawValue) }
      }
      throw SQLError(.undefinedFunction, "function \(shown)() does not exist")
    }
    try context.rights.require(.execute, on: object)
    guard object.function?.isTrigger == true else {
      throw SQLError("42P17", "function \(shown) must return type trigger")
    }
    return object.id
  }

  // MARK: - WHEN

  private func add(_ condition: ExpressionSyntax, to trigger: inout TriggerDescriptor) throws(SQLError) {
    let count = table.columns.count
    var (context, new) = (context, try Scope(table: table, alias: "new", at: nil))
    (context.calledFunctions, new.offset) = (CalledFunctions(), count)
    let scopes = Scopes([try Scope(table: table, alias: "old", at: nil), new])
    var binder = ExpressionBinder(context: context, scopes: scopes, parameters: ParameterTypes(count: 0, given: []))
    (binder.clause, binder.storesRoutines) = ("trigger WHEN conditions", true)
    try SystemColumns.requireNone(in: condition, over: table)
    let bound = try binder.bindCondition(condition)
    let used = bound.columnsUsed
    try requireReadable(used, by: trigger)
    trigger.conditionFunctions = context.calledFunctions?.all ?? []
    let names = ["old", "new"].flatMap { row in table.columns.map { "\(row).\(SQLText.identifier($0.name))" } }
    let text =
      binder.parameters.slots.isEmpty && !condition.namesRow && !bound.callsRoutine
      ? binder.storedText(of: condition, boundAs: bound, by: Deparser(verbatim: names))
      : binder.resolvedText(of: condition)
    let bytes = Array(text.utf8)
    let tokens = Lexer.tokens(of: bytes)
    func name(_ index: Int) -> String? {
      SQLText.names(
        in: String(decoding: bytes[tokens[index].start..<tokens[index].end], as: UTF8.self), separator: ".")?.first
    }
    var columns: Set<UInt16> = []
    trigger.condition = bytes.replacingTokens(tokens) { index in
      if bytes.isWord(tokens[index], "old") || bytes.isWord(tokens[index], "new") { return name(index) }
      guard index >= 2, tokens[index - 1].kind == .mark(UInt8(ascii: ".")), ["old", "new"].contains(name(index - 2)),
        let column = name(index).flatMap(table.column(named:))
      else { return nil }
      columns.insert(column.id)
      return "\"#\(column.id)\""
    }
    trigger.conditionColumns = columns.sorted()
  }

  /// - Parameter used: positions in the old row, and behind these in the new one.
  private func requireReadable(_ used: Set<Int>, by trigger: TriggerDescriptor) throws(SQLError) {
    let count = table.columns.count
    let new = used.filter { $0 >= count }
    let fault: String? =
      if !trigger.isForEachRow, !used.isEmpty {
        "statement trigger's WHEN condition cannot reference column values"
      } else if trigger.operations.contains(.insert), new.count < used.count {
        "INSERT trigger's WHEN condition cannot reference OLD values"
      } else if trigger.operations.contains(.delete), !new.isEmpty {
        "DELETE trigger's WHEN condition cannot reference NEW values"
      } else if trigger.timing == .before, new.contains(where: { table.columns[$0 - count].isGenerated }) {
        "BEFORE trigger's WHEN condition cannot reference NEW generated columns"
      } else {
        nil
      }
    if let fault { throw SQLError("42P17", fault) }
  }
}

extension ExpressionSyntax {
  /// Whether it has `OLD` or `NEW` as a whole, which includes the columns that are added later.
  fileprivate var namesRow: Bool {
    switch self {
    case .star: true
    case .column(let names, _): names.count == 1
    default: parts.contains(where: \.namesRow)
    }
  }
}
