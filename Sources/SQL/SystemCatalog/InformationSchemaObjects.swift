import Binder
import Expressions
import Keys
import Plan
import Schema
import Values

/// The views of `information_schema` about the functions and domains of users, about what uses what, and about privileges.
enum InformationSchemaObjects {
  private typealias Input = VirtualTables.Input
  private typealias Base = InformationSchema
  private static let schema = "information_schema"

  static let all: [VirtualTable] = [
    routines, domains, composites, usage, privileges, typePrivileges, characters, absent, routineUsage,
  ].flatMap { $0 }

  /// About kinds of objects that cannot be made here.
  private static let absent = [
    "column_options",
    "foreign_data_wrapper_options",
    "foreign_data_wrappers", "foreign_server_options", "foreign_servers", "foreign_table_options", "foreign_tables",
    "transforms", "user_mapping_options", "user_mappings",
  ].map { VirtualTable($0, in: schema, from: .program) }

  /// As in PostgreSQL, only a body in standard SQL has dependencies.
  private static let routineUsage: [VirtualTable] = {
    func usage(
      _ name: String, _ columns: String, _ rows: @escaping @Sendable (TableDescriptor, [UInt16], Input) -> [Row]
    ) -> VirtualTable {
      view(name, "specific_* routine_* " + columns) { object, input in
        guard let function = object.function else { return [] }
        return (function.dependencies ?? []).flatMap { used in
          (input.catalog.tables[used.relation].map { rows($0, used.columns, input) } ?? []).map {
            [input.specificName(of: object), input.name(of: object, function.name), $0]
          }
        }
      }
    }
    return [
      usage("routine_table_usage", "table_*") { used, _, input in
        used.isInInformationSchema ? [input.name(of: used)] : []
      },
      usage("routine_sequence_usage", "sequence_*") { used, _, input in
        used.sequence == nil ? [] : [input.name(of: used)]
      },
      usage("routine_column_usage", "table_* column_name") { used, columns, input in
        columns.compactMap(input.catalog.columns(of: used).column(id:)).map { input.name(of: used) + texts($0.name) }
      },
      view("routine_routine_usage", "specific_* routine_*") { object, input in
        (object.function?.dependencies ?? []).compactMap { input.catalog.tables[$0.relation] }.filter {
          $0.function != nil
        }
        .map { [input.specificName(of: object), input.specificName(of: $0)] }
      },
      view("check_constraint_routine_usage", "constraint_* specific_*") { object, input in
        (object.domain?.checks ?? input.catalog.presented(object).checks).flatMap { check in
          check.expression.recordedFunctions.compactMap { input.catalog.tables[$0] }.filter { $0.function != nil }
            .map { [input.name(of: object, check.name), input.specificName(of: $0)] }
        }
      },
    ]
  }()

  /// A view with rows for each object.
  /// - Parameter columns: with blanks between them. `x_*` stands for `x_catalog`, `x_schema` and `x_name`.
  /// - Parameter builtIn: the rows about what the program provides, which has no descriptor.
  private static func view(
    _ name: String, _ columns: String, builtIn: @escaping @Sendable (Input) -> [Row] = { _ in [] },
    rows: @escaping @Sendable (TableDescriptor, Input) -> [[Row]]
  ) -> VirtualTable {
    let filled = columns.split(separator: " ").flatMap { column in
      column.hasSuffix("*") ? ["catalog", "schema", "name"].map { "\(column.dropLast())\($0)" } : [String(column)]
    }
    return VirtualTable(name, in: schema, filled) { input in
      input.visibleObjects.flatMap { rows($0, input) }.map { Row($0.joined()) } + builtIn(input)
    }
  }

  private static func texts(_ values: String?...) -> Row { values.map(Base.text) }

