import Expressions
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

  static let all = CatalogTable.functions.rows { row -> BuiltInRoutine in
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
      result: result, parameters: parameters, source: row.text())
  }.filter { Extension.owning($0.oid) == nil }

  /// The columns that `InformationSchemaObjects` fills of `routines`.
  func routineRow(in database: String) -> Row {
    let source = texts(language == "sql" ? "SQL" : "EXTERNAL", source, language.uppercased())
    let parts: [Row] = [
      specificName(in: database), texts(database, schema, name), Self.typeNames(result, in: database),
      texts(kind == "f" ? "FUNCTION" : nil, "0"), source, texts("GENERAL", "MODIFIES", "INVOKER"),
      [InformationSchema.yes(isImmutable), InformationSchema.yes(isStrict)], texts("YES", "NO", "NO"), [.int4(0)],
    ]
    return Row(parts.joined())
  }

  /// The columns that `InformationSchemaObjects` fills of `parameters`.
  func parameterRows(in database: String) -> [Row] {
    parameters.enumerated().map { place, parameter in
      let parts: [Row] = [
        specificName(in: database), Self.typeNames(parameter.type, in: database), [.int4(Int32(place + 1))],
        texts("\(place + 1)", parameter.mode, parameter.name, parameter.defaultValue, "NO", "NO"),
      ]
      return Row(parts.joined())
    }
  }

  private var schema: String { name.hasPrefix("_pg_") ? "information_schema" : "pg_catalog" }

  private func specificName(in database: String) -> Row { texts(database, schema, "\(name)_\(oid)") }

  private func texts(_ values: String?...) -> Row { values.map(InformationSchema.text) }

  private static func typeNames(_ oid: UInt32, in database: String) -> Row {
    guard let entry = TypeCatalog.entry(oid: oid) else { return [.null, .null, .null, .null] }
    let isArray = entry.elementOID != 0 && entry.length == -1
    return [isArray ? "ARRAY" : entry.sqlName, database, "pg_catalog", entry.internalName].map(Datum.text)
  }
}
