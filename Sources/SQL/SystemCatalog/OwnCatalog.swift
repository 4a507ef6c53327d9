import Binder
import Expressions
import Keys
import Plan
import Schema
import SessionState
import Values

/// What `pg_catalog` says of domains and functions that users defined, and of ranges.
enum OwnCatalog {
  static let all = [ranges] + TriggerCatalog.all

  /// The row of `pg_type` of a domain, in the order of `ProgramCatalog.types`, up to `typdefaultbin`.
  static func type(
    _ object: TableDescriptor, _ domain: DomainDescriptor, in catalog: CatalogSnapshot, _ function: (String) -> Datum
  ) -> Row {
    let entry = TypeCatalog.entry(domain.type.kind)
    var row: Row = [
      .oid(object.id.rawValue), .text(object.name), .oid(RelationCatalog.schemaOID(object.schema, in: catalog)),
      .text("d"), .text(domain.type.composite != nil && entry.kind == .record ? "C" : String(entry.category)), .oid(0),
      .oid(0), .oid(object.partIDs[.rowArrayType] ?? 0),
      .text(String(entry.alignment)),
      .text(String(entry.storage)),
    ]
    row += [
      .oid(0), function("domain_in"), function(entry.functions.output), function("domain_recv"),
      function(entry.functions.send),
    ]
    row += [
      .int2(entry.length), .bool(entry.isByValue), .bool(false), .text(","),
      .oid(domain.base.map(catalog.oid) ?? domain.type.oid),
      .collation(domain.collation ?? domain.type.kind.order?.oid ?? entry.collation),
    ]
    return row + [
      .owner, .bool(true), .int4(TypeCatalog.typmod(domain.type)), .bool(domain.isNotNull),
      domain.defaultValue?.stored.map { .text($0) } ?? .null,
    ]
  }

  /// The rows of `pg_constraint` about domains, in the order of `ConstraintCatalog.constraint`.
  static func constraints(of objects: [TableDescriptor], in catalog: CatalogSnapshot, _ dialect: Dialect) -> [Row] {
    objects.flatMap { object -> [Row] in
      func row(_ oid: UInt32, _ name: String, _ kind: String, isValidated: Bool, condition: Datum) -> Row {
        let front: Row = [
          .oid(oid), .text(name), .oid(RelationCatalog.schemaOID(object.schema, in: catalog)), .text(kind),
          .bool(false),
          .bool(false), .bool(isValidated),
        ]
        let middle: Row = [.oid(0), .oid(0), .oid(0), .text(" "), .text(" "), .text(" "), .bool(true), .null, .null]
        return front + middle + [condition, .oid(object.id.rawValue)]
      }
      let checks = (object.domain?.checks ?? []).map { check in
        row(
          object.partIDs[.constraint(check.name)] ?? 0, check.name, "c", isValidated: check.isValidated,
          condition: .text(check.condition))
      }
      guard dialect >= .postgres18, object.domain?.isNotNull == true else { return checks }
      let name = DerivedName.of(object.name, [], "not_null")
      return checks + [row(NotNullConstraint.oid(at: 0, of: object.id), name, "n", isValidated: true, condition: .null)]
    }
  }

  /// The row of `pg_proc` of a function, in the order of `ProgramCatalog.functions`.
  static func function(
    _ object: TableDescriptor, _ function: FunctionDescriptor, in catalog: CatalogSnapshot
  ) -> Row {
    let volatility =
      switch function.volatility {
      case .immutable: "i"
      case .stable: "s"
      case .volatile: "v"
      }
    func oid(_ declared: FunctionDescriptor.Declared) -> Datum {
      .oid(declared.parameter.declared.map(catalog.oid) ?? declared.parameter.type.kind.oid)
    }
    func list(_ values: [Datum], of type: TypeKind) -> Datum { .array(ArrayValue(values, of: type)) }
    let (all, traits) = (function.declaredParameters, function.traits)
    let inputs = all.filter(\.mode.isInput).map(oid)
    let hasModes = all.contains { $0.mode != .input }
    // A procedure returns even a single output as a row.
    let isRow = traits.isProcedure && function.result.kind != .void
    let front: Row = [
      .oid(object.id.rawValue), .text(function.name), .oid(object.traits.aggregate == nil ? traits.language.oid : 12),
      .text(traits.isProcedure ? "p" : object.traits.aggregate == nil ? "f" : "a"),
      .bool(function.returnsSet), .bool(function.isStrict), .text(volatility),
      .text(String(traits.hint("parallel")?.prefix(1) ?? "u")), .oid(function.variadicType?.oid ?? 0),
      .oid(isRow ? TypeKind.record.oid : function.declaredResult.map(catalog.oid) ?? function.result.kind.oid),
    ]
    let types: Row = [
      .array(ArrayValue(inputs, of: .oid, lowerBound: 0)), .int2(Int16(inputs.count)),
      !hasModes ? .null : list(all.map(oid), of: .oid),
      !hasModes ? .null : list(all.map { .text($0.mode.letter) }, of: .quotedChar),
      all.allSatisfy(\.parameter.name.isEmpty) ? .null : list(all.map { .text($0.parameter.name) }, of: .text),
      .int2(Int16(function.parameters.count { $0.defaultValue != nil })), .text(object.listedSource),
    ]
    let clauses = (function.searchPath.map { [Settings.clause(ofPath: $0)] } ?? []) + traits.settings
    let settings = clauses.map { "\($0.name)=\($0.value)" }
    let rows: Float = traits.hint("rows").flatMap { Float($0) } ?? (function.returnsSet ? 1_000 : 0)
    let own: Row = [
      .oid(RelationCatalog.schemaOID(object.schema, in: catalog)), object.ownerOID,
      .float4(traits.hint("cost").flatMap { Float($0) } ?? (object.traits.aggregate == nil ? 100 : 1)),
      .bool(function.isSecurityDefiner),
      settings.isEmpty ? .null : list(settings.map { .text($0) }, of: .text), .float4(rows),
      .bool(traits.hint("leakproof") == "true"),
    ]
    return front + types + own
  }

