import Expressions
import Schema
import Syntax
import Values

/// Assignments to parts of a column: `a[5] = …`, `a[1:2] = …`, `j['x'] = …`, `c.f = …`.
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
    if !target.steps.isEmpty { return try innerPart(target, value, of: column, in: old, valueAt: location) }
    if type.kind == .hstore {
      return try store(old, with: try coerce(value, to: .text, .assignment, at: location), at: target)
    }
    try type.requireSliceable(by: subscripts)
    guard type.kind == .jsonb || type.kind.subscripted != nil else {
      throw SQLError(
        .datatypeMismatch,
        "cannot subscript type \(TypeCatalog.format(type.unmodified)) because it does not support subscripting",
        at: target.location)
    }
    // Each assignment to a part of the column holds the one before it.
    _ = try bounded(old, at: target.location)
    let wanted = type.part(at: subscripts)
    guard context.canAssign(value.type, to: wanted) else {
      throw SQLError(
        .datatypeMismatch,
        "subscripted assignment to \"\(column.name)\" requires type \(TypeCatalog.format(wanted.unmodified))"
          + " but expression is of type \(TypeCatalog.format(value.type.unmodified))",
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

extension ExpressionBinder {
  /// The same where the way to the part leads through a field: it takes the first step, and assigns to the rest.
  private mutating func innerPart(
    _ target: TargetSyntax, _ value: Expression, of column: ColumnDescriptor, in old: Expression, valueAt location: Int?
  ) throws(SQLError) -> Expression {
    try context.depth.enter(1)
    defer { context.depth.leave(1) }
    _ = try bounded(old, at: target.location)
    var (rest, inner) = (target, column)
    if !target.subscripts.isEmpty {
      guard let element = column.type.kind.element, !target.subscripts.contains(where: \.isSlice) else {
        throw SQLError(
          .datatypeMismatch, "cannot assign to a field of this part of \"\(column.name)\"", at: target.location)
      }
      (rest.subscripts, inner.type) = ([], SQLType(element, column.type.modifier))
      var (whole, arguments) = (target, [old])
      whole.steps = []
      for part in target.subscripts { arguments.append(try bound(part.upper)) }
      let new = try innerPart(rest, value, of: inner, in: .call(.element, arguments, inner.type), valueAt: location)
      return try part(whole, new, of: column, in: old, valueAt: location)
    }
    guard case .field(let name) = rest.steps.removeFirst() else {
      throw SQLError(.internalError, "subscripts behind subscripts")
    }
    let refusal = "cannot assign to field \"\(name)\" of column \"\(column.name)\" because"
    let shown = TypeCatalog.format(column.type.unmodified)
    guard let fields = fields(of: old), let types = context.shapes.fields(of: column.type)?.map(\.type) else {
      throw SQLError(.datatypeMismatch, "\(refusal) its type \(shown) is not a composite type", at: target.location)
    }
    guard let place = fields.firstIndex(where: { $0.name == name }) else {
      throw SQLError(.undefinedColumn, "\(refusal) there is no such column in data type \(shown)", at: target.location)
    }
    (inner.name, inner.type) = (name, types[place])
    if case .subscripts(let subscripts)? = rest.steps.first {
      (rest.subscripts, rest.steps) = (subscripts, Array(rest.steps.dropFirst()))
    }
    var values = fields.map(\.value)
    values[place] =
      rest.isWhole
      ? try assignment(value, to: inner, at: location)
      : try part(rest, value, of: inner, in: values[place], valueAt: location)
    return try row(of: values, as: column.type, .assignment, at: location)
  }
}

extension SQLType {
  /// What is assigned to a part of a value of this type.
  package func part(at subscripts: [SubscriptSyntax]) -> SQLType {
    if kind == .hstore, !subscripts.isEmpty { return .text }
    guard !subscripts.isEmpty, !subscripts.contains(where: \.isSlice), let element = kind.subscripted else {
      return self
    }
    return SQLType(element, modifier)
  }

  func requireSliceable(by subscripts: [SubscriptSyntax]) throws(SQLError) {
    guard kind == .point, subscripts.contains(where: \.isSlice) else { return }
    throw SQLError(.featureNotSupported, "slices of fixed-length arrays not implemented")
  }
}

extension TypeKind {
  /// What a number as a subscript yields: an element of an array, or a coordinate of a point.
  var subscripted: TypeKind? { self == .point ? .float8 : element }
}

/// What INSERT has put together of columns whose parts it names: they begin as NULL.
struct PartsOfColumns {
  private var values: [Int: Expression] = [:]

  subscript(position: Int, column: ColumnDescriptor) -> Expression {
    get { values[position] ?? .constant(.null, column.type) }
    set { values[position] = newValue }
  }
}
