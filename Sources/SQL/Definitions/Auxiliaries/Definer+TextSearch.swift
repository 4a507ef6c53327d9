import Binder
import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

/// Text search configurations and dictionaries (PostgreSQL manual, 12.6 and 12.7).
extension Definer {
  /// The id of a built-in object or of a user's.
  func searchObject(_ kind: Auxiliary.Kind, named names: [String]) throws(SQLError) -> TableID {
    let type: TypeKind = kind == .configuration ? .regconfig : .regdictionary
    if names.count == 1, let own = bindingContext().searchNamesakes(type)[names[0]] { return own }
    let builtIn = try? SearchLanguage.named(names.map(SQLText.identifier).joined(separator: "."), as: type)
    if let builtIn, builtIn != .unaccent || catalog.installed(extension: builtIn.name) != nil {
      return TableID(builtIn.oid(as: type))
    }
    let context = bindingContext()
    try context.requireUsage(ofSchema: names.dropLast().last)
    guard let own = context.searchObject(kind, named: names) else {
      throw SQLError(.undefinedObject, "\(kind.rawValue) \"\(names.joined(separator: "."))\" does not exist")
    }
    return own.id
  }

  /// The options of a dictionary, or the mappings of a configuration, after `ALTER`.
  func changed(_ own: Auxiliary, by change: AuxiliarySyntax.Change) async throws(SQLError) -> Auxiliary {
    if case .dictionary(let old, let options) = own.definition, case .options(let given) = change {
      let kept = options.filter { given[$0.name] == nil }
      return try dictionary(named: own.name, old.template, kept + given.filter { !$0.value.isEmpty }.map(\.option))
    }
    guard case .configuration(var mappings) = own.definition else { return own }
    switch change {
    case .map(let tokens, let names, let overrides):
      let dictionaries = try names.map { name throws(SQLError) in try searchObject(.dictionary, named: name) }
      for kind in try TokenKind.named(tokens) {
        guard overrides || mappings[kind] == nil else {
          throw SQLError(.uniqueViolation, "mapping for token type \"\(kind.names.alias)\" already exists")
        }
        mappings[kind] = dictionaries
      }
    case .replace(let tokens, let oldName, let newName):
      let (old, new) = (try searchObject(.dictionary, named: oldName), try searchObject(.dictionary, named: newName))
      for kind in tokens.isEmpty ? TokenKind.allCases : try TokenKind.named(tokens) {
        mappings[kind] = mappings[kind]?.map { $0 == old ? new : $0 }
      }
    case .unmap(let tokens, let ifExists):
      for kind in try TokenKind.named(tokens) where mappings.removeValue(forKey: kind) == nil {
        let missing = "mapping for token type \"\(kind.names.alias)\" does not exist"
        guard ifExists else { throw SQLError(.undefinedObject, missing) }
        try await skip(missing)
      }
    default: break
    }
    return configuration(named: own.name, mapping: mappings)
  }

  // MARK: - Configurations

  func configuration(named name: String, _ attributes: [AuxiliarySyntax.Attribute]) throws(SQLError) -> Auxiliary {
    try attributes.requireOnly(["parser", "copy"], as: "text search configuration parameter")
    switch (attributes["parser"]?.value, attributes["copy"]?.value) {
    case (nil, nil): throw SQLError("42P17", "text search parser is required")
    case (_?, _?): throw SQLError(.syntaxError, "cannot specify both PARSER and COPY options")
    case (let parser?, nil):
      guard parser == ["default"] || parser == ["pg_catalog", "default"] else {
        throw SQLError(.undefinedObject, "text search parser \"\(parser.joined(separator: "."))\" does not exist")
      }
      return configuration(named: name, mapping: [:])
    case (nil, let source?):
      let id = try searchObject(.configuration, named: source)
      if case .configuration(let mappings)? = catalog.tables[id]?.auxiliary?.definition {
        return configuration(named: name, mapping: mappings)
      }
      let dictionaries = SearchConfiguration.builtIn[id.rawValue]?.dictionaries ?? [:]
      return configuration(named: name, mapping: dictionaries.mapValues { $0.map { TableID($0.oid) } })
    }
  }

