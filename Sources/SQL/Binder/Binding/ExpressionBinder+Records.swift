import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

/// Rows as values: `ROW(a, b)`, and the name of a relation where a value is wanted.
extension ExpressionBinder {
  /// The columns of what is written as a row; nil for all else.
  func rowElements(of syntax: ExpressionSyntax) -> [ExpressionSyntax]? {
    switch syntax {
    case .row(let elements, _):
      ((try? expandingVariables(elements)) ?? elements).flatMap { element -> [ExpressionSyntax] in
        guard case .star = element, let row = namedRow(element, isExpanded: true) else { return [element] }
        return row.columns.map(\.value)
      }
    case .column, .star: namedRow(syntax).map { $0.columns.map(\.value) }
    default: nil
    }
  }

  package mutating func record(_ elements: [ExpressionSyntax], at location: Int?) throws(SQLError) -> Expression {
    var values: [Expression] = []
    for element in try expandingVariables(elements) {
      if case .star = element, let row = namedRow(element, isExpanded: true) {
        for column in row.columns { values.append(try bindUnsettled(column.value)) }
      } else {
        values.append(try bindUnsettled(element))
      }
    }
    return try record(values, names: values.indices.map { "f\($0 + 1)" })
  }

  /// The row that a relation's name stands for; nil where no relation has this name, or a column has it.
  mutating func wholeRow(_ syntax: ExpressionSyntax) throws(SQLError) -> Expression? {
    guard let row = namedRow(syntax) else { return nil }
    var values: [Expression] = []
    for column in row.columns { values.append(try bindUnsettled(column.value)) }
    var record = try record(values, names: row.columns.map(\.name))
    if row.scope.source != nil, let relation = context.catalog.tables[TableID(row.scope.columns.first?.tableOID ?? 0)],
      relation.fields == context.shapes.fields(of: record.type)
    {
      record = .call(.record, record.operands, context.rowType(of: relation))
    } else if let type = context.systemRowType(of: row.scope, holding: record.type) {
      record = .call(.record, record.operands, type)
    }
    return nulled(record, withoutRowOf: row.scope, values, at: syntax.location)
  }

  /// A value of a relation's row, which is NULL where an outer join has found none.
  /// - Parameter columns: without a witness, a row in which all of these are NULL counts as none.
  mutating func nulled(_ value: Expression, withoutRowOf scope: Scope, _ columns: [Expression], at location: Int?)
    -> Expression
  {
    guard scope.isOptional else { return value }
    var witnesses = columns
    if let position = scope.witness {
      let column = scope.columns[position]
      if scopes.list.contains(where: { $0.name == scope.name && $0.offset == scope.offset }) {
        witnesses = [seen(scope.value(at: position), named: "\(scope.name).*", at: location)]
      } else {
        witnesses = [parameters.outerColumn([scope.name, column.name], column.type, at: nil)]
      }
    }
    guard let isAbsent = Expression.conjunction(witnesses.map { .isNull($0) }) else { return value }
    return .when([WhenClause(condition: isAbsent, result: .constant(.null, value.type))], otherwise: value, value.type)
  }

  /// The built-in functions and aggregates that take one value of any type, a row too.
  private static let functionsOfRows = Set(
    FunctionCatalog.functions.filter { function in
      function.argumentTypes.count == 1
        && [.any, .anyElement, .anyNonArray, .record].contains(function.argumentTypes[0])
    }.map(\.name))

  /// `t.f` as `f(t)`, where the relation has no such column and a function takes its rows (PostgreSQL manual, 8.16.5).
  func callOnRow(_ names: [String], at location: Int?) -> FunctionCallSyntax? {
    guard names.count > 1, let name = names.last,
      context.ownFunctions(named: [name]).contains(where: { $0.function?.parameters.first?.type.kind == .record })
        || Self.functionsOfRows.contains(name)
    else { return nil }
    let relation = Array(names.dropLast())
    guard let scope = try? scopes.scope(named: names[names.count - 2], schema: relation.dropLast().last, at: location),
      scope.position(of: name) == nil
    else { return nil }
    return FunctionCallSyntax(name: [name], arguments: [.star(relation, at: location)], location: location)
  }

