import Expressions
import Plan
import Schema
import SessionState
import Syntax
import Values

/// Refuses the uses of `ctid` and `xmin` that need PostgreSQL's pages or transaction ids, and would give wrong rows here.
///
/// No type tells these values from others, so this follows them through the syntax, and through the columns of subqueries and views.
struct SurrogateUses {
  private let binder: ExpressionBinder
  /// Whether the `xmin` of a system catalog counts: in a comparison, which would lose rows.
  private var includesCatalogs = false

  /// - Parameter binder: one that has bound the expressions in question.
  init(_ binder: ExpressionBinder) { self.binder = binder }

  private static let regexOperators = ["~", "~*", "!~", "!~*"]

  /// Whether a text in brackets is a `tid` where this operator has it beside `ctid`.
  static func comparesAddresses(_ name: String) -> Bool {
    name != "||" && !regexOperators.contains(name.withoutCatalog)
  }

  private var withCatalogs: SurrogateUses {
    var uses = self
    uses.includesCatalogs = true
    return uses
  }

  /// What a value is, or is computed from.
  func surrogate(_ syntax: ExpressionSyntax) -> Surrogate? {
    switch syntax {
    case .column(let names, _):
      if let column = binder.scopes.column(of: syntax) { return column.surrogate }
      if names.last == "xmin", binder.hasStoredRelation(without: "xmin", names) {
        return binder.systemTable(of: "xmin", names) == nil ? .version : .catalogVersion
      }
      return names.last == "ctid" && !binder.scopes.list.isEmpty ? .address : nil
    case .starColumn: return binder.scopes.column(of: syntax)?.surrogate
    case .cast(let operand, _, _): return surrogate(operand).map { $0 == .address ? .addressText : $0 }
    case .coalesce, .nullIf, .extremum, .collate, .array, .row: return first(among: syntax.children)
    case .caseWhen(_, let clauses, let otherwise, _):
      return first(among: clauses.map(\.result) + [otherwise].compactMap { $0 })
    case .operation(let name, let operands, _) where ["+", "-", "*", "/", "%", "&", "|", "<<", ">>"].contains(name):
      return first(among: operands)?.computed
    case .subquery(let query):
      switch query.kind {
      case .scalar, .array: return binder.firstColumn(of: query)?.surrogate
      case .exists, .quantified: return nil
      }
    case .call(let call):
      switch call.name.last {
      case "txid_current", "txid_current_if_assigned", "pg_current_xact_id", "pg_current_xact_id_if_assigned":
        return .transactionID
      case "min", "max", "abs", "int4", "int8", "float8", "text", "xid", "lpad", "to_number":
        return first(among: call.arguments)
      case "mod", "div", "sign", "round", "trunc", "floor", "ceil", "ceiling":
        return first(among: call.arguments)?.computed
      default: return nil
      }
    default: return nil
    }
  }

  private func first(among values: [ExpressionSyntax]) -> Surrogate? {
    Surrogate.common(values.compactMap(surrogate))
  }

  func isAddress(_ syntax: ExpressionSyntax) -> Bool {
    if case .row = syntax { return false }
    return [.address, .addressText].contains(surrogate(syntax))
  }

  /// - Throws: 0A000 for such a use in an expression. A view may have one, as in a dump: its readers get the error.
  func check(_ expression: ExpressionSyntax) throws(SQLError) {
    if binder.context.isForDefinition { return }
    var left = [expression]
    while let syntax = left.popLast() {
      switch syntax {
      case .operation(let name, let operands, _): try check(name, operands)
      case .quantified(let name, _, _, _, _): try check(name, syntax.children)
      case .isDistinct, .inList: try check("=", syntax.children)
      case .between: try withCatalogs.requireOrder(of: syntax.children)
      case .extremum: try requireOrder(of: syntax.children)
      case .subquery(var query):
        guard case .quantified(let name, let test, _) = query.kind else { break }
        query.kind = .scalar
        try check(name, [test, .subquery(query)])
      case .cast(let operand, let type, let at):
        if ["tid", "point"].contains(type.names.last), isAddress(operand) { throw SQLError.addressAsTID.at(at) }
      case .call(let call): try check(call)
      default: break
      }
      left += syntax.parts
    }
  }

  private func check(_ name: String, _ operands: [ExpressionSyntax]) throws(SQLError) {
    switch name {
    case "<", "<=", ">", ">=":
      // Each `xmin` is greater than these, as each transaction's id is. A value that is computed from one need not be.
      if case .constant(.integer(0...2), _)? = operands.last, surrogate(operands[0])?.isComputed != true { return }
      try withCatalogs.requireOrder(of: operands)
    // The sign of a difference is an order, too.
    case "-": try requireOrder(of: operands)
    case "=", "<>":
      guard operands.contains(where: { surrogate($0) == .transactionID }) else { return }
      try withCatalogs.requireNoVersion(among: operands, "comparing xmin with the id of a transaction")
    case _ where Self.regexOperators.contains(name):
      // Such a pattern looks for the comma between a page and a place.
      guard case .constant(.string(let pattern), let at)? = operands.last, isAddress(operands[0]) else { return }
      if pattern.contains(","), !pattern.contains("{") { throw SQLError.addressAsTID.at(at) }
    default: break
    }
  }

  private func check(_ call: FunctionCallSyntax) throws(SQLError) {
    try requireOrder(of: (call.orderBy + (call.window?.order ?? [])).map(\.expression))
    if call.isDistinct { try requireGroups(of: call.arguments) }
    switch call.name.last {
    case "min", "max": try requireOrder(of: call.arguments)
    case "pg_typeof" where first(among: call.arguments) == .address,
      "split_part" where call.arguments.contains(where: isAddress),
      "string_to_array" where call.arguments.contains(where: isAddress):
      throw SQLError.addressAsTID.at(call.location)
    default: break
    }
  }

  func requireOrder(of values: [ExpressionSyntax]) throws(SQLError) {
    try requireNoVersion(among: values, "the order of xmin")
  }

  /// For a key of ORDER BY. A later key may be a text, which has no order in time in PostgreSQL either, or follow the primary key.
  func requireOrder(of key: ExpressionSyntax, as type: SQLType, after earlier: [Expression]) throws(SQLError) {
    guard surrogate(key)?.isOfTable == true, earlier.isEmpty || type.representation != .text else { return }
    if binder.scopes.list.count == 1, binder.grouping == nil, let source = binder.tableSource(of: "xmin", ["xmin"]),
      source.table.keyPositions.map(source.scope.value).allSatisfy({ earlier.contains(where: $0.isSame) })
    {
      return
    }
    try requireOrder(of: [key])
  }

  /// The rows of one transaction have one `xmin` in PostgreSQL.
  func requireGroups(of values: [ExpressionSyntax]) throws(SQLError) {
    try requireNoVersion(among: values, "grouping rows by xmin")
  }

  private func requireNoVersion(among values: [ExpressionSyntax], _ use: String) throws(SQLError) {
    func isVersion(_ value: ExpressionSyntax) -> Bool {
      surrogate(value).map { $0.isOfTable || includesCatalogs && $0.isOfCatalog } ?? false
    }
    guard !binder.context.isForDefinition, let version = values.first(where: isVersion) else { return }
    throw .unsupported(
      use,
      hint:
        "xmin tells whether a row has changed, not when. Follow changes by a replication slot or a column with a time.",
      at: version.start)
  }
}
