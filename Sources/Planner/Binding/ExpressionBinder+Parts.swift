import Expressions
import Schema
import Syntax
import Values

/// Assignments to parts of a column: `a[5] = …`, `a[1:2] = …`, `j['x'] = …`.
extension ExpressionBinder {
  /// The whole new value of a column.
  /// - Parameter old: its value before.
  mutating func bindPart(
    _ target: TargetSyntax, _ value: ExpressionSyntax, of column: ColumnDescriptor, in old: Expression
  ) throws(SQLError) -> Expression {
    if case .defaultValue = value {
      throw SQLError(.featureNotSupported, "cannot set an array element to DEFAULT", at: target.location)
    }
    return try part(target, try bindUnsettled(value), of: column, in: old, valueAt: value.start)
  }

  package mutating func part(
    _ target: TargetSyntax, _ value: Expression, of column: ColumnDescriptor, in old: Expression,
    valueAt location: Int?
  ) throws(SQLError) -> Expression {
    let (type, subscripts) = (column.type, target.subscripts)
    guard type.kind == .jsonb || type.kind.element != nil else {
      throw SQLError(
        .datatypeMismatch,
        "cannot subscript type \(TypeCatalog.format(SQLType(type.kind))) because it does not support subscripting",
        at: target.location)
    }
    // Each assignment to a part of the column holds the one before it.
    _ = try bounded(old, at: target.location)
    let wanted = type.part(at: subscripts)
    guard value.type.kind == .unknown || FunctionCatalog.canCoerce(value.type.kind, to: wanted.kind, .assignment) else {
      throw SQLError(
        .datatypeMismatch,
        "subscripted assignment to \"\(column.name)\" requires type \(TypeCatalog.format(SQLType(wanted.kind)))"
          + " but expression is of type \(TypeCatalog.format(SQLType(value.type.kind)))",
        hint: "You will need to rewrite or cast the expression.", at: target.location)
    }
    let new = try coerce(value, to: wanted, .assignment, at: location)
    if type.kind == .jsonb {
      var steps: [Expression] = []
      for part in subscripts { steps.append(try jsonStep(part)) }
      return .call(.withMember, [old, new] + steps, type)
    }
    if subscripts.contains(where: \.isSlice) { return .call(.withSlice, [old, new] + (try bounds(subscripts)), type) }
    var places: [Expression] = []
    for part in subscripts { places.append(try bound(part.upper)) }
    return .call(.withElement, [old, new] + places, type)
  }
}

extension SQLType {
  /// What is assigned to a part of a value of this type.
  package func part(at subscripts: [SubscriptSyntax]) -> SQLType {
    guard !subscripts.isEmpty, !subscripts.contains(where: \.isSlice), let element = kind.element else { return self }
    return SQLType(element, modifier)
  }
}

/// What INSERT has put together of columns whose parts it names: they begin as NULL.
struct PartsOfColumns {
  private var values: [Int: Expression] = [:]

  subscript(position: Int, column: ColumnDescriptor) -> Expression {
    get { values[position] ?? .constant(.null, column.type) }
    set { values[position] = newValue }
  }
}
