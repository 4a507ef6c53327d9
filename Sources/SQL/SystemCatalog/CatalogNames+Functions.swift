import Expressions
import Keys
import Planner
import Schema
import SessionState
import Values

/// The functions over the catalog (PostgreSQL manual, 9.26.4 and 9.26.5).
extension CatalogNames {
  /// Nil for a function that is not here.
  package func value(of function: String, _ arguments: [Datum]) throws(SQLError) -> Datum? {
    let first = arguments.first ?? .null
    var oid: UInt32 = 0
    if case .oid(let given) = first { oid = given }
    if let value = try valueOfTraits(function, arguments) { return value }
    switch function {
    case "to_regprocedure": return found(arguments, as: .regprocedure)
    case "to_regoper": return found(arguments, as: .regoper)
    case "to_regoperator": return found(arguments, as: .regoperator)
    case "to_regcollation": return found(arguments, as: .regcollation)
    case "format_type": return formatType(arguments)
    case "field_types": return fieldTypes(of: oid)
    case "pg_get_expr": return expression(arguments)
    case "pg_get_indexdef": return indexDefinition(oid, arguments)
    case "pg_get_constraintdef":
      guard let constraint = listedConstraint(oid) else {
        let checks = catalog.tables.objects(.part(oid)).compactMap { object in
          object.domain?.checks.first { object.partIDs[.constraint($0.name)] == oid }
        }
        guard let check = checks.first else { return .null }
        let condition = arguments.flag(1) ? check.condition.pretty : check.condition
        return .text(naming("CHECK (\(condition))" + (check.isValidated ? "" : " NOT VALID")))
      }
      return .text(
        naming(
          constraint.definition(in: catalog, isPretty: arguments.flag(1)) {
            self.name(of: $0.rawValue, as: .regclass) ?? "?"
          }))
    case "pg_get_viewdef":
      // A width to wrap at says the same.
      let isPretty =
        arguments.count > 1 && (arguments.flag(1) || { if case .int4 = arguments[1] { true } else { false } }())
      return try viewDefinition(first, isPretty: isPretty)
    case "pg_get_triggerdef": return triggerDefinition(oid, isPretty: arguments.flag(1))
    case "pg_get_partkeydef":
      return catalog.tables[TableID(oid)].flatMap { catalog.shownPartitionKey(of: $0) }.map { .text($0) } ?? .null
    case "pg_get_serial_sequence": return try sequence(arguments)
    case "obj_description", "col_description": return description(arguments, ofColumn: function == "col_description")
    case "pg_get_userbyid": return .text(facts.shownName(of: RoleID(oid), in: catalog))
    case "current_user": return .text(facts.shownName(of: roles.current, in: catalog))
    case "session_user": return .text(facts.shownName(of: roles.session, in: catalog))
    case "acldefault": return try standardGrants(arguments)
    case "to_regrole": return found(arguments, as: .regrole)
    case "to_regclass": return found(arguments, as: .regclass)
    case "to_regnamespace": return found(arguments, as: .regnamespace)
    case "to_regproc": return found(arguments, as: .regproc)
    case "to_regtype": return found(arguments, as: .regtype)
    case "pg_input_is_valid": return try isValidInput(arguments)
    case "pg_get_ruledef": return ruleDefinition(oid, isPretty: arguments.flag(1))
    case "pg_collation_actual_version": return try actualVersion(ofCollation: oid)
    case "pg_tablespace_location": return .text("")
    case "pg_get_function_result", "pg_get_function_arguments", "pg_get_function_identity_arguments":
      return signature(oid, function)
    case "pg_get_function_arg_default":
      guard case .int4(let number)? = arguments.last, number > 0 else { return .null }
      let declared = catalog.tables[TableID(oid)]?.function?.declaredParameters.dropFirst(Int(number) - 1).first
      return declared?.parameter.defaultValue.map { .text(naming($0)) } ?? .null
    case "pg_get_functiondef":
      guard let object = catalog.tables[TableID(oid)], let function = object.function else { return .null }
      return .text(naming(function.definition(schema: object.schema, body: body(of: object))))
    // PostgreSQL's number for a relation's file; here it says only that there are rows.
    case "pg_relation_filenode":
      if let index = listedIndex(oid) { return .oid(index.oid) }
      return catalog.tables[TableID(oid)]?.fileNumber.map { .oid($0) } ?? .null
    case "pg_relation_is_publishable": return .bool(catalog.tables[TableID(oid)]?.isTable ?? false)
    default: break
    }
    if let value = partitionFunction(function, of: oid) { return value }
    if function.hasSuffix("_is_visible") { return isVisible(oid, function) }
    if function.hasPrefix("has_") || function == "pg_has_role" { return try hasPrivilege(function, arguments) }
    // Of what there is not, such as statistics objects.
    return .null
  }

