import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

extension ExpressionBinder {
  /// `ctid`, `xmax` in RETURNING, and `tableoid` of an outer query; nil for any other name.
  mutating func systemColumn(_ names: [String], at location: Int?) -> Expression? {
    switch names.last {
    case "ctid": return rowAddress(names, at: location)
    case "tableoid": return outerSystemColumn(names, SQLType(.oid), at: location)
    case "xmax":
      guard let isUpdated = context.isUpdatedByConflict, tableSource(of: "xmax", names) != nil else { return nil }
      // Clients compare it with 0, some of them as an `integer`.
      let type = SQLType(.xid)
      return .when(
        [WhenClause(condition: isUpdated, result: .constant(.oid(1), type))], otherwise: .constant(.oid(0), type), type)
    default: return nil
    }
  }

  /// Rows lie in their keys, so the address is the key. A hash of the values follows it: in PostgreSQL an update gives a row another
  /// address, and so a statement that has waited for the row no longer finds it by the old one.
  private mutating func rowAddress(_ names: [String], at location: Int?) -> Expression? {
    if (try? Scopes(scopes.list).resolve(names, at: nil)) != nil { return nil }
    guard let source = tableSource(of: "ctid", names) else { return outerSystemColumn(names, .text, at: location) }
    for position in source.table.keyPositions { context.authorize(reading: source.scope.columns[position]) }
    let readable = source.table.columns.indices.filter { !source.scope.columns[$0].isForbidden }
    let version = Expression.call(.rowVersion, readable.map(source.scope.value), SQLType(.xid))
    let address = Expression.call(.rowAddress, source.table.keyPositions.map(source.scope.value) + [version], .text)
    return seen(address, named: "ctid", at: location)
  }

  /// A system column of a table of a query around this one; nil where the name means something else.
  private mutating func outerSystemColumn(_ names: [String], _ type: SQLType, at location: Int?) -> Expression? {
    let column = names.last ?? ""
    var outer = self
    for level in scopes.outer {
      // PostgreSQL would take the column of this level, or find it ambiguous.
      let list = outer.scopes.list
      if outer.hasStoredRelation(without: column, names) || (try? Scopes(list).resolve(names, at: nil)) != nil
        || names.count == 2 && list.contains(where: { $0.isNamed && $0.name == names[0] })
      {
        return nil
      }
      outer.scopes = Scopes(level)
      if outer.tableSource(of: column, names) != nil { return parameters.outerColumn(names, type, at: location) }
    }
    return nil
  }

  @inline(never)
  func checkSurrogates(in syntax: ExpressionSyntax) throws(SQLError) { try SurrogateUses(self).check(syntax) }

  @inline(never)
  func isAddress(_ value: Expression, writtenAs syntax: ExpressionSyntax) -> Bool {
    if case .call(.rowAddress, _, _) = value { return true }
    return value.type.kind == .text && SurrogateUses(self).isAddress(syntax)
  }

  /// The operands of a comparison of `ctid` with a value from outside; nil for any other.
  mutating func addressOperands(_ left: Expression, _ right: Expression, writtenAs syntax: [ExpressionSyntax])
    throws(SQLError) -> (Expression, Expression)?
  {
    if let first = syntax.first, isAddress(left, writtenAs: first) { return (left, try asAddress(right)) }
    if syntax.count == 2, isAddress(right, writtenAs: syntax[1]) { return (try asAddress(left), right) }
    return nil
  }

  /// A value that `ctid` is compared with. Only its evaluation tells whether a parameter is an address or names a page.
  mutating func asAddress(_ value: Expression, isArray: Bool = false) throws(SQLError) -> Expression {
    let kind = value.type.kind.element ?? value.type.kind
    let isOfRow = value.readsColumns || value.contains(where: parameters.isOuterColumn)
    guard kind == .tid || [.unknown, .text, .varchar].contains(kind) && !isOfRow else { return value }
    let text = try coerce(value, to: isArray ? .textArray : .text, .explicit, at: nil)
    guard case .constant(let given, let type) = text, !context.isForDefinition else {
      return .call(.givenAddress, [text], text.type)
    }
    return .constant(try RowAddress.given(given), type)
  }
}

extension StatementBinder {
  /// Lets the RETURNING of an INSERT read `xmax`, by which clients tell inserted rows from updated ones.
  /// - Returns: `BoundInsert.updateMark`.
  mutating func markUpdates(for items: [TargetSyntax], _ conflict: ConflictAction) -> Int? {
    func readsMark(_ syntax: ExpressionSyntax) -> Bool {
      if case .column(let names, _) = syntax { names.last == "xmax" } else { syntax.parts.contains(where: readsMark) }
    }
    guard items.map(\.value).contains(where: readsMark) else { return nil }
    guard case .update = conflict else {
      context.isUpdatedByConflict = .constant(.bool(false), .boolean)
      return nil
    }
    context.isUpdatedByConflict = parameters.addSlot(.outerColumn, type: .boolean)
    return parameters.types.count - 1
  }
}
