import Expressions
import Keys
import Plan
import Schema
import Values

/// The relations of `pg_catalog` about what is built in: types, functions, operators. Tables bring the types of their rows.
enum ProgramCatalog {
  static let all =
    [
      types, labels, functions, operators, casts, aggregates, methods, languages, classes, families,
    ] + TypeObjectCatalog.all + AccessCatalog.all

  private static let schema = Datum.oid(11)
  private static let standardSchema = Datum.oid(13_207)

  private static let functionOIDs: [String: UInt32] = {
    Dictionary(
      FunctionCatalog.functions.map { ($0.name, $0.id.rawValue) }, uniquingKeysWith: { first, _ in first })
  }()

  private static func function(_ name: String) -> Datum { .oid(functionOIDs[name] ?? 0) }
  private static func oids(_ numbers: [UInt32]) -> Datum { .array(ArrayValue(numbers.map { .oid($0) }, of: .oid)) }

  static let types = VirtualTable(
    "pg_type", keys: ["oid": .id, "typname": .name, "typnamespace": .member],
    [
      "oid", "typname", "typnamespace", "typtype", "typcategory", "typrelid", "typelem", "typarray", "typalign",
      "typstorage", "typsubscript", "typinput", "typoutput", "typreceive", "typsend", "typlen", "typbyval",
      "typispreferred", "typdelim", "typbasetype", "typcollation", "typowner", "typisdefined", "typtypmod",
      "typnotnull", "typdefaultbin", "typdefault", "typacl", "typndims", "typmodin", "typmodout",
    ]
  ) { input in
    let end: Row = [.owner, .bool(true), .int4(-1), .bool(false), .null, .null]
    var rows: [Row] = TypeCatalog.all.compactMap { entry in
      guard let place = input.catalog.schema(ofBuiltIn: entry.oid),
        input.needs(entry.oid, named: entry.internalName, in: place)
      else { return nil }
      let schema = Datum.oid(RelationCatalog.schemaOID(place, in: input.catalog))
      let names: Row = [
        .oid(entry.oid), .text(entry.internalName), schema, .text(String(entry.type)), .text(String(entry.category)),
        .oid(entry.relation), .oid(entry.elementOID), .oid(entry.arrayOID), .text(String(entry.alignment)),
        .text(String(entry.storage)),
      ]
      let functions: Row = [
        function(entry.functions.subscript), function(entry.functions.input), function(entry.functions.output),
        function(entry.functions.receive), function(entry.functions.send),
      ]
      let rest: Row = [
        .int2(entry.length), .bool(entry.isByValue), .bool(entry.isPreferred),
        .text(String(Unicode.Scalar(entry.delimiter))), .oid(entry.baseType), .oid(entry.collation),
      ]
      let modifiers: Row = [.null, .int4(0)] + (modifierFunctions[entry.oid] ?? [])
      return names + functions + rest + end + modifiers
    }
    for object in input.objects {
      // The type's own row is the first; that of its arrays follows.
      let first = rows.count
      defer {
        for place in first..<rows.count { rows[place][21] = object.ownerOID }
        if object.isType {
          rows[first] += [input.acl(object.access.grants), .int4(object.domain?.type.kind.element == nil ? 0 : 1)]
        }
      }
      if object.hasOwnType {
        rows += [
          ownType(object, in: input.catalog) + end, ownType(object, isArray: true, in: input.catalog) + end,
        ]
      }
      if let domain = object.domain {
        let shown = input.shown(domain.defaultValue).map(Datum.text) ?? .null
        rows.append(OwnCatalog.type(object, domain, in: input.catalog, function) + [shown])
      }
      guard object.domain != nil || object.hasRowType else { continue }
      let array = input.catalog.oid(of: DeclaredType(object.id, isArray: true))
      let type = input.catalog.oid(of: DeclaredType(object.id))
      let own = Datum.oid(RelationCatalog.schemaOID(object.schema, in: input.catalog))
      let rest: Row = [.int2(-1), .bool(false), .bool(false), .text(","), .oid(0), .oid(0)]
      let record: Row = [
        .oid(type), .text(object.name), own, .text("c"), .text("C"), .oid(object.id.rawValue), .oid(0), .oid(array),
        .text("d"), .text("x"), .oid(0), function("record_in"), function("record_out"), function("record_recv"),
        function("record_send"),
      ]
      let list: Row = [
        .oid(array), .text(input.catalog.arrayTypeName(of: object)), own, .text("b"), .text("A"), .oid(0), .oid(type),
        .oid(0), .text("d"),
        .text("x"), function("array_subscript_handler"), function("array_in"), function("array_out"),
        function("array_recv"), function("array_send"),
      ]
      if object.domain == nil { rows.append(record + rest + end) }
      rows.append(list + rest + end)
      if object.domain != nil {
        // The arrays of a domain have its collation, and are aligned to at least four bytes.
        if case .text("d") = rows[first][8] {} else { rows[first + 1][8] = .text("i") }
        rows[first + 1][20] = rows[first][20]
      }
    }
    return rows
  }