  private static let routines = [
    view(
      "routines",
      "specific_* routine_* data_type type_udt_* routine_type dtd_identifier routine_body routine_definition external_language"
        + " parameter_style sql_data_access security_type is_deterministic is_null_call"
        + " schema_level_routine as_locator is_udt_dependent max_dynamic_result_sets",
      builtIn: { input in BuiltInRoutine.all(in: input.catalog).map { $0.routineRow(input) } }
    ) { object, input in
      guard let function = object.function else { return [] }
      let (isProcedure, isAggregate) = (function.traits.isProcedure, object.traits.aggregate != nil)
      let language = isAggregate ? "INTERNAL" : "\(function.traits.language)".uppercased()
      let kind: String? = isAggregate ? nil : isProcedure ? "PROCEDURE" : "FUNCTION"
      let result: Row = isProcedure ? texts(nil, nil, nil, nil) : Base.typeNames(function.result, input)
      let source: Row = texts(language == "SQL" ? "SQL" : "EXTERNAL", object.listedSource, language)
      let traits: Row = [
        Base.yes(function.volatility == .immutable), isProcedure ? .null : Base.yes(function.isStrict),
      ]
      return [
        [
          input.specificName(of: object), input.name(of: object, function.name), result,
          texts(kind, isProcedure ? nil : "0"), source,
          texts("GENERAL", "MODIFIES", function.isSecurityDefiner ? "DEFINER" : "INVOKER"), traits,
          texts("YES", "NO", "NO"), [.int4(0)],
        ]
      ]
    },
    view(
      "parameters",
      "specific_* data_type udt_* ordinal_position dtd_identifier parameter_mode parameter_name parameter_default is_result as_locator",
      builtIn: { input in BuiltInRoutine.all(in: input.catalog).flatMap { $0.parameterRows(input) } }
    ) { object, input in
      guard let function = object.function else { return [] }
      return function.declaredParameters.enumerated().map { place, declared in
        let parameter = declared.parameter
        let mode = declared.mode == .both ? "INOUT" : declared.mode.isInput ? "IN" : "OUT"
        return [
          input.specificName(of: object), Base.typeNames(parameter.type, input), [.int4(Int32(place + 1))],
          texts(
            "\(place + 1)", mode, parameter.name.isEmpty ? nil : parameter.name,
            parameter.defaultValue.map(input.naming), "NO", "NO"),
        ]
      }
    },
  ]

  private static let domains = [
    view(
      "domains",
      "domain_* collation_* data_type udt_* domain_default dtd_identifier " + Base.lengthColumns.joined(separator: " ")
    ) { object, input in
      guard let domain = object.domain else { return [] }
      let collation = (domain.collation ?? domain.type.kind.order?.oid).flatMap {
        $0 == PredefinedCollation.defaultOID ? nil : input.catalog.collationName($0)
      }
      return [
        [
          input.name(of: object),
          texts(collation.map { _ in input.facts.database }, collation?.schema, collation?.name),
          Base.typeNames(domain.type, input), texts(input.shown(domain.defaultValue), "1"),
          Base.lengths(domain.type),
        ]
      ]
    },
    view("domain_constraints", "constraint_* domain_* is_deferrable initially_deferred") { object, input in
      (object.domain?.checks ?? []).map {
        [input.name(of: object, $0.name), input.name(of: object), texts("NO", "NO")]
      }
    },
    view("domain_udt_usage", "udt_* domain_*") { object, input in
      object.domain.map { [[Row(Base.typeNames($0.type, input).dropFirst()), input.name(of: object)]] } ?? []
    },
  ]

  private static let composites = [
    view("user_defined_types", "user_defined_type_* user_defined_type_category is_instantiable") { object, input in
      object.isComposite ? [[input.name(of: object), texts("STRUCTURED", "YES")]] : []
    },
    view(
      "attributes",
      "udt_* attribute_name is_nullable dtd_identifier is_derived_reference_attribute ordinal_position data_type attribute_udt_* "
        + Base.lengthColumns.joined(separator: " ")
    ) { object, input in
      guard object.isComposite else { return [] }
      return object.columns.enumerated().filter { !$0.element.isHidden }.map { (place, field) -> [Row] in
        [
          input.name(of: object), texts(field.name, "YES", "\(place + 1)", "NO"), [.int4(Int32(place + 1))],
          Base.typeNames(field.type, input), Base.lengths(field.type),
        ]
      }
    },
  ]