  /// `f(t)` as `t.f`, where no function has the name; nil unless the relation has such a column.
  mutating func fieldOfRow(_ call: FunctionCallSyntax) throws(SQLError) -> Expression? {
    guard call.name.count == 1, call.arguments.count == 1,
      let row = namedRow(call.arguments[0]),
      let column = row.columns.first(where: { $0.name == call.name[0] })
    else { return nil }
    context.names?.note(column: [row.scope.name, column.name], as: call.name, in: scopes, at: call.location)
    return try bindUnsettled(column.value)
  }

  /// The fields of a row value; nil where they are not known.
  package func fields(of row: Expression) -> [(name: String, value: Expression)]? {
    context.shapes.fields(of: row.type)?.enumerated().map { place, field in
      if case .call(.record, let arguments, _) = row { return (field.name, arguments[place + 1]) }
      let arguments: [Expression] = [
        row, .constant(.int4(Int32(place)), .int4), .constant(.oid(field.type.kind.oid), .oid),
      ]
      return (field.name, .call(.field, arguments, field.type))
    }
  }

  /// `(value).name`.
  mutating func field(_ name: String, of operand: ExpressionSyntax, at location: Int?) throws(SQLError) -> Expression {
    if name == "*" { throw .unsupported("all fields of a row value in this place", at: location) }
    // A relation's name stands for its row.
    if case .column(let names, let at) = operand, namedRow(operand) != nil {
      return try bindUnsettled(.column(names + [name], at: at))
    }
    let bound = try bindUnsettled(operand)
    if let field = fields(of: bound)?.first(where: { $0.name == name }) {
      if let rowType = bound.type.composite, !bound.type.isOfSystemRows {
        context.names?.note(field: name, of: rowType)
      }
      return field.value
    }
    if bound.type.kind == .record, bound.type.composite != nil {
      throw SQLError(
        .undefinedColumn, "column \"\(name)\" not found in data type \(TypeCatalog.format(bound.type))", at: location)
    }
    if bound.type.kind == .record {
      throw SQLError(.undefinedColumn, "could not identify column \"\(name)\" in record data type", at: location)
    }
    throw SQLError(
      .wrongObjectType,
      "column notation .\(name) applied to type \(TypeCatalog.format(bound.type.unmodified)), which is not a composite type",
      at: location)
  }

  /// Converts a row to a row type, field by field.
  package mutating func row(
    _ row: Expression, as type: SQLType, _ castContext: CastContext, at location: Int?
  ) throws(SQLError) -> Expression {
    if case .constant(.null, _) = row { return .constant(.null, type) }
    if case .constant(.array(let array), _) = row, array.elements.isEmpty { return .constant(.array(array), type) }
    if type.composite != nil, row.isVolatile && !row.isRowConstructor || fields(of: row) == nil {
      return .cast(row, to: type, isExplicit: castContext == .explicit)
    }
    // ROW has made its literals text.
    var own = fields(of: row)
    if let names = context.inheritedFields(of: row.type, as: type), let all = own {
      own = names.compactMap { name in all.first { $0.name == name } }
    }
    let given = own?.map { _, value in
      if case .constant(let literal, .text) = value { Expression.constant(literal, .unknown) } else { value }
    }
    let converted = try self.row(of: given ?? [], as: type, castContext, at: location)
    if row.isRowConstructor { return converted }
    return .when([WhenClause(condition: .not(.isNull(row)), result: converted)], otherwise: nil, type)
  }

  /// Binds a value that is to become one of a type. In `ROW(…)`, literals and parameters take the types of that one's fields.
  mutating func bindUnsettled(_ syntax: ExpressionSyntax, for type: SQLType, _ castContext: CastContext)
    throws(SQLError) -> Expression
  {
    guard type.kind == .record, type.hasShape, case .row(let elements, let at) = syntax,
      !elements.contains(where: \.isStar)
    else { return try bindUnsettled(syntax) }
    let wanted = context.shapes.fields(of: type) ?? []
    var values: [Expression] = []
    for (place, element) in elements.enumerated() {
      let own = place < wanted.count ? wanted[place].type : .record
      values.append(try bindUnsettled(element, for: own, castContext))
    }
    return try row(of: values, as: type, castContext, at: at)
  }