  private static func ownType(_ object: TableDescriptor, isArray: Bool = false, in catalog: CatalogSnapshot) -> Row {
    let (type, array) = (object.ownType.oid, object.ownType.array?.oid ?? 0)
    guard let entry = TypeCatalog.entry(oid: isArray ? array : type) else { return [] }
    let names: Row = [
      .oid(isArray ? array : type), .text(isArray ? catalog.arrayTypeName(of: object) : object.name),
      .oid(RelationCatalog.schemaOID(object.schema, in: catalog)), .text(String(entry.type)),
      .text(String(entry.category)), .oid(0), .oid(isArray ? type : 0), .oid(isArray ? 0 : array),
      .text(String(entry.alignment)), .text(String(entry.storage)),
    ]
    let functions: Row = [
      isArray ? function(entry.functions.subscript) : .oid(0), function(entry.functions.input),
      function(entry.functions.output), function(entry.functions.receive), function(entry.functions.send),
    ]
    return names + functions + [
      .int2(entry.length), .bool(entry.isByValue), .bool(false), .text(","), .oid(0), .oid(0),
    ]
  }

  static let labels = VirtualTable(
    "pg_enum", keys: ["enumtypid": .id], ["oid", "enumtypid", "enumsortorder", "enumlabel"]
  ) { input in
    input.objects(.valueType).flatMap { type in
      (type.labels ?? []).enumerated().map { place, label in
        [.oid(label.number), .oid(type.ownType.oid), .float4(Float(place + 1)), .text(label.name)]
      }
    }
  }

  static let functions = VirtualTable(
    "pg_proc",
    [
      "oid", "proname", "prolang", "prokind", "proretset", "proisstrict", "provolatile", "proparallel", "provariadic",
      "prorettype", "proargtypes", "pronargs", "proallargtypes", "proargmodes", "proargnames", "pronargdefaults",
      "prosrc", "pronamespace", "proowner", "procost", "prosecdef", "proconfig", "prorows", "proleakproof", "proacl",
      "proargdefaults", "prosqlbody", "prosupport",
    ]
  ) { input in
    // These rows serve every search path.
    let names = CatalogNames(catalog: input.catalog, searchPath: [], facts: input.facts)
    return (input.facts.dialect >= .postgres18 ? builtInOf18 : builtIn)
      + TypeObjectCatalog.functionRows(in: input.catalog)
      + input.objects(.routine).compactMap { object in
        object.function.map { function -> Row in
          let defaults: [String] = function.parameters.compactMap(\.defaultValue)
          let rest: Row = [
            input.acl(object.access.grants), defaults.isEmpty ? .null : .text(defaults.joined(separator: ", ")),
            InformationSchema.text(names.standardBody(of: object)),
          ]
          return OwnCatalog.function(object, function, in: input.catalog) + rest
        }
      }
  }

  /// `procost`, `prorows`, `proleakproof` and `prosupport`.
  private static let costs: [UInt32: Row] = Dictionary(
    uniqueKeysWithValues: CatalogTable.functionCosts.rows { row -> (UInt32, Row) in
      (
        row.number(),
        [.float4(Float(row.number())), .float4(Float(row.number())), .bool(row.flag()), .oid(row.number())]
      )
    })

  /// `typmodin` and `typmodout`.
  private static let modifierFunctions: [UInt32: Row] = Dictionary(
    uniqueKeysWithValues: CatalogTable.typeModifiers.rows { row -> (UInt32, Row) in
      (row.number(), [.oid(row.number()), .oid(row.number())])
    })