  private func isVisible(_ oid: UInt32, _ function: String) -> Datum {
    switch function {
    case "pg_table_is_visible": return isVisible(relation: oid).map { .bool($0) } ?? .null
    case "pg_type_is_visible":
      if let kind = TypeCatalog.kind(oid: oid) {
        guard let own = kind.ownObject else {
          return catalog.schema(ofBuiltIn: oid).map { .bool(isOnPath($0)) } ?? .null
        }
        return catalog.tables[TableID(own)].map { .bool(isVisible($0)) } ?? .null
      }
      return catalog.declaredType(oid: oid).flatMap { catalog.tables[$0.id] }.map { .bool(isVisible($0)) } ?? .null
    case "pg_function_is_visible":
      if let own = catalog.tables[TableID(oid)], own.function != nil { return .bool(searchPath.contains(own.schema)) }
      return FunctionCatalog.function(FunctionID(oid)) == nil ? .null : .bool(qualifier(ofBuiltIn: oid).isEmpty)
    case "pg_collation_is_visible": return catalog.collationName(oid) == nil ? .null : .bool(isVisible(collation: oid))
    case "pg_conversion_is_visible", "pg_statistics_obj_is_visible": return .null
    case "pg_opclass_is_visible":
      return OperatorClass.with(oid: oid).map { _ in .bool(qualifier(ofBuiltIn: oid).isEmpty) } ?? .null
    case "pg_opfamily_is_visible" where !OperatorClass.all.contains(where: { $0.family == oid }): return .null
    case "pg_operator_is_visible" where name(of: oid, as: .regoper) == nil: return .null
    // Any other is built in.
    default: return .bool(catalog.tables[TableID(oid)].map { $0.auxiliary == nil || isInReach($0) } ?? true)
    }
  }

  private func found(_ arguments: [Datum], as type: TypeKind) -> Datum {
    guard case .text(let name)? = arguments.first, let oid = try? objectID(of: name, as: type) else { return .null }
    return .oid(oid)
  }

  /// Without a modifier, the type's plain name: `character`, where −1 gives `bpchar`.
  private func formatType(_ arguments: [Datum]) -> Datum {
    guard case .oid(let oid)? = arguments.first else { return .null }
    guard oid != 0 else { return .text("-") }
    guard let kind = TypeCatalog.kind(oid: oid) else {
      return .text(name(of: oid, as: .regtype) ?? "???")
    }
    guard arguments.count > 1, case .int4(let modifier) = arguments[1] else {
      return .text(name(of: oid, as: .regtype) ?? "???")
    }
    return .text(naming(TypeCatalog.format(TypeCatalog.type(kind, typmod: modifier))))
  }

  private func expression(_ arguments: [Datum]) -> Datum {
    guard case .text(let stored)? = arguments.first else { return .null }
    return .text(
      naming(DefaultValue.shown(stored, isPretty: arguments.flag(2)) { name(of: $0, as: .regclass) ?? "?" }))
  }

  /// The whole definition, or that of one column.
  private func indexDefinition(_ oid: UInt32, _ arguments: [Datum]) -> Datum {
    guard let index = listedIndex(oid) else { return .null }
    guard arguments.count > 1, case .int4(let number) = arguments[1], number != 0 else {
      let isPretty = arguments.flag(2)
      let table = isPretty ? name(of: index.table.id.rawValue, as: .regclass) : nil
      return .text(naming(index.definition(isPretty: isPretty, tableName: table, showsHash: !isForDump)))
    }
    let columns =
      index.keys.map { key in
        key.column.map { Deparser.quoted(index.table.columns[$0].name) } ?? key.shown(isPretty: arguments.flag(2))
      }
      + index.includes.map { Deparser.quoted(index.table.columns[$0].name) }
    let place = Int(number) - 1
    return columns.indices.contains(place) ? .text(naming(columns[place])) : .text("")
  }