  private static let usage = [
    view("column_domain_usage", "domain_* table_* column_name") { object, input in
      input.columns(of: input.withDomains(object)).compactMap { column in
        guard let id = column.domain?.id, let domain = input.catalog.tables[id] else { return nil }
        return [input.name(of: domain), input.name(of: object), texts(column.name)]
      }
    },
    view("column_udt_usage", "udt_* table_* column_name") { object, input in
      input.columns(of: object).map {
        [Row(Base.typeNames($0.type, input).dropFirst()), input.name(of: object), texts($0.name)]
      }
    },
    view("element_types", "object_* object_type collection_type_identifier dtd_identifier data_type udt_*") {
      object, input in
      input.columns(of: object).compactMap { column in
        guard let element = column.type.kind.element, let place = object.position(ofColumn: column.id) else {
          return nil
        }
        return [
          input.name(of: object), texts("TABLE", "\(place + 1)", "a\(place + 1)"),
          Base.typeNames(SQLType(element), input),
        ]
      }
    },
    view("column_column_usage", "table_* column_name dependent_column") { object, input in
      object.visibleColumns.flatMap { column -> [[Row]] in
        guard case .generated(let value, _)? = column.defaultValue else { return [] }
        return value.columnsUsed.sorted().map { [input.name(of: object), texts(object.columns[$0].name, column.name)] }
      }
    },
    view("view_routine_usage", "table_* specific_*") { object, input in
      guard object.isInInformationSchema, let view = object.view else { return [] }
      let functions = view.dependencies.compactMap { input.catalog.tables[$0.relation] }.filter { $0.function != nil }
      return functions.map { [input.name(of: object), input.specificName(of: $0)] }
    },
    view("data_type_privileges", "object_* object_type dtd_identifier") { object, input in
      if object.domain != nil { return [[input.name(of: object), texts("DOMAIN", "1")]] }
      if let function = object.function {
        return (0...function.parameters.count + function.columns.count).map {
          [input.specificName(of: object), texts("ROUTINE", "\($0)")]
        }
      }
      return input.columns(of: object).compactMap { object.position(ofColumn: $0.id) }.map {
        [input.name(of: object), texts("TABLE", "\($0 + 1)")]
      }
    },
    view("view_table_usage", "view_* table_*") { object, input in
      input.relations(readBy: object).map { [input.name(of: object), input.name(of: $0.table)] }
    },
    view("view_column_usage", "view_* table_* column_name") { object, input in
      input.relations(readBy: object).flatMap { table, columns in
        columns.map { [input.name(of: object), input.name(of: table), texts(table.column(id: $0)?.name)] }
      }
    },
  ]

  private static let grant = "grantor grantee privilege_type is_grantable"

  private static let privileges: [VirtualTable] = {
    let tables = ["table_privileges", "role_table_grants"].map { name in
      view(name, "\(grant) table_* with_hierarchy") { object, input in
        guard object.isInInformationSchema else { return [] }
        return input.rows(of: object.grants, on: object, in: name).map {
          [$0.row, input.name(of: object), [Base.yes($0.privilege == .select)]]
        }
      }
    }
    let columns = ["column_privileges", "role_column_grants"].map { name in
      view(name, "\(grant) table_* column_name") { object, input in
        input.columns(of: object).flatMap { column in
          var grants = object.grants
          for grant in object.access.columns[column.id] ?? [] { grants.add(grant) }
          return input.rows(of: grants, on: object, in: name).filter { Privileges.ofColumns.contains($0.privilege) }
            .map { [$0.row, input.name(of: object), texts(column.name)] }
        }
      }
    }
    let routines = ["routine_privileges", "role_routine_grants"].map { name in
      view(name, "\(grant) specific_* routine_*") { object, input in
        guard let function = object.function else { return [] }
        return input.rows(of: object.grants, on: object, in: name).map {
          [$0.row, input.specificName(of: object), input.name(of: object, function.name)]
        }
      }
    }
    return tables + columns + routines
  }()

