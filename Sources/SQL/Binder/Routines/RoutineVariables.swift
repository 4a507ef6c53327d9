import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// What a statement of a function may name besides columns. Each variable is the parameter of its number.
package struct RoutineVariables: Sendable {
  package var names: VariableNames
  package var conflict: VariableConflict
  /// Takes the place of the parameters, for a statement that cannot have any.
  package var values: [Expression]?
  /// Where the fields of the variables' rows are listed; nil for the statement's own list.
  package var shapes: RowShapes?
  /// The transition tables of a trigger, each with the variable that has its rows as an array.
  package var tables: [(name: String, variable: Int)] = []
  /// The domain or row type of each variable.
  package var declared: [DeclaredType?] = []
  /// Takes the place of the session's for the names in the statement.
  package var searchPath: SearchPath?

  package init(_ names: VariableNames, conflict: VariableConflict, shapes: RowShapes? = nil) {
    self.names = names
    self.conflict = conflict
    self.shapes = shapes
  }
}

extension BindingContext {
  package mutating func enter(_ variables: RoutineVariables?) {
    arguments = variables
    if let own = variables?.searchPath { changedPath = exchange(&searchPath, with: own) }
    if let own = variables?.shapes { shapes = own.with(catalog) }
  }

  /// The type of a variable or a parameter, which may be written `t.c%TYPE`.
  package func variableType(_ syntax: TypeNameSyntax) throws(SQLError) -> (type: SQLType, declared: DeclaredType?) {
    guard syntax.names.last == TypeNameSyntax.ofColumn else { return try valueType(syntax) }
    let names = syntax.names.dropLast()
    guard let table = names.dropLast().last, let name = names.last else {
      throw SQLError(.syntaxError, "improper %TYPE reference (too few dotted names): \(names.joined(separator: "."))")
    }
    let found: (type: SQLType, declared: DeclaredType?)? =
      switch try relation(RelationSyntax(schema: names.dropLast(2).last, name: table)) {
      case .table(let object), .query(let object, _):
        withDomains(catalog.shape(of: object)).visibleColumns.first { $0.name == name }.map {
          ($0.collatedType, $0.domain?.type)
        }
      case .view(let view): view.columns.first { $0.name == name }.map { ($0.type, nil) }
      }
    guard let found else {
      throw SQLError(.undefinedColumn, "column \"\(name)\" of relation \"\(table)\" does not exist")
    }
    guard syntax.isArray, found.type.kind.element == nil else { return found }
    guard let array = found.type.kind.array else { throw .unsupported("an array of \(TypeCatalog.format(found.type))") }
    return (SQLType(array, found.type.modifier), found.declared.map { DeclaredType($0.id, isArray: true) })
  }
}

extension ExpressionBinder {
  /// The variable, or the field of one, that a name means; nil where it means a column or nothing.
  /// - Throws: 42702 where it means both, unless the function says which one counts.
  func variable(_ names: [String], at location: Int?) throws(SQLError) -> Expression? {
    // The query of a view knows no variables of the function that reads it.
    guard let variables = context.arguments, !context.isStored || variables.conflict == .useColumn,
      let target = variables.names.target(names, hasFields: { self.value(ofVariable: $0).type.kind == .record })
    else { return nil }
    let isColumn = variables.conflict != .useVariable && namesColumn(names)
    if isColumn, variables.conflict == .useColumn { return nil }
    var value = self.value(ofVariable: target.variable)
    for (place, name) in target.fields.enumerated() {
      let known = fields(of: value)
      guard let field = known?.first(where: { $0.name == name }) else {
        if isColumn { return nil }
        throw .missingField(name, of: names[names.count - target.fields.count + place - 1], isAssigned: known != nil)
      }
      // The type of a field does not keep a collation that orders by bytes. Its column does.
      let declared = place == 0 ? variables.declared.dropFirst(target.variable).first ?? nil : nil
      let relation = (value.type.composite.map { TableID($0) } ?? declared?.id).flatMap { context.catalog.tables[$0] }
      let column = relation?.columns.first { $0.name == name && !$0.isHidden && $0.collation != nil }
      value = column.map { field.value.collated(like: $0.collatedType.kind) } ?? field.value
    }
    guard !isColumn else {
      throw SQLError(
        .ambiguousColumn, "column reference \"\(names.joined(separator: "."))\" is ambiguous",
        detail: "It could refer to either a PL/pgSQL variable or a table column.", at: location)
    }
    if target.fields.isEmpty { context.names?.note(parameter: target.variable + 1, named: names, at: location) }
    return value
  }

