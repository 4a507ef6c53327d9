import Binder
import Expressions
import Plan
import Schema
import Values

/// A function of PostgreSQL's catalog, as `information_schema` shows it. Programs look there to learn what the server can do.
struct BuiltInRoutine {
  private struct Parameter {
    var type: UInt32
    var mode: String
    var name: String?
    var defaultValue: String?
  }

  private let oid: UInt32
  private let name: String
  private let language: String
  private let kind: Character
  private let isStrict: Bool
  private let isImmutable: Bool
  private let result: UInt32
  private let parameters: [Parameter]
  private let source: String
  private let schema: String

  private static let standard = CatalogTable.functions.rows { row -> BuiltInRoutine in
    let (oid, name, language, kind) = (row.number(), row.text(), row.text(), row.character())
    row.skip()
    let (isStrict, volatility) = (row.flag(), row.character())
    row.skip(2)
    let (result, inputs, all) = (row.number(), row.numbers(), row.numbers())
    let modes = row.text().split(separator: " ")
    let names = row.text().split(separator: " ", omittingEmptySubsequences: false)
    row.skip()
    var defaults = row.text().split(separator: ", ")
    var parameters = (all.isEmpty ? inputs : all).enumerated().map { place, type in
      let mode =
        place >= modes.count ? "IN" : modes[place] == "b" ? "INOUT" : "ot".contains(modes[place]) ? "OUT" : "IN"
      return Parameter(
        type: type, mode: mode, name: place < names.count && !names[place].isEmpty ? String(names[place]) : nil)
    }
    for place in parameters.indices.reversed() where parameters[place].mode != "OUT" {
      parameters[place].defaultValue = defaults.popLast().map(String.init)
    }
    return BuiltInRoutine(
      oid: oid, name: name, language: language, kind: kind, isStrict: isStrict, isImmutable: volatility == "i",
      result: result, parameters: parameters, source: row.text(),
      schema: name.hasPrefix("_pg_") ? "information_schema" : "pg_catalog")
  }.filter { Extension.owning($0.oid) == nil }

  /// With those of the extensions that a database has.
  static func all(in catalog: CatalogSnapshot) -> [BuiltInRoutine] {
    var all = standard
    for (object, known) in catalog.installedExtensions {
      all += known.functions.map { function in
        BuiltInRoutine(
          oid: function.id.rawValue, name: function.name, language: "c", kind: function.kind == .aggregate ? "a" : "f",
          isStrict: function.isStrict, isImmutable: object.volatility(of: function) == .immutable,
          result: function.returnType.oid,
          parameters: function.argumentTypes.map { Parameter(type: $0.oid, mode: "IN") }, source: function.name,
          schema: object.schema)
      }
    }
    return all
  }

  /// The columns that `InformationSchemaObjects` fills of `routines`.
  func routineRow(_ input: VirtualTables.Input) -> Row {
    let database = input.facts.database
    let source = texts(language == "sql" ? "SQL" : "EXTERNAL", source, language.uppercased())
    let parts: [Row] = [
      specificName(in: database), texts(database, schema, name), Self.typeNames(result, input),
      texts(kind == "f" ? "FUNCTION" : nil, "0"), source, texts("GENERAL", "MODIFIES", "INVOKER"),
      [InformationSchema.yes(isImmutable), InformationSchema.yes(isStrict)], texts("YES", "NO", "NO"), [.int4(0)],
    ]
    return Row(parts.joined())
  }

  /// The columns that `InformationSchemaObjects` fills of `parameters`.
  func parameterRows(_ input: VirtualTables.Input) -> [Row] {
    parameters.enumerated().map { place, parameter in
      let parts: [Row] = [
        specificName(in: input.facts.database), Self.typeNames(parameter.type, input), [.int4(Int32(place + 1))],
        texts("\(place + 1)", parameter.mode, parameter.name, parameter.defaultValue, "NO", "NO"),
      ]
      return Row(parts.joined())
    }
  }

  private func specificName(in database: String) -> Row { texts(database, schema, "\(name)_\(oid)") }

  private func texts(_ values: String?...) -> Row { values.map(InformationSchema.text) }

  private static func typeNames(_ oid: UInt32, _ input: VirtualTables.Input) -> Row {
    guard let entry = TypeCatalog.entry(oid: oid) else { return [.null, .null, .null, .null] }
    let isArray = entry.elementOID != 0 && entry.length == -1
    let schema = input.catalog.schema(ofBuiltIn: oid) ?? "pg_catalog"
    let shown = isArray ? "ARRAY" : schema == "pg_catalog" ? entry.sqlName : "USER-DEFINED"
    return [shown, input.facts.database, schema, entry.internalName].map(Datum.text)
  }
}