  private static let typePrivileges =
    ["udt_privileges", "role_udt_grants"].map { name in
      view(name, "\(grant) udt_*") { object, input in
        guard object.hasRowType else { return [] }
        return input.rows(of: AccessClass.type.standardGrants(owner: object.access.owner), on: object, in: name).map {
          [[$0.row[0], $0.row[1], .text("TYPE USAGE"), $0.row[3]], input.name(of: object)]
        }
      }
    }
    + ["usage_privileges", "role_usage_grants"].map { name in
      view(name, "\(grant) object_* object_type") { object, input in
        guard object.domain != nil || object.sequence != nil, object.sequenceOwner?.isIdentity != true else {
          return []
        }
        return input.rows(of: object.grants, on: object, in: name).filter { $0.privilege == .usage }.map {
          [$0.row, input.name(of: object), texts(object.domain == nil ? "SEQUENCE" : "DOMAIN")]
        }
      }
    }

  private static let characters = [
    VirtualTable(
      "collation_character_set_applicability", in: schema,
      ["collation_catalog", "collation_schema", "collation_name", "character_set_name"]
    ) { input in
      input.catalog.collationNames.map { texts(input.facts.database, $0.schema, $0.name, "UTF8") }
    },
    VirtualTable(
      "character_sets", in: schema,
      ["character_set_name", "character_repertoire", "form_of_use", "default_collate_catalog"]
    ) { [texts("UTF8", "UCS", "UTF8", $0.facts.database)] },
    VirtualTable(
      "collations", in: schema, ["collation_catalog", "collation_schema", "collation_name", "pad_attribute"]
    ) { input in
      input.catalog.collationNames.map { texts(input.facts.database, $0.schema, $0.name, "NO PAD") }
    },
  ]
}

extension VirtualTables.Input {
  /// Database, schema and name of an object, or of a part of it.
  fileprivate func name(of object: TableDescriptor, _ part: String? = nil) -> Row {
    [.text(facts.database), .text(object.schema), .text(part ?? object.name)]
  }

  /// Tells functions of one name apart.
  fileprivate func specificName(of object: TableDescriptor) -> Row {
    name(of: object, "\(object.function?.name ?? "")_\(object.id.rawValue)")
  }

  /// Grantor, grantee, privilege and whether it may be passed on, for the grants that the role has a part in.
  /// - Parameter view: those that begin with `role_` leave out what the role has only as `PUBLIC`.
  fileprivate func rows(of grants: [Grant], on object: TableDescriptor, in view: String) -> [(
    privilege: Privileges, row: Row
  )] {
    let rights = rights
    return grants.flatMap { grant -> [(privilege: Privileges, row: Row)] in
      let isListed = grant.grantee == .everyone ? !view.hasPrefix("role_") : rights.hasPrivileges(of: grant.grantee)
      guard isListed || rights.hasPrivileges(of: grant.grantor) else { return [] }
      let isOwner = rights.of(grant.grantee).hasPrivileges(of: object.access.owner)
      return Privileges.listed.filter { grant.privileges.contains($0.privilege) }.map { privilege, word, _ in
        let isGrantable = InformationSchema.yes(isOwner || grant.options.contains(privilege))
        return (privilege, [name(ofRole: grant.grantor), name(ofRole: grant.grantee), .text(word), isGrantable])
      }
    }
  }

  fileprivate func columns(of object: TableDescriptor) -> [ColumnDescriptor] {
    guard object.isInInformationSchema else { return [] }
    return (object.partition.flatMap { catalog.tables[$0.table] } ?? object).visibleColumns
  }

  fileprivate func relations(readBy object: TableDescriptor) -> [(table: TableDescriptor, columns: [UInt16])] {
    guard object.isInInformationSchema, let view = object.view else { return [] }
    return view.dependencies.compactMap { read in
      catalog.tables[read.relation].flatMap { $0.isInInformationSchema ? ($0, read.columns) : nil }
    }
  }
}