  private func configuration(named name: String, mapping mappings: [TokenKind: [TableID]]) -> Auxiliary {
    let needs = Set(mappings.values.joined()).compactMap { id in
      id.rawValue == SearchLanguage.unaccent.dictionaryOID ? unaccentExtension : catalog.tables[id]?.id
    }
    return Auxiliary(name: name, .configuration(mappings), needs: needs.sorted())
  }

  private var unaccentExtension: TableID? { catalog.installed(extension: SearchLanguage.unaccent.name)?.id }

  // MARK: - Dictionaries

  func dictionary(named name: String, _ attributes: [AuxiliarySyntax.Attribute]) throws(SQLError) -> Auxiliary {
    guard let names = attributes["template"]?.value else { throw SQLError("42P17", "text search template is required") }
    let shown = names.joined(separator: ".")
    if ["ispell", "synonym", "thesaurus"].contains(names.last) {
      throw .unsupported(
        "the text search template \(shown)", hint: "It reads files of the server. Use simple or snowball.")
    }
    guard let template = SearchDictionary.Template.allCases.first(where: { "\($0)" == names.last }),
      template != .unaccent || unaccentExtension != nil
    else { throw SQLError(.undefinedObject, "text search template \"\(shown)\" does not exist") }
    return try dictionary(named: name, template, attributes.filter { $0.name != "template" }.map(\.option))
  }

  private func dictionary(named name: String, _ template: SearchDictionary.Template, _ options: [Auxiliary.Option])
    throws(SQLError) -> Auxiliary
  {
    var dictionary = SearchDictionary(template)
    var seen: Set<String> = []
    for (option, value) in options {
      guard seen.insert(option).inserted else {
        throw SQLError(.invalidParameterValue, "multiple \(option) parameters")
      }
      switch (template, option) {
      case (.simple, "stopwords"), (.snowball, "stopwords"):
        guard SearchDictionary.stopLists[value] != nil else {
          throw SQLError("F0000", "there are no stop words \"\(value)\"", hint: "Only the built-in lists can be named.")
        }
        dictionary.stopWords = value
      case (.simple, "accept"):
        guard case .bool(let accepts)? = try? TextFormat.parse(value, as: .boolean, now: 0) else {
          throw SQLError(.syntaxError, "accept requires a Boolean value")
        }
        dictionary.accepts = accepts
      case (.snowball, "language"):
        dictionary.stemmer = value.asciiLowercased
        guard
          dictionary.stemmer == "porter"
            || SearchLanguage.all.dropFirst().contains(where: { $0.name == dictionary.stemmer })
        else {
          throw SQLError(
            .undefinedObject, "no Snowball stemmer available for language \"\(value)\" and encoding \"UTF8\"")
        }
      case (.unaccent, "rules"):
        guard value == "unaccent" else {
          throw SQLError("F0000", "there are no rules \"\(value)\"", hint: "Only the rules \"unaccent\" can be named.")
        }
      default: throw SQLError(.invalidParameterValue, "unrecognized \(template) dictionary parameter: \"\(option)\"")
      }
    }
    if template != .simple, case let needed = template == .snowball ? "language" : "rules", !seen.contains(needed) {
      throw SQLError(.invalidParameterValue, "missing \(needed) parameter")
    }
    let needs = template == .unaccent ? unaccentExtension.map { [$0] } : nil
    return Auxiliary(name: name, .dictionary(dictionary, options: options), needs: needs ?? [])
  }
}

extension AuxiliarySyntax.Attribute {
  fileprivate var option: Auxiliary.Option { (name, value.joined(separator: ".")) }
}

extension TokenKind {
  /// Each of them once.
  fileprivate static func named(_ aliases: [String]) throws(SQLError) -> [TokenKind] {
    if let unknown = aliases.first(where: { alias in !allCases.contains { $0.names.alias == alias } }) {
      throw SQLError(.invalidParameterValue, "token type \"\(unknown)\" does not exist")
    }
    return allCases.filter { aliases.contains($0.names.alias) }
  }
}