  /// A value of a row type, made of one value for each field.
  mutating func row(of given: [Expression], as type: SQLType, _ castContext: CastContext, at location: Int?)
    throws(SQLError)
    -> Expression
  {
    func mismatch(_ detail: String) -> SQLError {
      SQLError(.cannotCoerce, "cannot cast type record to \(TypeCatalog.format(type))", detail: detail, at: location)
    }
    guard let wanted = context.shapes.fields(of: type) else { throw mismatch("Its fields are not known.") }
    guard given.count == wanted.count else {
      throw mismatch("Input has too \(given.count < wanted.count ? "few" : "many") columns.")
    }
    let columns = type.composite.flatMap { context.catalog.tables[TableID($0)]?.visibleColumns }
    var values: [Expression] = []
    for (place, (value, field)) in zip(given, wanted).enumerated() {
      guard
        value.type.kind == .unknown || FunctionCatalog.canCoerce(value.type.kind, to: field.type.kind, castContext)
          || context.ownCast(from: value.type, to: field.type, castContext) != nil
      else {
        throw mismatch(
          "Cannot cast type \(TypeCatalog.format(value.type.unmodified)) to \(TypeCatalog.format(field.type.unmodified)) "
            + "in column \(place + 1).")
      }
      let converted = try coerce(value, to: field.type, castContext, at: location).collated(like: field.type.kind)
      values.append(checked(converted, as: columns?[place].domain?.type))
    }
    return .call(.record, try record(values, names: wanted.map(\.name)).operands, type)
  }

  package mutating func record(_ values: [Expression], names: [String]) throws(SQLError) -> Expression {
    var arguments: [Expression] = [.constant(.array(ArrayValue(names.map { .text($0) }, of: .text)), .textArray)]
    for value in values {
      arguments.append(value.type.kind == .unknown ? try coerce(value, to: .text, .implicit, at: nil) : value)
    }
    let fields = zip(names, arguments.dropFirst()).map { RowShapes.Field(name: $0, type: $1.type) }
    return .call(.record, arguments, context.shapes.type(of: fields))
  }

  /// The relation that `t` or `t.*` names, in this query or in one around it.
  /// - Parameter isExpanded: whether it stands for a list of columns. Stored SQL keeps that list, while a whole row has
  ///   the columns that its relation has now.
  func namedRow(
    _ syntax: ExpressionSyntax, isExpanded: Bool = false
  ) -> (scope: Scope, columns: [(name: String, value: ExpressionSyntax)])? {
    let (names, location, isStar): ([String], Int?, Bool)
    switch syntax {
    case .star(let written, let at): (names, location, isStar) = (written, at, true)
    case .column(let written, let at): (names, location, isStar) = (written, at, false)
    default: return nil
    }
    guard let name = names.last, names.count == 1 || names.count == 2 && isStar else { return nil }
    func isMeant(_ scope: Scope) -> Bool {
      scope.isNamed && scope.name == name && (names.count == 1 || scope.schema == names[0])
    }
    guard scopes.list.contains(where: isMeant) || scopes.outer.contains(where: { $0.contains(where: isMeant) }) else {
      return nil
    }
    // A column of this name comes first.
    if !isStar, (try? scopes.resolve(names, at: location)) != nil { return nil }
    let place = scopes.list.firstIndex(where: isMeant)
    guard let scope = place.map({ scopes.list[$0] }) ?? scopes.outer.joined().first(where: isMeant) else { return nil }
    if isExpanded { context.names?.note(star: [scope], in: scopes, at: location) }
    let isWhole = scope.source != nil && !isExpanded
    let order = scope.partitionOrder ?? Array(scope.columns.indices)
    let positions = order.filter { !scope.columns[$0].isHidden || isWhole && scope.isAdded(at: $0) }
    return (
      scope,
      positions.map { position in
        let column = scope.columns[position]
        let field = isWhole ? column.catalogName ?? column.name : column.name
        guard let place else { return (field, .column([name, column.name], at: location)) }
        return (field, .starColumn(scope: place, position: position, name: field, at: location))
      }
    )
  }
}

extension Expression {
  fileprivate var isRowConstructor: Bool { if case .call(.record, _, _) = self { true } else { false } }
}