  private static let builtIn = functionRows(of: .functions)
  private static let builtInOf18: [Row] = {
    let replaced = Set(CatalogTable.functions18.rows { $0.number() })
    let kept = builtIn.filter { if case .oid(let oid) = $0[0] { !replaced.contains(oid) } else { true } }
    return kept + functionRows(of: .functions18)
  }()

  private static func functionRows(of table: CatalogTable) -> [Row] {
    table.rows { row -> Row in
      let (oid, name, language) = (row.number(), row.text(), row.text())
      let (kind, returnsSet, isStrict) = (row.character(), row.flag(), row.flag())
      let (volatility, parallel) = (row.character(), row.character())
      let (variadic, result) = (row.number(), row.number())
      let (arguments, all) = (row.numbers(), row.numbers())
      let (modes, names) = (row.text(), row.text())
      let defaultCount = row.number()
      let (defaults, source) = (row.text(), row.text())
      func list(_ text: String, of type: TypeKind) -> Datum {
        if text.isEmpty { return .null }
        let parts = text.split(separator: " ", omittingEmptySubsequences: false)
        return .array(ArrayValue(parts.map { .text(String($0)) }, of: type))
      }
      let front: Row = [
        .oid(oid), .text(name), .oid(language == "sql" ? 14 : language == "c" ? 13 : 12), .text(String(kind)),
        .bool(returnsSet), .bool(isStrict), .text(String(volatility)), .text(String(parallel)), .oid(variadic),
        .oid(result),
      ]
      let types: Row = [
        .array(ArrayValue(arguments.map { .oid($0) }, of: .oid, lowerBound: 0)), .int2(Int16(arguments.count)),
        all.isEmpty ? .null : oids(all), list(modes, of: .quotedChar), list(names, of: .text),
        .int2(Int16(truncatingIfNeeded: defaultCount)), .text(source),
      ]
      let planning: Row = costs[oid] ?? [.float4(1), .float4(returnsSet ? 1_000 : 0), .bool(false), .oid(0)]
      let rest: Row = [
        name.hasPrefix("_pg_") ? standardSchema : schema, .owner, planning[0], .bool(false), .null, planning[1],
        planning[2],
        .null, defaults.isEmpty ? .null : .text(defaults), .null, planning[3],
      ]
      return front + types + rest
    }.filter { !$0[0].isOfExtension }
  }

  static let operators = VirtualTable(
    "pg_operator",
    [
      "oid", "oprname", "oprkind", "oprcanmerge", "oprcanhash", "oprleft", "oprright", "oprresult", "oprcom",
      "oprnegate", "oprcode", "oprnamespace", "oprowner", "oprrest", "oprjoin",
    ]
  ) { input in builtInOperators + AuxiliaryCatalog.operators(in: input.catalog) }

  private static let builtInOperators: [Row] =
    CatalogTable.operators.rows { row -> Row in
      let (oid, name, kind) = (row.number(), row.text(), row.character())
      var values: Row = [.oid(oid), .text(name), .text(String(kind)), .bool(row.flag()), .bool(row.flag())]
      for _ in 0..<6 { values.append(.oid(row.number())) }
      return values + [schema, .owner, function(row.text()), function(row.text())]
    }.filter { !$0[0].isOfExtension }

  static let casts = VirtualTable(
    "pg_cast", ["oid", "castsource", "casttarget", "castfunc", "castcontext", "castmethod"]
  ) { input in
    var oid: UInt32 = 9_999
    return CatalogTable.casts.rows { row -> Row in
      oid += 1
      return [
        .oid(oid), .oid(row.number()), .oid(row.number()), .oid(row.number()), .text(String(row.character())),
        .text(String(row.character())),
      ]
    }.filter { !$0[1].isOfExtension && !$0[2].isOfExtension } + AuxiliaryCatalog.casts(in: input.catalog)
      + (input.facts.dialect >= .postgres18 ? castsOf18 : [])
  }

  /// Between integers and `bytea`.
  private static let castsOf18: [Row] = (UInt32(6_367)...6_372).compactMap { id -> Row? in
    guard let function = FunctionCatalog.function(FunctionID(id)) else { return nil }
    let types: Row = [.oid(function.argumentTypes[0].oid), .oid(function.returnType.oid)]
    return [.oid(id + 4_000)] + types + [.oid(id), .text("e"), .text("f")]
  }

