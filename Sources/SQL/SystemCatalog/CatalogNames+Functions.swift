import Binder
import Expressions
import Keys
import Plan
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
    if let known = SessionValue(named: function) { return known.value(of: arguments, in: bindingContext) }
    if let value = try valueOfTraits(function, arguments) { return value }
    switch function {
    case "to_regprocedure": return try found(arguments, as: .regprocedure)
    case "to_regoper": return try found(arguments, as: .regoper)
    case "to_regoperator": return try found(arguments, as: .regoperator)
    case "to_regcollation": return try found(arguments, as: .regcollation)
    case "format_type": return formatType(arguments)
    case "field_types": return fieldTypes(of: oid)
    case "pg_get_expr": return expression(arguments)
    case "pg_get_indexdef": return indexDefinition(oid, arguments)
    case "pg_get_constraintdef":
      if let trigger = trigger(ofConstraint: oid) { return .text("TRIGGER" + (trigger.deferral ?? .never).shown) }
      guard let constraint = listedConstraint(oid) else {
        if owner(of: oid)?.domain?.isNotNull == true { return .text("NOT NULL") }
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
    case "pg_get_statisticsobjdef", "pg_get_statisticsobjdef_columns", "pg_get_statisticsobjdef_expressions":
      return statisticsDefinition(oid, for: function)
    case "pg_get_triggerdef": return triggerDefinition(oid, isPretty: arguments.flag(1))
    case "pg_get_partkeydef":
      return catalog.tables[TableID(oid)].flatMap { catalog.shownPartitionKey(of: $0) }.map { .text($0) } ?? .null
    case "pg_get_serial_sequence": return try sequence(arguments)
    case "obj_description": return description(of: oid, in: arguments.dropFirst().first)
    case "col_description": return description(of: oid, column: arguments.last)
    case "pg_get_userbyid": return .text(facts.shownName(of: RoleID(oid), in: catalog))
    case "current_user": return .text(facts.shownName(of: roles.current, in: catalog))
    case "session_user": return .text(facts.shownName(of: roles.session, in: catalog))
    case "makeaclitem": return try grantItem(arguments)
    case "acldefault": return try standardGrants(arguments)
    case "to_regrole": return try found(arguments, as: .regrole)
    case "to_regclass": return try found(arguments, as: .regclass)
    case "to_regnamespace": return try found(arguments, as: .regnamespace)
    case "to_regproc": return try found(arguments, as: .regproc)
    case "to_regtype": return try found(arguments, as: .regtype)
    case "pg_input_is_valid": return .bool(try inputError(arguments, for: function) == nil)
    case "pg_input_error_info":
      let error = try inputError(arguments, for: function)
      let texts = [error?.message, error?.detail, error?.hint, error?.state.code].map { $0.map(naming(message:)) }
      let fields = ["message", "detail", "hint", "sql_error_code"].map { RecordValue.Field(name: $0, type: .text) }
      return .record(RecordValue(texts.map(InformationSchema.text), fields: fields))
    case "pg_basetype":
      if let domain = catalog.tables[TableID(oid)]?.domain { return .oid(domain.type.oid) }
      return TypeCatalog.kind(oid: oid) == nil && catalog.declaredType(oid: oid) == nil ? .null : first
    case "to_regtypemod":
      guard case .text(let name) = first, try !found(arguments, as: .regtype).isNull else { return .null }
      let (type, declared) = try self.type(named: name)
      return .int4(declared == nil ? TypeCatalog.typmod(type) : -1)
    case "pg_get_ruledef": return ruleDefinition(oid, isPretty: arguments.flag(1))
    case "pg_collation_actual_version": return try actualVersion(ofCollation: oid)
    case "pg_tablespace_location": return .text("")
    case "pg_get_function_result", "pg_get_function_arguments", "pg_get_function_identity_arguments":
      return signature(oid, function)
    case "pg_get_function_arg_default":
      guard case .int4(let number)? = arguments.last, number > 0 else { return .null }
      if let builtIn = FunctionCatalog.function(FunctionID(oid)) {
        let place = Int(number) - 1 - (builtIn.argumentTypes.count - builtIn.defaults.count)
        return builtIn.defaults.indices.contains(place) ? .text(builtIn.defaults[place]) : .null
      }
      let declared = catalog.tables[TableID(oid)]?.function?.declaredParameters.dropFirst(Int(number) - 1).first
      return declared?.parameter.defaultValue.map { .text(naming($0)) } ?? .null
    case "pg_get_functiondef": return try functionDefinition(oid)
    case "pg_get_function_sqlbody": return InformationSchema.text(catalog.tables[TableID(oid)].flatMap(standardBody))
    // PostgreSQL's number for a relation's file; here it says only that there are rows.
    case "pg_relation_filenode":
      if let index = listedIndex(oid) { return .oid(index.oid) }
      return catalog.tables[TableID(oid)]?.fileNumber.map { .oid($0) } ?? .null
    case "pg_relation_is_publishable":
      guard isVisible(relation: oid) != nil else { return .null }
      guard let object = catalog.tables[TableID(oid)], TemporarySchema.processID(of: object.schema) == nil else {
        return .bool(false)
      }
      return .bool(object.isTable && !object.isMaterializedView || object.partition != nil)
    default: break
    }
    if let value = partitionFunction(function, of: oid) { return value }
    if function.hasSuffix("_is_visible") { return isVisible(oid, function) }
    if function.hasPrefix("has_") || function == "pg_has_role" { return try hasPrivilege(function, arguments) }
    // Of what there is not.
    return .null
  }

  private func isVisible(_ oid: UInt32, _ function: String) -> Datum {
    switch function {
    case "pg_table_is_visible": return isVisible(relation: oid).map { .bool($0) } ?? .null
    case "pg_type_is_visible":
      if let kind = TypeCatalog.kind(oid: oid) {
        guard let own = kind.ownObject else {
          return catalog.schema(ofBuiltIn: oid).map { .bool(isOnPath($0) && !isHidden(kind)) } ?? .null
        }
        return catalog.tables[TableID(own)].map { .bool(isVisible($0)) } ?? .null
      }
      return catalog.declaredType(oid: oid).flatMap { catalog.tables[$0.id] }.map { .bool(isVisible($0)) } ?? .null
    case "pg_function_is_visible":
      if let own = catalog.tables[TableID(oid)], own.function != nil { return .bool(isVisible(own)) }
      guard let name = FunctionCatalog.function(FunctionID(oid))?.name else { return .null }
      return .bool(
        hidesBuiltInFunction(named: name) ? isVisible(function: oid, named: name) : qualifier(ofBuiltIn: oid).isEmpty)
    case "pg_collation_is_visible": return catalog.collationName(oid) == nil ? .null : .bool(isVisible(collation: oid))
    case "pg_statistics_obj_is_visible" where catalog.tables[TableID(oid)]?.statisticsObject == nil: return .null
    case "pg_conversion_is_visible": return AccessCatalog.hasConversion(oid) ? .bool(true) : .null
    case "pg_ts_parser_is_visible" where oid != 3722: return .null
    case "pg_ts_template_is_visible" where !SearchDictionary.Template.allCases.contains(where: { $0.oid == oid }):
      return .null
    case "pg_ts_config_is_visible" where SearchLanguage.with(oid: oid, as: .regconfig) == nil && searchName(oid) == nil,
      "pg_ts_dict_is_visible" where SearchLanguage.with(oid: oid, as: .regdictionary) == nil && searchName(oid) == nil:
      return .null
    case "pg_opclass_is_visible":
      return OperatorClass.with(oid: oid).map { _ in .bool(qualifier(ofBuiltIn: oid).isEmpty) } ?? .null
    case "pg_opfamily_is_visible" where !OperatorClass.all.contains(where: { $0.family == oid }): return .null
    case "pg_operator_is_visible" where name(of: oid, as: .regoper) == nil: return .null
    // Any other is built in.
    default: return .bool(catalog.tables[TableID(oid)].map { $0.auxiliary == nil || isInReach($0) } ?? true)
    }
  }

  /// `makeaclitem`: grantee, grantor, one privilege, and whether it may be passed on.
  private func grantItem(_ arguments: [Datum]) throws(SQLError) -> Datum {
    guard arguments.count == 4, case .oid(let grantee) = arguments[0], case .oid(let grantor) = arguments[1],
      case .text(let word) = arguments[2]
    else { return .null }
    let wanted = word.asciiUppercased == "TEMP" ? "TEMPORARY" : word.asciiUppercased
    guard let privilege = Privileges.listed.first(where: { $0.1 == wanted })?.privilege else {
      throw SQLError(.invalidParameterValue, "unrecognized privilege type: \"\(word)\"")
    }
    let grant = Grant(privilege, options: arguments.flag(3) ? privilege : [], to: RoleID(grantee), by: RoleID(grantor))
    return try facts.acl([grant], in: catalog).array().elements[0]
  }

  /// `to_regclass` and its kin: NULL where a name stands for no object, or for several.
  /// - Throws: for a text that is no name, for an unknown type among the arguments, and for a schema that the role may not use.
  private func found(_ arguments: [Datum], as type: TypeKind) throws(SQLError) -> Datum {
    do { return try lookUp(arguments, as: type) } catch {
      // From PostgreSQL 16 on, these are no errors either.
      let lenient: [SQLState] = ["42602", "22P02", "42P02", "3F000", .undefinedObject]
      guard facts.dialect >= .postgres18, lenient.contains(error.state) else { throw error }
      return .null
    }
  }

  private func lookUp(_ arguments: [Datum], as type: TypeKind) throws(SQLError) -> Datum {
    guard case .text(let text)? = arguments.first else { return .null }
    let absent: [SQLState] =
      switch type {
      case .regclass: [.undefinedTable]
      case .regproc, .regprocedure, .regoper, .regoperator: [.undefinedFunction, .ambiguousFunction]
      // Programs ask in this way for the types of extensions, also for those that are refused here.
      case .regtype: [.undefinedObject, .featureNotSupported]
      default: [.undefinedObject]
      }
    let name = String(text.prefix { $0 != "(" })
    let isQualified =
      SQLText.names(in: name, separator: ".")?.count ?? 0 > 1 && type != .regrole && type != .regnamespace
    let parts = isQualified ? try QualifiedNameText.parts(of: name, in: facts.database) : []
    do throws(SQLError) {
      let oid = try objectID(of: text, as: type)
      // PostgreSQL does not search the temporary schema for a function.
      let own = type == .regproc || type == .regprocedure ? catalog.tables[TableID(oid)] : nil
      return !isQualified && own?.isTemporary == true ? .null : .oid(oid)
    } catch {
      // The missing schema of an argument's type is an error.
      let hasArguments = type == .regprocedure || type == .regoperator
      let lacksSchema =
        error.state.code == "3F000" && (!hasArguments || isQualified && (try? reachableSchema(of: parts)) == nil)
      guard lacksSchema || absent.contains(error.state) else { throw error }
      return .null
    }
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
    return .text(qualifier(ofType: kind) + naming(TypeCatalog.format(TypeCatalog.type(kind, typmod: modifier))))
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
      return .text(naming(index.definition(isPretty: isPretty, tableName: table)))
    }
    let columns =
      index.keys.map { key in
        key.column.map { Deparser.quoted(index.table.columns[$0].name) }
          ?? key.shown(isPretty: arguments.flag(2), withCollation: false)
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

  /// - Parameter relation: the name of the catalog that lists the object.
  private func description(of oid: UInt32, in relation: Datum?) -> Datum {
    var listing: UInt32?
    if case .text(let name)? = relation { listing = SystemRelation.named(name, in: "pg_catalog")?.oid ?? 0 }
    let own = catalog.tables[TableID(SQLType(oid: oid)?.ownObject ?? oid)]
    let holders = [own, owner(of: oid)].compactMap(\.self) + catalog.tables.objects(.part(oid))
    let found = holders.lazy.flatMap(catalog.descriptions).first {
      $0.oid == oid && $0.column == 0 && $0.relation == listing ?? $0.relation
    }
    return found.map { .text($0.text) } ?? .null
  }

  private func description(of oid: UInt32, column: Datum?) -> Datum {
    guard let object = catalog.tables[TableID(oid)].map(catalog.presented), case .int4(let number)? = column,
      object.columns.indices.contains(Int(number) - 1)
    else { return .null }
    return object.comments[.column(object.columns[Int(number) - 1].id)].map { .text($0) } ?? .null
  }

  /// - Throws: 42809 for an aggregate.
  private func functionDefinition(_ oid: UInt32) throws(SQLError) -> Datum {
    let (object, builtIn) = (catalog.tables[TableID(oid)], FunctionCatalog.function(FunctionID(oid)))
    if object?.traits.aggregate != nil || builtIn?.kind == .aggregate {
      throw SQLError(.wrongObjectType, "\"\(object?.function?.name ?? builtIn?.name ?? "")\" is an aggregate function")
    }
    guard let object, let function = object.function else { return .null }
    return .text(naming(function.definition(schema: object.schema, source: source(of: object))))
  }

  private func signature(_ oid: UInt32, _ what: String) -> Datum {
    guard let function = FunctionCatalog.function(FunctionID(oid)) else {
      guard let own = catalog.tables[TableID(oid)]?.function else { return .null }
      if what == "pg_get_function_result" { return own.traits.isProcedure ? .null : .text(naming(own.shownResult)) }
      return .text(naming(own.shownArguments(withDefaults: what == "pg_get_function_arguments")))
    }
    func shown(_ type: TypeKind) -> String { name(of: type.oid, as: .regtype) ?? "???" }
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
