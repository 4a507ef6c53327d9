import Binder
import Expressions
import Keys
import Schema
import Syntax
import Values

/// Turns DEFAULT and GENERATED into what a column descriptor keeps.
struct DefaultBuilder {
  let context: BindingContext

  /// - Returns: nil for NULL, which is no default unless it needs a cast or overrides that of a domain.
  func value(_ syntax: ExpressionSyntax, for column: ColumnDescriptor) throws(SQLError) -> DefaultValue? {
    if let sequence = try sequence(named: syntax) {
      guard FunctionCatalog.canCoerce(.int8, to: column.type.kind, .assignment) else {
        throw SQLError(
          .datatypeMismatch,
          "column \"\(column.name)\" is of type \(TypeCatalog.format(column.type.unmodified)) but default expression "
            + "is of type bigint", hint: "You will need to rewrite or cast the expression.", at: syntax.location)
      }
      return .nextValue(of: sequence.id)
    }
    var context = context
    context.calledFunctions = CalledFunctions()
    context.isInDefault = true
    var binder = ExpressionBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
    binder.clause = "DEFAULT expressions"
    binder.storesRoutines = true
    if let names = syntax.firstColumn {
      throw SQLError(.featureNotSupported, "cannot use column reference in DEFAULT expression", at: names)
    }
    let (given, bound): (Expression, Expression)
    do throws(SQLError) {
      given = try binder.bindUnsettled(syntax)
      bound = try binder.assignment(given, to: column, at: syntax.start)
    } catch  where error.cause == .assignedType {
      var error = error.with(nil)
      error.message = error.message.replacing("but expression is of type", with: "but default expression is of type")
      throw error
    }
    if !binder.parameters.slots.isEmpty {
      throw .unsupported(
        "this function in a DEFAULT", hint: "For numbered rows use serial or GENERATED … AS IDENTITY.",
        at: syntax.location)
    }
    if case .constant(let datum, _) = bound, datum.isNull, column.domain == nil, context.calledFunctions?.all == [] {
      return Self.castNull(of: given.type, to: column.type)
    }
    if case .valueFunction(let name, let precision, _) = syntax {
      let plain = name.hasSuffix("_N") ? String(name.dropLast(2)) : name
      return .expression(bound, sql: precision.map { "\(plain)(\($0))" } ?? plain)
    }
    let value = try binder.unrounded(given, assignedAs: bound)
    let shown = given.type.kind == .unknown && !value.isSame(as: bound) ? value.beforeAssignment : bound
    return .expression(binder.stored(value), sql: Self.sql(syntax, given, assigned: shown, columns: [], binder))
  }

  /// PostgreSQL lists a NULL as a default where it casts it to another type or to a length. An interval's fields need no cast.
  private static func castNull(of given: SQLType, to type: SQLType) -> DefaultValue? {
    let shown = given.kind == .unknown ? type.unmodified : given
    let hasLength = [shown, type].contains { $0 != $0.unmodified && $0.kind != .interval }
    guard hasLength || shown.kind != type.kind else { return nil }
    return .expression(.constant(.null, type), sql: "NULL::\(TypeCatalog.format(shown))")
  }

  /// As PostgreSQL shows it: without what the column's type adds.
  private static func sql(
    _ syntax: ExpressionSyntax, _ given: Expression, assigned: Expression, columns: [String], _ binder: ExpressionBinder
  ) -> String {
    var deparser = Deparser(columns: columns)
    deparser.dialect = binder.context.dialect
    return given.type.kind == .unknown
      ? deparser.text(assigned) : binder.storedText(of: syntax, boundAs: given, by: deparser)
  }

  /// The sequence of `nextval('name')`, if that is all.
  private func sequence(named syntax: ExpressionSyntax) throws(SQLError) -> TableDescriptor? {
    guard case .call(let call) = syntax, call.name.last == "nextval", call.arguments.count == 1,
      context.ownFunctions(named: call.name).isEmpty
    else { return nil }
    // As in PostgreSQL, the session looks a name of type text up for each row.
    var argument = call.arguments[0]
    while case .cast(let operand, let type, _) = argument, type.names.last == "regclass" { argument = operand }
    guard case .constant(.string(let name), _) = argument else { return nil }
    return try context.sequence(named: name)
  }

  /// - Parameter table: with all of its columns.
  func generated(
    _ syntax: ExpressionSyntax, for column: ColumnDescriptor, of table: TableDescriptor
  ) throws(SQLError) -> DefaultValue {
    var binder = try ExpressionBinder(over: table, clause: "column generation expressions", context)
    try SystemColumns.requireNone(in: syntax, over: table)
    let given = try binder.bindUnsettled(syntax)
    let message = "generation expression is not immutable"
    var bound = try binder.assignment(given, to: column, at: syntax.start)
    _ = try context.immutable(given, else: message, at: syntax.location)
    // As in PostgreSQL, the cast to the column's type may depend on settings.
    if bound.fixing(context.format)?.volatility != .immutable { bound = bound.promisedImmutable }
    bound = try context.immutable(bound, else: message, at: syntax.location)
    for position in bound.columnsUsed.sorted() {
      if table.columns[position].isGenerated || table.columns[position].name == column.name {
        throw SQLError(
          "42P17", "cannot use generated column \"\(table.columns[position].name)\" in column generation expression",
          detail: "A generated column cannot reference another generated column.", at: syntax.location)
      }
    }
    let stored = binder.stored(bound)
    if column.isVirtual, column.domain != nil || column.type.ownObject != nil || !stored.recordedFunctions.isEmpty {
      throw .unsupported("a user's type or function in a virtual generated column", hint: "Declare it STORED.")
    }
    return .generated(
      stored, sql: Self.sql(syntax, given, assigned: bound, columns: table.columns.map(\.name), binder))
  }
}

extension ExpressionSyntax {
  /// Where the first column reference stands.
  var firstColumn: Int? {
    if case .column(_, let at) = self { return at ?? 0 }
    if case .call(let call) = self { return call.arguments.compactMap(\.firstColumn).first }
    return children.compactMap(\.firstColumn).first
  }
}

extension ExpressionBinder {
  /// A default keeps the digits of a constant that its column rounds away: a wider type shows them again.
  mutating func unrounded(_ given: Expression, assignedAs assigned: Expression) throws(SQLError) -> Expression {
    guard case .constant(let rounded, let type) = assigned, type.modifier != .none, type.representation != .text,
      !rounded.isNull, !type.holdsRows,
      case .constant(let exact, let plain) = try coerce(given, to: SQLType(type.kind), .assignment, at: nil),
      !TextFormat.text(exact, as: plain).utf8.elementsEqual(TextFormat.text(rounded, as: plain).utf8)
    else { return assigned }
    return .cast(.constant(exact, plain), to: type, isExplicit: false)
  }
}