  static let aggregates = VirtualTable(
    "pg_aggregate",
    [
      "aggfnoid", "aggkind", "aggnumdirectargs", "aggtransfn", "aggfinalfn", "aggsortop", "aggtranstype", "agginitval",
      "aggfinalmodify", "aggmfinalmodify",
    ]
  ) { input in
    let own = input.objects(.routine).compactMap { object -> Row? in
      guard let aggregate = object.traits.aggregate else { return nil }
      let declared = input.catalog.tables[TableID(aggregate.step)]?.function?.parameters.first?.declared
      let state = declared.map { input.catalog.oid(of: $0) } ?? aggregate.state.kind.oid
      let functions: Row = [.oid(aggregate.step), .oid(aggregate.final ?? 0), .oid(0), .oid(state)]
      let rest: Row = [InformationSchema.text(aggregate.initial), .text("r"), .text("r")]
      return [.oid(object.id.rawValue), .text("n"), .int2(0)] + functions + rest
    }
    let tables: [CatalogTable] = input.facts.dialect >= .postgres18 ? [.aggregates, .aggregates18] : [.aggregates]
    return own
      + tables.flatMap { table in
        table.rows { row -> Row in
          let (oid, kind, count) = (row.number(), row.character(), row.number())
          var values: Row = [.oid(oid), .text(String(kind)), .int2(Int16(truncatingIfNeeded: count))]
          for _ in 0..<4 { values.append(.oid(row.number())) }
          let (initial, change) = (row.text(), Datum.text(kind == "n" ? "r" : kind == "o" ? "s" : "w"))
          return values + [initial.isEmpty ? .null : .text(initial), change, change]
        }
      }
  }

  static let methods = VirtualTable("pg_am", ["oid", "amname", "amhandler", "amtype"]) { input in
    let heap: Row = [.oid(2), .text("heap"), function("heap_tableam_handler"), .text("t")]
    return [heap]
      + IndexMethod.Name.allCases.filter { input.catalog.schema(ofBuiltIn: $0.listed.oid) != nil }.map {
        [.oid($0.listed.oid), .text($0.rawValue), function($0.listed.handler), .text("i")]
      }
  }

  static let languages = VirtualTable(
    "pg_language", from: .program, ["oid", "lanname", "lanowner", "lanpltrusted", "lanispl", "lanvalidator"]
  ) { _ in
    let known: [(oid: UInt32, name: String)] = [
      (12, "internal"), (13, "c"), (14, "sql"), (RoutineTraits.Language.plpgsql.oid, "plpgsql"),
    ]
    return known.map {
      [
        .oid($0.oid), .text($0.name), .owner, .bool($0.name.hasSuffix("sql")), .bool($0.name == "plpgsql"),
        function("fmgr_\($0.name)_validator"),
      ]
    }
  }

  static let classes = VirtualTable(
    "pg_opclass",
    [
      "oid", "opcname", "opcfamily", "opcintype", "opcdefault", "opcmethod", "opcnamespace", "opcowner",
    ]
  ) { input in
    OperatorClass.all(in: input.catalog).map {
      [
        .oid($0.oid), .text($0.name), .oid($0.family), .oid($0.type), .bool($0.isStandard), .oid($0.method.listed.oid),
        schema, .owner,
      ]
    }
  }

  static let families = VirtualTable(
    "pg_opfamily", ["oid", "opfname", "opfmethod", "opfnamespace", "opfowner"]
  ) { input in
    let names = Dictionary(
      OperatorClass.all(in: input.catalog).map { ($0.family, $0) }, uniquingKeysWith: { first, _ in first })
    return names.sorted { $0.key < $1.key }.map {
      [.oid($0.key), .text($0.value.familyName), .oid($0.value.method.listed.oid), schema, .owner]
    }
  }

  /// The id of `plpgsql`.
  static let languageExtension: UInt32 = 13_559
}

extension Datum {
  /// Whether it is the id of a type, a function or an operator of an extension.
  fileprivate var isOfExtension: Bool { if case .oid(let oid) = self { Extension.owning(oid) != nil } else { false } }
}