  /// The domain or row type of the variable, or of the field of one, that a name means.
  func declaredType(ofVariable names: [String]) -> DeclaredType? {
    guard let variables = context.arguments,
      let target = variables.names.target(names, hasFields: { self.value(ofVariable: $0).type.kind == .record })
    else { return nil }
    var declared = variables.declared.dropFirst(target.variable).first ?? nil
    var row = value(ofVariable: target.variable).type
    if let table = declared.flatMap({ context.catalog.tables[$0.id] }), table.isTable {
      row = context.rowType(of: table)
    }
    for name in target.fields {
      guard let fields = context.shapes.fields(of: row), let place = fields.firstIndex(where: { $0.name == name })
      else { return nil }
      declared = context.shapes.domain(ofField: place, in: row)
      row = fields[place].type
    }
    return declared
  }

  func value(ofVariable number: Int) -> Expression {
    context.arguments?.values?[number] ?? parameters.expression(number + 1)
  }

  private func namesColumn(_ names: [String]) -> Bool {
    do throws(SQLError) {
      _ = try scopes.resolve(names, at: nil)
      return true
    } catch {
      return error.state == .ambiguousColumn
    }
  }

  /// The list with the fields of each row variable in the place of its `name.*`.
  func expandingVariables(_ list: [ExpressionSyntax]) throws(SQLError) -> [ExpressionSyntax] {
    if context.arguments == nil { return list }
    var expanded: [ExpressionSyntax] = []
    for element in list {
      if case .star(let names, let at) = element, namedRow(element) == nil, let row = try variable(names, at: at),
        let fields = fields(of: row)
      {
        expanded += fields.map { .column(names + [$0.name], at: at) }
      } else {
        expanded.append(element)
      }
    }
    return expanded
  }

  /// The whole new value of a variable of which PL/pgSQL assigns an element or a slice (`Fragment.partName`).
  mutating func variablePart(_ call: FunctionCallSyntax) throws(SQLError) -> Expression? {
    guard call.name == [Fragment.partName], call.arguments.count == 2,
      case .subscripts(let whole, let subscripts, _) = call.arguments[0]
    else { return nil }
    let old = try bindUnsettled(whole)
    var value = try bindUnsettled(call.arguments[1])
    if old.type.kind.element != nil { value = try assigned(value, to: old.type.part(at: subscripts), nil) }
    let column = ColumnDescriptor(
      id: 1, name: whole.columnName ?? "", type: old.type, isNotNull: false, defaultValue: nil)
    return try part(TargetSyntax(value: whole, subscripts: subscripts), value, of: column, in: old, valueAt: nil)
  }

  /// Converts as PL/pgSQL does: by an assignment cast, or else through the value's text.
  package mutating func assigned(_ value: Expression, to type: SQLType, _ declared: DeclaredType?) throws(SQLError)
    -> Expression
  {
    var value = value
    if !context.canAssign(value.type, to: type) {
      value = try coerce(try coerce(value, to: .text, .explicit, at: nil), to: SQLType(type.kind), .explicit, at: nil)
    }
    return checked(try coerce(value, to: type, .assignment, at: nil), as: declared)
  }
}

extension StatementBinder {
  /// Brings a trigger's transition tables into reach, as tables of WITH.
  package mutating func bindTransitionTables() throws(SQLError) {
    for (name, variable) in context.arguments?.tables ?? [] {
      let rows = FunctionCallSyntax(name: ["pg_catalog", "unnest"], arguments: [.parameter(variable + 1, at: nil)])
      let query = SelectSyntax(
        items: [TargetSyntax(value: .star([], at: nil))],
        from: [.functions([.call(rows)], hasOrdinality: false, alias: name, columnAliases: [])])
      let plan = try bindSelect(query)
      context.commonTables[name] = CommonTable(
        name: name, columns: try Self.scope(named: name, [], over: plan).columns, rows: .query(plan),
        isMaterialized: false)
    }
  }
}

extension SQLError {
  package static func missingField(_ field: String, of record: String, isAssigned: Bool) -> SQLError {
    isAssigned
      ? SQLError(.undefinedColumn, "record \"\(record)\" has no field \"\(field)\"")
      : SQLError(
        .objectNotInPrerequisiteState, "record \"\(record)\" is not assigned yet",
        detail: "The tuple structure of a not-yet-assigned record is indeterminate.")
  }
}