  private static let ranges = VirtualTable(
    "pg_range",
    ["rngtypid", "rngsubtype", "rngmultitypid", "rngcollation", "rngsubopc", "rngcanonical", "rngsubdiff"]
  ) { input in
    // Type, type of several, operator class, and the functions of PostgreSQL that make ranges alike and measure them.
    let known: [(TypeKind, UInt32, UInt32, UInt32, UInt32)] = [
      (.int4Range, 4451, 1978, 3914, 3922), (.numRange, 4532, 3125, 0, 3924), (.tsRange, 4533, 3128, 0, 3929),
      (.tstzRange, 4534, 3127, 0, 3930), (.dateRange, 4535, 3122, 3915, 3925), (.int8Range, 4536, 3124, 3928, 3923),
    ]
    return AuxiliaryCatalog.ranges(in: input.catalog)
      + known.map { type, several, order, canonical, difference -> Row in
        [
          .oid(type.oid), .oid(type.rangeSubtype?.oid ?? 0), .oid(several), .oid(0), .oid(order), .oid(canonical),
          .oid(difference),
        ]
      }
  }
}

extension CatalogSnapshot {
  func declaredType(oid: UInt32) -> DeclaredType? {
    if tables[TableID(oid)]?.domain != nil { return DeclaredType(TableID(oid)) }
    if let type = SQLType(oid: oid), let object = type.composite.flatMap({ tables[TableID($0)] }), object.hasRowType {
      return DeclaredType(object.id, isArray: type.kind != .record)
    }
    return tables.objects(.part(oid)).first { $0.domain != nil && $0.partIDs[.rowArrayType] == oid }.map {
      DeclaredType($0.id, isArray: true)
    }
  }
}

extension TableDescriptor {
  /// `pg_proc.prosrc`, which is empty for a body in standard SQL.
  var listedSource: String {
    guard let function, function.dependencies == nil else { return "" }
    return traits.aggregate == nil ? function.body : "aggregate_dummy"
  }
}

extension CheckConstraint {
  /// Without the word CHECK, and the brackets behind it.
  package var condition: String {
    sql.utf8.starts(with: "CHECK (".utf8) ? String(Substring(sql.utf8.dropFirst(7).dropLast())) : sql
  }
}

extension FunctionDescriptor {
  /// The parameters, as `pg_get_function_arguments` shows them.
  func shownArguments(withDefaults: Bool) -> String {
    // The columns of a table are said by its result.
    declaredParameters.filter { $0.mode != .column }.map { declared in
      let parameter = declared.parameter
      let mode =
        switch declared.mode {
        case .input, .column: traits.isProcedure ? "IN " : ""
        case .output: "OUT "
        case .both: "INOUT "
        case .variadic: "VARIADIC "
        }
      let name = parameter.name.isEmpty ? "" : "\(Deparser.quoted(parameter.name)) "
      let value = withDefaults ? parameter.defaultValue.map { " DEFAULT \($0)" } : nil
      return mode + name + parameter.typeName + (value ?? "")
    }.joined(separator: ", ")
  }

  /// As `pg_get_function_result` shows it.
  package var shownResult: String {
    let type = declaredResult?.mark ?? TypeCatalog.format(SQLType(result.kind))
    guard returnsSet else { return type }
    guard declaredParameters.contains(where: { $0.mode == .column }) else { return "SETOF \(type)" }
    let shown = columns.map { "\(Deparser.quoted($0.name)) \($0.typeName)" }
    return "TABLE(\(shown.joined(separator: ", ")))"
  }

  /// As `pg_get_functiondef` shows it.
  package func definition(schema: String, source: String) -> String {
    var options = ""
    if volatility != .volatile { options += volatility == .immutable ? " IMMUTABLE" : " STABLE" }
    if let parallel = traits.hint("parallel"), parallel != "unsafe" { options += " PARALLEL \(parallel.uppercased())" }
    if isStrict { options += " STRICT" }
    if isSecurityDefiner { options += " SECURITY DEFINER" }
    if traits.hint("leakproof") == "true" { options += " LEAKPROOF" }
    if let cost = traits.hint("cost"), cost != "100" { options += " COST \(cost)" }
    if let rows = traits.hint("rows"), rows != "1000" { options += " ROWS \(rows)" }
    if let searchPath {
      let schemas = (searchPath.isEmpty ? [""] : searchPath).map(Deparser.literal).joined(separator: ", ")
      options += "\(options.isEmpty ? "" : "\n") SET search_path TO \(schemas)"
    }
    for setting in traits.settings {
      options +=
        "\(options.isEmpty ? "" : "\n") SET \(Deparser.quoted(setting.name)) TO \(Deparser.literal(setting.value))"
    }
    let kind = traits.isProcedure ? "procedure" : "function"
    return """
      CREATE OR REPLACE \(kind.uppercased()) \(Deparser.quoted(schema)).\(Deparser.quoted(name))(\(shownArguments(withDefaults: true)))
      \(traits.isProcedure ? "" : " RETURNS \(shownResult)\n") LANGUAGE \(traits.language)
      \(options.isEmpty ? "" : options + "\n")\(source)

      """
  }
}

extension RoutineTraits.Language {
  /// In `pg_language`.
  var oid: UInt32 { self == .sql ? 14 : 13_563 }
}
