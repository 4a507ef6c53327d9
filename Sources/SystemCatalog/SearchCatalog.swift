import Expressions
import Plan
import Values

/// The relations of `pg_catalog` about text search.
enum SearchCatalog {
  static let all = [configurations, mappings, dictionaries, parsers, templates]

  private static let schema = Datum.oid(11)
  private static let parser = Datum.oid(3722)
  private static let (simple, snowball) = (Datum.oid(3727), Datum.oid(13_150))

  private static func function(_ name: String) -> Datum {
    .oid(FunctionCatalog.functions(named: name).first?.id.rawValue ?? 0)
  }

  private static let configurations = VirtualTable(
    "pg_ts_config", from: .program, ["oid", "cfgname", "cfgnamespace", "cfgowner", "cfgparser"]
  ) { _ in SearchLanguage.all.map { [.oid($0.configurationOID), .text($0.name), schema, .owner, parser] } }

  private static let mappings = VirtualTable(
    "pg_ts_config_map", from: .program, ["mapcfg", "maptokentype", "mapseqno", "mapdict"]
  ) { _ in
    SearchLanguage.all.flatMap { language in
      TokenKind.allCases.compactMap { kind -> Row? in
        language.dictionary(for: kind).map {
          [.oid(language.configurationOID), .int4(Int32(kind.rawValue)), .int4(1), .oid($0.dictionaryOID)]
        }
      }
    }
  }

  private static let dictionaries = VirtualTable(
    "pg_ts_dict", from: .program, ["oid", "dictname", "dictnamespace", "dictowner", "dicttemplate", "dictinitoption"]
  ) { _ in
    let stopping = CatalogTable.stopWords.rows { $0.text() }
    return SearchLanguage.all.map { language -> Row in
      let options =
        "language = '\(language.name)'" + (stopping.contains(language.name) ? ", stopwords = '\(language.name)'" : "")
      let template: Row = language == .simple ? [simple, .null] : [snowball, .text(options)]
      return [.oid(language.dictionaryOID), .text(language.dictionaryName), schema, .owner] + template
    }
  }

  private static let parsers = VirtualTable(
    "pg_ts_parser", from: .program,
    ["oid", "prsname", "prsnamespace", "prsstart", "prstoken", "prsend", "prsheadline", "prslextype"]
  ) { _ in
    let steps: Row = ["start", "nexttoken", "end", "headline", "lextype"].map { function("prsd_" + $0) }
    return [[parser, .text("default"), schema] + steps]
  }

  private static let templates = VirtualTable(
    "pg_ts_template", from: .program, ["oid", "tmplname", "tmplnamespace", "tmplinit", "tmpllexize"]
  ) { _ in
    [
      [simple, .text("simple"), schema, function("dsimple_init"), function("dsimple_lexize")],
      [snowball, .text("snowball"), schema, function("dsnowball_init"), function("dsnowball_lexize")],
    ]
  }
}
