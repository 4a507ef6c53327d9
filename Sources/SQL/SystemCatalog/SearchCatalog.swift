import Expressions
import Keys
import Plan
import Schema
import Values

/// The relations of `pg_catalog` about text search.
enum SearchCatalog {
  static let all = [configurations, mappings, dictionaries, parsers, templates]

  private static let schema = Datum.oid(11)
  private static let parser = Datum.oid(3722)

  private static func function(_ name: String) -> Datum {
    .oid(FunctionCatalog.functions(named: name).first?.id.rawValue ?? 0)
  }

  /// The first columns of a user's object.
  private static func front(_ id: TableID, in catalog: CatalogSnapshot) -> Row {
    guard let object = catalog.tables[id] else { return [] }
    let schema = RelationCatalog.schemaOID(object.schema, in: catalog)
    return [.oid(id.rawValue), .text(object.plainName), .oid(schema), object.ownerOID]
  }

  /// The id, name and schema of the dictionary or the template of the extension `unaccent`, if the database has it.
  private static func ofUnaccent(_ oid: UInt32, in catalog: CatalogSnapshot) -> [Row] {
    guard let schema = catalog.schema(ofBuiltIn: oid) else { return [] }
    return [[.oid(oid), .text(SearchLanguage.unaccent.name), .oid(RelationCatalog.schemaOID(schema, in: catalog))]]
  }

  private static let configurations = VirtualTable(
    "pg_ts_config", ["oid", "cfgname", "cfgnamespace", "cfgowner", "cfgparser"]
  ) { input in
    let builtIn: [Row] = SearchLanguage.all.map { [.oid($0.configurationOID), .text($0.name), schema, .owner, parser] }
    let own = input.catalog.auxiliaries.filter { $0.own.kind == .configuration }
    return builtIn + own.map { front($0.id, in: input.catalog) + [parser] }
  }

  private static let mappings = VirtualTable("pg_ts_config_map", ["mapcfg", "maptokentype", "mapseqno", "mapdict"]) {
    input in
    var all = SearchConfiguration.builtIn.mapValues { $0.dictionaries.mapValues { $0.map(\.oid) } }
    for object in input.catalog.auxiliaries {
      guard case .configuration(let mappings) = object.own.definition else { continue }
      all[object.id.rawValue] = mappings.mapValues { $0.map(\.rawValue) }
    }
    var rows: [Row] = []
    for (oid, mappings) in all.sorted(by: { $0.key < $1.key }) {
      for kind in TokenKind.allCases {
        for (place, dictionary) in (mappings[kind] ?? []).enumerated() {
          rows.append([.oid(oid), .int4(Int32(kind.rawValue)), .int4(Int32(place + 1)), .oid(dictionary)])
        }
      }
    }
    return rows
  }

  private static let dictionaries = VirtualTable(
    "pg_ts_dict", ["oid", "dictname", "dictnamespace", "dictowner", "dicttemplate", "dictinitoption"]
  ) { input in
    func rest(_ template: SearchDictionary.Template, _ options: [Auxiliary.Option]) -> Row {
      let text = options.map { "\(SQLText.identifier($0.name)) = \(SQLText.literal($0.value))" }.joined(separator: ", ")
      return [.oid(template.oid), options.isEmpty ? .null : .text(text)]
    }
    var rows = SearchLanguage.all.map { language -> Row in
      let own = SearchDictionary(language)
      let options: [Auxiliary.Option] = [("language", own.stemmer), ("stopwords", own.stopWords)]
      let front: Row = [.oid(own.oid), .text(language.dictionaryName), schema, .owner]
      return front + rest(own.template, options.filter { !$0.value.isEmpty })
    }
    for front in ofUnaccent(SearchLanguage.unaccent.dictionaryOID, in: input.catalog) {
      rows.append(front + [.owner] + rest(.unaccent, [("rules", "unaccent")]))
    }
    for object in input.catalog.auxiliaries {
      guard case .dictionary(let own, let options) = object.own.definition else { continue }
      rows.append(front(object.id, in: input.catalog) + rest(own.template, options))
    }
    return rows
  }

  private static let parsers = VirtualTable(
    "pg_ts_parser", from: .program,
    ["oid", "prsname", "prsnamespace", "prsstart", "prstoken", "prsend", "prsheadline", "prslextype"]
  ) { _ in
    let steps: Row = ["start", "nexttoken", "end", "headline", "lextype"].map { function("prsd_" + $0) }
    return [[parser, .text("default"), schema] + steps]
  }

  private static let templates = VirtualTable(
    "pg_ts_template", ["oid", "tmplname", "tmplnamespace", "tmplinit", "tmpllexize"]
  ) { input in
    let builtIn = [SearchDictionary.Template.simple, .snowball].map { template -> Row in
      [
        .oid(template.oid), .text("\(template)"), schema, function("d\(template)_init"),
        function("d\(template)_lexize"),
      ]
    }
    return builtIn + ofUnaccent(SearchDictionary.Template.unaccent.oid, in: input.catalog)
  }
}

extension SearchDictionary.Template {
  var oid: UInt32 {
    switch self {
    case .simple: 3727
    case .snowball: 13_150
    case .unaccent: 15_443
    }
  }
}