  private func viewDefinition(_ view: Datum, isPretty: Bool) throws(SQLError) -> Datum {
    let object: TableDescriptor? =
      switch view {
      case .oid(let oid): catalog.tables[TableID(oid)]
      case .text(let name): try self.object(named: name)
      default: nil
      }
    guard let object, object.view != nil else { return .null }
    return .text(storedSQL(of: object, isPretty: isPretty))
  }

  /// - Throws: 42P01 and 42703 for a table or column that there is not.
  private func sequence(_ arguments: [Datum]) throws(SQLError) -> Datum {
    guard arguments.count == 2, case .text(let relation) = arguments[0], case .text(let name) = arguments[1],
      let table = try object(named: relation)
    else { return .null }
    guard let column = catalog.shape(of: table).column(named: name) else {
      throw SQLError(.undefinedColumn, "column \"\(name)\" of relation \"\(table.name)\" does not exist")
    }
    let sequence = catalog.sequences(of: table.id).first { $0.sequenceOwner?.column == column.id }
    return sequence.map { .text("\(Deparser.quoted($0.schema)).\(Deparser.quoted($0.name))") } ?? .null
  }

  private func description(_ arguments: [Datum], ofColumn: Bool) -> Datum {
    guard case .oid(let oid)? = arguments.first else { return .null }
    if !ofColumn, let comment = listedIndex(oid)?.comment { return .text(comment) }
    let id = TableID(SQLType(oid: oid).flatMap { $0.kind.element == nil ? $0.ownObject : nil } ?? oid)
    if let object = catalog.tables[id].map(catalog.presented) {
      guard ofColumn else { return object.comments[.whole].map { .text($0) } ?? .null }
      guard arguments.count > 1, case .int4(let number) = arguments[1],
        object.columns.indices.contains(Int(number) - 1)
      else { return .null }
      return object.comments[.column(object.columns[Int(number) - 1].id)].map { .text($0) } ?? .null
    }
    if !ofColumn, let (trigger, table) = self.trigger(oid) {
      return table.comments[.trigger(trigger.name)].map { .text($0) } ?? .null
    }
    if !ofColumn, let key = listedIndex(oid), key.index == nil {
      return key.table.comments[.primaryKeyIndex].map { .text($0) } ?? .null
    }
    if !ofColumn, let table = owner(of: oid),
      let policy = table.traits.policies.first(where: { table.partIDs[.policy($0.name)] == oid })
    {
      return table.comments[.policy(policy.name)].map { .text($0) } ?? .null
    }
    if ofColumn { return .null }
    guard let constraint = listedConstraint(oid) else {
      let ofDomains = catalog.tables.objects(.part(oid)).filter { $0.domain != nil }.flatMap(\.listedComments)
      return ofDomains.first { $0.oid == oid }.map { .text($0.text) } ?? .null
    }
    return constraint.table.comments[.constraint(constraint.name)].map { .text($0) } ?? .null
  }

  private func signature(_ oid: UInt32, _ what: String) -> Datum {
    guard let function = FunctionCatalog.function(FunctionID(oid)) else {
      guard let own = catalog.tables[TableID(oid)]?.function else { return .null }
      if what == "pg_get_function_result" { return own.traits.isProcedure ? .null : .text(naming(own.shownResult)) }
      return .text(naming(own.shownArguments(withDefaults: what == "pg_get_function_arguments")))
    }
    func shown(_ type: TypeKind) -> String { TypeCatalog.format(SQLType(type)) }
    if what == "pg_get_function_result" {
      return .text((function.returnsSet ? "SETOF " : "") + shown(function.returnType))
    }
    let names = function.argumentNames
    let firstDefault = function.argumentTypes.count - function.defaults.count
    var arguments = function.argumentTypes.enumerated().map { place, type in
      let isVariadic = function.variadicType != nil && place == function.argumentTypes.count - 1
      let name = names.indices.contains(place) && !names[place].isEmpty ? "\(Deparser.quoted(names[place])) " : ""
      let hasDefault = what == "pg_get_function_arguments" && place >= firstDefault
      return (isVariadic ? "VARIADIC " : "") + name + shown(type)
        + (hasDefault ? " DEFAULT \(function.defaults[place - firstDefault])" : "")
    }
    arguments += function.outputs.map { "OUT \(Deparser.quoted($0.name)) \(shown($0.type))" }
    return .text(arguments.joined(separator: ", "))
  }
}

extension [Datum] {
  /// Whether an optional argument is there and true.
  fileprivate func flag(_ index: Int) -> Bool {
    if indices.contains(index), case .bool(true) = self[index] { true } else { false }
  }
}
